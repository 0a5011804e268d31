package cache

import (
	"cmp"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/hitcurve"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
)

// Document implements report.Report. Only a page has the chart before the table,
// since a low screen has room for only one of them.
func (r *Report) Document() *human.Document {
	table := r.curveSection()
	chart := human.Section{Only: human.OffPage, Charts: table.Charts}
	onPage := human.Section{Only: human.OnPage, Title: "Hits by memory", Charts: table.Charts}
	table.Charts = nil
	details := []human.Section{onPage, table, chart, r.missesSection(), r.patternSection(), r.nodeSection(), {Title: "Assumptions", Table: r.assumptions()}}
	answer := []human.Section{{Lead: append(r.options.Covered.Lead(), r.answer()...)}, r.summary()}
	return &human.Document{Title: "Hit ratio by cache size", Sections: append(answer, lists.Map(details, report.Detail)...)}
}

// summary has a row for each answer, or an empty one if there is none.
func (r *Report) summary() human.Section {
	policy := r.Curves[0].Policy
	rows := lists.Map(r.Answers, func(p Point) human.Cell { return r.pointData(policy, &p) })
	if len(rows) == 0 {
		rows = append(rows, report.If(false, r.pointData(policy, &Point{})))
	}
	return report.Summary(lists.Map(rows, func(row human.Cell) human.Cell {
		return row.With("all_keys_fit_bytes", r.FitsBytes).With("unlimited_hit_share", r.Ceiling.published().Hits)
	})...)
}

func (r *Report) pointData(policy hitcurve.Policy, p *Point) human.Cell {
	return report.Data("policy", policy).With("nodes", r.Assumed.Nodes).With("maxmemory_bytes", p.Bytes).
		With("hit_share", p.published().Hits).With("hit_low_share", p.AtLeast).With("hit_high_share", p.AtMost).
		With("keyspace_hit_share", p.published().KeyspaceHits).With("unconfirmed_hit_share", p.Unconfirmed).With("refused_writes_share", p.Refused)
}

// missesSection lists the misses that no size prevents.
func (r *Report) missesSection() human.Section {
	t := human.NewTable("the key", "of the reads").Named("misses")
	if misses := r.Ceiling.Misses; misses != nil && r.confirmed() {
		for _, c := range causesOf(misses) {
			put := t.PutHidden
			if c.share >= notableMisses {
				put = t.Put
			}
			put(human.Shown(c.label).With("cause", c.column), human.Value("reads_share", c.share, human.Percent))
		}
	}
	return human.Section{Title: "Misses of a cache without a limit", Table: t}
}

// sizes returns the sizes for which any policy has a figure.
func (r *Report) sizes() (sizes []int64) {
	for _, curve := range r.Curves {
		for _, p := range curve.Points {
			sizes = append(sizes, p.Bytes)
		}
	}
	slices.Sort(sizes)
	return slices.Compact(sizes)
}

// spaced leaves out the ascending sizes that are hardly larger than the one before, except
// the answers and the last. The CSV has all.
func (r *Report) spaced(sizes []int64) (shown []int64) {
	const leastStep = 1.1
	for i, bytes := range sizes {
		needed := i == 0 || i == len(sizes)-1 || slices.ContainsFunc(r.Answers, func(p Point) bool { return p.Bytes == bytes })
		if needed || float64(bytes) >= leastStep*float64(shown[len(shown)-1]) {
			shown = append(shown, bytes)
		}
	}
	return shown
}

func (r *Report) axisName() string {
	if r.Assumed.Nodes > 1 {
		return "maxmemory of a node"
	}
	return "maxmemory"
}

func (r *Report) curveSection() human.Section {
	sizes := r.spaced(r.sizes())
	if len(sizes) == 0 {
		return human.Section{}
	}
	heads := []string{r.axisName()}
	for _, curve := range r.Curves {
		heads = append(heads, string(curve.Policy))
	}
	section := human.Section{Title: "Hit ratio by maxmemory and policy", Table: human.NewTable(heads...).Numbers(0).Named("curve")}
	for _, curve := range r.Curves {
		for _, p := range curve.Points {
			section.Table.PutHidden(r.pointData(curve.Policy, &p))
		}
	}
	refuses := false
	for _, bytes := range sizes {
		row := []string{human.Bytes(bytes)}
		for _, curve := range r.Curves {
			switch p := curve.at(bytes); {
			case p == nil:
				row = append(row, human.None)
			case p.Refused > 0:
				row = append(row, "(OOM) "+figure(p))
				refuses = true
			default:
				row = append(row, figure(p))
			}
		}
		section.Table.Add(row...)
	}
	if refuses {
		section.Notes = human.Say("OOM: the server refuses writes, because keys without an expiry fill it.")
	}
	if !r.confirmed() {
		section.Title = "Unconfirmed hit ratio by maxmemory and policy"
	} else if len(sizes) > 2 {
		section.Charts = []human.Chart{r.chart()}
	}
	return section
}

func (r *Report) chart() plot.Curves {
	chart := plot.Curves{
		Title:       "Hits by memory",
		Description: "The share of the reads that find their key, for each maxmemory and eviction policy.",
		X:           plot.Axis{Label: r.axisName(), Log: true, Tight: true, Format: plot.Bytes},
		Y:           plot.Axis{Label: "hits", Format: plot.Percent},
	}
	sampled := r.Traffic.Rate < 1
	if sampled {
		chart.Band = "error of the sample"
	}
	for _, curve := range r.Curves {
		line := plot.Line{Name: string(curve.Policy)}
		for _, p := range curve.Points {
			point := plot.Point{X: float64(p.Bytes), Y: *p.Hits, Note: r.memory(p.Bytes) + ": " + figure(&p)}
			if sampled {
				point.Low = p.AtLeast
				point.High = p.AtMost
			}
			line.Points = append(line.Points, point)
		}
		chart.Lines = append(chart.Lines, line)
	}
	if len(r.Answers) > 0 && r.Answers[0].Hits != nil {
		chart.Marks = []plot.Rule{{At: float64(r.Answers[0].Bytes), Name: human.Bytes(r.Answers[0].Bytes)}}
	}
	return chart
}

func (r *Report) patternSection() human.Section {
	if len(r.Patterns) == 0 {
		return human.Section{}
	}
	section := human.Section{
		Title: "Hit ratio by key pattern, at " + r.memory(r.Answers[0].Bytes),
		Table: human.NewTable("key pattern", "reads", "hits").Names(0).Named("patterns"),
	}
	if len(r.Patterns) == 1 { // it would repeat the answer
		section.Only = human.InCSV
	}
	for _, p := range r.Patterns {
		section.Table.Put(human.Text("pattern", p.Pattern), human.Value("reads_share", p.Reads, human.Percent), human.Value("hit_share", p.Hits, ratio))
	}
	return section
}

// maxNodeRows is the number of nodes that are listed.
const maxNodeRows = 12

func (r *Report) nodeSection() human.Section {
	if len(r.Nodes) == 0 {
		return human.Section{}
	}
	section := human.Section{Title: "Nodes", Table: human.NewTable("node", "reads", "its keys fit into", "misses by eviction").Names(0).Named("nodes")}
	nodes := slices.Clone(r.Nodes)
	slices.SortStableFunc(nodes, func(a, b Node) int { return cmp.Compare(b.FitsBytes, a.FitsBytes) })
	if len(nodes) > maxNodeRows {
		section.Title = "The fullest nodes"
	}
	for _, n := range nodes {
		section.Table.Put(human.Text("node", n.Name), human.Value("reads_share", n.Reads, human.Percent),
			human.Value("all_keys_fit_bytes", n.FitsBytes, human.Bytes), human.OptionalValue("evicted_share", n.Evicted, human.Percent))
	}
	section.Table = report.First(maxNodeRows, section.Table)
	if nodes[0].Evicted != nil {
		section.Notes = human.Say("Misses are shares of all reads, at " + human.Bytes(r.Answers[0].Bytes) + " a node.")
	}
	return section
}
