// A server can lose keys that it has acknowledged. After a restart it lacks what
// it had not saved, and after a failover what the replica had not received. So
// a copy remembers, also in its log, where the data of each slot came from:
//
//   - On the target, a possible loss means that the log may be wrong. The values of those
//     slots are compared, and written again if they differ.
//   - On the source, a possible loss means that a missing key may be lost rather than
//     deleted. The target may have its last copy, so it is not deleted there.

package keycopy

import (
	"errors"
	"slices"
	"time"

	"slotbench/internal/base/known"
)

// Origin identifies the data of one primary at one moment. A field is empty if
// the server does not report it.
type Origin struct {
	Node    string  `json:"node,omitempty"` // its address; empty for a log without origins
	ID      string  `json:"id,omitempty"`   // its id in a cluster
	Slots   SlotSet `json:"slots"`
	Run     string  `json:"run,omitempty"` // id of its process
	PID     int64   `json:"pid,omitempty"`
	Started int64   `json:"started,omitempty"` // Unix time at which its process began
	History string  `json:"history,omitempty"` // its replication id
	Offset  int64   `json:"offset,omitempty"`  // how far that history had come

	former    string // the history that it followed before this one
	formerEnd int64  // the first offset of the former history that it lacks
	demoted   bool   // it is a replica
}

// Lineage is what a copy knows about the data of its source or target.
type Lineage struct {
	Origins []Origin `json:"origins"`
	// Suspect holds slots that may have lost keys, until the copy has dealt with
	// all of their keys.
	Suspect SlotSet `json:"doubted,omitzero"`
	// OwnerLeft holds slots whose owner has left. Their keys were either moved, or
	// lost together.
	OwnerLeft SlotSet `json:"vacated,omitzero"`
}

// startedTolerance is how many seconds two readings of one Origin.Started may
// differ, since an uptime is in whole seconds.
const startedTolerance = 2

// lineageSince returns the lineage for a log that has none. All it knows is that
// the servers ran when the log was written.
func lineageSince(written time.Time) *Lineage {
	return &Lineage{Origins: []Origin{{Slots: allSlots, Started: written.Unix() - 1}}}
}

var errNoRun = errors.New("its INFO has no run_id, master_replid or uptime_in_seconds")

func (o *Origin) sameNode(earlier *Origin) bool {
	sameID := o.ID != "" && o.ID == earlier.ID
	return earlier.Node == "" || o.Node == earlier.Node || sameID
}

// sameProcess reports whether a node has not been restarted.
func (o *Origin) sameProcess(earlier *Origin) known.Value[bool] {
	switch {
	case o.Run != "" && earlier.Run != "":
		return known.Is(o.Run == earlier.Run)
	case o.History != "" && o.History == earlier.History:
		return known.Is(true)
	case o.Started != 0 && earlier.Started != 0:
		return known.Is(o.Started <= earlier.Started+startedTolerance && (o.PID == earlier.PID || earlier.PID == 0))
	case o.History != "" && earlier.History != "":
		return known.Is(false)
	}
	return known.Not[bool](errNoRun)
}

// A failoverRule reports whether the data count as whole after a replica has
// replaced its primary.
type failoverRule func(heir, earlier *Origin) bool

// anyFailoverLoses is the rule for the target, since the copy has written to it
// after the earlier offset.
func anyFailoverLoses(_, _ *Origin) bool { return false }

// lateFailoverLoses is the rule for the source: the heir must have all that the
// copy has seen.
func lateFailoverLoses(heir, earlier *Origin) bool {
	return earlier.Offset > 0 && heir.formerEnd > earlier.Offset
}

// noFailoverLoses is the rule for a source that is being followed. The copy then
// drops the last writes of the old primary, as all its other replicas do.
func noFailoverLoses(_, _ *Origin) bool { return true }

func (o *Origin) isHeirOf(earlier *Origin) bool {
	return o.former != "" && o.former == earlier.History
}

// hasReloaded reports whether a restarted node has loaded a save with all that it had earlier. Its offset
// proves that, but only a server that has had a replica counts its offset and saves it.
func (o *Origin) hasReloaded(earlier *Origin) bool {
	return o.isHeirOf(earlier) && lateFailoverLoses(o, earlier)
}

// continues reports whether a node still has the data that it had earlier.
func (o *Origin) continues(earlier *Origin, rule failoverRule) known.Value[bool] {
	// A reader endpoint leads to any of several replicas.
	if o.demoted && o.History != "" && o.History == earlier.History && earlier.Offset > 0 && o.Offset >= earlier.Offset {
		return known.Is(true)
	}
	if same, err := o.sameProcess(earlier).Get(); !same {
		return known.Of(o.hasReloaded(earlier) && rule(o, earlier), err)
	}
	switch {
	case o.History == earlier.History || o.History == "" || earlier.History == "":
		return known.Is(true)
	case o.isHeirOf(earlier):
		return known.Is(rule(o, earlier))
	}
	// A primary also begins a new history when it gets its first replica.
	return known.Is(o.former == "" && !o.demoted)
}

// possibleLosses holds the slots whose data may have changed without a command.
type possibleLosses struct {
	restarted SlotSet // after a restart or failover
	unknown   SlotSet // the server does not say whether it was restarted
	ownerLeft SlotSet // see Lineage.OwnerLeft
}

// note adds slots, unless their data are known to be whole.
func (b *possibleLosses) note(slots SlotSet, whole known.Value[bool]) {
	switch is, err := whole.Get(); {
	case err != nil:
		b.unknown = b.unknown.with(slots)
	case !is:
		b.restarted = b.restarted.with(slots)
	}
}

// findPossibleLosses compares the origins of two moments.
func findPossibleLosses(earlier, now []Origin, rule failoverRule) (b possibleLosses) {
	for _, old := range earlier {
		for _, owner := range now {
			slots := old.Slots.within(owner.Slots)
			switch {
			case slots.isEmpty():
			case owner.sameNode(&old):
				b.note(slots, owner.continues(&old, rule))
			case owner.isHeirOf(&old):
				b.note(slots, known.Is(rule(&owner, &old)))
			default:
				b.noteMove(slots, &old, &owner, earlier, now, rule)
			}
		}
	}
	return b
}

// noteMove judges slots that have gone to another shard. Neither shard may have
// lost data, since the moment of the move is unknown.
func (b *possibleLosses) noteMove(slots SlotSet, from, to *Origin, earlier, now []Origin, rule failoverRule) {
	if at := slices.IndexFunc(earlier, func(o Origin) bool { return to.sameNode(&o) }); at >= 0 {
		b.note(slots, to.continues(&earlier[at], rule))
	} else {
		b.note(slots, known.Is(to.ID != "" && to.former == "")) // a new node of a cluster, which has replaced nobody
	}
	if at := slices.IndexFunc(now, func(o Origin) bool { return o.sameNode(from) }); at >= 0 {
		b.note(slots, now[at].continues(from, rule))
	} else {
		b.ownerLeft = b.ownerLeft.with(slots)
	}
}

// advance replaces the origins by newer ones, and returns the possible losses in between.
// A slot that has no owner now keeps its earlier origin.
func (l *Lineage) advance(now []Origin, rule failoverRule) possibleLosses {
	b := findPossibleLosses(l.Origins, now, rule)
	l.Suspect = l.Suspect.with(b.restarted).with(b.unknown)
	l.OwnerLeft = l.OwnerLeft.with(b.ownerLeft)
	unowned := allSlots
	for _, o := range now {
		unowned = unowned.except(o.Slots)
	}
	origins := slices.Clone(now)
	for _, old := range l.Origins {
		if old.Slots = old.Slots.within(unowned); !old.Slots.isEmpty() {
			origins = append(origins, old)
		}
	}
	l.Origins = origins
	return b
}

// resolve ends the doubt about some slots.
func (l *Lineage) resolve(slots SlotSet) {
	l.Suspect = l.Suspect.except(slots)
	l.OwnerLeft = l.OwnerLeft.except(slots)
}

// sameOrigins reports whether two lists name the same processes, histories and
// slots.
func sameOrigins(a, b []Origin) bool {
	return slices.EqualFunc(a, b, func(a, b Origin) bool {
		return a.Node == b.Node && a.Run == b.Run && a.History == b.History && a.Slots == b.Slots
	})
}
