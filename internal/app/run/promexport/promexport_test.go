package promexport

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"slotbench/internal/app/engine"
	"slotbench/results"
)

func scrape(t *testing.T, m *Server) string {
	t.Helper()
	answer, err := http.Get("http://" + m.server.Addr + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("%s: %v\n%s", answer.Status, err, text)
	}
	return string(text)
}

func TestMetrics(t *testing.T) {
	m, err := Serve("127.0.0.1:0", prometheus.Labels{"workload": "mixed"})
	if err != nil {
		t.Fatal(err)
	}
	if text := scrape(t, m); !strings.Contains(text, `loadgen_run_info{workload="mixed"} 1`) || strings.Contains(text, "loadgen_phase") {
		t.Errorf("before the run, want loadgen_run_info and no phase metrics; got:\n%s", text)
	}
	m.Show(engine.State{Phase: "preloading", Share: -1, Requests: 300, Errors: 2})
	m.Show(engine.State{Phase: "preloading", Share: -1, Requests: 299, Errors: 1}) // a smaller number must not lower the counter
	response := results.LiveResponse{Count: 9, SumSeconds: 0.5, Below: make([]uint64, len(results.LiveBounds))}
	response.Below[len(response.Below)-1] = 8
	m.Show(engine.State{
		Phase: "measuring", Share: 0.25, Requests: 10, Elapsed: time.Second / 2, OfferedPerSec: 20, P50US: 100, P99US: 2000, LagP99US: 30, Response: &response,
	})
	text := scrape(t, m)
	for _, want := range []string{
		`loadgen_requests_total{phase="preloading"} 300`,
		`loadgen_request_errors_total{phase="preloading"} 2`,
		`loadgen_requests_total{phase="measuring"} 10`,
		`loadgen_phase{phase="measuring"} 1`,
		`loadgen_phase{phase="preloading"} 0`,
		`loadgen_phase_progress_ratio 0.25`,
		`loadgen_offered_requests_per_second 20`,
		`loadgen_interval_response_duration_seconds{quantile="0.99"} 0.002`,
		`loadgen_pacing_lag_seconds{quantile="0.99"} 3e-05`,
		`loadgen_response_duration_seconds_bucket{le="10"} 8`,
		`loadgen_response_duration_seconds_bucket{le="+Inf"} 9`,
		`loadgen_response_duration_seconds_sum 0.5`,
		`loadgen_verdict{status="VALID"} 1`,
		`# TYPE loadgen_response_duration_seconds histogram`,
		`go_goroutines`,
	} {
		if !strings.Contains(text, want+"\n") && !strings.Contains(text, want+" ") {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
	if problems, err := promlint.New(strings.NewReader(text)).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("the linter of promtool finds %v, %v", problems, err)
	}
	if err := m.Close(); err != nil {
		t.Error(err)
	}
	if _, err := http.Get("http://" + m.server.Addr + "/metrics"); err == nil {
		t.Error("the metrics are still served after close")
	}
}
