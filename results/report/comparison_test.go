package report

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

// contender returns n runs of a target, based on the record from full(). They
// are slower by the given factor, and scatter by a few per cent.
func contender(name string, n int, slower float64) compare.Side {
	s := compare.Side{Name: name}
	for i := range n {
		rec := full()
		rec.Notices = nil
		rec.Started = rec.Started.Add(time.Duration(i)*time.Minute + time.Duration(len(name))*time.Second)
		rec.Config.Target, rec.Config.Seed, rec.Config.RateFrom, rec.Probe = name, uint64(i), "given", nil
		rec.Target.Product, rec.Target.Version = strings.TrimPrefix(name, "local:"), "7.0.15"
		x := slower * (1 + 0.03*math.Sin(float64(7*i+len(name))))
		rec.Totals.Response, rec.Totals.Service = spread(200_104, 188.9*x), spread(200_104, 131.1*x*x/slower)
		rec.Totals.OpsPerSec *= 1 + 0.001*math.Cos(float64(5*i))
		s.Runs = append(s.Runs, compare.Run{Path: fmt.Sprintf("runs/%s-%d", name, i), Record: rec})
	}
	return s
}

// comparisons returns the comparisons whose reports are compared with golden
// files. All tests share the result and must not change it.
var comparisons = sync.OnceValue(func() map[string]*compare.Comparison {
	failing := contender("local:redis", 6, 1)
	failing.Runs[2].Record.Verdict.Status = results.Errors
	failing.Runs[4].Record.Partial = "interrupted"
	all := map[string]*compare.Comparison{}
	for name, sides := range map[string][]compare.Side{
		"slower": {contender("reference", 10, 1), contender("local:redis", 10, 1.12)},
		"same":   {contender("before", 7, 1), contender("after", 7, 1.004)},
		"few":    {contender("reference", 2, 1), contender("local:redis", 1, 14)},
		"errors": {contender("reference", 6, 1), failing},
		"three":  {contender("reference", 5, 1), contender("local:redis", 5, 0.8), contender("local:valkey", 6, 1)},
	} {
		c, err := compare.Compare(sides, compare.Options{Seed: 1})
		if err != nil {
			panic(err)
		}
		gates, err := compare.ParseGates([]string{"p99 < +5%", "p99<2ms", "pause < 1ms"})
		if err != nil {
			panic(err)
		}
		c.Gates = c.Judge(gates)
		all[name] = c
	}
	return all
})

func TestComparisonGolden(t *testing.T) {
	for name, c := range comparisons() {
		for _, form := range []struct {
			suffix, format string
			options        Options
		}{
			{".txt", output.Table, Options{Path: "runs/20260102-150405-vs"}},
			{".80.txt", output.Table, Options{Width: 80}},
			{".md", output.Markdown, Options{}},
			{".csv", output.CSV, Options{}},
		} {
			if form.suffix != ".txt" && name != "slower" {
				continue
			}
			var out bytes.Buffer
			if err := Comparison(&out, form.format, c, form.options); err != nil {
				t.Fatal(err)
			}
			path := filepath.Join("testdata", "compare-"+name+form.suffix)
			if form.format == output.CSV {
				testkit.ReadGolden(t, path, out.Bytes())
				if rows, err := csv.NewReader(&out).ReadAll(); err != nil || len(rows) != 1+len(c.Sides) {
					t.Errorf("got %d CSV rows, error %v; want a header and one for each side", len(rows), err)
				}
				continue // the last digits differ between machines
			}
			testkit.Golden(t, path, out.Bytes())
		}
	}
}

func TestComparisonJSONAndBenchstat(t *testing.T) {
	c := comparisons()["slower"]
	var out bytes.Buffer
	if err := Comparison(&out, output.JSON, c, Options{}); err != nil {
		t.Fatal(err)
	}
	var back compare.Comparison
	if err := json.Unmarshal(out.Bytes(), &back); err != nil || back.Against[0].Primary().Outcome != compare.Worse || len(back.Gates) != 3 {
		t.Errorf("decoding the JSON: error %v, result %+v; want the outcome Worse and 3 gates", err, back)
	}
	out.Reset()
	if err := Comparison(&out, FormatBenchstat, c, Options{}); err != nil {
		t.Fatal(err)
	}
	// A line consists of a name, the number of operations, a value and its unit.
	lines := 0
	for line := range strings.Lines(out.String()) {
		if fields := strings.Fields(line); strings.HasPrefix(line, "Benchmark") {
			lines++
			if len(fields) != 4 || fields[1] != "200104" {
				t.Errorf("line %q: want 4 fields, the second being 200104", line)
			}
		}
	}
	if lines != 2*10*14 {
		t.Errorf("got %d benchmark lines, want 280", lines)
	}
	if err := Comparison(&out, "xml", c, Options{}); err == nil || CheckComparisonFormat("xml") == nil {
		t.Error("the format xml was accepted; want an error")
	}
}

func TestGateText(t *testing.T) {
	value := func(x float64) *float64 { return &x }
	for _, test := range []struct {
		gate gate.Result
		want string
	}{
		{gate.Result{Gate: "throughput > -3%", Metric: "throughput", Relative: true, Side: "after", Outcome: gate.Held,
			Value: value(0.011), Interval: &gate.Interval{Low: -0.01, High: 0.02}, Limit: -0.03},
			`gate "throughput > -3%" on after: passed: throughput +1.1 % (limit −3 %)`},
		{gate.Result{Gate: "p99 < 2ms", Metric: "p99", Unit: gate.Micros, Outcome: gate.Broken, Value: value(2104), Limit: 2000},
			`gate "p99 < 2ms": failed: p99 2.10 ms (limit 2 ms)`},
		{gate.Result{Gate: "p99 < +2.5%", Metric: "p99", Relative: true, Outcome: gate.CannotTell,
			Value: value(0.03), Interval: &gate.Interval{Low: -0.01, High: 0.05}, Limit: 0.025, Why: "so"},
			`gate "p99 < +2.5%": cannot tell: p99 +3.0 % (−1.0 % … +5.0 %; limit +2.5 %): so`},
		{gate.Result{Gate: "throughput > 20k", Metric: "throughput", Unit: gate.PerSecond, Outcome: gate.Held, Value: value(20100), Limit: 20000},
			`gate "throughput > 20k": passed: throughput 20,100/s (limit 20,000/s)`},
		{gate.Result{Gate: "pause < 1s", Metric: "pause", Unit: gate.Millis, Outcome: gate.CannotTell, Limit: 1000, Why: "it was not measured"},
			`gate "pause < 1s": cannot tell: it was not measured`},
	} {
		if got := gate.Text(test.gate); got != test.want {
			t.Errorf("got  %s\nwant %s", got, test.want)
		}
	}
}
