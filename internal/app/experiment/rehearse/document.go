package rehearse

import (
	"cmp"
	"fmt"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results/tables"
)

// Document implements experiment.Content.
func (r *Report) Document() *human.Document {
	return &human.Document{
		Title:   "Resharding rehearsal",
		Origin:  human.Origin{Subject: tables.Subject(r.sourceName(), r.sourceProduct()), Time: r.Started, Version: r.Tool},
		Notices: r.allNotices(),
		Sections: []human.Section{
			r.headlineSection(),
			{Table: r.summary()},
			gate.Section(r.Gates),
			r.timelineSection(),
			r.methodsSection(),
			r.bigKeysSection(),
			r.nodesSection(),
			{Title: "What to do", Lead: r.instructions()},
		},
	}
}

// methodsSection separates what was measured from what was calculated.
func (r *Report) methodsSection() human.Section {
	if r.Rehearsal.Product == "" { // no run has begun
		return human.Section{}
	}
	t := human.NewTable(append([]string{""}, lists.Map(r.Methods, func(m Method) string { return methodTitles[m.Method] })...)...)
	row := func(name string, cell func(m Method) string) {
		if cells := lists.Map(r.Methods, cell); cmp.Or(cells...) != "" {
			t.Add(append([]string{name}, cells...)...)
		}
	}
	someSeconds := func(seconds float64) string {
		if seconds < 0.0005 {
			return ""
		}
		return about(seconds)
	}
	row("time, best estimate", func(m Method) string { return human.Optional(m.Seconds, about) })
	row("  reading the cluster, measured", func(Method) string { return someSeconds(r.Source.ReadingSeconds) })
	row("  moving, measured", func(m Method) string { return someSeconds(m.MeasuredSeconds) })
	row("  moving, extrapolated", func(m Method) string { return someSeconds(m.ExtrapolatedSeconds) })
	row("  added for the network", func(m Method) string { return someSeconds(m.NetworkSeconds) })
	row("of that, resting for the clients", func(m Method) string { return someSeconds(m.ThrottledSeconds) })
	row("p99 before → during", func(m Method) string {
		return human.Then(human.Optional(m.P99BeforeUS, human.Micros), human.Optional(m.P99DuringUS, human.Micros))
	})
	row("longest pause", func(m Method) string { return human.Optional(m.PauseSeconds, pauseText) })
	row("longest open slot", func(m Method) string {
		if m.LongestOpen == nil {
			return ""
		}
		return about(m.LongestOpen.SecondsLow) + " to " + about(m.LongestOpen.SecondsHigh)
	})
	row("a fork, extrapolated", func(m Method) string { return someSeconds(m.ForkSeconds) })
	for _, m := range r.Methods {
		t.PutHidden(tables.CellsIf(m.Seconds != nil, human.Cell{}.With("migration_s", m.Seconds).With("reading_s", r.Source.ReadingSeconds).
			With("measured_s", m.MeasuredSeconds).With("extrapolated_s", m.ExtrapolatedSeconds).With("network_s", m.NetworkSeconds).
			With("throttled_s", m.ThrottledSeconds).With("fork_s", m.ForkSeconds))[0].With("method", m.strategy()))
	}
	return human.Section{Title: "Measured and extrapolated", Table: t.Named("times"), Notes: lists.Map(r.assumptions(), human.Item)}
}

// assumptions says what stood in for what.
func (r *Report) assumptions() []string {
	setup := &r.Rehearsal
	network := "and loopback for the network (--rtt, --bandwidth)"
	if r.Network != (Network{}) {
		network = "with a calculated delay for the network"
	}
	servers := fmt.Sprintf("%s on %s", tables.LabelText(setup.Product), human.Counted(setup.Nodes+setup.Added, "node"))
	if setup.Replicas > 0 {
		servers += " with " + human.Counted(setup.Replicas, "replica") + " each"
		if setup.Added > 0 && setup.AddedReplicas == 0 {
			servers += ", except the new ones"
		}
	}
	texts := []string{
		fmt.Sprintf("This machine stood in for yours, %s. It ran %s, at %s (%s).", network, servers, human.Ops(setup.OpsPerSec), setup.RateIs),
	}
	if setup.Sample.Bytes < setup.Rest.Bytes*finishedWork {
		texts = append(texts, fmt.Sprintf("A sample of %s with %s moved back and forth in place of %s with %s.",
			human.Counted(int(setup.Sample.Slots), "slot"), human.Bytes(setup.Sample.Bytes),
			human.Counted(int(setup.Rest.Slots), "slot"), human.Bytes(setup.Rest.Bytes)))
	}
	if r.isPushed() {
		texts = append(texts, "The number of threads was not taken from your nodes: --server-arg 'proactor_threads N' sets it.")
	}
	if r.HotSlot != nil {
		texts = append(texts, fmt.Sprintf("Slot %d moves with %s of all requests; so did a slot of the rehearsal.", r.HotSlot.Slot, human.Percent(r.HotSlot.Share)))
	}
	if r.Source.EvenLayout && !r.Source.Standalone {
		texts = append(texts, "The slots are taken to be divided evenly now; --topology gives the real layout.")
	}
	if r.Source.ReadingSeconds == 0 {
		texts = append(texts, "The time leaves out that the command first reads all keys of the cluster.")
	}
	return texts
}

// bigKeysSection lists the keys that were rehearsed by themselves, with their pauses.
func (r *Report) bigKeysSection() human.Section {
	if len(r.Methods) == 0 || len(r.Methods[0].BigKeys) == 0 {
		return human.Section{}
	}
	heads := lists.Map(r.Methods, func(m Method) string { return methodTitles[m.Method] })
	s := human.Section{Title: "Pauses of the big keys that move", Table: human.NewTable(append([]string{"key", "type", "size", "elements"}, heads...)...).Names(0).Texts(1).Named("keys")}
	random := false
	for i, k := range r.Methods[0].BigKeys {
		cells := []string{report.Shorten(k.Key), k.Type, human.Bytes(k.Bytes), ""}
		if k.Elements > 0 {
			cells[3] = human.Count(k.Elements)
		}
		for _, m := range r.Methods {
			var pause *float64
			if i < len(m.BigKeys) {
				pause = m.BigKeys[i].PauseSeconds
			}
			cells = append(cells, human.Optional(pause, about))
			s.Table.PutHidden(human.Text("key", k.Key).With("type", k.Type).With("memory_bytes", k.Bytes).
				With("elements", tables.If(k.Elements > 0, k.Elements)).With("method", m.strategy()).With("pause_ms", millis(pause)))
		}
		s.Table.Add(cells...)
		random = random || (k.Compression == 0 && k.Type != rdb.Set.String() && k.Type != rdb.SortedSet.String())
		if k.BuiltShare < 1 {
			s.Notes = append(s.Notes, human.Item(fmt.Sprintf("%s was built at %s of its size, for lack of memory: its pause is extrapolated.",
				report.Shorten(k.Key), human.Percent(k.BuiltShare))))
		}
	}
	if random {
		s.Notes = append(s.Notes, human.Item("Values that could not be sampled are random bytes. Text and JSON compress, and pause up to three times less."))
	}
	return s
}

// nodesSection shows the nodes, and whether the keys fit.
func (r *Report) nodesSection() human.Section {
	s := human.Section{Role: human.Detail, Title: "Nodes, before → after", Table: human.NewTable("node", "slots", "keys' memory", "maxmemory").Named("nodes")}
	for _, n := range r.Nodes {
		limit := ""
		if n.LimitBytes != nil && *n.LimitBytes > 0 {
			limit = human.Bytes(*n.LimitBytes)
		}
		s.Table.Put(human.Text("node", n.Name),
			human.Shown(human.Then(human.Count(n.SlotsBefore), human.Count(n.SlotsAfter))).With("slots_before", n.SlotsBefore).With("slots_after", n.SlotsAfter),
			human.Shown(human.Then(human.Bytes(n.BytesBefore), human.Bytes(n.BytesAfter))).
				With("memory_before_bytes", n.BytesBefore).With("memory_after_bytes", n.BytesAfter),
			human.Shown(limit).With("maxmemory_bytes", n.LimitBytes))
	}
	s.Table = s.Table.WithoutEmpty()
	s.Notes = append(s.Notes, human.Item(strings.TrimSpace(fmt.Sprintf("The %s (fullest node / fair share) will be %s. %s",
		r.skewName(), human.Ratio(r.Imbalance), r.Uneven))))
	return s
}

// timelineSection shows the latency during each run.
func (r *Report) timelineSection() human.Section {
	s := human.Section{Only: human.OffTerminal, Title: "Timeline of the rehearsal"}
	for _, m := range r.Methods {
		p99, longest := plot.Line{Name: "p99", Shape: plot.Bare}, plot.Line{Name: "longest", Shape: plot.Bare}
		for _, l := range m.Timeline.Latency {
			p99.Add(l.AtSeconds, l.P99US)
			longest.Add(l.AtSeconds, l.MaxUS)
		}
		chart := plot.Curves{
			Title: "latency while slots move " + methodTitles[m.Method], Lines: []plot.Line{p99, longest},
			Description: "The p99 and the longest response time in each interval, and the times at which the slots moved.",
			X:           plot.Axis{Label: "time", Origin: true, Format: plot.Seconds},
			Y:           plot.Axis{Label: "response time", Log: true, Format: plot.Micros},
		}
		for _, span := range m.Timeline.Moves {
			chart.Marks = append(chart.Marks, plot.Rule{At: span.AtSeconds, Until: span.AtSeconds + span.Seconds, Name: report.Shorten(span.Name)})
		}
		if len(p99.Points) > 0 {
			s.Charts = append(s.Charts, chart)
		}
	}
	return s
}
