package main

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/results/compare"
)

// TestHeadlineIsTheSameInEveryFormat compares single runs of two systems, of which the
// second has half the speed and a node with twice its share of the slots.
func TestHeadlineIsTheSameInEveryFormat(t *testing.T) {
	onOneCPU(t)
	planted := systems{sysA: {limit(1000)}, sysB: {limit(500), hotNode}}
	var folders, cells []string
	for _, target := range []string{sysA, sysB} {
		folders = append(folders, simulate(t, planted.open, "run --duration 2s --warmup 0s --migrate 9 --files=false"+fewKeys+target).exits(exitOK).out)
	}
	printed := func(command, format string) *simulation {
		s := &simulation{t: t}
		s.exit = execute(append([]string{command, "--format", format}, folders...), &s.stdout, &s.stderr)
		return s.exits(exitOK)
	}
	var c compare.Comparison
	if err := json.Unmarshal(printed("compare", "json").stdout.Bytes(), &c); err != nil {
		t.Fatal(err)
	}
	if skew := c.Sides[1].Figure("skew").Center; skew < 1.8 || skew > 2.2 {
		t.Errorf("the skew is %g, want about 2", skew)
	}
	sheets := []map[string][]string{printed("compare", "csv-summary").columns(), printed("report", "csv-summary").columns()}
	for _, row := range []struct {
		title, metric, column string
		format                func(float64) string
	}{
		{"peak throughput", "capacity", "peak_ops_per_s", human.Ops},
		{"p99 latency", "p99", "p99_us", human.Micros},
		{"migration time", "migration", "migration_s", human.Seconds},
		{"slot skew", "skew", "skew_ratio", human.Ratio},
	} {
		want := row.title
		for i, side := range c.Sides {
			text := row.format(side.Figure(row.metric).Center)
			want += " " + text
			for _, sheet := range sheets {
				if value, err := strconv.ParseFloat(sheet[row.column][i], 64); err != nil || row.format(value) != text {
					t.Errorf("%s is %q, but %s in JSON", row.column, sheet[row.column][i], text)
				}
			}
		}
		cells = append(cells, want)
	}
	markup := regexp.MustCompile(`(<[^>]*>|[|\\*†‡\s\x{a0}])+`)
	for _, command := range []string{"compare", "report"} {
		for _, format := range []string{"table", "md", "html"} {
			text := markup.ReplaceAllString(printed(command, format).stdout.String(), " ")
			for _, want := range cells {
				if !strings.Contains(text, want) || strings.Contains(text, "WORSE") {
					t.Errorf("%s as %s: want %q, and no conclusion, in %.900s", command, format, want, text)
				}
			}
		}
	}
}
