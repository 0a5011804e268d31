package account

import (
	"slices"
	"time"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

// This file records what each migration did to each node, whoever moved the slots.

// reshaping describes a migration by the run or by others in the same terms.
type reshaping struct {
	levelBounds
	before, after *slot.Topology // nil: unknown
	underWay      bool           // when the measurement began, so that the slots before it are unknown
	from, to      []string       // addresses
}

// nodesOfStep returns the nodes of one of the run's own migrations, or nil if no slot began to move.
func (f *filler) nodesOfStep(s *StepFacts) []results.MigrationNode {
	read := &s.Readings
	if read.Owners == nil || read.Opened.IsZero() {
		return nil
	}
	r := reshaping{before: read.Owners.Clone()}
	r.earliest = read.Opened
	r.began = read.Opened
	r.ended = read.Closing.Asked
	if s.MovesBy != targets.KeyByKey {
		r.settled = r.ended.Add(settleTime)
	}
	if len(s.Passes) > 1 {
		r.turned = lists.Latest(read.Handover.Asked, lastEndOr(s.Passes[0], read.Opened))
	}
	for _, m := range read.Moves {
		if max(m.From, m.To) >= len(r.before.Nodes) {
			return nil
		}
		r.before.SetOwner(m.Slot, m.From) // the node that was asked may lag behind an earlier move
		r.from = append(r.from, r.before.Nodes[m.From].Addr())
		r.to = append(r.to, r.before.Nodes[m.To].Addr())
	}
	r.after = r.before.Clone()
	for _, m := range slices.Concat(s.Passes...) {
		r.after.SetOwner(m.Slot, m.To)
	}
	return f.nodesOf(r)
}

// lastEndOr is lastEnd for a pass that may be empty.
func lastEndOr(pass []targets.Moved, otherwise time.Time) time.Time {
	if len(pass) == 0 {
		return otherwise
	}
	return lastEnd(pass)
}

// nodesOfObserved returns the nodes of a migration by others, or nil if no slot has moved.
func (f *filler) nodesOfObserved(m *foreignmoves.Migration) []results.MigrationNode {
	e := m.Extent()
	if e.Before == nil {
		return nil
	}
	r := reshaping{before: e.Before, after: e.After, underWay: e.UnderWay, from: e.From, to: e.To}
	r.earliest = e.Earliest
	r.began = e.Began
	r.ended = e.Ended
	r.settled = e.Ended.Add(settleTime)
	r.unfinished = e.Unfinished
	for _, s := range f.Steps { // the margin of the start ends at the run's own last move
		if closed := s.Readings.Closing.Answered; !r.earliest.IsZero() && closed.After(r.earliest) && closed.Before(r.began) {
			r.earliest = closed
		}
	}
	return f.nodesOf(r)
}

// nodesOf returns a row for each node that was a primary before or after a migration.
func (f *filler) nodesOf(r reshaping) (rows []results.MigrationNode) {
	r.floor, r.ceiling = f.neighbours(r.began, r.ended)
	var addrs []string
	for _, node := range slices.Concat(r.before.Nodes, r.after.Nodes) {
		if !node.Away && !slices.Contains(addrs, node.Addr()) {
			addrs = append(addrs, node.Addr())
		}
	}
	for _, addr := range addrs {
		row := f.nodeRow(r, addr)
		hasSlots := slotCount(r.before, addr)+slotCount(r.after, addr) > 0
		isReplica := row.Before.Replica || row.After.Replica // gossip may list a new replica as a primary for seconds
		if hasSlots || row.Source || row.Destination || !isReplica {
			rows = append(rows, row)
		}
	}
	return rows
}

// neighbours returns when the last migration before a period ended, and when the first migration or
// fault after it began. A time is zero if there is no such step.
func (f *filler) neighbours(began, ended time.Time) (floor, ceiling time.Time) {
	note := func(otherBegan, otherEnded time.Time) {
		if otherBegan.Before(began) && !otherEnded.After(began) {
			floor = lists.Latest(floor, otherEnded)
		}
		if otherBegan.After(ended) && (ceiling.IsZero() || otherBegan.Before(ceiling)) {
			ceiling = otherBegan
		}
	}
	for _, s := range f.Steps {
		switch {
		case !s.Readings.Opened.IsZero():
			note(s.Readings.Opened, s.Readings.Closing.Asked)
		case s.Kind.Has(timeline.Interrupts):
			note(s.Begun, time.Time{}) // a fault moves no keys between shards, so a reading from before it still holds
		}
	}
	if f.Others != nil {
		for _, m := range f.Others.Migrations() {
			e := m.Extent()
			note(e.Began, e.Ended)
		}
	}
	return floor, ceiling
}

// nodeRow returns what a migration did to one node.
func (f *filler) nodeRow(r reshaping, addr string) results.MigrationNode {
	row := results.MigrationNode{Addr: addr, Source: slices.Contains(r.from, addr), Destination: slices.Contains(r.to, addr)}
	levels := f.levelsOf(addr)
	withMemory := lists.Where(levels, func(l diagnosis.Level) bool { return l.UsedBytes > 0 })
	withKeys := lists.Where(levels, func(l diagnosis.Level) bool {
		if l.Keys < 0 || l.Answered.Before(r.began.Add(-2*farthestLevel)) || l.Asked.After(r.ended.Add(farthestLevel)) {
			return false
		}
		_, certain := f.probedSlots(l)
		return certain
	})
	memoryBefore, memoryAfter := r.levelBounds.before(withMemory), r.levelBounds.after(withMemory)
	keysBefore, keysAfter := r.levelBounds.before(withKeys), r.levelBounds.after(withKeys)
	if keysBefore == nil && slotCount(r.before, addr) == 0 && !r.underWay {
		// It has joined just before the migration, or in it. While it is empty, it has taken nothing.
		if i := slices.IndexFunc(levels, func(l diagnosis.Level) bool { return l.Keys >= 0 && !l.Asked.Before(r.floor) }); i >= 0 {
			if first := &levels[i]; first.Keys == 0 && first.Answered.Before(r.ended) {
				keysBefore = first
				memoryBefore = first
			}
		}
	}
	if !r.underWay {
		row.Before = f.contents(r.before, addr, keysBefore, memoryBefore)
	}
	if !r.unfinished {
		row.After = f.contents(r.after, addr, keysAfter, memoryAfter)
	}
	row.PeakBytes = r.peak(withMemory, memoryBefore, memoryAfter)
	return row
}

// contents returns what a node held, given the owners of the slots and readings that may be nil.
func (f *filler) contents(owners *slot.Topology, addr string, keys, memory *diagnosis.Level) results.NodeContents {
	c := results.NodeContents{Slots: new(slotCount(owners, addr))}
	if memory != nil && memory.UsedBytes > 0 {
		c.UsedBytes = new(memory.UsedBytes)
	}
	if keys == nil {
		return c
	}
	probed, _ := f.probedSlots(*keys)
	own := lists.Where(probed, func(s slot.Slot) bool {
		owner := owners.Owner(s)
		return owner != slot.NoOwner && owners.Nodes[owner].Addr() == addr
	})
	c.Keys = new(max(0, keys.Keys-int64(len(own))))
	c.Replica = keys.Replica && *c.Slots == 0
	return c
}

// probedSlots returns a slot for each key that the pause probes had at a reading, if that is certain.
func (f *filler) probedSlots(l diagnosis.Level) (slots []slot.Slot, certain bool) {
	for _, s := range f.Steps {
		own, certain := s.Probe.KeysBetween(l.Asked, l.Answered)
		if !certain {
			return nil, false
		}
		slots = append(slots, own...)
	}
	return slots, true
}

// levelsOf returns all readings of a node, oldest first: those of the diagnosis, and those around
// the measurement and the run's own migrations.
func (f *filler) levelsOf(addr string) (levels []diagnosis.Level) {
	if f.Levels != nil {
		levels = f.Levels(addr)
	}
	readings := []Reading{{f.Measurement.Before.Nodes, f.Measurement.Before.At, f.Measurement.Before.At}, {f.Measurement.After.Nodes, f.Measurement.After.At, f.Measurement.After.At}}
	for _, s := range f.Steps {
		readings = append(readings, s.Readings.First, s.Readings.Opening, s.Readings.Handover, s.Readings.Closing)
	}
	for _, r := range readings {
		if stats := lists.Find(r.Nodes, func(n *serverinfo.Stats) bool { return n.Addr == addr }); stats != nil {
			levels = append(levels, diagnosis.Level{Asked: r.Asked, Answered: r.Answered, Contents: diagnosis.ContentsOf(*stats)})
		}
	}
	slices.SortStableFunc(levels, func(a, b diagnosis.Level) int { return a.Asked.Compare(b.Asked) })
	return levels
}

// slotCount returns the number of slots that the node with an address owns.
func slotCount(t *slot.Topology, addr string) (slots int) {
	for i, node := range t.Nodes {
		if node.Addr() == addr {
			slots += t.Slots(i)
		}
	}
	return slots
}
