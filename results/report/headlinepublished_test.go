package report

import (
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

func TestPublishedFiguresAreShownAndNotJudged(t *testing.T) {
	c := againstChanged(t, 10_000, func(t *results.Totals) { t.Response.P999 /= 2 })
	for _, rec := range c.Sides[1].Records() {
		rec.Operations[1].Response = spread(10_000, 20_000)
	}
	for format, want := range map[string]string{
		output.Table:    `(?s)measured for 10.0 s.*No difference shown between.*p99.9 latency.*max latency.*mean latency.*SET, b[^\n]* 20.0 ms`,
		output.Markdown: `(?s)\| SET +\| b[^\n]* 20.0.ms.*<summary>Details`,
		FormatOps:       `,SET,.*,20000,.*,"?b `,
		"csv-table":     `,p999_us,.*,mean_us,.*,busiest_cpus,`,
	} {
		var out strings.Builder
		if err := Comparison(&out, format, c, Options{}); err != nil {
			t.Fatal(err)
		}
		if !regexp.MustCompile("(?i)" + want).MatchString(out.String()) {
			t.Errorf("%s does not match %s:\n%s", format, want, &out)
		}
	}
}

func TestAScreenGetsThePublishedFiguresThatFit(t *testing.T) {
	c := againstChanged(t, 10_000, func(*results.Totals) {})
	for height, want := range map[int]bool{12: false, 60: true} {
		var out strings.Builder
		if err := ComparisonSummary(&out, c, Options{Height: height}); err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"mean latency", "by command"} {
			if strings.Contains(out.String(), text) != want {
				t.Errorf("%d rows should have %q: %t\n%s", height, text, want, &out)
			}
		}
	}
}

func TestExistingServersShowTheirUsedMemory(t *testing.T) {
	for _, existing := range []bool{true, false} {
		var sides []compare.Side
		for _, side := range againstChanged(t, 10_000, func(*results.Totals) {}).Sides {
			rec := side.Records()[0]
			rec.Target.Launched = !existing
			rec.Nodes = []results.Node{{RSSBytes: new(int64(57e6)), UsedBytes: new(int64(2e6))}}
			sides = append(sides, compare.Side{Name: side.Name, Runs: []compare.Run{{Record: rec}}})
		}
		c, err := compare.Compare(sides, compare.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for format, want := range map[string]string{output.Table: `used memory +2.00 MB`, "csv-table": "memory_bytes:history"} {
			var out strings.Builder
			if err := Comparison(&out, format, c, Options{}); err != nil {
				t.Fatal(err)
			}
			if regexp.MustCompile(want).MatchString(out.String()) != existing {
				t.Errorf("%s should match %s: %t\n%s", format, want, existing, &out)
			}
		}
	}
}
