package compare

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// application describes the runs of a side, which send 200 iterations a second for 10 s.
type application struct {
	lines     string  // of its workload, in JSON
	counted   float64 // requests of the rate for each iteration
	sent      float64 // requests that were sent for each
	cpuMicros float64 // for each
}

const (
	getStep   = `{"command": "GET {key}"}`
	shortPage = `{"iteration": [` + getStep + `,` + getStep + `]}`
	longPage  = `{"iteration": [{"pipeline": [` + getStep + `,` + getStep + `,` + getStep + `]}, {"wait": "1ms"}, {"command": "MGET a b c"}]}`
	cached    = `{"iteration": [` + getStep + `,` + getStep + `, {"when": "miss", "command": "SET {key} v"}]}`
)

func (a application) side(t *testing.T, name string) Side {
	t.Helper()
	const perSec, completed = 200, 2000
	s := side(name, 8, 1)
	for i, run := range s.Runs {
		rec := run.Record
		rec.Config.Workload = nil
		if err := json.Unmarshal([]byte(`{"commands": {"send": [`+a.lines+`]}}`), &rec.Config.Workload); err != nil {
			t.Fatal(err)
		}
		scatter := 1 + float64(i)/1000
		rec.Config.RatePerSec = perSec * a.counted
		rec.Totals.Requests = int64(completed * a.sent)
		rec.Totals.Succeeded = rec.Totals.Requests
		rec.Totals.OpsPerSec = perSec * a.sent * scatter
		rec.Totals.Iterations = &results.Iterations{Dispersion: 1, All: results.Iteration{Completed: completed, PerSec: perSec * scatter}}
		rec.Nodes = []results.Node{{CPUSeconds: new(a.cpuMicros * completed * scatter / 1e6)}}
	}
	return s
}

func judged(t *testing.T, c *Comparison, text string) gate.Result {
	t.Helper()
	g, err := ParseGate(text)
	if err != nil {
		t.Fatal(err)
	}
	return c.Judge([]Gate{g})[0]
}

func TestALongerIterationCannotPassByItsCheapRequests(t *testing.T) {
	c := comparison(t, application{shortPage, 2, 2, 100}.side(t, "main"), application{longPage, 4, 4, 150}.side(t, "pr"))
	for text, instead := range map[string]string{
		"cpu < +25%": "iteration.cpu", "throughput > -10%": "iteration.rate", "achieved-rate > -10%": "iteration.rate",
	} {
		if r := judged(t, c, text); r.Outcome != gate.CannotTell || !strings.Contains(r.Why, "4 against 2 requests") || !strings.HasSuffix(r.Why, instead) {
			t.Errorf("%s: %s: %s", text, r.Outcome, r.Why)
		}
	}
	for metric, want := range map[string]string{"cpu": NoClaim, "throughput": NoClaim, "iteration.cpu": Worse} {
		if got := c.Against[0].Change(metric).Outcome; got != want {
			t.Errorf("the table has %s for %s, want %s", got, metric, want)
		}
	}
	if r := judged(t, c, "iteration.cpu < +25%"); r.Outcome != gate.Broken || math.Abs(*r.Value-0.5) > 0.001 {
		t.Errorf("a page that costs 50 %% more: %s, %g", r.Outcome, *r.Value)
	}
	if r := judged(t, c, "iteration.rate > -10%"); r.Outcome != gate.Held {
		t.Errorf("an equal rate of iterations: %s: %s", r.Outcome, r.Why)
	}
	if !c.Notices.Has(iterationsDiffer) || c.Primary != "iteration.p99" {
		t.Errorf("the notices are %v, and the primary metric is %s", c.Notices.Codes(), c.Primary)
	}
}

func TestWhichIterationsAreEquallyLong(t *testing.T) {
	for name, test := range map[string]struct {
		base, other application
		want        string
	}{
		"other replies":        {application{cached, 2, 2.1, 100}, application{cached, 2, 2.9, 100}, gate.Held},
		"failed iterations":    {application{shortPage, 2, 2, 100}, application{shortPage, 2, 1.9, 100}, gate.Held},
		"a conditional step":   {application{shortPage, 2, 2, 100}, application{cached, 2, 2.9, 100}, gate.CannotTell},
		"one that never runs":  {application{shortPage, 2, 2, 100}, application{cached, 2, 2, 100}, gate.Held},
		"a plain line besides": {application{shortPage, 2, 2, 100}, application{shortPage + "," + getStep, 3, 3, 100}, gate.CannotTell},
	} {
		c := comparison(t, test.base.side(t, "main"), test.other.side(t, "pr"))
		if r := judged(t, c, "cpu < +25%"); r.Outcome != test.want {
			t.Errorf("%s: %s: %s", name, r.Outcome, r.Why)
		}
	}
}

func TestRatesAreAlikeIfTheirIterationsAre(t *testing.T) {
	for other, differs := range map[application]bool{
		{longPage, 4, 4, 100}:                  false,
		{shortPage + "," + getStep, 3, 3, 100}: false,
		{longPage, 8, 4, 100}:                  true,
	} {
		c := comparison(t, application{shortPage, 2, 2, 100}.side(t, "main"), other.side(t, "pr"))
		if got := c.Differences[0].What == "rate" || c.Differences[1].What == "rate"; got != differs {
			t.Errorf("%v: the differences are %q", other, c.Differs)
		}
	}
}

func TestClosedLoopsOfUnequalIterationsAreComparedByTheirRate(t *testing.T) {
	base, other := application{shortPage, 2, 2, 100}.side(t, "main"), application{longPage, 4, 4, 150}.side(t, "pr")
	for i := range base.Runs {
		base.Runs[i].Record.Totals.AtSaturation = true
		other.Runs[i].Record.Totals.AtSaturation = true
		other.Runs[i].Record.Totals.Iterations.All.PerSec /= 1.5
	}
	if got := comparison(t, base, other).Against[0].Primary(); got.Metric != "iteration.rate" || got.Outcome != Worse {
		t.Errorf("%s is %s: %s", got.Metric, got.Outcome, got.Note)
	}
}

func TestACheapIterationCannotHideADearOne(t *testing.T) {
	named := func(name string, weight int) string {
		return fmt.Sprintf(`{"name": %q, "weight": %d, "iteration": [%s]}`, name, weight, getStep)
	}
	both := named("page", 1) + "," + named("poll", 9)
	for name, test := range map[string]struct{ base, other, want string }{
		"a new iteration":      {named("page", 1), both, gate.CannotTell},
		"other weights":        {named("page", 9) + "," + named("poll", 1), both, gate.CannotTell},
		"another order":        {named("poll", 18) + "," + named("page", 2), both, gate.Held},
		"the only one renamed": {named("page", 1), named("view", 3), gate.Held},
	} {
		c := comparison(t, application{test.base, 1, 1, 100}.side(t, "main"), application{test.other, 1, 1, 60}.side(t, "pr"))
		for _, text := range []string{"iteration.cpu < +25%", "iteration.rate > -10%"} {
			if r := judged(t, c, text); r.Outcome != test.want || c.Notices.Has(iterationsDiffer) != (test.want == gate.CannotTell) {
				t.Errorf("%s: %s: %s: %s; the notices are %v", name, text, r.Outcome, r.Why, c.Notices.Codes())
			}
		}
	}
}

func TestIdleServersCannotDiluteARiseOfTheCost(t *testing.T) {
	for _, test := range []struct { // an idle node may take 20 µs for each of 200 iterations a second
		base, other float64
		want        string
	}{
		{40, 48, gate.CannotTell}, // 20 µs may have become 28
		{15, 16, gate.CannotTell},
		{40, 43, gate.Held},
		{15, 12, gate.Held},
		{400, 480, gate.Held},
		{40, 60, gate.Broken},
	} {
		c := comparison(t, application{shortPage, 2, 2, test.base}.side(t, "main"), application{shortPage, 2, 2, test.other}.side(t, "pr"))
		if r := judged(t, c, "iteration.cpu < +25%"); r.Outcome != test.want {
			t.Errorf("%g µs against %g: %s: %s", test.other, test.base, r.Outcome, r.Why)
		}
	}
}

func TestAPipelineIsJudgedByItsIteration(t *testing.T) {
	const joined = `{"iteration": [{"pipeline": [` + getStep + `,` + getStep + `]}]}`
	for base, want := range map[string]string{shortPage: "iteration.p99", joined: "p99"} {
		c := comparison(t, application{base, 2, 2, 100}.side(t, "main"), application{joined, 2, 2, 100}.side(t, "pr"))
		if c.Primary != want || c.Notices.Has(iterationsDiffer) {
			t.Errorf("%s: the primary metric is %s, and the notices are %v", base, c.Primary, c.Notices.Codes())
		}
	}
}
