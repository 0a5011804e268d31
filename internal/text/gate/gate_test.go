package gate

import (
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"slotbench/internal/text/human"
)

var table = Table{
	{Name: "p99", Unit: Micros, Comparable: true},
	{Name: "p99.9", Unit: Micros, Comparable: true},
	{Name: "throughput", Unit: PerSecond, Higher: true, Comparable: true},
	{Name: "cpu", Unit: CPUMicros},
	{Name: "memory", Unit: Bytes},
	{Name: "hits", Unit: Share, Higher: true, Comparable: true},
	{Name: "errors", Unit: Share, CountOrShare: true},
	{Name: "downtime", Synonyms: []string{"outage"}, Unit: Millis},
	{Name: "lost-writes", Unit: Count, OneSided: true},
	{Name: "skew", Unit: Ratio},
	{Name: "full", Unit: Days, Higher: true, OneSided: true},
	{Name: "growth", Unit: Bytes, IsChange: true},
}

func parsed(t *testing.T, text string) Gate {
	t.Helper()
	g, err := table.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

var limits = []struct {
	text    string
	unit    Unit
	limit   float64
	atLimit bool // the limit itself passes
}{
	{"p99<2ms", Micros, 2000, false},
	{"response.P99 <= 1.1 ms", Micros, 1100, true},
	{"p999 < 500 µs", Micros, 500, false},
	{"p99 < +5%", "", 0.05, false},
	{"p99 < +0%", "", 0, false},
	{"throughput >= -3 %", "", -0.03, true},
	{"throughput > 20k ops/s", PerSecond, 20_000, false},
	{"cpu < 20us/op", CPUMicros, 20, false},
	{"memory < 1KiB", Bytes, 1024, false},
	{"hits >= 100%", Share, 1, true},
	{"hits > -1%", "", -0.01, false},
	{"errors < 1", Count, 1, false},
	{"errors <= 0.5k", Count, 500, true},
	{"errors < 0.01", Share, 0.01, false},
	{"errors < 0.07%", Share, 7.0 / 10_000, false},
	{"errors < 0%", Share, 0, true},
	{"errors > 0", Share, 0, false},
	{"lost_writes < 0", Count, 0, true},
	{"downtime < 1m30s", Millis, 90_000, false},
	{"skew < 1.2", Ratio, 1.2, false},
	{"full > 2 weeks", Days, 14, false},
	{"full > 2d12h", Days, 2.5, false},
	{"growth < 10%", "", 0.1, false},
	{"growth < 1000", Bytes, 1000, false},
	{"growth < -1MB", Bytes, -1e6, false},
	{"growth < 0", Bytes, 0, false},
}

func TestLimits(t *testing.T) {
	for _, test := range limits {
		g := parsed(t, test.text)
		less := strings.Contains(test.text, "<")
		got := []bool{g.Keeps(test.limit - 1e-5), g.Keeps(test.limit), g.Keeps(test.limit + 1e-5)}
		if g.Unit != test.unit || g.Relative != (test.unit == "") || !slices.Equal(got, []bool{less, test.atLimit, !less}) {
			t.Errorf("%+v keeps %v around %v %s", g, got, test.limit, test.unit)
		}
	}
}

func TestRefusals(t *testing.T) {
	for text, want := range map[string]string{
		"p99 = 5ms":              "such as 'p99 < 2ms'",
		"p98 < 5ms":              "want one of p99, p99.9,",
		"outage < 5s":            "did you mean downtime?",
		"p99_us < 500":           "did you mean p99?",
		"error_share < 0.1":      "did you mean errors?",
		"p99 < 5%":               "+5% or -5%",
		"p99 < 5":                "needs a unit",
		"memory < 5":             "needs a unit",
		"p99 < 5 parsecs":        "not a unit",
		"p99 < 1 5ms":            "not a limit",
		"p99 < fast":             "not a limit",
		"p99 < -2ms":             "cannot be negative",
		"p99 < 1e999ms":          "not a number",
		"p99 < 1e308s":           "too large",
		"throughput > -100%":     "cannot fall",
		"errors < +5%":           "absolute limit",
		"hits > 90":              "such as 90%",
		"hits > 100%":            ">= 100%",
		"full < 30d":             "write 'full > 30d'",
		"lost-writes > 1":        "write 'lost-writes < 1'",
		strings.Repeat("p", 300): "longer than",
		strings.Repeat(" ", 300): "want METRIC",
	} {
		if _, err := table.Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, test := range limits {
		f.Add(test.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		g, err := table.Parse(text)
		if err != nil {
			return
		}
		if _, err := json.Marshal(g.Judge(Reading{Value: new(1.0)})); err != nil || parsed(t, g.Text) != g {
			t.Errorf("%q: %+v, %v", text, g, err)
		}
	})
}

func TestJudge(t *testing.T) {
	ten := func(span *Interval, doubts ...Doubt) Reading {
		return Reading{Value: new(10.0), Interval: span, Doubts: doubts}
	}
	gates := []string{"skew < 5", "skew < 11", "skew < 20", "skew > 5", "skew > 20"}
	letters := map[string]string{Held: "H", Broken: "B", CannotTell + NotMeasured: "n",
		CannotTell + OnlyLowerBound: "l", CannotTell + WithinInterval: "w", CannotTell + InDoubt: "d"}
	for i, test := range []struct {
		reading Reading
		want    string
	}{
		{ten(nil), "BHHHB"},
		{ten(nil, Void(""), AtLeast("")), "BHHHB"},
		{Missing("why"), "nnnnn"},
		{Reading{Value: new(math.NaN())}, "nnnnn"},
		{Reading{Value: new(math.Inf(1))}, "BBBHH"},
		{ten(&Interval{8, 12}), "BwHHB"},
		{ten(&Interval{8, 12}, Void("why")), "ddddd"},
		{ten(&Interval{8, 12}, NoPass("why")), "BwddB"},
		{ten(nil, NoFail("why")), "dHHHd"},
		{ten(nil, MayBe("why", 4)), "dHHdB"},
		{ten(nil, MayBe("why", 6)), "BHHHB"},
		{ten(nil, AtLeast("why")), "Bllll"},
	} {
		got := ""
		for _, text := range gates {
			r := parsed(t, text).Judge(test.reading)
			got += letters[r.Outcome+r.Reason]
			if _, err := json.Marshal(r); err != nil {
				t.Error(err)
			}
		}
		if got != test.want {
			t.Errorf("reading %d: got %s, want %s for %q", i, got, test.want, gates)
		}
	}
}

func TestReport(t *testing.T) {
	all := []Result{
		parsed(t, "p99 < 2ms").Judge(Reading{Value: new(1900.0), Interval: &Interval{1500, 2500}}),
		parsed(t, "errors < 1").Judge(Reading{Value: new(2379.0)}),
	}
	all[1].Side = "B"
	want := []human.Line{
		{Text: `Gate "p99 < 2ms": cannot tell: p99 1.90 ms (1.50 ms … 2.50 ms; limit 2 ms): the limit lies within the interval.`, Tone: human.Fair},
		{Text: `Gate "errors < 1" on B: failed: errors 2,379 (limit 1).`, Tone: human.Bad},
	}
	if s := Section(all); !slices.Equal(s.Lead, want) || len(s.Table.Data) != 2 {
		t.Errorf("got %+v, want %+v", s, want)
	}
	if _, got := Columns(all); !slices.Equal(got, []string{Broken, "p99 < 2ms: cannot tell; errors < 1 on B: broken"}) {
		t.Errorf("columns: %q", got)
	}
	if _, got := Columns(OfSide(all[1:], "A")); !slices.Equal(got, []string{"", ""}) {
		t.Errorf("columns without gates: %q", got)
	}
	if doc := (human.Document{Sections: []human.Section{Section(nil)}}); len(doc.Filled(human.OnPage)) > 0 {
		t.Error("a section without gates is shown")
	}
}

func TestExitCodes(t *testing.T) {
	all := []Result{{Outcome: Held}, Overrule(Result{Outcome: Held}, "why"), {Outcome: Broken}}
	for cannotTell, want := range map[string][]int{"0": {0, 0, 0, 3}, "3": {0, 0, 3, 3}, "4": {0, 0, 4, 3}, "2": nil} {
		var o Flags
		f := pflag.NewFlagSet("", pflag.ContinueOnError)
		o.Register(f, "p99 < 2ms")
		if err := f.Parse([]string{"--gate", "p99 < 1s", "--cannot-tell-exit", cannotTell}); err != nil {
			t.Fatal(err)
		}
		if _, err := o.Parse(table); (err != nil) != (want == nil) {
			t.Errorf("--cannot-tell-exit %s: %v", cannotTell, err)
		}
		for n, code := range want {
			if failure, failed := errors.AsType[Failure](o.Check(all[:n])); failure.ExitCode != code || failed != (code != 0) {
				t.Errorf("--cannot-tell-exit %s, %d gates: %+v, want %d", cannotTell, n, failure, code)
			}
		}
	}
}
