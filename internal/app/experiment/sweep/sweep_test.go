package sweep

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/interleave"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// planted describes simulated runs with known throughputs.
type planted struct {
	vary    string      // the settings, separated by semicolons
	rates   [][]float64 // by system and value
	scatter float64     // of a run; all runs of a round also share a drift of 20 %
	rounds  int
	change  func(point int, r *results.Record)
}

func (p planted) analyse(t *testing.T, seed uint64) *Result {
	t.Helper()
	var varied []Setting
	for text := range strings.SplitSeq(p.vary, ";") {
		setting, err := ParseSetting(text)
		if err != nil {
			t.Fatal(err)
		}
		varied = append(varied, setting)
	}
	rates := slices.Concat(p.rates...)
	j := &journal{
		Systems: []string{"a", "b", "c"}[:len(p.rates)], Varied: varied, Metric: throughput,
		Rounds: DefaultRounds, Runs: slices.Repeat([]int{p.rounds}, len(rates)),
	}
	random := rand.New(rand.NewPCG(seed, 1))
	records := map[string]*results.Record{}
	for round := range p.rounds {
		drift := 0.2 * random.NormFloat64()
		for i, rate := range rates {
			r := &results.Record{
				Verdict: results.Verdict{Status: results.Valid}, Environment: results.Environment{SharedHost: true, CPUs: 4},
				Config: results.Config{Threads: 1}, Target: results.Target{Launched: true}, Nodes: make([]results.Node, 1),
				Totals: results.Totals{Requests: 1, Seconds: 1, OpsPerSec: rate * math.Exp(drift+p.scatter*random.NormFloat64())},
			}
			if p.change != nil {
				p.change(i, r)
			}
			records[runFolder(round, i)] = r
		}
	}
	result, err := analyse(j, func(folder string) (*results.Record, error) { return records[folder], nil })
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func at(status string, points ...int) func(int, *results.Record) {
	return func(point int, r *results.Record) {
		if slices.Contains(points, point) {
			r.Verdict.Status = status
		}
	}
}

func TestAnswers(t *testing.T) {
	const pipeline = "pipeline=1,4,16,64"
	knee := [][]float64{{100, 400, 910, 910}}
	cluster := func(point int, r *results.Record) { r.Nodes = make([]results.Node, 1<<point) }
	disturbed := func(_ int, r *results.Record) {
		r.Environment = results.Environment{SharedHost: true, CPUs: 4, NoWakers: "closed loop", StealShare: 0.5}
	}
	for name, c := range map[string]struct {
		planted
		want []string // in this order
	}{
		"knee": {planted{pipeline, knee, 0.002, 8, nil},
			[]string{"a: throughput grows from pipeline 1 up to 16 (9.", "and no further up to 64"}},
		"peak": {planted{pipeline, [][]float64{{100, 400, 900, 450}}, 0.002, 8, nil},
			[]string{"grows from pipeline 1 up to 16", "and then falls from pipeline 16 up to 64 (−"}},
		"flat": {planted{pipeline, [][]float64{{5, 5, 5, 5}}, 0.02, 8, nil},
			[]string{"no change of throughput was shown from pipeline 1 up to 64"}},
		"noisy": {planted{pipeline, knee, 0.15, 8, nil}, []string{"up to 16", "from there up to 64 the runs cannot tell"}},
		"few":   {planted{pipeline, knee, 0.002, 4, nil}, []string{"No answer yet"}},
		"loadgen at the top": {planted{pipeline, knee, 0.002, 8, at(results.ClientBound, 2, 3)},
			[]string{"a: throughput grows from pipeline 1 up to 4 (",
				"). loadgen itself limited pipeline 16 and 64. For server, loadgen and"}},
		"loadgen everywhere": {planted{pipeline, knee, 0.002, 8, at(results.ClientBound, 0, 1, 2, 3)},
			[]string{"a: no answer about the server."}},
		"disturbed": {planted{pipeline, knee, 0.002, 8, disturbed},
			[]string{"a: no answer about the server. The machine was noisy"}},
		"errors": {planted{pipeline, knee, 0.002, 8, at(results.Errors, 1, 2, 3)},
			[]string{"a: the runs cannot tell", "failed or were disputed at pipeline 4, 16 and 64"}},
		"cores": {planted{"nodes=1,2,4,8", [][]float64{{100, 180, 200, 150}}, 0.002, 8, cluster},
			[]string{"a: throughput grows from nodes 1 up to 2 (", "). This machine's cores limited nodes 4 and 8."}},
		"names": {planted{"server.appendfsync=always,no", [][]float64{{100, 300}}, 0.002, 8, nil},
			[]string{"higher with server.appendfsync no than with always ("}},
		"systems": {planted{pipeline, [][]float64{{100, 200, 300, 400}, {150, 200, 150, 900}}, 0.002, 8, at(results.ClientBound, 3)},
			[]string{"b against a: throughput is higher at pipeline 1 (+", "lower at pipeline 16 (−",
				"no difference was shown at pipeline 4."}},
	} {
		r := c.analyse(t, 1)
		rest := strings.Join(r.Answer, "\n")
		for _, want := range c.want {
			var found bool
			if _, rest, found = strings.Cut(rest, want); !found {
				t.Errorf("%s: want %q in %q", name, want, r.Answer)
				break
			}
		}
		if len(r.Document().Filled(human.OnPage)) < 3 {
			t.Errorf("%s: the document lacks sections", name)
		}
	}
}

// TestAnswersAreCalibrated counts how often a flat curve gets a slope, and how often
// the interval of a step misses the truth.
func TestAnswersAreCalibrated(t *testing.T) {
	const sweeps = 400
	slopes, misses := 0, 0
	for seed := range uint64(sweeps) {
		r := planted{"pipeline=1,2,4,8", [][]float64{{5, 5, 5, 5}}, 0.05, DefaultRounds, nil}.analyse(t, seed)
		if !strings.Contains(r.Answer[0], "no change") {
			slopes++
		}
		if !r.Curves[0].Points[1].Step.Interval.Holds(1) {
			misses++
		}
	}
	if slopes > sweeps*7/100 || misses > sweeps*8/100 || misses < sweeps*2/100 {
		t.Errorf("of %d flat curves, %d have a slope and %d a step; want about 5 %% at most, and about 5 %%", sweeps, slopes, misses)
	}
}

func TestEfficiency(t *testing.T) {
	r := planted{"server.io-threads=1,2,8", [][]float64{{100, 180, 360}}, 0, 5, nil}.analyse(t, 1)
	for i, want := range []float64{0.9, 0.5} {
		if got := r.Curves[0].Points[i+1].Efficiency.Value; math.Abs(got-want) > 1e-9 {
			t.Errorf("step %d has an efficiency of %g, want %g", i+1, got, want)
		}
	}
}

func TestEfficiencyCountsFromTheFirstPoint(t *testing.T) {
	r := planted{"cores=2,4,8", [][]float64{{100, 180, 240}}, 0, 5, nil}.analyse(t, 1)
	for i, want := range []float64{0.9, 0.6} {
		if got := r.Curves[0].Points[i+1].Efficiency.Value; math.Abs(got-want) > 1e-9 {
			t.Errorf("point %d has an efficiency of %g, want %g", i+1, got, want)
		}
	}
}

func TestNoAnswerFromAPointThatDroppedRequests(t *testing.T) {
	r := planted{"nodes=1,3", [][]float64{{100, 400}}, 0.01, 5, func(point int, r *results.Record) {
		r.Replay = &results.Replay{Departures: []results.Departure{
			{Command: "WAIT", Treatment: results.Dropped}, {Command: "BRPOP", Treatment: results.Dropped},
		}[:1+point]}
	}}.analyse(t, 1)
	if answer := r.Answer[0]; !strings.Contains(answer, "no conclusion about throughput") || !strings.Contains(answer, "BRPOP for a at nodes 3") {
		t.Errorf("got %q", answer)
	}
}

// In each case, b is 2 % faster than a, and chance does not explain that.
func TestClaimsFollowTheRulesOfAComparison(t *testing.T) {
	const firstOfB = 2
	for name, c := range map[string]struct {
		change        func(point int, r *results.Record)
		outcome, cell string
	}{
		"local servers":    {nil, compare.Better, "+2.0 %"},
		"existing servers": {func(_ int, r *results.Record) { r.Target.Launched = false }, compare.Negligible, "~+2.0 %"},
		"b lacks the data": {func(point int, r *results.Record) {
			r.Totals.Succeeded = 1000
			r.Totals.Hits = 1000
			if point >= firstOfB {
				r.Totals.Hits = 600
				r.Totals.Misses = 400
			}
		}, compare.NoClaim, "?+2.0 %"},
	} {
		r := planted{"pipeline=1,4", [][]float64{{100, 400}, {102, 408}}, 1e-5, 8, c.change}.analyse(t, 1)
		b := &r.Curves[1]
		if got := r.changeCell(b, 0); got != c.cell || b.Points[0].Outcome != c.outcome {
			t.Errorf("%s: got %q and %q", name, got, b.Points[0].Outcome)
		}
		if says := strings.Contains(r.against(b), "is higher"); says != (c.outcome == compare.Better) {
			t.Errorf("%s: got %q", name, r.against(b))
		}
	}
}

func TestTableMarksALowerBound(t *testing.T) {
	r := planted{"pipeline=1,4", [][]float64{{100, 400}}, 0, 5, func(point int, r *results.Record) {
		r.Totals.Requests = 1000
		r.Totals.Succeeded = 1000
		r.Totals.LimitedBy = []string{results.LimitedByConnections, results.LimitedByServer}[point]
	}}.analyse(t, 1)
	points := r.Curves[0].Points
	if !points[0].Figures[throughput].LowerBound || points[1].Figures[throughput].LowerBound {
		t.Errorf("want a lower bound only at the first of %+v", points)
	}
	lead := r.overview(human.OnTerminal)[0]
	if rows := fmt.Sprint(lead.Table.Rows); strings.Count(rows, "≥") != 1 || strings.Count(rows, "*") != 1 || strings.Contains(rows, "×") || len(lead.Notes) != 2 {
		t.Errorf("want one marked bound, no ratio to it, and notes on it and on migrations: %s, %v", rows, lead.Notes)
	}
}

func TestEveryCauseHasWords(t *testing.T) {
	for _, cause := range assess.Causes {
		if !slices.ContainsFunc(limitTexts, func(l limitText) bool { return l.limit == cause }) && cause != assess.ByWorkload { // that is never a doubt
			t.Errorf("no words for %q", cause)
		}
	}
}

func TestNextTurn(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		tooShort    *interleave.TooShort
		why         string // of earlier turns
		away        float64
		want        time.Duration
		beginsAgain bool
	}{
		{nil, "", 0.01, 50 * ms, false},
		{nil, "", 0.5, 0, true},
		{&interleave.TooShort{Needs: 200 * ms}, "", 0, 200 * ms, true},
		{&interleave.TooShort{Needs: 200 * ms}, "too short", 0, 0, true},
		{&interleave.TooShort{Needs: interleave.Endless}, "", 0, 0, true},
	} {
		plan := &interleave.Plan{Sides: []string{"a"}, Length: 50 * ms, Measured: time.Second, Why: c.why}
		got, why := nextTurn(plan, c.tooShort, []*results.Record{{Turns: &results.Turns{AwayCPUs: c.away}}})
		if got != c.want || (why != "") != c.beginsAgain {
			t.Errorf("%+v: turns of %s, because %q", c, got, why)
		}
	}
}

var settingTexts = map[string]string{
	"pipeline=16, 1,4":       "{pipeline [1 4 16]}",
	"--value-size=10k,100":   "{value-size [100 10k]}",
	"timeout=1m,30s":         "{timeout [30s 1m]}",
	"server.maxmemory=1gb,0": "{server.maxmemory [0 1gb]}",
	`server-cpus=1,"0,2"`:    "{server-cpus [1 0,2]}",
	`server.save="",60 1`:    `{server.save ["" 60 1]}`,
	"pipeline":               "want NAME=",
	"server.=1,2":            "want NAME=",
	"pipeline=4":             "two values or more",
	"pipeline=1,,2":          "empty",
	"keys=1000,1k":           "twice",
	`x=1,"2`:                 "double quotes",
}

func TestAMetricThatNoRunHasGetsNoChart(t *testing.T) {
	j := &journal{Systems: []string{"a"}, Varied: []Setting{{"x", []string{"1", "2"}}}, Metric: "migration", Rounds: 1, Runs: []int{1, 1}}
	r, err := analyse(j, func(string) (*results.Record, error) { return new(results.Record), nil })
	if err != nil {
		t.Fatal(err)
	}
	if sections := r.Document().Sections; len(sections[0].Charts)+len(sections[1].Charts) > 0 || !strings.Contains(r.Answer[0], "a run has no migration") {
		t.Errorf("a chart, or the answer %q", r.Answer)
	}
}

func TestParseSetting(t *testing.T) {
	for text, want := range settingTexts {
		s, err := ParseSetting(text)
		got := fmt.Sprint(s)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s gives %q, want %q", text, got, want)
		}
	}
}

func TestFlag(t *testing.T) {
	for want, got := range map[string]string{
		"--value-size=10000":        Setting{Name: "value-size"}.Flag("10k"),
		"--value-size=64-256":       Setting{Name: "value-size"}.Flag("64-256"),
		"--server-arg=io-threads 4": Setting{Name: "server.io-threads"}.Flag("4"),
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func FuzzParseSetting(f *testing.F) {
	for text := range settingTexts {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if s, err := ParseSetting(text); err == nil && (len(s.Values) < 2 || !slices.IsSorted(s.numbers())) {
			t.Errorf("%q gives %v", text, s)
		}
	})
}

func FuzzParseJournal(f *testing.F) {
	for _, runs := range [][]int{{1, 2}, {0, 1}, {0, 2}, {1}, nil} {
		text, _ := json.Marshal(journal{Schema: schema, Systems: []string{"a"}, Varied: []Setting{{"x", []string{"1", "2"}}},
			Metric: throughput, Rounds: 2, Runs: runs})
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		j, err := parseJournal(text)
		if err != nil || slices.Max(j.Runs) == 0 {
			return
		}
		r, err := analyse(j, func(string) (*results.Record, error) { return new(results.Record), nil })
		if err != nil {
			t.Fatal(err)
		}
		r.Document()
	})
}
