package nodes

import (
	"cmp"
	"slices"
	"time"

	"slotbench/targets"
)

// Small slots are opened, checked and handed over in groups, with one write for all of them.
// Otherwise the ten round trips of a slot would take longer than moving its keys.
//
// But scripts and commands with several keys fail in an open slot. So a group gets only as
// many keys as move in a small multiple of the time that opening and handing over take, for
// which a slot is open in any case. That holds at any distance, and on a machine of any speed.
// A slot with more keys moves alone.
const (
	// MaxOpenSlots is the largest number of slots that one source has open.
	MaxOpenSlots = 32
	// pacedSlots is that number if the moves spare the clients. Larger groups would stay open
	// for longer, and hardly shorten the whole move.
	pacedSlots = 16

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

	despiteHolds map[[2]int]int // slots, by source and destination; see learnHolds
}

func newGrouping(paced bool, distance time.Duration) grouping {
	g := grouping{slots: pacedSlots, work: firstGroupWork, stretch: pacedStretch, despiteHolds: map[[2]int]int{}}
	switch {
	case !paced:
		g.slots = MaxOpenSlots
		g.stretch = unpacedStretch
	case distance < farAway:
		// A limit on the rate would keep a full first group open for long. Nearby, a few small ones cost little.
		g.work = firstGroupWork / 4
	}
	return g
}

// learn adapts the size to a group that was open for some time, of which its keys took a part.
// It changes by little, since a single duration may be somebody else's stall.
func (g *grouping) learn(work int64, open, keys time.Duration) {
	fitting := min(float64(work)*g.stretch*float64(open-keys)/float64(max(keys, 1)), mostGroupWork)
	g.work = max(min(int64(fitting), g.work*3/2), g.work*3/4, slotWork)
}

// learnHolds adapts the number of slots to nodes with replicas. Valkey holds each SETSLOT until
// they have confirmed it, also in a pipeline, so every slot of a group waits for all the others.
// The first group between such nodes is therefore a single slot. Later ones get as many as can be
// marked in the time that a group saves, so that no slot is open for more than twice as long as alone.
//
// marking is how long the two nodes took to open a group, without the network. besidesKeys is the
// time until its handover, without that for its keys; it includes marking.
func (g *grouping) learnHolds(moves []targets.Move, marking, besidesKeys time.Duration) {
	heldPerSlot := max(1, 2*marking/time.Duration(len(moves))) // the handover takes two further SETSLOTs
	g.despiteHolds[[2]int{moves[0].From, moves[0].To}] = 1 + int(min((besidesKeys-marking)/heldPerSlot, MaxOpenSlots))
}

// byPair returns moves with those between the same two nodes next to each other, since only these can
// form a group. The pairs keep the order in which they first appear, as in an atomic migration.
func byPair(moves []targets.Move) []targets.Move {
	rank := map[[2]int]int{}
	for i, move := range slices.Backward(moves) {
		rank[[2]int{move.From, move.To}] = i
	}
	return slices.SortedStableFunc(slices.Values(moves), func(a, b targets.Move) int {
		return cmp.Compare(rank[[2]int{a.From, a.To}], rank[[2]int{b.From, b.To}])
	})
}

// nextGroup returns the longest prefix of moves that may be open at the same time, and its
// work, which is negative if it is unknown.
func (m *mover) nextGroup(moves []targets.Move) (_ []targets.Move, work int64) {
	first := moves[0]
	if m.sizes[first.Slot].MemoryBytes < 0 {
		return moves[:1], -1
	}
	most := min(len(moves), m.groups.slots)
	if m.sources[first.From].holdsSetSlot && !(m.nodes[first.From].unreplicated && m.nodes[first.To].unreplicated) {
		most = min(most, max(1, m.groups.despiteHolds[[2]int{first.From, first.To}]))
	}
	if m.how.KeepPrimary { // see release
		most = min(most, m.owned[first.From]-1)
	}
	work = slotWork + m.sizes[first.Slot].MemoryBytes
	n := 1
	for ; n < most && moves[n].From == first.From && moves[n].To == first.To; n++ {
		if m.guard.mayBeMarked(moves[n].Slot) != m.guard.mayBeMarked(first.Slot) {
			break
		}
		size := m.sizes[moves[n].Slot].MemoryBytes
		if size < 0 || work+slotWork+size > m.groups.work {
			break
		}
		work += slotWork + size
	}
	return moves[:n], work
}
