package plan

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// Document returns the plan in a readable form, with the answer first.
func (r *Report) Document() *human.Document {
	return r.DocumentWith("Slot migration plan", r.Headline(), human.Cell{})
}

// DocumentWith is Document with another title and answer, and with further columns in the summary.
func (r *Report) DocumentWith(title string, answer []human.Line, further human.Cell) *human.Document {
	doc := &human.Document{Title: title, Sections: []human.Section{{Lead: answer, Table: r.summaryTable(further)}}}
	for _, s := range []human.Section{
		r.picturesSection(), r.nodesSection(), r.scheduleSection(), r.comparison(), r.otherLoadsSection(), r.movesSection(), r.numbering(),
	} {
		doc.Sections = append(doc.Sections, report.Detail(s))
	}
	return doc
}

// summaryTable returns the values behind the headline.
func (r *Report) summaryTable(further human.Cell) *human.Table {
	var after rebalance.Interval
	if r.OpsSample != nil {
		after = r.promised()
	}
	skew := cmp.Or(r.reached, &r.Plan).Worst()
	if r.measured != nil || (r.reweighed != nil && skew >= 0) {
		skew = slices.Max(lists.Map(r.Nodes, func(n planNode) float64 { return n.OverAfter }))
	}
	t := human.Facts().Named(human.Summary)
	t.PutHidden(report.Data("metric", strings.Join(r.BalancedBy, " ")).With("nodes", len(r.Nodes)),
		report.If(!r.SkewUnknown, report.Data("skew_before_ratio", ratioData(r.Before.Worst())).With("skew_after_ratio", ratioData(skew))),
		report.If(r.OpsSample != nil && r.reached == nil, report.Data("skew_after_low_ratio", after.Low).With("skew_after_high_ratio", after.High)),
		report.Data("within_tolerance", report.Known(r.Within, r.reached == nil && !r.SkewUnknown)).With("moved_slots", r.Plan.SlotsMoved).With("moved_keys", report.Known(r.MovedKeys, !r.costUnknown)).
			With("moved_bytes", report.Known(r.MovedBytes, r.HasBytes)).With("moved_share", r.Plan.MovedShare).
			With("migration_s", report.Known(r.Seconds, r.Seconds > 0)), further)
	return t
}

// ratioData is FormatRatio for CSV.
func ratioData(x float64) *float64 { return report.Known(x, x >= 0) }

// Headline returns the plan in a few sentences.
func (r *Report) Headline() []human.Line {
	return slices.Concat(r.summary(), r.fullest(), r.Remarks(), OpenWarning(r.LongestOpen))
}

// namedNodes is how many of the fullest nodes the headline names.
const namedNodes = 3

// fullest names the nodes that are furthest above the tolerance before the plan.
func (r *Report) fullest() []human.Line {
	over := slices.DeleteFunc(slices.Clone(r.Nodes), func(n planNode) bool { return n.OverBefore <= 1+r.Tolerance })
	if len(over) == 0 || r.withinNoise() || r.reached != nil {
		return nil
	}
	slices.SortStableFunc(over, func(a, b planNode) int { return cmp.Compare(b.OverBefore, a.OverBefore) })
	names := lists.Map(over[:min(len(over), namedNodes)], func(n planNode) string {
		return fmt.Sprintf("%s (%s)", cmp.Or(n.Addr, n.File, "node "+n.name()), human.Ratio(n.OverBefore))
	})
	if more := len(over) - namedNodes; more > 0 {
		names = append(names, human.Count(more)+" more above the tolerance")
	}
	return human.Say("Fullest now: " + human.Enumerate(names, "and") + ".")
}

// A table lists up to allNodeRows nodes, which fill a screen. Of more, it has fewNodeRows.
const (
	allNodeRows = 16
	fewNodeRows = 10
)

// shownNodes returns the nodes for a table: all, or of many those that are furthest from
// their fair share, the fullest first. Nodes that join or leave count as empty.
func (r *Report) shownNodes() []planNode {
	if len(r.Nodes) <= allNodeRows {
		return r.Nodes
	}
	fuller := func(a, b planNode) int { return cmp.Compare(b.OverBefore, a.OverBefore) }
	nodes := slices.SortedStableFunc(slices.Values(r.Nodes), fuller)
	slices.SortStableFunc(nodes[namedNodes:], func(a, b planNode) int { return cmp.Compare(math.Abs(b.OverBefore-1), math.Abs(a.OverBefore-1)) })
	return slices.SortedStableFunc(slices.Values(nodes[:fewNodeRows]), fuller)
}

const notEmptied = "A node that is to leave keeps slots that must stay."

// summary says what the plan moves, and what that achieves.
func (r *Report) summary() []human.Line {
	by := r.By()
	switch {
	case r.Withheld != "":
		return human.Say(fmt.Sprintf("The slot skew by %s is %s now. No slot moves, because %s.", by, FormatRatio(r.Before.Worst()), r.Withheld))
	case r.withinNoise():
		return r.OpsSample.noMove(r.title(Ops.String()))
	case r.Plan.SlotsMoved == 0 && r.prescribed && !r.byCount:
		return human.Say("No slot of the plan is left to move.")
	case r.Plan.SlotsMoved == 0 && r.Plan.Worst() < 0:
		return human.Say(notEmptied)
	case r.Plan.SlotsMoved == 0 && r.Plan.Worst() > r.Tolerance+minReportedFloor:
		return human.Say(fmt.Sprintf("No move helps: the slot skew by %s is %s, because of slots that must "+
			"stay or that would make any other node just as full.", by, FormatRatio(r.Plan.Worst())))
	case r.Plan.SlotsMoved == 0:
		return human.Say(fmt.Sprintf("No slot has to move: the slot skew by %s is %s, and %s is allowed.",
			by, FormatRatio(r.Plan.Worst()), r.allowed()))
	}
	mover := "The plan"
	if r.byCount {
		mover = "Balancing by count"
	}
	cost := fmt.Sprintf("%s, which is %s of all", r.amount(r.Plan.Moved), human.Percent(r.Plan.MovedShare))
	if r.costUnknown {
		cost += " that the log names"
	}
	effect := fmt.Sprintf("The slot skew by %s (fullest node / fair share) is %s now, and %s afterwards.",
		by, FormatRatio(r.Before.Worst()), r.Promise())
	switch { // a node that leaves has no fair share
	case r.Plan.Worst() < 0:
		effect = notEmptied
	case r.Before.Worst() < 0:
		effect = fmt.Sprintf("Among the nodes that stay, the slot skew by %s is %s afterwards.", by, r.Promise())
	}
	lines := human.Say(
		fmt.Sprintf("%s moves %s in %s: %s.", mover, human.Counted(r.Plan.SlotsMoved, "slot"), human.Counted(len(r.Moves), "range"), cost),
		effect)
	if r.OpsSample != nil {
		lines = append(lines, human.Say(r.OpsSample.method())...)
	}
	return lines
}

// Promise formats the imbalance after the plan, as an interval if it is an estimate.
func (r *Report) Promise() string {
	if r.OpsSample == nil {
		return FormatRatio(r.Plan.Worst())
	}
	return FormatInterval(r.promised())
}

func (r *Report) promised() rebalance.Interval {
	after := *cmp.Or(r.measured, &r.OpsSample.After)
	imbalance := r.Plan.Imbalance
	if r.reweighed != nil {
		imbalance = r.reweighed
	}
	for _, name := range r.BalancedBy {
		if name != Ops.String() {
			after.Low = max(after.Low, imbalance[name])
			after.High = max(after.High, imbalance[name])
		}
	}
	return after
}

// Remarks returns what limits the plan, and its duration.
func (r *Report) Remarks() (lines []human.Line) {
	say := func(format string, args ...any) { lines = append(lines, human.Say(fmt.Sprintf(format, args...))...) }
	for _, f := range r.Floors {
		if text := f.describe(r.title(f.By)); text != "" {
			say("%s", text)
		}
	}
	if r.Whole != nil {
		say("Moving more slots would gain little: it takes %s in %s (%s) to bring the slot skew to %s. With --tolerance %s they move.",
			human.Counted(r.Whole.Slots, "slot"), human.Counted(r.Whole.Ranges, "range"), r.amount(r.Whole.Moved),
			FormatRatio(r.Whole.Imbalance), r.Whole.tolerance)
	} else if r.Spared > 0 {
		say("To bring the fullest node within the tolerance, at least %s more would have to leave it. That would gain "+
			"little, so they stay.", human.Counted(r.Spared, "slot"))
	}
	if r.Rate != nil && r.Plan.SlotsMoved > 0 {
		say("%s", r.duration())
	}
	return lines
}

// allowed describes the permitted excess of a node over its target. If no
// distribution reaches the target, it describes the excess over the lowest load
// that is possible.
func (r *Report) allowed() string {
	for _, f := range r.Floors {
		if f.Imbalance > 1+r.Tolerance {
			return percentOver(r.Tolerance) + " the floor"
		}
	}
	return percentOver(r.Tolerance)
}

// FormatRatio formats a ratio. Negative ratios stand for load on a node that should
// have none, and so has no fair share.
func FormatRatio(x float64) string {
	if x < 0 {
		return "-"
	}
	return human.Ratio(x)
}

// percentOver formats a tolerance in percent.
func percentOver(share float64) string {
	return strconv.FormatFloat(100*share, 'g', 3, 64) + " % over"
}

// gap returns a clause on how far the plan is above the lower bound. It returns ""
// if the plan moves less than balancing would require, or if the bound is 0.
func (r *Report) gap() string {
	switch {
	case r.Bound == 0 || r.Gap < 0:
		return ""
	case r.Gap > 1:
		return fmt.Sprintf("; this one moves %s times as much", human.Number(1+r.Gap))
	}
	return fmt.Sprintf("; this one moves %s more", human.Percent(r.Gap))
}

// amount formats a cost with its unit.
func (r *Report) amount(cost float64) string { return amountOf(cost, r.CostUnit) }

func amountOf(cost float64, unit string) string {
	if unit == "bytes" {
		return human.Bytes(cost)
	}
	return human.Counted(int64(cost), strings.TrimSuffix(unit, "s"))
}

// minReportedFloor is the lowest floor that the report mentions; lower ones are
// negligible. A floor is the lowest possible load of the fullest
// node, divided by its target.
const minReportedFloor = 1.001

// describe returns a sentence on the floor, or "" if the floor does not matter.
func (f *planFloor) describe(by string) string {
	if f.Together == 0 || f.Imbalance < minReportedFloor {
		return ""
	}
	text := fmt.Sprintf("No distribution brings the slot skew by %s below %s", by, human.Ratio(f.Imbalance))
	switch {
	case f.Together > 1 && f.By == Slots.String():
		return text + ", because slots cannot be divided."
	case f.Together > 1:
		return text + fmt.Sprintf(": some node must hold %d of the heaviest slots (%d, …).", f.Together, f.Slots[0])
	}
	text += fmt.Sprintf(": slot %d alone holds %s of all", f.Slots[0], human.Percent(f.SlotShare))
	if f.TagShare >= 0.005 {
		return text + fmt.Sprintf(", and hash tag {%s} holds %s of that.", report.Shorten(f.Tag), human.Percent(f.TagShare))
	}
	if f.Key != "" {
		return text + fmt.Sprintf(", and most of that is the %s %s.", f.noun, report.Shorten(f.Key))
	}
	if f.nameless {
		return text + "."
	}
	if f.By == Ops.String() {
		return text + ". No hash tag explains it: " + shell.Program("analyze") + " top --by ops lists the hot keys."
	}
	return text + ". No hash tag explains it: look for one big key."
}

// duration describes how long the moves take.
func (r *Report) duration() string {
	text := fmt.Sprintf("At %s/s (%s), moving takes %s",
		amountOf(r.Rate.PerSecond, r.Rate.Unit), r.Rate.From, human.Seconds(r.Seconds))
	if n := len(r.Schedule); n > 0 && r.windowed {
		text += fmt.Sprintf(" in %s, until %s", human.Counted(n, "window"), FormatTime(r.Schedule[n-1].End))
	}
	return text + "."
}

// FormatTime formats a time in its own time zone.
func FormatTime(t time.Time) string { return t.Format("Mon 2006-01-02 15:04:05 MST") }

// comparison compares the plan with balancing by count, and with the lower bound.
func (r *Report) comparison() human.Section {
	t := human.NewTable("", "before", "this plan", "by count").Named("plans")
	names := []string{"before", "this plan", "by count"}
	for i, o := range []*Outcome{&r.Before, &r.Plan, &r.Counted} {
		t.PutHidden(report.Data("name", names[i]).With("skew_ratio", ratioData(o.Worst())).With("ranges", o.Ranges).
			With("moved_slots", o.SlotsMoved).With("moved_share", o.MovedShare), report.InUnit("moved", o.Moved, r.CostUnit))
	}
	if r.SlotsGuessed { // a plan by count would move guessed slots
		return human.Section{Table: t}
	}
	add := func(name string, cell func(*Outcome) string) {
		t.Add(append([]string{name}, lists.Map([]*Outcome{&r.Before, &r.Plan, &r.Counted}, cell)...)...)
	}
	add("data moved", func(o *Outcome) string { return r.amount(o.Moved) })
	add("share moved", func(o *Outcome) string { return human.Percent(o.MovedShare) })
	add("slots moved", func(o *Outcome) string { return human.Count(o.SlotsMoved) })
	add("slot ranges", func(o *Outcome) string { return human.Count(o.Ranges) })
	for _, m := range r.contained {
		add("slot skew by "+r.title(m.String()), func(o *Outcome) string { return FormatRatio(o.Imbalance[m.String()]) })
	}
	notes := []human.Line{human.Item("slot skew: the load of the fullest node, divided by its fair share")}
	if r.measured != nil {
		notes = append(notes, human.Item("the ops of both plans are forecasts"))
	}
	if r.Plan.SlotsMoved > 0 && !r.prescribed && !r.costUnknown && r.Whole == nil { // the bound applies to r.Whole, if there is one
		notes = append(notes, human.Item(fmt.Sprintf("lower bound: no plan within the tolerance moves less than %s%s", r.amount(r.Bound), r.gap())))
	}
	if r.Plan.SlotsMoved > 0 && !r.prescribed && len(r.BalancedBy) > 1 {
		notes = append(notes, human.Item("for several measures, even the best plan may move far more than the bound, which counts only "+
			"what overfull nodes must lose, whether or not other nodes have room for it"))
	}
	return human.Section{Title: "Compared with --cluster rebalance, which balances the number of slots", Table: t, Notes: notes}
}

// numbering returns a table of the nodes' numbers, addresses and ids. It is
// empty if there are only numbers.
func (r *Report) numbering() human.Section {
	t := human.NewTable("node", "address", "id").Numbers(0).Texts(1, 2)
	named := false
	for _, n := range r.shownNodes() {
		t.Add(strconv.Itoa(n.Node), n.Addr, n.ID)
		named = named || n.Addr != "" || n.ID != ""
	}
	if !named {
		return human.Section{}
	}
	return human.Section{Title: "Node ids", Table: t}
}

// nodesSection shows what the plan does to each node, by the first balanced measure.
func (r *Report) nodesSection() human.Section {
	first := r.BalancedBy[0]
	place := "address"
	if r.Nodes[0].File != "" {
		place = "file"
	}
	t := human.NewTable("node", place, "slots", r.title(first), "× fair share").Numbers(0).Texts(1).Named("nodes")
	for _, n := range r.Nodes {
		t.PutHidden(r.nodeData(&n)...)
	}
	shown := r.shownNodes()
	for _, n := range shown {
		over := "leaves"
		if n.Weight > 0 {
			over = human.Then(human.Ratio(n.OverBefore), human.Ratio(n.OverAfter))
		}
		slots := ""
		if !r.SlotsGuessed {
			slots = human.Then(human.Count(n.SlotsBefore), human.Count(n.SlotsAfter))
		}
		t.Add(strconv.Itoa(n.Node), n.Addr+n.File, slots, r.loadsOf(&n)[first], over)
	}
	s := human.Section{Title: "Nodes, before → after", Table: t.WithoutEmpty()}
	if more := len(r.Nodes) - len(shown); more > 0 {
		s.Notes = human.Say(fmt.Sprintf("These are furthest from their fair share. %s more are in the CSV and JSON.", human.Counted(more, "node")))
	}
	if r.reweighed != nil {
		s.Notes = append(s.Notes, human.Say("The sizes afterwards were measured, and include what clients have written meanwhile.")...)
	}
	if r.measured != nil {
		s.Notes = append(s.Notes, human.Say("The ops afterwards were measured, and are scaled to the sum of those before.")...)
	}
	return s
}

// nodeData returns the values behind all tables of the nodes.
func (r *Report) nodeData(n *planNode) []human.Cell {
	return []human.Cell{
		report.Data("node", n.name()).With("id", n.ID).With("weight", n.Weight),
		report.Data("slots_before", n.SlotsBefore).With("slots_after", n.SlotsAfter).With("slots_guessed", r.SlotsGuessed),
		report.Data("keys_before", n.KeysBefore).With("keys_after", n.KeysAfter),
		report.If(r.HasBytes, report.Data("memory_before_bytes", n.BytesBefore).With("memory_after_bytes", n.BytesAfter)),
		r.WithOps(r.WithOps(human.Cell{}, "_before", n.OpsBefore), "_after", n.OpsAfter),
		report.If(n.Weight > 0, report.Data("skew_before_ratio", n.OverBefore).With("skew_after_ratio", n.OverAfter)),
	}
}

// name returns the node's address, or its number if that is unknown.
func (n *planNode) name() string { return cmp.Or(n.Addr, n.File, strconv.Itoa(n.Node)) }

// otherLoadsSection shows the measures for which nodesSection has no room.
func (r *Report) otherLoadsSection() human.Section {
	others := slices.DeleteFunc([]string{Keys.String(), Bytes.String(), Ops.String()}, func(m string) bool { return m == r.BalancedBy[0] })
	t := human.NewTable(append([]string{"node"}, lists.Map(others, r.title)...)...).Numbers(0)
	for _, n := range r.shownNodes() {
		loads := r.loadsOf(&n)
		t.Add(append([]string{strconv.Itoa(n.Node)}, lists.Map(others, func(m string) string { return loads[m] })...)...)
	}
	if t = t.WithoutEmpty(); len(t.Columns) < 2 {
		return human.Section{}
	}
	return human.Section{Title: "Other loads of the nodes, before → after", Table: t}
}

// loadsOf returns a node's load before and after the plan, by the name of each measure
// that the inputs contain.
func (r *Report) loadsOf(n *planNode) map[string]string {
	loads := map[string]string{Keys.String(): human.Then(human.Count(int64(n.KeysBefore)), human.Count(int64(n.KeysAfter)))}
	if r.HasBytes {
		loads[Bytes.String()] = human.Then(human.Bytes(n.BytesBefore), human.Bytes(n.BytesAfter))
	}
	if r.OpsAreTime() {
		loads[Ops.String()] = human.Then(human.Micros(n.OpsBefore), human.Micros(n.OpsAfter))
	} else if r.HasOps {
		loads[Ops.String()] = human.Then(human.Count(int64(n.OpsBefore)), human.Count(int64(n.OpsAfter)))
	}
	return loads
}

// maxMoveRows is the largest number of moves in a table.
const maxMoveRows = 10

func (r *Report) movesSection() human.Section {
	t := human.NewTable("slots", "from", "to", "how many", "keys", "bytes").Numbers(0).Named("moves")
	for _, m := range r.Moves {
		name := slot.Range{First: slot.Slot(m.Start), Last: slot.Slot(m.End)}.String()
		t.Put(human.Shown(name).With("first_slot", m.Start).With("last_slot", m.End),
			human.Shown(strconv.Itoa(m.From)).With("from_node", r.Nodes[m.From].name()), human.Shown(strconv.Itoa(m.To)).With("to_node", r.Nodes[m.To].name()),
			human.Value("moved_slots", m.End-m.Start+1, human.Count), human.Value("moved_keys", int64(m.Keys), human.Count),
			report.If(r.HasBytes, human.Value("moved_bytes", m.Bytes, human.Bytes)))
	}
	s := human.Section{Title: "Moves", Table: report.First(maxMoveRows, t)}
	if len(r.Moves) > maxMoveRows {
		s.Notes = human.Say(fmt.Sprintf("These are the first %d of %s. The CSV, the JSON and the plan file (--emit plan) have all.", maxMoveRows, human.Counted(len(r.Moves), "range")))
	}
	return s
}

// maxSpanRows is the largest number of windows in a table.
const maxSpanRows = 30

func (r *Report) scheduleSection() human.Section {
	t := human.NewTable("begin", "end", "slots", "moved").Texts(1).Named("schedule")
	for _, w := range r.Schedule {
		moved := report.InUnit("moved", w.Moved, r.Rate.Unit)
		moved.Text = amountOf(w.Moved, r.Rate.Unit)
		t.Put(human.Value("begin", w.Begin, FormatTime), human.Value("end", w.End, FormatTime), human.Value("moved_slots", w.Slots, human.Count), moved)
	}
	s := human.Section{Title: "Schedule", Table: report.First(maxSpanRows, t)}
	if more := len(r.Schedule) - maxSpanRows; more > 0 {
		s.Notes = human.Say(fmt.Sprintf("%s more, until %s.", human.Counted(more, "window"),
			FormatTime(r.Schedule[len(r.Schedule)-1].End)))
	}
	return s
}
