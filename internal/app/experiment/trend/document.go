package trend

import (
	"fmt"
	"slices"

	"slotbench/internal/app/experiment/trend/changes"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results/tables"
)

// The most that a report for people shows of each kind.
const (
	maxSeries  = 12
	maxLeftOut = 5
)

// Document implements experiment.Content. It has a chart for every metric.
func (h *History) Document() *human.Document { return h.document(human.OnPage) }

// document returns the report. That for a terminal draws most metrics in one row.
func (h *History) document(medium human.Medium) *human.Document {
	terminal := medium == human.OnTerminal
	shown := h.Series[:min(len(h.Series), maxSeries)]
	if medium == human.InCSV {
		shown = h.Series
	}
	runs := lists.SumOf(h.Series, func(s Series) int { return len(s.Runs) })
	doc := &human.Document{
		Title: "Trend of " + human.Counted(runs, "run"), Origin: h.origin(), Notices: h.Notices, More: "Details: --format table",
		Sections: []human.Section{gate.Section(h.Gates), {Lead: h.answer(shown), Table: h.summary()}},
	}
	for i := range shown {
		doc.Sections = append(doc.Sections, shown[i].sections(terminal)...)
	}
	if !terminal {
		method := fmt.Sprintf("Changes are found by circular binary segmentation (Olshen and others, 2004). About %.0f of 100 histories "+
			"without a change show one. Brackets hold %.0f %% intervals. The normal range holds %.0f of 100 batches if they scatter normally. "+
			"A batch is the runs of one build in one night, and its value is their median.",
			100*changes.FalseAlarms, 100*changes.Confidence, 100*changes.NormalShare)
		doc.Sections = append(doc.Sections, human.Section{Title: "Method", Lead: human.Say(method)})
	}
	return doc
}

// answer returns what changed in each series.
func (h *History) answer(shown []Series) (lines []human.Line) {
	for i := range shown {
		answer := shown[i].answer(slices.ContainsFunc(h.Gates, func(g gate.Result) bool {
			return g.Outcome != gate.Held && (g.Side == "" || g.Side == shown[i].Name)
		}))
		for j := range answer {
			if len(h.Series) > 1 {
				answer[j].Text = shown[i].Name + ": " + answer[j].Text
			}
		}
		lines = append(lines, answer...)
	}
	if n := len(h.Series) - len(shown); n > 0 {
		lines = append(lines, human.Item(human.Count(n)+" older series not shown: name fewer runs, or use --format csv or json"))
	}
	return lines
}

func (s *Series) sections(terminal bool) []human.Section {
	dates := s.calendar()
	overview := human.Section{Role: human.Detail, Title: s.Name + " on " + tables.LabelText(s.System), Table: s.table(terminal), Notes: s.notes(dates)}
	if len(s.countedBatches()) == 0 {
		overview.Table = nil
		return []human.Section{overview}
	}
	pictures := human.Section{Role: human.Detail}
	incidents := s.incidents()
	for _, mh := range s.Metrics {
		switch {
		case len(incidents) > 0 && mh.Metric == incidents[0][0].Metric: // the answer begins with it
			pictures.Charts = slices.Insert(pictures.Charts, 0, human.Chart(s.chart(mh, dates, terminal)))
		case !terminal:
			pictures.Charts = append(pictures.Charts, s.chart(mh, dates, terminal))
		}
	}
	if !terminal { // a page begins with its first picture
		first := min(1, len(pictures.Charts))
		overview.Charts, pictures.Charts = pictures.Charts[:first], pictures.Charts[first:]
	}
	sections := []human.Section{overview, pictures}
	if len(incidents) > maxIncidents || len(incidents) > 0 && !terminal {
		sections = append(sections, human.Section{Role: human.Detail, Title: "Changes of " + s.Name, Table: s.changesTable(incidents, dates)})
	}
	return sections
}

// table returns a row for each metric, with the newest batch that has a usable value.
func (s *Series) table(terminal bool) *human.Table {
	t := human.NewTable("", "latest", "baseline", "normal range", "oldest … newest").Texts(4).Named("metrics")
	for _, mh := range s.Metrics {
		var baseline *float64
		if batches := s.usableBatches(mh); len(batches) > 0 {
			baseline = mh.baseline(batches[len(batches)-1])
		}
		spread := human.OptionalValue("spread_ratio", tables.If(mh.Spread > 0 && baseline != nil, mh.Spread), func(spread float64) string {
			return fmt.Sprintf("−%s … +%s %%", human.Significant(100-100/spread, 2), human.Significant(100*spread-100, 2))
		})
		t.Put(human.Shown(mh.Metric).With("name", s.Name).With("metric", mh.Metric).With("unit", gate.UnitName(mh.Unit)),
			human.OptionalValue("value", mh.Latest, mh.text), human.OptionalValue("baseline_value", baseline, mh.text), spread, human.Shown(s.sparkline(mh)))
	}
	if !terminal {
		return t.Without(4)
	}
	return t
}

func (s *Series) notes(dates calendar) []human.Line {
	when := "from " + dates.span(0, len(s.Runs)-1, "to")
	if len(s.Batches) == 1 {
		when = "on " + dates.name(0)
	}
	if s.batched() {
		when = "in " + s.counted(len(s.Batches)) + " " + when
	}
	return []human.Line{human.Item(fmt.Sprintf("%s %s; %s", human.Counted(len(s.Runs), "run"), when, s.Machine))}
}

func (s *Series) changesTable(incidents [][]Change, dates calendar) *human.Table {
	const maxTableFacts = 12
	t := human.NewTable("between", "change", "from", "to", "with").Texts(1, 4).Named("changes")
	for _, c := range slices.Concat(incidents...) {
		unit := metricNamed(c.Metric).Unit
		t.Put(human.Shown(dates.span(c.From, c.To, "and")).With("name", s.Name), s.changeCell(c).With("unit", gate.UnitName(unit)),
			human.Shown(gate.Format(c.Before, unit)).With("baseline_value", c.Before),
			human.Shown(gate.Format(c.After, unit)).With("value", c.After),
			human.Shown(factsText(c.With, maxTableFacts)).With("with", factsText(c.With, len(c.With))))
	}
	return t
}
