package bycommand

import (
	"fmt"
	"strings"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// runOf returns a run of one second in which every GET took equally long.
func runOf(t *testing.T, requests, micros int64) *results.Record {
	h := hdrhistogram.New(1, 1e9, 3)
	if err := h.RecordValues(1000*micros, requests); err != nil {
		t.Fatal(err)
	}
	text, err := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
	if err != nil {
		t.Fatal(err)
	}
	get := results.Operation{Name: "GET", Requests: requests, OpsPerSec: float64(requests), ResponseHDR: string(text)}
	get.Response = results.LatencyOf(map[int64]int64{1000 * micros: requests})
	return &results.Record{Totals: results.Totals{Seconds: 1}, Operations: []results.Operation{get}}
}

func TestRunsAreCombined(t *testing.T) {
	runs := []*results.Record{runOf(t, 600, 100), runOf(t, 300, 200), runOf(t, 100, 5000)}
	for pooled, want := range map[bool]string{
		true:  "1000 requests, 333/s, mean 620, p50 100, p99 5000",
		false: "1000 requests, 245/s, mean 620, p50 100, p99 5000",
	} {
		r := rowsOf([]System{{Runs: runs, PoolsRates: pooled}})[0]
		got := fmt.Sprintf("%d requests, %.0f/s, mean %.0f, p50 %.0f, p99 %.0f",
			r.Requests, r.OpsPerSec, r.Response.Mean, r.Response.P50, r.Response.P99)
		if got != want {
			t.Errorf("pooled %t: got %s, want %s", pooled, got, want)
		}
	}
}

func TestUnansweredRequestsGiveLowerBounds(t *testing.T) {
	unanswered := runOf(t, 100, 5000)
	unanswered.Operations[0].Response.LowerBounds = 5000
	s := System{Runs: []*results.Record{runOf(t, 900, 100), unanswered}, PoolsRates: true}
	s.Figure = func(string) assess.Figure { return assess.Figure{} }
	const want = "response_us.mean:at_least response_us.p99:at_least response_us.p999:at_least"
	if got := rowsOf([]System{s})[0].bounds(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestIterationsAreCombinedLikeCommands(t *testing.T) {
	runs := []*results.Record{runOf(t, 600, 100), runOf(t, 300, 200), runOf(t, 100, 5000)}
	runs[2].Operations[0].Response.LowerBounds = 5000
	var logins []results.Iteration
	for _, rec := range runs {
		op := rec.Operations[0]
		login := results.Iteration{Name: "login", Completed: op.Requests, PerSec: op.OpsPerSec, Duration: op.Response, DurationHDR: op.ResponseHDR}
		rec.Totals.Iterations = &results.Iterations{All: login, ByName: []results.Iteration{login}}
		logins = append(logins, login)
	}
	for pooled, want := range map[bool]string{
		true:  "1000 completed, 333/s, p99 5000, max 5000",
		false: "1000 completed, 245/s, p99 5000, max 5000",
	} {
		s := System{Runs: runs, PoolsRates: pooled}
		it := s.combineIterations(logins)
		got := fmt.Sprintf("%d completed, %.0f/s, p99 %.0f, max %.0f", it.Completed, it.PerSec, it.Duration.P99, it.Duration.Max)
		if got != want {
			t.Errorf("pooled %t: got %s, want %s", pooled, got, want)
		}
		if cells := fmt.Sprint(s.iterationCells(it)); !strings.Contains(cells, "max_us:at_least") {
			t.Errorf("pooled %t: CSV does not mark the lower bound in %s", pooled, cells)
		}
	}
}

func TestTheOnlyCommandEqualsTheWhole(t *testing.T) {
	runs := []*results.Record{runOf(t, 699, 100), runOf(t, 1, 300_000)}
	for _, rec := range runs {
		op := rec.Operations[0]
		rec.Totals.Response = op.Response
		rec.Totals.ResponseHDR = op.ResponseHDR
		rec.Totals.Iterations = &results.Iterations{All: results.Iteration{Duration: op.Response, DurationHDR: op.ResponseHDR}}
	}
	command := rowsOf([]System{{Runs: runs, PoolsRates: true}})[0]
	for _, name := range append([]string{"iteration.mean", "iteration.p99.9"}, assess.Quantiles...) {
		m, err := compare.MetricNamed(name)
		if err != nil {
			t.Fatal(err)
		}
		whole, err := compare.Pool(m, runs)
		if want := assess.Named(name).Of(command.Response); err != nil || whole.Value != want {
			t.Errorf("%s: got %+v and %v, want %g", name, whole, err, want)
		}
	}
}
