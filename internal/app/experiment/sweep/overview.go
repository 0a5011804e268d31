package sweep

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// marks holds the signs of the notes below a table.
var marks = []string{"*", "†", "‡", "§"}

// overview returns the table with which a report begins, below its conditions.
func (r *Result) overview() human.Section {
	markOf, notes := r.footnotes()
	table := r.bySystem
	if len(r.journal.Systems) == 1 {
		table = r.byMetric
	}
	t := table(markOf).WithoutEmpty()
	hasRatios := slices.ContainsFunc(t.Rows, func(row []string) bool { return strings.Contains(strings.Join(row[1:], ""), "×") })
	if hasRatios && r.Rounds < compare.MinRuns {
		notes = append(notes, fmt.Sprintf("× is the ratio to the first row; ~: untested, which needs --runs %d", compare.MinRuns))
	} else if hasRatios {
		notes = append(notes, "× is the ratio to the first row; with ~, chance may explain it")
	}
	if r.scales() && r.has(func(p Point) bool { return p.Efficiency != nil }) {
		notes = append(notes, "efficiency: throughput per core, as a share of that in the first row")
	}
	if r.hasFigure(skew) && (r.scales() || len(r.journal.Systems) > 1) {
		notes = append(notes, "skew: requests of the busiest node, over the mean")
	}
	if r.scales() && r.Varied[0].Values[0] == "1" && r.smtNote() != "" {
		notes = append(notes, r.smtNote())
	}
	if most := r.medianOfMoves(); most > 1 {
		notes = append(notes, fmt.Sprintf("migration: the median of up to %d moves in a run, back and forth", most))
	}
	if len(r.journal.Systems) == 1 && !r.hasFigure(migration) && !r.scales() {
		notes = append(notes, "no slot migrated: add --migrate 100, with --nodes 2 or more")
	}
	return human.Section{Lead: r.conditions(), Table: t, Notes: human.Say(notes...)}
}

// medianOfMoves returns the largest number of moves whose median is a migration time.
func (r *Result) medianOfMoves() (most int) {
	for _, c := range r.Curves {
		for _, p := range c.Points {
			most = max(most, p.MedianOfMoves)
		}
	}
	return most
}

// conditions says on which CPUs the sweep ran, and whether it had fewer keys than its workload.
func (r *Result) conditions() (lines []human.Line) {
	if r.sample == nil {
		return nil
	}
	if all, used := r.journal.WorkloadKeys, r.sample.Config.Keys; used < all {
		lines = human.Say(fmt.Sprintf("Only %s of the workload's %s were used: --keys %d uses all", human.Count(used), human.Counted(all, "key"), all))
	}
	shown := r.sample
	for _, p := range r.Curves[0].Points { // the largest one that fits has the CPUs of all smaller ones
		if r.Varied[0].Name == cores && p.sample != nil && p.doubt != assess.ByShared {
			shown = p.sample
		}
	}
	if cpus := tables.CPUs(shown); cpus != "" && r.Varied[0].Name == cores {
		lines = append(lines, human.Say(fmt.Sprintf("CPUs: %s; at cores %d, %s", cpus, shown.Config.Cores, tables.Placement(shown)))...)
	} else if cpus != "" {
		lines = append(lines, human.Say("CPUs: "+cpus+", "+tables.Placement(shown))...)
	}
	return lines
}

// byMetric returns a row for each point of the only system, with the figures of a comparison.
func (r *Result) byMetric(markOf map[string]string) *human.Table {
	latency, latencyTitle := p99, "p99"
	if r.hasFigure(migration) && r.hasFigure(outsideP99) {
		latency, latencyTitle = outsideP99, "p99 outside"
	}
	titles := map[string]string{throughput: throughput, latency: latencyTitle, migration: migration, dataRate: "data rate", redirects: redirects, skew: "slot skew"}
	metrics := []string{throughput, latency, migration, dataRate, redirects, skew}
	if !slices.Contains(metrics, r.Metric) {
		metrics = slices.Insert(metrics, 0, r.Metric)
	}
	heads := lists.Map(r.Varied, func(s Setting) string { return s.Name })
	for _, metric := range metrics {
		if heads = append(heads, cmp.Or(titles[metric], r.metric.Title)); metric == r.Metric {
			heads = append(heads, r.ratioHead())
		}
	}
	t := human.NewTable(heads...).Numbers(0)
	for _, c := range r.Curves {
		for i, p := range c.Points {
			row := []string{p.Value, c.Second}[:len(r.Varied)]
			for _, metric := range metrics {
				if metric == r.Metric {
					row = append(row, r.primaryCells(&c, i, markOf)...)
				} else {
					row = append(row, p.figureText(metricNamed(metric)))
				}
			}
			t.Add(row...)
		}
	}
	return t
}

// bySystem returns a row for each value of the first setting, and for each curve its primary metric,
// a ratio and the skew.
func (r *Result) bySystem(markOf map[string]string) *human.Table {
	heads := []string{r.Varied[0].Name}
	for _, c := range r.Curves {
		heads = append(heads, c.Name, r.ratioHead(), skew)
	}
	t := human.NewTable(heads...).Numbers(0)
	for i, value := range r.Varied[0].Values {
		row := []string{value}
		for _, c := range r.Curves {
			row = append(row, r.primaryCells(&c, i, markOf)...)
			if r.Metric == skew {
				row = append(row, "")
			} else {
				row = append(row, c.Points[i].figure(skew).text(human.Ratio))
			}
		}
		t.Add(row...)
	}
	return t
}

func (r *Result) ratioHead() string {
	if r.scales() {
		return "efficiency"
	}
	return ""
}

// primaryCells returns the primary metric of a point with its mark, and its ratio to the first point
// or its efficiency.
func (r *Result) primaryCells(c *Curve, i int, markOf map[string]string) []string {
	p, first := &c.Points[i], &c.Points[0]
	ratio := ""
	if r.scales() {
		ratio = r.efficiencyCell(c, i)
	} else if i > 0 && p.isMeasured(r.Metric) && first.isMeasured(r.Metric) {
		ratio = p.over(first, len(c.Points)-1).factor()
	}
	return []string{p.figureText(r.metric) + markOf[p.LimitedBy], ratio}
}

func (p *Point) figureText(m *compare.Metric) string {
	if e := p.figure(m.Name); e != nil && e.Kind != assess.Unknown {
		return e.text(formatOf(m))
	}
	return human.None
}

func (r *Result) hasFigure(metric string) bool {
	return r.has(func(p Point) bool { return p.figure(metric) != nil })
}

func (p *Point) isMeasured(metric string) bool { return p.Figures[metric].Kind == assess.Measured }

// footnotes returns the mark of each limit that a point has, and the lines that explain them.
func (r *Result) footnotes() (markOf map[string]string, notes []string) {
	markOf = map[string]string{}
	for _, l := range limitTexts {
		if r.has(func(p Point) bool { return p.LimitedBy == l.limit }) {
			n := len(notes)
			markOf[l.limit] = strings.Repeat(marks[n%len(marks)], 1+n/len(marks))
			notes = append(notes, markOf[l.limit]+" "+l.note)
		}
	}
	return markOf, notes
}
