package trend

import (
	"cmp"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// sumUp sets the fields that follow from the others.
func (h *History) sumUp() {
	h.Notices = h.unreadableNotices()
	for _, s := range h.Series {
		notices := s.notices()
		if len(h.Series) > 1 {
			notices = tables.Of(s.Name, notices)
		}
		h.Notices.Add(notices...)
		for i, mh := range s.Metrics {
			if batches := s.usableBatches(mh); len(batches) > 0 {
				s.Metrics[i].Latest = new(mh.median(batches[len(batches)-1]))
			}
		}
	}
}

// origin names the systems, and the time and version of the newest run.
func (h *History) origin() human.Origin {
	if len(h.Series) == 0 {
		return human.Origin{}
	}
	newest := h.Series[0].newest()
	systems := lists.Map(h.Series, func(s Series) string { return tables.LabelText(s.System) })
	return human.Origin{Subject: tables.Distinct(systems), Time: newest.Started, Version: newest.Tool}
}

// summary returns a row for each series, with its latest values and the change that its
// answer begins with.
func (h *History) summary() *human.Table {
	t := human.NewTable("").Named(human.Summary)
	for _, s := range h.Series {
		newest := s.newest()
		row := tables.SystemCell("", newest.Started, newest.Target, newest.Product+" "+newest.Version, newest.Build).
			With("name", s.Name).With("labels", tables.Labels(newest.Labels)).With("runs", len(s.Runs))
		row = row.With("throughput_ops_per_s", cmp.Or(s.ChosenRate, s.latest("throughput")))
		for _, metric := range []string{"p50", "p99", "p99.9", "memory", "migration"} { // the table of metrics has all
			row = row.With(assess.Named(metric).Column(), s.latest(metric))
		}
		change := tables.CellsIf(false, s.changeCell(Change{}))[0]
		if incidents := s.incidents(); len(incidents) > 0 {
			change = s.changeCell(incidents[0][0])
		}
		last := tables.WithGates(human.Text("verdict", newest.Verdict), gate.OfSide(h.Gates, s.Name))
		t.PutHidden(row, change, tables.WithNotices(last, notice.Merge(h.unreadableNotices(), s.notices())).With("peak_ops_per_s", s.latest("capacity")))
	}
	return t
}

func (s *Series) latest(metric string) *float64 {
	return cmp.Or(lists.Find(s.Metrics, func(mh *MetricHistory) bool { return mh.Metric == metric }), &MetricHistory{}).Latest
}

func (s *Series) changeCell(c Change) human.Cell {
	outcome := compare.Better
	if c.Worse {
		outcome = compare.Worse
	}
	return human.Shown(c.sizeText()).With("metric", c.Metric).With("changed_at", s.Runs[c.To].Started).
		With("change_share", c.Size).With("change_low_share", c.Interval.Low).With("change_high_share", c.Interval.High).With("outcome", outcome)
}
