package consistency

import (
	"math"

	"slotbench/internal/redis/slot"
)

// A migration loses whole keys, and the load's next write makes such a key again. A load that rewrites
// all of its keys could therefore lose every one of them, and the read-back would find nothing.
//
// Nearly every load rewrites some moved keys, and healthy ones often rewrite most. So the count of
// losses is a lower bound only if nothing would have shown that the moved keys are gone:
//
//   - No key is a witness. That is one which was not written since the move began, or whose
//     counter, number of jobs or length tells whether it has survived.
//   - The reads do not tell either. They do if all of them have hit, although some would have come
//     to a lost key before its next write.
//
// One witness suffices, so the loss of only some rewritten strings can still hide.

// maxUnseenChance is how likely a loss may be to cause no miss, for the absence of misses to rule it out.
const maxUnseenChance = 0.05

// Moves describes the migrations of a run.
type Moves struct {
	Slots   map[slot.Slot]bool // that anybody has moved
	BeganAt int64              // the ledger's time at which the first began to move
	// HitShare is the share of the requests that read a key and found it, or 0 if any read may have missed.
	HitShare float64
}

// mayBeWrittenSince reports whether a write may have made a key again after the first move began.
func (m *Moves) mayBeWrittenSince(a *Account) bool { return a.Newest > m.BeganAt || a.Unknown }

// hasOnlyMoved reports whether a key's slot has moved, and has had no outage.
func (f *Findings) hasOnlyMoved(key string) bool {
	s := slot.Of([]byte(key))
	return f.Moves.Slots[s] && !f.Risked[s]
}

// noteWitness notes a key whose state tells whether it has survived, if it has moved.
func (f *Findings) noteWitness(key string) {
	f.hasWitness = f.hasWitness || f.hasOnlyMoved(key)
}

// noteMoved notes what a key says about a migration, given only what Judge has found.
func (f *Findings) noteMoved(key string, a *Account, found Finding) {
	isYounger := a.Newest > f.Moves.BeganAt && !a.Rewritten // its only write came after the move began
	switch {
	case !a.Acked || isYounger || !f.hasOnlyMoved(key):
	case found == FoundLost || !f.Moves.mayBeWrittenSince(a):
		f.hasWitness = true
	case a.wouldHaveExpired(f.Moves.BeganAt): // without its later writes, it would be left out
	default:
		f.renewed++
	}
}

// Renewed returns the number of moved keys that were written again, if nothing would have
// shown their loss, and otherwise 0.
func (f *Findings) Renewed() int64 {
	allWrittenFirst := math.Pow(1-f.Moves.HitShare, float64(f.renewed)) // the chance that no lost key is read before its next write
	readsWouldMiss := allWrittenFirst <= maxUnseenChance
	if f.hasWitness || readsWouldMiss {
		return 0
	}
	return f.renewed
}

// mayBeEvicted reports whether an eviction may have made a key begin again.
func (f *Findings) mayBeEvicted(key string) bool {
	s := slot.Of([]byte(key))
	return f.Evicts[s] || f.MayEvict[s]
}
