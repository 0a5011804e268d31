package sweep

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/results/assess"
)

// This file says which metrics the table has.

// allMetrics returns the metrics that JSON and CSV have for each point: the failed requests, the rows
// of a run, and the published ones.
func allMetrics() []*assess.Metric {
	rows := lists.Where(assess.Tabled(), func(m *assess.Metric) bool { return m.Place != assess.Remark && !m.IsAppended() })
	published := lists.Where(lists.Map(assess.Published, assess.Named), func(m *assess.Metric) bool { return m.Place == assess.NoRow || m.Place == assess.Remark })
	return slices.Concat([]*assess.Metric{assess.Named(errorShare)}, rows, published, assess.Appended())
}

// usual returns the metrics that the table has even if all points are alike, the four main ones first.
func (r *Result) usual() []string {
	metrics := []string{throughput, p99, migration, skew, threadSkew, dataRate, redirects, pause, duringP99, lostWrites,
		"iteration.rate", "iteration.p99", iterationCPU, "during.iteration.p99"}
	if r.dividesLatency() {
		metrics[1] = outsideP99
	}
	for _, p := range r.points() {
		if len(p.runs) > 0 {
			metrics = slices.Insert(metrics, 1, assess.LeadingOutcomes(p.runs[0])...)
			break
		}
	}
	if !slices.Contains(metrics, r.Metric) {
		metrics = slices.Insert(metrics, 0, r.Metric)
	}
	return lists.Where(metrics, func(metric string) bool {
		if metric == duringP99 { // see inCell
			return metric == r.Metric || r.has(migrated)
		}
		return metric == r.Metric || r.hasFigure(metric)
	})
}

// columns returns all metrics of the table.
func (r *Result) columns() []string {
	metrics := append(r.usual(), r.others()...)
	if whole, part := slices.Index(metrics, downtime), slices.Index(metrics, detection); whole >= 0 && part > whole {
		metrics = slices.Insert(slices.Delete(metrics, part, part+1), whole+1, detection)
	}
	if r.showsBusiest() {
		return slices.Insert(metrics, slices.Index(metrics, skew)+1, busiestCPU)
	}
	return metrics
}

// showsBusiest reports whether the CPUs of the busiest node stand next to the slot skew.
func (r *Result) showsBusiest() bool {
	return r.Metric != busiestCPU && r.hasFigure(skew) && r.hasFigure(busiestCPU)
}

func (r *Result) dividesLatency() bool { return r.hasFigure(migration) && r.hasFigure(outsideP99) }

// others returns the other rows of a single run that differ between the points, and those by role.
func (r *Result) others() (metrics []string) {
	usual := r.usual()
	for _, m := range allMetrics() {
		if !slices.Contains(usual, m.Name) && r.isRowOfARun(m) && (m.IsByRole() || r.differs(m.Name)) {
			metrics = append(metrics, m.Name)
		}
	}
	return metrics
}

// isRowOfARun reports whether the table of a single run has a metric, and no other column stands for it.
func (r *Result) isRowOfARun(m *assess.Metric) bool {
	switch m.Name {
	case p50, p99:
		return !r.dividesLatency()
	case "outside.p50", outsideP99:
		return r.dividesLatency()
	case "outside.throughput", "during.throughput":
		return r.has(isSlowedByMigration)
	case "skew.after":
		return r.has(func(p Point) bool { return p.figure(m.Name).Known && p.text(m.Name) != p.text(skew) })
	case duringP99:
		return r.hasFigure(duringMax)
	case "mean", "p99.9", "capacity", duringMax, busiestCPU, usedMemory, "redirects.moved", "redirects.ask", "redirects.tryagain":
		return false
	}
	return m.Place != assess.RepeatedRow && r.has(func(p Point) bool { return m.MattersFor(p.runs) })
}

func isSlowedByMigration(p Point) bool {
	return p.sample != nil && assess.MigrationSetsThroughput(p.sample)
}

// differs reports whether two points show different values of a metric. If the rounds suffice
// for intervals, chance must not explain that.
func (r *Result) differs(metric string) bool {
	points := lists.Where(r.points(), func(p Point) bool { return p.sample != nil })
	texts := lists.Map(points, func(p Point) string {
		f, _ := p.inCell(metric, false)
		return f.String()
	})
	for i, p := range points {
		for k, earlier := range points[:i] {
			if texts[i] == texts[k] {
				continue
			}
			a, b := p.Figures[metric].pooled, earlier.Figures[metric].pooled
			if a == nil || b == nil {
				return true
			}
			if ratio := a.Over(b, len(points)-1); ratio == nil || !ratio.Holds(1) {
				return true
			}
		}
	}
	return false
}

// isOccasional reports whether only some runs show a metric. If it differs, it may be what the sweep
// is about, so it gets a chart, and no narrow table leaves it out.
func isOccasional(metric string) bool {
	return assess.Named(metric).Place == assess.PlainRow || metric == downtime || metric == detection || metric == errorShare
}

func (r *Result) titleOf(metric string) string {
	if metric == duringP99 && !r.has(migrated) {
		return "p99 in events"
	}
	return assess.Named(metric).RowTitle(r.Rounds > 1)
}
