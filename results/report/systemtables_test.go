package report

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

// changedComparison compares two runs of each of two systems, after a change to those of the second.
func changedComparison(t *testing.T, change func(*results.Record)) *compare.Comparison {
	t.Helper()
	sides := []compare.Side{contender("before", 2, 1), contender("after", 2, 1)}
	for _, run := range sides[1].Runs {
		change(run.Record)
	}
	c, err := compare.Compare(sides, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func comparisonText(t *testing.T, c *compare.Comparison, format string) string {
	t.Helper()
	var out strings.Builder
	if err := Comparison(&out, format, c, Options{}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestTheTablesOfARunPassThroughAComparison(t *testing.T) {
	c := changedComparison(t, func(r *results.Record) {
		r.Nodes[0].Addr = "=own:1"
		r.Intervals = []results.Interval{{AtSeconds: 1, P50US: 7}}
		r.Events = []results.Event{{Kind: "save", Name: "save"}}
	})
	read := func(text string) [][]string {
		lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		return lines
	}
	for _, format := range []string{FormatNodes, FormatSeries, FormatEvents, "csv-latency", "csv-skew"} {
		var want [][]string
		for _, side := range c.Sides {
			for i, rec := range side.Records() {
				var own strings.Builder
				if err := Write(&own, format, rec, Options{}); err != nil {
					t.Fatal(err)
				}
				for _, line := range read(own.String())[1:] {
					want = append(want, append(line, side.Name, string(rune('1'+i))))
				}
			}
		}
		got := read(comparisonText(t, c, format))
		system := slices.Index(got[0], "system")
		for i := range got {
			got[i] = slices.Delete(got[i], system, system+1)
		}
		if len(want) == 0 || !slices.EqualFunc(got[1:], want, slices.Equal) {
			t.Errorf("%s: got\n%q\nwant\n%q", format, got[1:], want)
		}
	}
	if got := comparisonText(t, c, "csv-stalls"); got != "system,system.name,system.run\n" {
		t.Errorf("a table without rows: got %q", got)
	}
}

func TestTheFullComparisonHasEachSystemsTables(t *testing.T) {
	c := changedComparison(t, func(r *results.Record) {
		r.Totals.HitRatio = new(0.5)
		r.Replicas = []results.Replica{{Addr: "replica:7", Ops: 9}}
		r.Phases = []results.MeasuredPhase{{Name: "lunch", Kind: "steady", Totals: results.Totals{HitRatio: new(0.375)}}}
	})
	for _, format := range []string{output.Table, output.Markdown, output.HTML} {
		if text := comparisonText(t, c, format); !strings.Contains(text, "replica:7") || !strings.Contains(text, "lunch") || !strings.Contains(text, "37.5") {
			t.Errorf("%s lacks the replica, the phase or its hit ratio", format)
		}
	}
	var summary strings.Builder
	if err := ComparisonSummary(&summary, c, Options{}); err != nil || strings.Contains(summary.String(), "replica:7") {
		t.Errorf("the summary has the replica, or failed: %v", err)
	}
}

func TestRowsOfEvictionsAndSeveralOutages(t *testing.T) {
	plain := comparisonText(t, changedComparison(t, func(*results.Record) {}), output.Table)
	text := comparisonText(t, changedComparison(t, func(r *results.Record) {
		r.Evictions = &results.Evictions{Measured: 4321}
		for _, seconds := range []float64{2, 3} {
			r.Events = append(r.Events, results.Event{Kind: "kill", Outcome: results.EventDone, Unavailable: &seconds, Outage: &results.Outage{}})
		}
	}), output.Table)
	for _, want := range []string{"evicted keys", "4,321", "longest downtime"} {
		if !strings.Contains(text, want) || strings.Contains(plain, want) {
			t.Errorf("want %q only with evictions and two outages:\n%s", want, text)
		}
	}
}
