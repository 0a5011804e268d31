package targets

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// Strategy is a method of moving slots to another node.
type Strategy string

// The strategies. Abilities.Strategies lists those that a target supports.
const (
	// KeyByKey marks the slot as migrating with CLUSTER SETSLOT and sends its
	// keys with MIGRATE.
	KeyByKey Strategy = "key-by-key"
	// Atomic lets the servers themselves move ranges of slots: Valkey 9 with
	// CLUSTER MIGRATESLOTS, Redis 8.4 with CLUSTER MIGRATION IMPORT.
	Atomic Strategy = "atomic"
	// Pushed is Dragonfly's own migration, which DFLYCLUSTER CONFIG starts.
	Pushed Strategy = "pushed"
)

// Choose returns the requested strategy if the target supports it. If asked is
// "", it returns the target's first strategy. Otherwise it returns
// ErrUnsupported with a list of the supported strategies.
func (a Abilities) Choose(asked Strategy) (Strategy, error) {
	switch {
	case len(a.Strategies) == 0:
		return "", fmt.Errorf("migrate slots: %w", ErrUnsupported)
	case asked == "":
		return a.Strategies[0], nil
	case slices.Contains(a.Strategies, asked):
		return asked, nil
	}
	can := lists.Map(a.Strategies, func(strategy Strategy) string { return string(strategy) })
	return "", fmt.Errorf("strategy %q: %w, which can do %s", asked, ErrUnsupported, strings.Join(can, ", "))
}

// Phase is one part of a slot's move: its start on this machine's clock, and
// its duration. Began is zero if there was no such part or its time is unknown.
type Phase struct {
	Began time.Time
	Took  time.Duration
}

// Phases holds the parts of a slot's move to its new owner:
//
//	snapshot  the source copies the keys while clients use them
//	tail      the source sends the writes since the snapshot
//	pause     writes to the slot wait
//	takeover  all nodes accept the new owner; after a pause, writes wait until the end of the takeover
//
// All slots that move together have the same Phases.
type Phases struct {
	Snapshot, Tail, Pause, Takeover Phase
	// Resolution is the uncertainty of the timings. It is positive if they come
	// from polling the servers, and 0 if the servers report them.
	Resolution time.Duration
}

// PlanBetween returns n moves, each of one slot. The first list holds the
// source nodes, and the second the destinations. Neither list may be empty.
// Each move takes the highest slot of the source with the most slots left. The
// destinations end with numbers of slots that are as equal as possible, and each
// gets neighbouring slots of a source. If the sources have fewer than n slots in
// total, all of their slots move.
func PlanBetween(t *slot.Topology, from, to []int, n int) []Move {
	slots := make([][]slot.Slot, len(t.Nodes)) // slots of each source, in ascending order
	for s := range int(t.Count()) {
		if owner := t.Owner(slot.Slot(s)); slices.Contains(from, owner) {
			slots[owner] = append(slots[owner], slot.Slot(s))
		}
	}
	counts := make([]int, len(t.Nodes)) // number of slots of each destination
	for _, node := range to {
		counts[node] = t.Slots(node)
	}
	moves := make([]Move, 0, n)
	for len(moves) < n {
		source := slices.MaxFunc(from, func(a, b int) int { return cmp.Compare(len(slots[a]), len(slots[b])) })
		destination := slices.MinFunc(to, func(a, b int) int { return cmp.Compare(counts[a], counts[b]) })
		last := len(slots[source]) - 1
		if last < 0 {
			break
		}
		moves = append(moves, Move{Slot: slots[source][last], From: source, To: destination})
		slots[source] = slots[source][:last]
		counts[destination]++
	}
	// Taking turns gives the right counts, but would leave a range for each slot. The last
	// node gets the highest slots, which in an evenly divided cluster are nearest to its own.
	destinations := lists.Map(moves, func(m Move) int { return m.To })
	slices.Sort(destinations)
	slices.Reverse(destinations)
	for i := range moves {
		moves[i].To = destinations[i]
	}
	return moves
}
