package nodes

import (
	"context"
	"maps"
	"time"

	"slotbench/targets"
)

// Small slots are opened, checked and handed over in groups, with one write for all of them.
// Otherwise the dozen round trips of a slot would take longer than moving its keys.
//
// But scripts and commands with several keys fail in an open slot. So a group gets only as
// many keys as move in a small multiple of the time that opening and handing over take, for
// which a slot is open in any case. That holds at any distance, and on a machine of any speed.
// A slot with more keys moves alone.
const (
	// MaxOpenSlots is the largest number of slots that one source has open.
	MaxOpenSlots = 32
	// The destination tells every node of each slot that it takes, and these read all such
	// messages before they serve a client again: for 3 ms after 32 slots.
	pacedSlots = 8
	// From this distance on, such moments are so far apart that twice as many keep the p99.
	farAway = time.Millisecond

	// The time for a group's keys, as a multiple of the rest of its open time.
	unpacedStretch = 6
	pacedStretch   = 3

	slotWork       = 2 << 10 // what a slot weighs besides its keys
	firstGroupWork = 128 << 10
	mostGroupWork  = 512 << 10
)

// grouping holds the size of a lane's next group.
type grouping struct {
	slots   int
	work    int64
	stretch float64
}

func newGrouping(paced bool, distance time.Duration) grouping {
	switch {
	case !paced:
		return grouping{slots: MaxOpenSlots, work: firstGroupWork, stretch: unpacedStretch}
	case distance >= farAway:
		return grouping{slots: 2 * pacedSlots, work: firstGroupWork, stretch: pacedStretch}
	}
	return grouping{slots: pacedSlots, work: firstGroupWork, stretch: pacedStretch}
}

// learn adapts the size to a group that was open for some time, of which its keys took a part.
// It changes by little, since a single duration may be somebody else's stall.
func (g *grouping) learn(work int64, open, keys time.Duration) {
	fitting := min(float64(work)*g.stretch*float64(open-keys)/float64(max(keys, 1)), mostGroupWork)
	g.work = max(min(int64(fitting), g.work*3/2), g.work*3/4, slotWork)
}

// nextGroup returns the longest prefix of moves that may be open at the same time, and its
// work, which is negative if it is unknown.
func (m *mover) nextGroup(moves []targets.Move) (_ []targets.Move, work int64) {
	first := moves[0]
	if m.weights[first.Slot] < 0 {
		return moves[:1], -1
	}
	most := min(len(moves), m.groups.slots)
	if m.how.KeepPrimary { // see releaseLastSlot
		most = min(most, m.owned[first.From]-1)
	}
	work = slotWork + m.weights[first.Slot]
	n := 1
	for ; n < most && moves[n].From == first.From && moves[n].To == first.To; n++ {
		size := m.weights[moves[n].Slot]
		if size < 0 || work+slotWork+size > m.groups.work {
			break
		}
		work += slotWork + size
	}
	return moves[:n], work
}

// weigh sets the sizes by which slots are grouped: the caller's, or else their memory. m.bytes
// will not do, since only some products report it for collections.
func (m *mover) weigh(ctx context.Context, moves []targets.Move) error {
	m.weights = maps.Clone(m.bytes)
	if m.how.Sizes != nil {
		return nil
	}
	for _, b := range batches(moves) {
		sizes, err := m.nodes[b.From].weighSlots(ctx, b.slots())
		if err != nil {
			return err
		}
		for i, size := range sizes {
			if size > 0 { // otherwise MEMORY USAGE may be forbidden
				m.weights[b.Moves[i].Slot] = size
			}
		}
	}
	return nil
}
