package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
	"slotbench/results/overtime"
	"slotbench/results/tables"
)

func nodesSection(rec *results.Record) human.Section {
	t := human.NewTable("", "slots", "keys", "operations", "share", "CPU", "RSS", "response p50", "p99", "service p50", "service p99")
	all := rec.Nodes
	s := human.Section{ID: sectionNodes, Title: "Nodes", Table: t}
	if len(all) > maxNodes {
		s.Title = "Nodes, the busiest first"
		s.Notes = more(maxNodes, len(all), "node")
	}
	for _, i := range busiestNodes(all, maxNodes) {
		n := all[i]
		t.Add(n.Addr, startToEnd(int64(n.SlotsStart), int64(n.Slots)), startToEnd(n.KeysStart, n.Keys),
			human.Count(n.Ops), human.Percent(n.OpsShare), human.Optional(n.CPUSeconds, human.Seconds), human.Optional(n.RSSBytes, human.Bytes),
			latencyText(n.Response, n.Response.P50), latencyText(n.Response, n.Response.P99),
			latencyText(n.Service, n.Service.P50), latencyText(n.Service, n.Service.P99))
	}
	lacksTimes := func(n results.Node) bool { return n.Response.Count > 0 && n.Response.Count < n.Service.Count }
	if orZero(rec.Totals.Redirects).Requests > 0 && slices.ContainsFunc(all, lacksTimes) {
		s.Notes = append(s.Notes, human.Say("A node's response times leave out the requests that were redirected to it.")...)
	}
	if line := replicationLine(rec); line != "" {
		s.Notes = append(s.Notes, human.Say(line)...)
	}
	return s
}

// busiestNodes returns the indices of all nodes in their order or, if they are more than
// most, of those with the most operations, the busiest first.
func busiestNodes(nodes []results.Node, most int) []int {
	indices := make([]int, len(nodes))
	for i := range indices {
		indices[i] = i
	}
	if len(nodes) <= most {
		return indices
	}
	slices.SortStableFunc(indices, func(a, b int) int { return cmp.Compare(nodes[b].Ops, nodes[a].Ops) })
	return indices[:most]
}

// replicasSection shows the replicas that answered reads.
func replicasSection(rec *results.Record) human.Section {
	t := human.NewTable("", "operations", "share", "response p50", "p99", "service p50", "service p99").Named("replicas")
	for _, r := range rec.Replicas {
		t.Put(human.Text("node", r.Addr), human.Value("requests", r.Ops, human.Count), human.Value("requests_share", r.OpsShare, human.Percent),
			latencyCell("p50_us", r.Response, r.Response.P50), latencyCell("p99_us", r.Response, r.Response.P99),
			latencyCell("service_p50_us", r.Service, r.Service.P50), latencyCell("service_p99_us", r.Service, r.Service.P99))
	}
	return human.Section{Title: "Replicas", Table: firstRows(maxNodes, t), Notes: more(maxNodes, len(rec.Replicas), "replica")}
}

// startToEnd formats a count at the end of the run, preceded by the count at the
// start if the two differ. A negative count means unknown, for example because
// the node is gone.
func startToEnd(start, end int64) string { return human.Then(countOrNone(start), countOrNone(end)) }

func countOrNone(n int64) string {
	if n < 0 {
		return human.None
	}
	return human.Count(n)
}

func skewSection(rec *results.Record) human.Section {
	k := rec.Skew
	t := human.Facts().Named("skew")
	// Leave these tables out for a single node, since they compare nodes.
	after := orZero(k.OpsAfter)
	if after.MaxOverMean == k.Ops.MaxOverMean {
		after = results.NodeSkew{}
	}
	for _, by := range []struct {
		name  string
		skew  results.NodeSkew
		cause string
	}{{"operations", k.Ops, dominantText(rec)}, {"keys", k.Keys, ""}, {"operations after", after, dominantText(rec)}} {
		if s := by.skew; s.Nodes > 1 && s.Total > 0 {
			t.Add("by "+by.name, clauses(overMean(s)+" (busiest node / mean)", cmp.Or(by.cause, evenSpreadText(s)), "total "+human.Count(s.Total)))
			t.PutHidden(human.Text("by", by.name).With("nodes", s.Nodes).With("total", s.Total).
				With("skew_ratio", tables.If(s.MaxOverMean > 0, s.MaxOverMean)).
				With("random_low_ratio", tables.If(s.BandHigh > 0, s.BandLow)).With("random_high_ratio", tables.If(s.BandHigh > 0, s.BandHigh)))
		}
	}
	if k.SlotsUsed > 0 {
		text := human.Count(k.SlotsUsed) + " used"
		if len(k.Slots) > 0 { // results.ReadBrief leaves the list out
			text = fmt.Sprintf("%s of %s used", human.Count(k.SlotsUsed), human.Count(len(k.Slots)))
		}
		if s := k.Statistics; s != nil {
			text += fmt.Sprintf("; the fullest 1 %% have %s of the operations, the fullest 10 %% %s",
				human.Percent(s.Top1Pct), human.Percent(s.Top10Pct))
		}
		t.Add("slots", text)
	}
	if text := hottestSlots(k.HottestSlot); text != "" {
		t.Add("hottest slots", text)
	}
	if text := hottestTags(k.HottestTags); text != "" {
		name := "hottest tags"
		if k.TagsOneIn > 1 {
			name += fmt.Sprintf(" (sampled 1 in %d)", k.TagsOneIn)
		}
		t.Add(name, text)
	}
	if a := k.Accounts; a != nil {
		agreement := fmt.Sprintf("server %s, client %s", human.Count(a.ServerOps), human.Count(a.ClientOps))
		switch {
		case a.SlotsApart == 0:
			agreement += ": the same in every slot"
		case a.Explained:
			agreement += fmt.Sprintf(": %s apart, explained by redirects and misses", human.Counted(a.SlotsApart, "slot"))
		default:
			agreement += fmt.Sprintf(": %s apart, unexplained", human.Counted(a.SlotsApart, "slot"))
		}
		t.Add("counts by slot", agreement)
	}
	if text := skewText(rec); text != "" {
		t.Add("conclusion", text)
	}
	s := human.Section{ID: sectionSkew, Title: "Slot skew", Table: t}
	if skewIsNotTheUsers(rec) {
		s.Lead = human.Say(generatedSkewText)
	}
	return s
}

func hottestSlots(all []results.HotSlot) string {
	var parts []string
	for _, h := range all[:min(maxExamples, len(all))] {
		where := ""
		if h.Node != "" {
			where = " on " + h.Node
		}
		parts = append(parts, fmt.Sprintf("%d (%s%s)", h.Slot, human.Percent(h.Share), where))
	}
	return strings.Join(parts, ", ")
}

func hottestTags(all []results.HotTag) string {
	return strings.Join(lists.Map(all[:min(maxExamples, len(all))], func(h results.HotTag) string {
		if h.Tag == "" {
			return fmt.Sprintf("one in slot %d (%s)", h.Slot, human.Percent(h.Share))
		}
		return fmt.Sprintf("{%s} (%s, slot %d)", h.Tag, human.Percent(h.Share), h.Slot)
	}), ", ")
}

// farUnevenFactor is the threshold for calling a load "far" more uneven than
// chance: the busiest node must exceed the mean by more than this many times the
// excess that chance explains.
const farUnevenFactor = 3

// uneven reports whether the busiest node has a larger load than chance
// explains.
func uneven(s results.NodeSkew) bool {
	return s.Nodes > 1 && s.BandHigh > 0 && s.MaxOverMean > s.BandHigh
}

// overMean formats the ratio of the busiest node's load to the mean. It returns
// human.None if the ratio is unknown.
func overMean(s results.NodeSkew) string {
	if s.MaxOverMean <= 0 {
		return human.None
	}
	return human.Ratio(s.MaxOverMean)
}

// unevenness describes the skew relative to what a random placement of the keys
// would give.
func unevenness(s results.NodeSkew) string {
	switch {
	case uneven(s) && s.MaxOverMean-1 > farUnevenFactor*(s.BandHigh-1):
		return "far more uneven than chance"
	case uneven(s):
		return "more uneven than chance"
	}
	if s.MaxOverMean > results.MaxEvenRatio {
		return "uneven, but no more than expected by chance with so few keys or requests"
	}
	return "as even as chance allows"
}

// evenSpreadText says how far the busiest node's load would exceed the mean if
// the keys were placed at random.
func evenSpreadText(s results.NodeSkew) string {
	if s.BandHigh == 0 {
		return "the ratio for random keys is not known"
	}
	return fmt.Sprintf("chance gives %s–%s", human.Ratio(s.BandLow), human.Ratio(s.BandHigh))
}

// replicationLine says how far the replicas lagged behind their primaries. It
// returns "" if there are no replicas.
func replicationLine(rec *results.Record) string {
	r := rec.Replication
	if r == nil || len(r.Points) == 0 {
		return ""
	}
	text := fmt.Sprintf("Replication: %s, %s behind at the median and %s at most", human.Counted(r.Replicas, "replica"),
		human.Bytes(r.BehindP50), human.Bytes(r.BehindMax))
	if r.FullSyncs > 0 {
		text += "; full syncs: " + human.Count(r.FullSyncs)
	}
	return text
}

// replicationFigure shows how far the replicas were behind over time.
func replicationFigure(rec *results.Record) *figure {
	r := rec.Replication
	if r == nil || len(r.Points) < 2 {
		return nil
	}
	line := plot.Line{Name: "behind", Shape: plot.Bare}
	t := human.NewTable("at", "replicas", "behind", "full syncs").Numbers(0)
	for _, p := range r.Points {
		line.Add(p.AtSeconds, float64(p.BehindBytes))
		t.Add(human.Seconds(p.AtSeconds), human.Count(p.Replicas), human.Bytes(p.BehindBytes), human.Count(p.FullSyncs))
	}
	return overTime(rec, "replication", plot.Curves{Title: "Replication lag over time", Description: replicationLine(rec) + ".",
		X:     plot.Axis{Label: "seconds of the measurement", Origin: true, Top: r.Points[len(r.Points)-1].AtSeconds, Format: overtime.TickSeconds},
		Y:     plot.Axis{Label: "bytes behind the primary", Zero: true, Format: human.Bytes[float64]},
		Lines: []plot.Line{line}}, human.Bytes, t)
}

// maxBars limits how many nodes are shown as bars.
const maxBars = 32

// nodeBars compares the nodes, with a picture for each metric. It returns nothing for
// a single node.
func nodeBars(rec *results.Record) (all []human.Picture) {
	if len(rec.Nodes) < 2 {
		return nil
	}
	add := func(title string, value func(results.Node) (float64, string)) {
		chart := plot.Bars{Title: title, Description: title + " by node."}
		if len(rec.Nodes) > maxBars {
			chart.Title += fmt.Sprintf(", the %d busiest of %d nodes", maxBars, len(rec.Nodes))
		}
		for _, i := range busiestNodes(rec.Nodes, maxBars) {
			n := rec.Nodes[i]
			v, text := value(n)
			chart.Bars = append(chart.Bars, plot.Bar{Name: n.Addr, Value: v, Text: text})
		}
		if slices.ContainsFunc(chart.Bars, func(b plot.Bar) bool { return b.Value > 0 }) {
			all = append(all, human.Picture{Image: chart, Small: true})
		}
	}
	add("operations", func(n results.Node) (float64, string) {
		return float64(n.Ops), human.Count(n.Ops) + " (" + human.Percent(n.OpsShare) + ")"
	})
	add("keys", func(n results.Node) (float64, string) { return float64(max(0, n.Keys)), countOrNone(n.Keys) })
	add("slots", func(n results.Node) (float64, string) { return float64(n.Slots), human.Count(n.Slots) })
	add("response p99", func(n results.Node) (float64, string) {
		return n.Response.P99, latencyText(n.Response, n.Response.P99)
	})
	add("service p99", func(n results.Node) (float64, string) { return n.Service.P99, latencyText(n.Service, n.Service.P99) })
	add("CPU", func(n results.Node) (float64, string) {
		return orZero(n.CPUSeconds), human.Optional(n.CPUSeconds, human.Seconds)
	})
	add("memory", func(n results.Node) (float64, string) {
		return float64(orZero(n.RSSBytes)), human.Optional(n.RSSBytes, human.Bytes)
	})
	return all
}
