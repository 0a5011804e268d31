package verdict

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// run returns a record with a status. The text of each reason is its code in brackets.
func run(status string, codes ...string) *results.Record {
	rec := &results.Record{Verdict: results.Verdict{Status: status, Codes: codes}}
	rec.Totals.Requests = 1000
	rec.Verdict.Reasons = lists.Map(codes, func(code string) string { return "[" + code + "]" })
	return rec
}

// disturbed makes a run one in which the host has taken a share of the time.
func disturbed(rec *results.Record, share float64) *results.Record {
	rec.Environment.StealShare = share
	rec.Verdict.Cause = results.DisturbedByHost
	return rec
}

// saturated returns a closed loop that has kept loadgen busy, and the server for a share of the time.
func saturated(serverShare float64, pipeline int) *results.Record {
	rec := run(results.ClientBound, clientBusy)
	rec.Config.Pipeline = pipeline
	rec.Totals.AtSaturation, rec.Totals.Seconds = true, 10
	rec.Nodes = []results.Node{{CPUSeconds: new(10 * serverShare)}}
	return rec
}

var noise = assess.Caveat{Range: assess.Range{Kind: assess.Measured}, Code: "noise_range", Cause: assess.ByNoise}

// table returns four latencies, of which the first have a caveat.
func table(caveat assess.Caveat, covered int) (figures []assess.Figure) {
	for i, metric := range []string{"p99", "p50", "mean", "max"} {
		figures = append(figures, assess.Figure{Metric: metric, Known: true})
		if i < covered {
			figures[i].Reason = caveat
			figures[i].Caveats = []assess.Caveat{caveat}
		}
	}
	return figures
}

func system(name string, rec *results.Record, figures []assess.Figure) System {
	return System{Name: name, Runs: []*results.Record{rec}, Figures: figures}
}

func textOf(s human.Section) string {
	return strings.Join(lists.Map(slices.Concat(s.Lead, s.Notes), func(l human.Line) string { return l.Text }), "\n")
}

func TestWhatAVerdictSays(t *testing.T) {
	const host = "The host of this virtual machine took 50.0 % of the run's CPU time, so "
	const rerun = " may be too pessimistic. Rerun, or use dedicated CPUs."
	noisy := func(codes ...string) *results.Record { return disturbed(run(results.Unsteady, codes...), 0.5) }
	short := assess.Caveat{Range: assess.Range{Kind: assess.Measured}, Code: "slices_too_short", Cause: assess.ByTurns, Text: "the slices were short"}
	stalled := run(results.Unsteady, "drift")
	stalled.Diagnosis = &results.Diagnosis{Causes: []results.LatencyCause{{Kind: results.CauseCommand, Stalls: 1, Share: 1}}}
	for name, c := range map[string]struct {
		systems []System
		want    string
	}{
		"valid":                 {[]System{system("a", run(results.Valid, "sent_late"), nil)}, "VALID"},
		"noise explains drift":  {[]System{system("a", noisy("drift", "machine_noisy"), table(noise, 3))}, "UNSTEADY\n" + host + "the results" + rerun},
		"light noise does not":  {[]System{system("a", noisy("drift", "machine_noisy"), table(noise, 2))}, "UNSTEADY\n[drift]. " + host + "the results marked *" + rerun},
		"noise without a mark":  {[]System{system("a", noisy("machine_noisy"), nil)}, "UNSTEADY\n" + host + "some results" + rerun},
		"noise hides no loss":   {[]System{system("a", noisy("keys_vanished", "machine_noisy"), table(noise, 4))}, "UNSTEADY\n[keys_vanished]. " + host + "the results" + rerun},
		"all errors, one doubt": {[]System{system("a", run(results.Errors, "event_failed", "writes_lost", "drift"), nil)}, "ERRORS\n[event_failed].\n[writes_lost]"},
		"advice":                {[]System{system("a", run(results.Unsteady, "latency_swing"), nil)}, "UNSTEADY\n[latency_swing]. Run again with a longer --warmup or --duration."},
		"a drill": {
			[]System{system("a", run(results.Valid, eventErrors, lostToEvent), nil)},
			"VALID\nThe measurement is sound: the errors and the lost writes come from an event.",
		},
		"another common caveat": {[]System{system("a", run(results.Valid), table(short, 3))}, "VALID\nThe slices were short."},
		"a rare caveat":         {[]System{system("a", run(results.Valid), table(short, 1))}, "VALID"},
		"one of two is noisy": {
			[]System{system("a", run(results.Valid), table(noise, 0)), system("b", noisy("machine_noisy"), table(noise, 4))},
			"UNSTEADY for b\n" + host + "the results marked *" + rerun,
		},
		"the worst first": {
			[]System{system("a", run(results.Unsteady, "drift"), nil), system("b", run(results.ClientBound, "client_busy"), nil)},
			"CLIENT-BOUND for b; UNSTEADY for a\nloadgen was the bottleneck. For a, [drift]. Add --threads where CPUs are free, or lower the load.",
		},
		"both at their limit": {
			[]System{system("a", saturated(0.97, 1), nil), system("b", saturated(0.97, 1), nil)},
			"CLIENT-BOUND\nloadgen and the server were both at their limit. Add --pipeline 8, which weighs commands more and the network less.",
		},
		"only loadgen at its limit": {
			[]System{system("a", saturated(0.4, 8), nil), system("b", saturated(0.4, 8), nil)},
			"CLIENT-BOUND\nloadgen was the bottleneck. Add --threads where CPUs are free, or lower the load.",
		},
		"one has no result": {[]System{system("a", run(results.Valid), nil), {Name: "b", Failure: "NOPERM"}}, "no result for b\nb: NOPERM"},
		"a server died": {
			[]System{system("a", run(results.Errors, requestsFailed, outageErrors, "machine_noisy"), nil)},
			"ERRORS\n[outage_errors].",
		},
		"a stall explains drift": {[]System{system("a", stalled, nil)}, "UNSTEADY\nMost slow requests fell into stalls, which are described below."},
		"also in a comparison": {
			[]System{system("a", run(results.Valid), nil), system("b", stalled, nil)},
			"UNSTEADY for b\nFor b, most slow requests fell into stalls, which are described below.",
		},
		"noise made loadgen late": {
			[]System{system("a", disturbed(run(results.ClientBound, "sent_late"), 0.5), table(noise, 4))},
			"CLIENT-BOUND\n" + host + "loadgen was late, and the results" + rerun,
		},
		"light noise keeps the advice": {
			[]System{system("a", disturbed(run(results.ShortOffered, "rate_not_offered"), 0.5), table(noise, 1))},
			"SHORT-OFFERED\n[rate_not_offered]. Run again with a lower --rate, or let loadgen capacity find the highest one. " + host + "the results marked *" + rerun,
		},
	} {
		if got := textOf(Of(c.systems).Section()); got != "Verdict: "+c.want {
			t.Errorf("%s:\ngot  %s\nwant Verdict: %s", name, got, c.want)
		}
	}
}

func TestTheDetailsHaveWhatTheVerdictLeavesOut(t *testing.T) {
	v := Of([]System{system("a", disturbed(run(results.Unsteady, "drift", "machine_noisy"), 0.5), table(noise, 4))})
	loss := notice.Notice{Code: "server_restarted", Severity: notice.Warning, Text: "restarted"}
	news, repeats := v.Split(notice.List{tables.CPUStolen.New("stolen"), loss, assess.ProbeSwung.New("swung")})
	if got := news.Texts(); !slices.Equal(got, []string{"restarted"}) {
		t.Errorf("the screen keeps %q", got)
	}
	if got, want := textOf(v.Details(repeats)), "[drift]\n[machine_noisy]\nwarning: stolen\nwarning: swung"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAListedReasonIsNoFootnoteOrWarningToo(t *testing.T) {
	v := Of([]System{system("a", run(results.Errors, "writes_lost", "keys_vanished"), nil)})
	_, says := v.Says(assess.Caveat{Range: assess.Range{Kind: assess.AtLeast}, Code: "writes_unchecked", Brief: "[keys_vanished]"})
	news, _ := v.Split(notice.List{{Code: "counters_differ", Severity: notice.Warning, Text: "a bound, since [keys_vanished]"}})
	if !says || len(news) > 0 {
		t.Errorf("the verdict replaces the footnote: %t; these warnings remain: %q", says, news.Texts())
	}
}

func TestOnlyTheQuotedFailureLeavesTheWarnings(t *testing.T) {
	v := Of([]System{system("a", run(results.Errors, "writes_lost"), nil), system("b", run(results.Valid), nil)})
	one, other := tables.VerdictErrors.New("one").About("timeout"), tables.VerdictErrors.New("other").About("OOM")
	for failures, want := range map[*notice.List]int{{one}: 0, {one, other}: 2, {tables.VerdictErrors.New("run:\n  redis-cli")}: 1} {
		if news, _ := v.Split(*failures); len(news) != want {
			t.Errorf("of %q, %q remain", failures.Texts(), news.Texts())
		}
	}
}

func TestWhichStallsAreTheServers(t *testing.T) {
	frozen := results.LatencyCause{Kind: results.CauseFrozen}
	move := results.LatencyCause{Kind: results.CauseCommand, Command: "MIGRATE", Client: results.OwnClient}
	keys := results.LatencyCause{Kind: results.CauseCommand, Command: "KEYS"}
	for _, c := range []struct {
		cause         results.LatencyCause
		millis, noise float64
		stays         bool
	}{
		{frozen, 50, 0, true},
		{frozen, 100, 0.1, false},
		{frozen, 250, 0.5, true},
		{frozen, 360, 0.86, false},
		{frozen, 500, 0.99, true},
		{move, 100, 0, false},
		{move, 110, 0, true},
		{move, 360, 0.86, false},
		{keys, 30, 0.86, true},
	} {
		rec := run(results.Valid)
		if c.noise > 0 {
			rec = disturbed(run(results.Unsteady, "machine_noisy"), c.noise)
		}
		c.cause.LongestMillis = c.millis
		rec.Diagnosis = &results.Diagnosis{Causes: []results.LatencyCause{c.cause}}
		if got := Of([]System{system("a", rec, nil)}).WithOwnStalls(rec).Diagnosis.Causes; (len(got) == 1) != c.stays {
			t.Errorf("%s %s of %g ms at a noise of %g: want it to stay: %t", c.cause.Kind, c.cause.Command, c.millis, c.noise, c.stays)
		}
	}
}

func TestLargeDriftStaysBesideNoise(t *testing.T) {
	for _, c := range []struct {
		lastRequests int64 // of an interval; the first have 1,000
		before       string
		shown        bool
	}{
		{lastRequests: 510},
		{lastRequests: 500, shown: true},
		{lastRequests: 2000, shown: true},
		{lastRequests: 250, before: "client_busy", shown: true},
	} {
		rec := &results.Record{}
		for i := range 20 {
			requests := int64(1000)
			if i >= 10 {
				requests = c.lastRequests
			}
			rec.Intervals = append(rec.Intervals, results.Interval{AtSeconds: float64(i), Seconds: 1, Requests: requests})
		}
		text := fmt.Sprintf("throughput drifted from 1000 to %d ops/s", c.lastRequests)
		rec.Verdict = run(results.Unsteady, strings.Fields(c.before+" drift machine_noisy")...).Verdict
		rec.Verdict.Reasons[slices.Index(rec.Verdict.Codes, drift)] = text + " over the run: warm up longer (--warmup) or look for other load on the machine"
		said := textOf(Of([]System{system("a", disturbed(rec, 0.5), table(noise, 4))}).Section())
		if strings.Contains(strings.ToLower(said), text) != c.shown || !strings.Contains(said, "The host") {
			t.Errorf("%s, and the verdict is: %s", text, said)
		}
	}
}
