package size

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Document returns the report in a readable form, with the answer first.
func (r *Report) Document() *human.Document {
	return &human.Document{
		Title: "Cluster size",
		Sections: []human.Section{
			{Lead: append(r.headline(), r.describeUpgrade()...), Table: r.slotsTable(), Pictures: r.pictures()},
			r.summary(), report.Detail(r.sizesSection()), report.Detail(r.assumptionsSection()), report.Detail(r.testSection()),
		},
	}
}

// headline returns the answer, and what decides it.
func (r *Report) headline() (lines []human.Line) {
	say := func(tone human.Tone, format string, args ...any) {
		lines = append(lines, human.Line{Text: strings.TrimSpace(fmt.Sprintf(format, args...)), Tone: tone})
	}
	memory := human.Bytes(r.Assumed.Node.MemoryBytes)
	lines = r.covered.Lead()
	if r.Assumed.Nodes > 0 {
		lines = append(lines, r.answerAsked()...)
	}
	switch {
	case len(r.Giants) > 0:
		needs := lists.Map(firstOfEach(r.Giants), func(g Giant) string { return g.format(g.Needs) })
		say(human.Bad, "No number of nodes helps: a slot cannot be divided.")
		say(human.Plain, "If its keys were spread over all slots, at least %s of %s would be needed. As they are, one node needs %s.",
			human.Counted(r.evenNodes, "node"), memory, human.Enumerate(needs, "and"))
		return lines
	case r.Nodes == 0:
		say(human.Bad, "Not even %s of %s are enough: %s decides. Take larger nodes.", human.Counted(MaxNodes, "node"), memory, r.DecidedBy)
		return lines
	}
	if r.Assumed.Nodes == 0 {
		say(human.Good, "%s of %s, for %s.", human.Counted(r.Nodes, "node"), memory, r.describeDemand())
		say(human.Plain, "%s", r.describeDecider())
	}
	lines = append(lines, r.describeTotal()...)
	if len(r.Bottlenecks) > 0 {
		say(human.Plain, "More nodes gain only so much, since a slot cannot be divided.")
	}
	return lines
}

// firstOfEach returns the heaviest slot of each demand.
func firstOfEach(giants []Giant) []Giant {
	return slices.CompactFunc(slices.Clone(giants), func(a, b Giant) bool { return a.By == b.By })
}

func (r *Report) describeDemand() string {
	text := human.Bytes(r.MemoryBytes) + " of keys and overhead"
	if t := r.Assumed.Traffic; t != nil {
		text += " and " + human.Number(t.PerSec*(1+t.Growth)) + " ops/s"
	}
	if keys := r.Assumed.Growth.Keys; keys > 0 {
		text += ", with " + human.Counted(keys, "key") + " like those of the sample"
	} else if share := r.Assumed.Growth.Share; share > 0 {
		text += ", after a growth of " + human.Percent(share)
	}
	return text
}

func (r *Report) describeDecider() string {
	fewer := r.Size(r.Nodes - 1)
	switch {
	case fewer == nil:
		return fmt.Sprintf("One server is enough, with %s of its memory as headroom.", human.Percent(r.Assumed.Node.Reserve))
	case r.DecidedBy == byMinNodes:
		return "--min-nodes decides: fewer would do."
	}
	with := "with " + human.Counted(fewer.Nodes, "node")
	text := fmt.Sprintf("Memory decides: %s, the fullest would use %s, and %s headroom allows %s.",
		with, human.Bytes(fewer.UsedBytes), human.Percent(r.Assumed.Node.Reserve), human.Bytes(r.LimitBytes))
	switch t := r.Assumed.Traffic; {
	case t != nil && fewer.PerSec > t.limitPerSec() && r.DecidedBy == Requests:
		text = fmt.Sprintf("Requests decide: %s, the busiest would get %s, and %s headroom allows %s.",
			with, human.Rate(fewer.PerSec), human.Percent(t.Reserve), human.Rate(t.limitPerSec()))
	case t != nil && (fewer.UsedBytes <= r.LimitBytes || r.DecidedBy == Requests):
		text = fmt.Sprintf("Memory and requests decide together: %s, no placement was found that leaves the headroom for both.", with)
	}
	if r.evenNodes < r.Nodes {
		text += fmt.Sprintf(" %s would do in a perfect balance.", human.Counted(r.evenNodes, "node"))
	}
	return text
}

// format formats an amount of what the slot has too much of.
func (g Giant) format(amount float64) string {
	if g.By == Requests {
		return human.Rate(amount)
	}
	return human.Bytes(amount)
}

// slotsTable lists the slots that no node can take, or that limit what more nodes gain.
func (r *Report) slotsTable() *human.Table {
	t := human.NewTable("slot", "needs", "of a node's room", "cause").Numbers(0).Texts(3).Named("slots")
	for _, g := range slices.Concat(r.Giants, r.Bottlenecks) {
		load := human.Shown(g.format(g.Load)).
			With("memory_bytes", report.Known(g.Load, g.By == Memory)).With("throughput_ops_per_s", report.Known(g.Load, g.By == Requests))
		t.Put(human.Value("slot", int(g.Slot), strconv.Itoa), load, human.Value("room_ratio", g.Fill, human.Percent),
			human.Shown(g.Cause()).With("key", g.Key).With("tag", g.Tag))
	}
	return t.WithoutEmpty()
}

// summary returns the cluster that the answer is about.
func (r *Report) summary() human.Section {
	size := cmp.Or(r.Size(r.chosen()), &Size{})
	s := report.Summary()
	s.Table.PutHidden(
		report.Data("fits", r.Fits).With("nodes_needed", report.Known(r.Nodes, r.Nodes > 0)).With("limited_by", r.DecidedBy).
			With("keys", r.Keys).With("memory_bytes", r.Bytes).With("growth_share", r.Assumed.Growth.Share).With("needed_bytes", r.MemoryBytes).
			With("node_memory_bytes", r.Assumed.Node.MemoryBytes).With("maxmemory_bytes", r.LimitBytes),
		report.If(r.Total != nil, r.sizeData(size).With("servers", size.Nodes*(1+r.Assumed.Replicas))))
	return s
}

func (r *Report) sizeData(s *Size) human.Cell {
	return report.Data("nodes", s.Nodes).With("node_used_bytes", s.UsedBytes).
		With("node_ops_per_s", report.Known(s.PerSec, s.PerSec > 0)).With("room_to_grow_share", report.Known(s.RoomToGrow, s.Fits))
}

func (r *Report) sizesSection() human.Section {
	t := human.NewTable("nodes", "fullest node", "of memory", "busiest node", "of rate", "room to grow", "").Numbers(0).Texts(6).Named("sizes")
	for _, s := range r.Sizes {
		rate, rateShare, room, verdict := "", "", human.None, "too small"
		if traffic := r.Assumed.Traffic; traffic != nil {
			rate = human.Rate(s.PerSec)
			rateShare = human.Percent(s.PerSec / traffic.NodePerSec)
		}
		if s.Fits {
			room = human.Percent(s.RoomToGrow)
			verdict = "fits"
		}
		t.Add(strconv.Itoa(s.Nodes), human.Bytes(s.UsedBytes), human.Percent(s.UsedBytes/r.Assumed.Node.MemoryBytes),
			rate, rateShare, room, verdict)
		t.PutHidden(r.sizeData(&s).With("servers", s.Nodes*(1+r.Assumed.Replicas)).With("fits", s.Fits))
	}
	return human.Section{Title: "Smaller and larger clusters", Table: t.WithoutEmpty()}
}

// Exactly returns an amount of bytes with all its digits.
func Exactly(bytes float64) string { return human.Count(int64(math.Round(bytes))) + " bytes" }

// AddFacts adds the assumptions about a node to a table of flags, figures and
// explanations.
func (n Node) AddFacts(t *human.Table, o Overhead) {
	t.Add("--node-memory", human.Bytes(n.MemoryBytes), Exactly(n.MemoryBytes))
	t.Add("--headroom", human.Percent(n.Reserve), "kept free for snapshots, buffers and fragmentation; it leaves a maxmemory of "+Exactly(n.LimitBytes()))
	t.Add("--empty-server", human.Bytes(n.BaseBytes), "what a node uses without keys")
	from := map[string]string{Measured: ", from the servers' INFO", Modelled: ", from a model of its tables", Reported: ", from the used_memory in the RDB files"}[o.From]
	if o.SlotBytes > 0 {
		from += ", and " + human.Bytes(o.SlotBytes) + " for each slot"
	}
	t.Add("--key-overhead", human.Bytes(o.KeyBytes), "what the server adds to each key"+from)
}

func (r *Report) assumptionsSection() human.Section {
	a := &r.Assumed
	t := human.Figures()
	a.Node.AddFacts(t, a.Overhead)
	growth := fmt.Sprintf("of today's %s with %s", human.Counted(r.Keys, "key"), human.Bytes(r.Bytes))
	if a.Growth.From != "" {
		growth += ": " + a.Growth.From
	}
	if a.Growth.Keys > 0 {
		t.Add("--keys", human.Counted(a.Growth.Keys, "key"), "spread evenly over the slots, and of the mean size "+growth)
	} else {
		t.Add("--growth", human.Percent(a.Growth.Share), growth)
	}
	if traffic := a.Traffic; traffic != nil {
		spread := "all keys are requested equally often"
		if r.logged {
			spread = "spread as the operations of the inputs"
		}
		t.Add("--rate", human.Rate(traffic.PerSec), traffic.From+"; "+spread)
		t.Add("--rate-growth", human.Percent(traffic.Growth), "of that rate")
		t.Add("--node-rate", human.Rate(traffic.NodePerSec), traffic.NodeFrom)
		t.Add("--rate-headroom", human.Percent(traffic.Reserve), "kept free for peaks")
	} else {
		t.Add("--node-rate", human.None, "not given, so requests limit nothing")
	}
	t.Add("--min-nodes", strconv.Itoa(a.MinNodes), "nodes are primaries")
	t.Add("--replicas", strconv.Itoa(a.Replicas), "of each primary; a replica needs as much memory")
	return human.Section{Title: "Assumed", Table: t}
}
