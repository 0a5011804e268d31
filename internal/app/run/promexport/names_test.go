package promexport

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"slotbench/internal/app/engine"
	"slotbench/results"
)

func TestSeriesByName(t *testing.T) {
	m, err := Serve("127.0.0.1:0", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	m.Show(engine.State{
		Phase: "measuring",
		Commands: map[string]results.LiveCount{
			"GET":   {Ended: 90, Failed: 2, Times: results.LiveResponse{Count: 88, Below: []uint64{70}}},
			"a\xff": {Ended: 1},
		},
		Iterations: map[string]results.LiveCount{`log "in"`: {Ended: 30, Failed: 1, Times: results.LiveResponse{Count: 29}}},
	})
	m.Show(engine.State{Phase: "verifying"})
	text := scrape(t, m)
	for _, want := range []string{
		`loadgen_command_requests_total{command="GET"} 90`,
		`loadgen_command_requests_total{command="\"a\\xff\""} 1`,
		`loadgen_command_errors_total{command="GET"} 2`,
		`loadgen_command_response_duration_seconds_bucket{command="GET",le="5e-05"} 70`,
		`loadgen_iterations_total{iteration="log \"in\""} 30`,
		`loadgen_iteration_failures_total{iteration="log \"in\""} 1`,
		`loadgen_iteration_duration_seconds_count{iteration="log \"in\""} 29`,
	} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
	if problems, err := promlint.New(strings.NewReader(text)).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("the linter of promtool finds %v, %v", problems, err)
	}
}
