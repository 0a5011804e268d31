package sweep

import (
	"cmp"
	"io"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
	"slotbench/results/bycommand"
	"slotbench/results/tables"
)

// This file has what a sweep shows of every point without judging it: the load, the
// metrics that people publish, and the rows by command.

// overviews returns the conditions, the verdict, and the first table for each medium. A report that may
// be forwarded begins with the load, whereas a terminal needs the room for the chart.
func (r *Result) overviews() []human.Section {
	top := []human.Section{
		{Only: human.OnTerminal, Role: human.Answer, Lead: r.conditions()},
		{Only: human.OffTerminal, Role: human.Answer, Layout: human.Aside, Lead: append(human.Say(r.sharedLoad()), r.conditions()...)},
		r.verdict.Section(),
	}
	return slices.Concat(top, r.overview(human.OnTerminal), r.overview(human.OffTerminal))
}

// publishedMetrics returns the columns of publishedSection.
func (r *Result) publishedMetrics() []string {
	return lists.Where(append([]string{throughput}, assess.Published...), func(metric string) bool {
		return metric != usedMemory || r.has(func(p Point) bool { return assess.Named(metric).MattersFor(p.runs) })
	})
}

// publishedSection returns a row for each point, with the same metrics whatever the sweep is about.
func (r *Result) publishedSection(media human.Medium) human.Section {
	var short map[string]string
	var notes []human.Line
	if media == human.OnTerminal && len(r.journal.Systems) > 1 {
		short, notes = tables.ShortNames(r.journal.Systems)
	}
	point := r.label("system", r.settingNames())
	metrics := r.publishedMetrics()
	t := human.NewTable(append([]string{point}, metrics...)...).Numbers(0)
	marks := r.newFootnotes()
	for _, p := range r.points() {
		row := []string{r.label(cmp.Or(short[p.curve.System], p.curve.System), r.labelsOf(&p))}
		for _, metric := range metrics {
			row = append(row, r.publishedText(&p, metric, marks))
		}
		t.Add(row...)
	}
	notes = append(notes, marks.Lines()...)
	if r.has(migrated) {
		notes = append(notes, human.Say("each row covers the whole run, including the migration")...)
	}
	const title = "Latency, and the servers' CPU time and memory"
	return human.Section{Only: media, Role: human.Evidence, Title: title, Table: t.WithoutEmpty(), Notes: notes}
}

func (r *Result) publishedText(p *Point, metric string, marks *footnotes) string {
	f, limit := p.inCell(metric, metric == r.Metric)
	if !f.Known {
		return ""
	}
	mark := marks.of(limit)
	if mark == "" && p.hasTooFew(metric) {
		mark = marks.FewSamples()
	}
	return f.String() + mark
}

func (p *Point) hasTooFew(metric string) bool {
	return assess.Named(metric).WhyTooFew(p.runs, true) != ""
}

// systems returns the points for the rows by command.
func (r *Result) systems(name func(Point) string) []bycommand.System {
	return lists.Map(r.points(), func(p Point) bycommand.System {
		return bycommand.System{Name: name(p), Runs: p.runs, PoolsRates: true, Figure: p.figure, Fields: r.settingFields(&p)}
	})
}

func (r *Result) operationsCSV(w io.Writer) error {
	return bycommand.CSV(w, r.systems(func(p Point) string { return p.curve.System }))
}

// Mark implements bycommand.Footnotes.
func (f *footnotes) Mark(_ string, figure assess.Figure) string {
	return f.of(lists.ValueOr(figure.Doubt(), assess.Caveat{}).Cause)
}

// FewSamples implements bycommand.Footnotes.
func (f *footnotes) FewSamples() string {
	return f.add(limitText{limit: tables.FewSamples, note: tables.FewSamplesNote})
}

// Lines implements bycommand.Footnotes.
func (f *footnotes) Lines() []human.Line { return human.Say(f.lines()...) }
