package main

import (
	"encoding/json"
	"html"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
)

// shownCell is a figure of csv-table.
type shownCell struct {
	system int
	metric string
	value  float64
	kind   string
}

// text words the cell as people see it.
func (c shownCell) text() string {
	text := gate.Format(c.value, assess.Named(c.metric).Unit)
	switch {
	case assess.Named(c.metric).Unit == gate.PerSecond:
		text = human.Ops(c.value)
	case strings.HasPrefix(c.metric, "redirects"):
		text = human.MeanCount(c.value)
	}
	return assess.Range{Kind: c.kind}.Mark() + text
}

// rowTitles matches the titles under which people see the metrics. A single run has some as remarks.
var rowTitles = map[string]string{
	"capacity": "peak throughput", "throughput": "throughput", "outside.throughput": "throughput outside", "during.throughput": "throughput in",
	"p50": "p50 latency", "p99": "p99 (latency|of the whole)", "outside.p50": "p50 outside", "outside.p99": "p99 outside", "during.p99": "p99 in", "during.max": "(p99 in.*slowest|slowest request)",
	"migration": "migration time", "migration.rate": "data rate", "pause": "(migration time|\\w* ?pause)", "skew": "slot skew", "skew.after": "slot skew",
	"lost-writes": "(lost writes|Errors)", "memory": "server memory", "cpu": "server CPU", "p99.9": "p99.9", "max": "max (latency|of the whole)", "hits": "hit ratio",
	"busiest.cpu": "CPUs of busiest", "during.source.cpu": "CPUs of source", "during.destination.cpu": "CPUs of destination",
	"memory.used": "used memory", "during.source.memory": "peak memory of source", "iteration.cpu": "CPU per iteration",
	"during.memory": "peak memory of any node",
}

// cellsOfCSV returns the figures of csv-table. People see no count of redirects that did not occur.
func cellsOfCSV(s *simulation) (cells []shownCell) {
	s.printAgain("csv-table")
	columns := s.columns()
	for column, values := range columns {
		metric := lists.ValueOr(lists.Find(assess.Tabled(), func(m **assess.Metric) bool { return (*m).Column() == column }), &assess.Metric{}).Name
		for i, value := range values {
			if metric == "" || value == "" || (value == "0" && strings.HasPrefix(metric, "redirects")) {
				continue
			}
			kind := assess.Measured
			if bound := regexp.MustCompile(`\b` + column + `:(\w+)`).FindStringSubmatch(columns["bounds"][i]); bound != nil {
				kind = strings.ReplaceAll(bound[1], "_", " ")
			}
			cells = append(cells, shownCell{i, metric, number(value), kind})
		}
	}
	return cells
}

// plainLines returns the lines of a text without markup, with a row of a table in each.
func plainLines(text string) (lines []string) {
	text = strings.ReplaceAll(text, "</dl>", "\n")
	text = html.UnescapeString(regexp.MustCompile(`<[^>]*>|[|\\]`).ReplaceAllString(text, " "))
	for line := range strings.Lines(text) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines
}

// inRow reports whether the row of a cell has it, after those of the systems before it. A sweep has a row for each point.
func inRow(lines []string, cells []shownCell, c shownCell, points []string) bool {
	const figure = `(?:^|[ ;])` // no other bound or digit precedes it
	if points != nil {
		return slices.ContainsFunc(lines, regexp.MustCompile(`^`+points[c.system]+`\b.*`+figure+regexp.QuoteMeta(c.text())).MatchString)
	}
	pattern := `^` + rowTitles[c.metric]
	for _, other := range cells {
		if other.metric == c.metric && other.system <= c.system {
			pattern += `.*` + figure + regexp.QuoteMeta(other.text())
		}
	}
	return slices.ContainsFunc(lines, regexp.MustCompile(pattern).MatchString)
}

// inJSON returns the value and the kind of a figure in the JSON of a run, a comparison, a migration or a sweep.
func inJSON(t *testing.T, text string, c shownCell) (value float64, kind string) {
	type figure struct {
		Metric, Kind  string
		Value, Center float64
		Values        []float64
	}
	var moves []map[string]any
	var all struct {
		Figures []figure
		Sides   []struct {
			Figures    []figure
			LostWrites float64 `json:"lost_writes"`
		}
		Curves []struct {
			Points []struct{ Figures map[string]figure }
		}
	}
	if json.Unmarshal([]byte(text), &moves) == nil {
		value, _ = moves[c.system][assess.Named(c.metric).Column()].(float64)
		bound := regexp.MustCompile(`\b` + assess.Named(c.metric).Column() + `:(\w+)|$`).FindStringSubmatch(moves[c.system]["bounds"].(string))
		return value, strings.ReplaceAll(bound[1], "_", " ")
	}
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		t.Fatal(err)
	}
	switch {
	case all.Curves != nil:
		f := all.Curves[0].Points[c.system].Figures[c.metric]
		return f.Value, f.Kind
	case all.Sides != nil && c.metric == "lost-writes":
		return all.Sides[c.system].LostWrites, ""
	case all.Sides != nil:
		all.Figures = all.Sides[c.system].Figures
	}
	for _, f := range all.Figures {
		if f.Metric == c.metric && c.metric == "during.max" && f.Values != nil { // that of any run
			return slices.Max(f.Values), f.Kind
		} else if f.Metric == c.metric {
			return f.Value + f.Center, f.Kind
		}
	}
	return math.NaN(), ""
}

// sameCells counts the figures of csv-table, and then those that each other format has with the same
// value and bound. The systems differ in speed, and the second is limited by loadgen.
func sameCells(line string, points ...string) question {
	return func(t *testing.T) []float64 {
		testkit.Long(t)
		onOneCPU(t)
		open := systems{sysA: {movesIn(40 * ms), limit(900)}, sysB: {blockingMoves(7 * ms), limit(2000), busyClient}}.open
		s := simulate(t, open, line)
		screen := plainLines(s.reported("table"))
		cells := slices.DeleteFunc(cellsOfCSV(s), func(c shownCell) bool { // CSV has metrics without a row too
			title, known := rowTitles[c.metric]
			hasRow := known && slices.ContainsFunc(screen, regexp.MustCompile(`^ ?`+title).MatchString)
			isTargetRate := c.kind == assess.Chosen // the row has the peak instead
			return isTargetRate || (!hasRow && !strings.HasPrefix(c.metric, "redirects."))
		})
		slices.SortStableFunc(cells, func(a, b shownCell) int { return a.system - b.system })
		if !slices.ContainsFunc(cells, func(c shownCell) bool { return c.kind != assess.Measured }) {
			t.Error("no cell is a bound")
		}
		counts := []float64{float64(len(cells))}
		count := func(format string, has func(c shownCell) bool) {
			counts = append(counts, 0)
			for _, c := range cells {
				if has(c) {
					counts[len(counts)-1]++
				} else {
					t.Logf("%s lacks the %s of system %d, %s", format, c.metric, c.system, c.text())
				}
			}
		}
		for _, format := range []string{"table", "markdown", "html"} {
			lines := plainLines(s.reported(format))
			count(format, func(c shownCell) bool { return inRow(lines, cells, c, points) })
		}
		text := s.reported("json")
		count("json", func(c shownCell) bool {
			value, kind := inJSON(t, text, c)
			return math.Abs(value-c.value) <= 1e-6*c.value && (kind == c.kind || (kind == "" && c.kind == assess.Measured))
		})
		charts := regexp.MustCompile(`(?s)<figure.*?</figure>`).FindAllString(s.reported("html"), -1)
		count("a chart", func(c shownCell) bool {
			title := regexp.MustCompile(`^ ?` + strings.Replace(rowTitles[c.metric], "migration time|", "", 1) + `[a-z ]*( \((lower|higher) is better\)| by )`)
			return !slices.ContainsFunc(charts, func(chart string) bool {
				text := strings.Join(plainLines(chart), " ")
				return c.metric != "during.max" && (c.metric != "skew.after" || points == nil) && title.MatchString(text) && !strings.Contains(text, " "+c.text())
			})
		})
		return counts
	}
}

func TestTheTableOfAFolderHasItsComparisons(t *testing.T) {
	testkit.Long(t)
	dir := t.TempDir()
	const line = "run --rate 100 --keys 100 --duration 1s --warmup 0s --migrate 0 --files=false "
	simulate(t, plain, line+sysA, "--out", filepath.Join(dir, "one")).exits(exitOK)
	s := simulate(t, plain, line+"--name a --name b "+sysA+" "+sysB, "--out", filepath.Join(dir, "two")).exits(exitOK)
	s.out = dir
	s.printAgain("csv-table")
	s.checkCells("name=one:+fake+1+(3+nodes)|two:+a|two:+b errors=0")
}
