package account

import (
	"slices"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

// WithLosses returns the outcomes with what the keys that were read back show for each
// event and outage. owners holds the owners of the slots now, and examined the slots
// that were read.
func (h *History) WithLosses(o Outcomes, owners *slot.Topology, examined map[slot.Slot]bool, found *consistency.Findings) Outcomes {
	o.Events = slices.Clone(o.Events)
	o.Migrations = slices.Clone(o.Migrations)
	h.fillLost(o.Events, owners, examined, found)
	h.fillDamage(o.Migrations, found)
	return o
}

// fillLost records for each outage how many keys lost an acknowledged write. It
// skips outages whose keys could not be read, because no node serves their
// slots. If some keys could not be checked, the number is a lower bound, and never 0.
func (h *History) fillLost(events []results.Event, topology *slot.Topology, examined map[slot.Slot]bool, found *consistency.Findings) {
	faulted := h.faultedSlots()
	for _, s := range h.absences() {
		if s.InRecord == 0 || events[s.InRecord-1].Outage == nil {
			continue
		}
		var lost, further, unsure int64
		read := true
		shared := false
		exact := !found.Untracked && found.Overwritten() == 0
		for _, risked := range h.riskedBy(s) {
			owner := topology.Owner(risked)
			read = read && owner >= 0 && !h.Downs[owner] && examined[risked]
			if faulted[risked] > 0 && !h.isFault(s) { // the fault has these losses
				continue
			}
			shared = shared || (faulted[risked] > 1 && found.BySlot[risked].Lost > 0)
			lost += found.BySlot[risked].Lost
			further += found.BySlot[risked].Further
			unsure += found.BySlot[risked].Unsure
			exact = exact && found.BySlot[risked].Unchecked == 0
		}
		if read && (lost > 0 || exact) {
			described := *events[s.InRecord-1].Outage
			described.LostWrites = &lost
			described.LostWritesAtLeast = !exact
			described.LostWritesShared = shared
			described.FurtherLost = further
			described.UnsureIncrements = unsure
			events[s.InRecord-1].Outage = &described
		}
	}
}

// isFault reports whether a primary was taken away without waiting for its replica to catch up.
func (h *History) isFault(away *watch.Period) bool {
	orderly := away.HandsOver && h.Target.IsCluster()
	return away.HaveClock && !away.OnReplica && !orderly
}

// faultedSlots returns for each slot how many faults have put it at risk.
func (h *History) faultedSlots() map[slot.Slot]int {
	faulted := map[slot.Slot]int{}
	for _, s := range lists.Where(h.absences(), h.isFault) {
		for _, risked := range h.riskedBy(s) {
			faulted[risked]++
		}
	}
	return faulted
}

// fillDamage records for each migration how many keys were lost, are on two
// nodes, or have an unknown state. Keys lost because of another event are
// attributed only to that event.
func (h *History) fillDamage(migrations []results.Migration, found *consistency.Findings) {
	for _, s := range h.Steps {
		if s.Migration > 0 {
			addDamage(&migrations[s.Migration-1], lists.Map(s.Moves, func(m targets.Move) slot.Slot { return m.Slot }), found)
		}
	}
	for i, m := range migrations {
		addDamage(&migrations[i], ObservedSlots(m), found)
	}
}

func addDamage(m *results.Migration, slots []slot.Slot, found *consistency.Findings) {
	for _, s := range slots {
		damage := found.BySlot[s]
		if !found.Risked[s] {
			m.Lost += damage.Lost
		}
		m.Doubled += damage.Doubled
		m.Unknown += damage.Unknown
	}
}

// Risked returns the slots of nodes that an event took out of service, or that
// failed without an event. If keys in these slots are lost, the loss is
// attributed to that event or outage.
func (h *History) Risked() map[slot.Slot]bool {
	risked := map[slot.Slot]bool{}
	add := func(away *watch.Period) {
		for _, lost := range h.riskedBy(away) {
			risked[lost] = true
		}
	}
	replaceable := h.Target.MayFailOver() // a replica may have replaced a node that was stopped or down for long
	for _, s := range h.Steps {
		if !s.Begun.IsZero() && (s.Kind.Has(timeline.LosesWrites) || (s.Kind.Has(timeline.Interrupts) && replaceable)) {
			add(&s.Period)
		}
	}
	for _, o := range h.Outages {
		if replaceable || o.Cause > 0 {
			add(&o.Period)
		}
	}
	return risked
}

// riskedBy returns the slots whose keys may have been lost in a period: those that its nodes held while
// they were away, and had not been replaced.
func (h *History) riskedBy(away *watch.Period) []slot.Slot {
	if away.EveryNode {
		return slices.Collect(slot.In([]slot.Range{{Last: slot.Slot(h.Target.Topology.Count() - 1)}}))
	}
	until := away.Ended
	if promoted := away.Survey.Promoted; !promoted.IsZero() && len(away.CutOff) == 0 {
		until = promoted
	}
	return h.Slots.Held(away.Begun, until, append([]int{away.NodeIndex}, away.CutOff...)...)
}
