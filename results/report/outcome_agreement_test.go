package report

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// drawnComparison returns a comparison whose conditions are drawn from those that withhold claims: few
// requests, few keys, other builds, other clients, missing data, existing servers and a busy load generator.
func drawnComparison(t *testing.T, seed uint64) *compare.Comparison {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 178))
	requests := oneOf[int64](random, 40, 500, 200_000)
	keys := oneOf[int64](random, 2000, 50_000)
	launched := oneOf(random, true, true, false)
	weighsPreload := oneOf(random, true, false)
	primary := oneOf(random, "p99", "p99", "throughput", "memory", "memory.key")
	sides := []compare.Side{contender("a", 8, 1), contender("b", 8, oneOf(random, 0.5, 0.98, 1, 1.04, 2))}
	for i, side := range sides {
		version := oneOf(random, "7.0.15", "8.8.0")
		connections := oneOf(random, 50, 50, 50, 400)
		hitRatio := oneOf(random, 1, 1, 1, 0.6)
		verdict := oneOf(random, results.Valid, results.Valid, results.Valid, results.ClientBound)
		keyBytes := oneOf(random, 150.0, 294, 300, 330, 600)
		speed := oneOf(random, 0.96, 1, 1.02, 1.5)
		for _, run := range side.Runs {
			rec := run.Record
			rec.Started = rec.Started.Add(time.Duration(i) * time.Second)
			rec.Migrations = nil
			rec.Verdict.Status = verdict
			rec.Target.Product = "redis"
			rec.Target.Version = version
			rec.Target.Launched = launched
			rec.Config.Keys = keys
			rec.Config.Connections = connections
			rec.Preload = &results.Phase{Requests: keys}
			rec.Totals.OpsPerSec *= speed
			rec.Totals.Response.Count = requests
			rec.Totals.Service.Count = requests
			rec.Totals.Hits = int64(100_000 * hitRatio)
			rec.Totals.Misses = 100_000 - rec.Totals.Hits
			for n := range rec.Nodes {
				grown := &results.Growth{Keys: keys, Bytes: int64(float64(keys) * keyBytes * math.Exp(0.002*random.NormFloat64()))}
				rec.Nodes[n].Growth = grown
				rec.Nodes[n].RSSBytes = new(10e6 + grown.Bytes)
				if weighsPreload {
					rec.Nodes[n].PreloadGrowth = grown
				}
			}
		}
	}
	options := compare.Options{Seed: seed, Primary: metricNamed(primary)}
	for _, m := range assess.Metrics {
		if !m.Hidden && m.Comparable() {
			options.Gates = append(options.Gates, gatesOn(t, metricNamed(m.Name))...)
		}
	}
	c, err := compare.Compare(sides, options)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// outcomesForPrograms returns the outcome of each metric in csv-changes and in JSON.
func outcomesForPrograms(t *testing.T, c *compare.Comparison) (inCSV, inJSON map[string]string) {
	t.Helper()
	written := func(format string) *strings.Reader {
		var out strings.Builder
		if err := Comparison(&out, format, c, Options{}); err != nil {
			t.Fatal(err)
		}
		return strings.NewReader(out.String())
	}
	rows, err := csv.NewReader(written("csv-changes")).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	inCSV = map[string]string{}
	for _, row := range rows[1:] {
		inCSV[row[slices.Index(rows[0], "metric")]] = row[slices.Index(rows[0], "outcome")]
	}
	var read compare.Comparison
	if err := json.NewDecoder(written(output.JSON)).Decode(&read); err != nil {
		t.Fatal(err)
	}
	inJSON = map[string]string{}
	for _, change := range read.Against[0].Changes {
		inJSON[change.Metric] = change.Outcome
	}
	return inCSV, inJSON
}

// markOf returns what the screen must show next to a metric with an outcome.
func markOf(outcome string, ratio float64) string {
	switch outcome {
	case compare.Better, compare.Worse:
		return changeText(ratio)
	case compare.NoClaim:
		return "?"
	case compare.NotMeasured:
		return ""
	}
	return "~"
}

// gatesOn returns a gate that demands the least improvement, and one that allows the least worsening.
func gatesOn(t *testing.T, m *assess.Metric) []compare.Gate {
	t.Helper()
	texts := []string{m.Name + " < -0.01%", m.Name + " < +0.01%"}
	if m.Higher {
		texts = []string{m.Name + " > +0.01%", m.Name + " > -0.01%"}
	}
	gates, err := compare.ParseGates(texts)
	if err != nil {
		t.Fatal(err)
	}
	return gates
}

// gatedOutcome returns Better if the first of gatesOn passes, Worse if the second fails, and otherwise "".
func gatedOutcome(t *testing.T, c *compare.Comparison, m *assess.Metric) string {
	t.Helper()
	switch judged := c.Judge(gatesOn(t, m)); {
	case judged[0].Outcome == gate.Held:
		return compare.Better
	case judged[1].Outcome == gate.Broken:
		return compare.Worse
	}
	return ""
}

// gateAgrees reports whether a gate's outcome is that of a change, or one of the documented exceptions.
func gateAgrees(c *compare.Comparison, change compare.Change, gated string) bool {
	hasFewRequests := assess.Named(change.Metric).WhyTooFew(c.Sides[1].Records(), false) != ""
	switch {
	case gated == change.Outcome:
		return true
	case gated == "": // a gate also heeds the ends of the interval
		return !differs(&change) || c.Sides[0].Verdicts[results.ClientBound]+c.Sides[1].Verdicts[results.ClientBound] > 0
	}
	judgesWholeProcess := change.Metric == "memory" && !change.Primary
	return change.Outcome == compare.NoClaim && (judgesWholeProcess || (hasFewRequests && gated == compare.Worse))
}

func TestScreenCSVJSONAndGatesHaveOneOutcome(t *testing.T) {
	testkit.Long(t)
	var seen []string
	for seed := range uint64(30) {
		c := drawnComparison(t, seed)
		inCSV, inJSON := outcomesForPrograms(t, c)
		h := comparisonHeadline(c)
		for _, change := range c.Against[0].Changes {
			where := fmt.Sprintf("seed %d: %s is %q (%s)", seed, change.Metric, change.Outcome, change.Note)
			if inCSV[change.Metric] != change.Outcome || inJSON[change.Metric] != change.Outcome {
				t.Errorf("%s, but %q in CSV and %q in JSON", where, inCSV[change.Metric], inJSON[change.Metric])
			}
			shown := lists.Find(h.rows, func(r *row) bool { return r.metric == change.Metric })
			if shown != nil && shown.cells[1].change != nil && shown.cells[1].printed().Change != markOf(inJSON[change.Metric], change.Ratio) {
				t.Errorf("%s, but the screen shows %q", where, shown.cells[1].printed().Change)
			}
			if gated := gatedOutcome(t, c, metricNamed(change.Metric)); !gateAgrees(c, change, gated) {
				t.Errorf("%s, but its gates say %q", where, gated)
			}
			seen = append(seen, change.Outcome+": "+change.Note)
		}
	}
	for _, want := range []string{"better", "worse", "negligible", "too few", "fixed costs", "empty process", "buffers", "data differ"} {
		if !strings.Contains(strings.Join(seen, "\n"), want) {
			t.Errorf("no comparison had an outcome with %q", want)
		}
	}
}
