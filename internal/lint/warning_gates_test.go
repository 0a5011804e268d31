package lint

import (
	"go/ast"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// soundRun returns a valid run that has a value of every metric.
func soundRun() *results.Record {
	latency := func(us float64) results.Latency {
		return results.Latency{Count: 100_000, Min: us, Mean: us, P50: us, P90: us, P95: us, P99: us, P999: us, P9999: us, Max: us}
	}
	return &results.Record{
		Verdict: results.Verdict{Status: results.Valid},
		Config:  results.Config{Connections: 1},
		Probe:   &results.Phase{Requests: 1000, Errors: 500, OpsPerSec: 500},
		Totals: results.Totals{
			Requests: 1000, Succeeded: 1000, Seconds: 10, OpsPerSec: 100, HitRatio: new(0.5), Response: latency(200), Service: latency(100),
		},
		Pacing:      &results.Pacing{Error: latency(50)},
		Undisturbed: &results.Undisturbed{Share: 1, Response: latency(200), Lag: latency(50)},
		Nodes: []results.Node{{
			CPUSeconds: new(1.0), RSSBytes: new(int64(9e7)), UsedBytes: new(int64(8e7)), Growth: &results.Growth{Keys: 1e5, Bytes: 8e7},
		}},
		Skew:       results.Skew{Ops: results.NodeSkew{Nodes: 3, MaxOverMean: 1.2}, OpsAfter: &results.NodeSkew{Nodes: 3, MaxOverMean: 1.1}},
		Migrations: []results.Migration{{Seconds: 1, PauseMillis: new(50.0)}},
		Events:     []results.Event{{Unavailable: new(1.0), Outage: &results.Outage{LostWrites: new(int64(1))}}},
		Integrity:  &results.Integrity{Keys: 10, Lost: 1, LostToEvents: 1},
		Deliveries: []results.Delivery{{Expected: 10, Delivered: 9, Lost: new(int64(1)), Response: latency(300)}},
	}
}

// evidence plants the cause of each warning that the assessment finds by itself.
var evidence = map[notice.Code]func(*results.Record){
	"tail_is_lower_bound":   func(r *results.Record) { r.Totals.Response.LowerBounds = 200 },
	"outage_unfinished":     func(r *results.Record) { r.Events[0].Outage.Unfinished = true },
	"writes_unchecked":      func(r *results.Record) { r.Integrity.Unchecked = 1 },
	"connections_limit":     func(r *results.Record) { r.Probe.LimitedBy = results.LimitedByConnections },
	"connections_may_limit": func(r *results.Record) { r.Probe.LimitedBy = results.LimitedByEither },
	"connections_wait":      func(r *results.Record) { r.Pacing.OfferedPerSec, r.Pacing.Wait.P99 = 10_000, 100 },
	"peak_not_sustained":    func(r *results.Record) { r.Events, r.Pacing = nil, &results.Pacing{Offered: 2000, OfferedPerSec: 200} },
	"probe_swung":           func(r *results.Record) { r.Probe.HighPerSec = 2000 },
	"io_threads_idle": func(r *results.Record) {
		r.Probe.LimitedBy, r.Probe.IOThreads = results.LimitedByServer, &results.IOThreads{Count: 3}
	},
	"io_threads_starting": func(r *results.Record) {
		r.Pacing, r.Totals.LimitedBy = nil, results.LimitedByServer
		r.Target.Product, r.IOThreads = "valkey", &results.IOThreads{Count: 3, WriteShare: 1, Started: new(1)}
	},
	"slow_last_requests": func(r *results.Record) {
		r.Pacing, r.Config.Requests = nil, 1000
		r.Totals.Late, r.Totals.WindowSeconds, r.Totals.OpsPerSec = 1, 1, 999
	},
	"closed_loop_stalled": func(r *results.Record) {
		h := hdrhistogram.New(1, results.MaxNanos, 3)
		_ = h.RecordValues(100e6, 100)
		text, _ := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
		r.Pacing, r.Totals.AtSaturation = nil, true
		r.Totals.Response.Max, r.Totals.ResponseHDR = 100e3, string(text)
	},
}

// isOfRuns reports whether a folder defines the notices of single runs.
func isOfRuns(dir string) bool {
	ofOptions := within(dir, "internal/app/run") || dir == "internal/app/compat"
	return dir == "results" || dir == "results/assess" || within(dir, "internal/app/engine") || ofOptions
}

// TestFailedRequestsFailTheJob is the consequence of the one warning of a run that bounds no metric.
func TestFailedRequestsFailTheJob(t *testing.T) {
	rec := soundRun()
	rec.Verdict = results.Verdict{}
	rec.Totals.Errors = 1
	if a := assess.Run(rec); !a.Failed(false) || !slices.Contains(a.Verdict.Codes, string(results.RequestsFailed.Code)) {
		t.Errorf("the verdict is %+v", a.Verdict)
	}
}

// TestEachWarningReachesItsGates walks the warnings that a run can have, as the source defines them. Each
// names metrics. A gate close to the value of one decides without the warning, and cannot tell with it.
func TestEachWarningReachesItsGates(t *testing.T) {
	walked := 0
	for _, d := range noticeDefinitions(t) {
		dir := filepath.ToSlash(filepath.Dir(d.path))
		if !d.isWarning() || !isOfRuns(dir) {
			continue
		}
		kind := notice.Kind{Code: notice.Code(strings.Trim(d.code(), `"`)), Severity: notice.Warning, Metrics: metricsIn(d.call.Args[2:])}
		rec := soundRun()
		switch {
		case kind.Code == results.RequestsFailed.Code:
			continue
		case dir == "results/assess" && evidence[kind.Code] != nil:
			evidence[kind.Code](rec)
		case dir == "results/assess":
		case kind.Metrics == nil:
			t.Errorf("%s: no gate sees the warning %s: name the metrics that it puts in doubt, let a rule in "+
				"results/assess fail the job, or make it a note (notice.DefineProminent)", d.path, kind.Code)
			continue
		default:
			rec.Notify(kind.New("planted"))
		}
		found := assess.Run(rec).Notices().Serious().Of(kind)
		if len(found) != 1 || len(found[0].Metrics) == 0 {
			t.Errorf("%s: the run has %v", kind.Code, found)
			continue
		}
		walked++
		assess.Fill(rec)
		figures := rec.Figures
		if assess.Fill(rec); !reflect.DeepEqual(rec.Figures, figures) {
			t.Errorf("%s has another effect once it is stored", kind.Code)
		}
		for _, metric := range found[0].Metrics {
			if !decides(t, soundRun(), metric) || decides(t, rec, metric) {
				t.Errorf("%s does not reach the gates on %s", kind.Code, metric)
			}
		}
	}
	if t.Logf("%d warnings", walked); walked <= len(evidence) {
		t.Error("no warning of the engine was found")
	}
}

// metricsIn returns the metrics that the last arguments of notice.Define name.
func metricsIn(args []ast.Expr) (metrics []string) {
	groups := map[string][]string{"Latency": notice.Latency, "Response": notice.Response, "Delivery": notice.Delivery, "Memory": notice.Memory}
	for _, arg := range args {
		for node := range ast.Preorder(arg) {
			switch node := node.(type) {
			case *ast.BasicLit:
				metrics = append(metrics, strings.Trim(node.Value, `"`))
			case *ast.SelectorExpr:
				metrics = append(metrics, groups[node.Sel.Name]...)
			}
		}
	}
	return metrics
}

// decides reports whether the gates 5 % above and below the value of a metric both decide.
func decides(t *testing.T, rec *results.Record, metric string) bool {
	m, err := compare.MetricNamed(metric)
	if err != nil {
		t.Fatal(err)
	}
	value, _ := m.Value(rec)
	judged := compare.JudgeRun([]compare.Gate{{Metric: m, Less: true, Limit: 1.05 * value}, {Metric: m, Less: true, Limit: 0.95 * value}}, rec)
	return !slices.ContainsFunc(judged, func(r gate.Result) bool { return r.Outcome == gate.CannotTell })
}
