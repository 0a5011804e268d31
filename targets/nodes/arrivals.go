package nodes

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// A node that loses a slot to a claim deletes its keys, and reports nothing. Moving the empty slot
// once more would then succeed. So the Nodes remember how many keys each slot was sent.
//
// An application may empty a slot too. An empty slot has therefore lost its keys only if its owner
// has reverted to the source, or if it held a key that nobody else would delete. Otherwise a note
// gives both counts.

var slotEmptied = notice.Define("slot_emptied", notice.Note)

// ArrivalChecker is a cluster that knows whether moved slots have kept their keys.
type ArrivalChecker interface {
	CheckArrivals(ctx context.Context) error
	TakeEmptied() notice.List
}

// arrival is a slot that has got a new owner.
type arrival struct {
	targets.Move
	keys int64 // that were sent
}

// arrivals holds the latest arrival of each slot that was sent keys. The zero value is ready for use.
type arrivals struct {
	mu      sync.Mutex
	bySlot  map[slot.Slot]arrival
	emptied map[slot.Slot]arrival // they were found empty, for no known reason
}

// note records that a destination has taken a slot.
func (a *arrivals) note(move targets.Move, keys int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.bySlot == nil {
		a.bySlot = map[slot.Slot]arrival{}
		a.emptied = map[slot.Slot]arrival{}
	}
	delete(a.bySlot, move.Slot)
	if keys > 0 {
		a.bySlot[move.Slot] = arrival{move, keys}
	}
}

// where returns the arrivals that meet a condition, in the order of their slots.
func (a *arrivals) where(condition func(arrival) bool) []arrival {
	a.mu.Lock()
	defer a.mu.Unlock()
	return lists.Where(inSlotOrder(a.bySlot), condition)
}

// forget ends the watch over a slot. isEmptied asks for the note.
func (a *arrivals) forget(one arrival, isEmptied bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.bySlot, one.Slot)
	if isEmptied {
		a.emptied[one.Slot] = one
	}
}

func inSlotOrder(bySlot map[slot.Slot]arrival) []arrival {
	return lists.Map(slices.Sorted(maps.Keys(bySlot)), func(s slot.Slot) arrival { return bySlot[s] })
}

func slotsOf(all []arrival) []slot.Slot {
	return lists.Map(all, func(a arrival) slot.Slot { return a.Slot })
}

// describeEmpty gives the counts of slots that are empty now.
func describeEmpty(all []arrival) string {
	keys := human.Counted(lists.SumOf(all, func(a arrival) int64 { return a.keys }), "key")
	if len(all) == 1 {
		return fmt.Sprintf("slot %d was sent %s, and holds 0 now", all[0].Slot, keys)
	}
	return fmt.Sprintf("slots %s were sent %s, and hold 0 now", slot.Text(slot.Ranges(slotsOf(all))), keys)
}

// LostKeysError means that slots have lost their keys in a migration. No later step can undo that.
type LostKeysError struct{ text string }

// Error names the slots, and the number of their keys.
func (e LostKeysError) Error() string { return e.text }

func lostKeys(lost []arrival, evidence string) error {
	if len(lost) == 0 {
		return nil
	}
	return LostKeysError{fmt.Sprintf("keys were lost: %s; %s. Restore them from a backup", describeEmpty(lost), evidence)}
}

// CheckArrivals returns a LostKeysError if slots that were sent keys have fallen back to their
// source, and are empty. It reports each loss once.
func (n *Nodes) CheckArrivals(ctx context.Context) error {
	return n.checkReverted(ctx, n.arrivals.where(func(arrival) bool { return true }))
}

// checkRepeated is CheckArrivals for slots that are about to leave a node which they had left already.
func (n *Nodes) checkRepeated(ctx context.Context, moves []targets.Move) error {
	sources := map[slot.Slot]int{}
	for _, move := range moves {
		sources[move.Slot] = move.From
	}
	return n.checkReverted(ctx, n.arrivals.where(func(a arrival) bool {
		from, moves := sources[a.Slot]
		return moves && from == a.From
	}))
}

func (n *Nodes) checkReverted(ctx context.Context, watched []arrival) error {
	pairs := lists.GroupBy(watched, func(a arrival) [2]int { return [2]int{a.From, a.To} })
	lost, _ := fanout.Map(ctx, pairs, silentAfter, func(ctx context.Context, _ int, pair []arrival) ([]arrival, error) {
		return n.revertedAndEmpty(ctx, pair)
	}) // a node that does not answer shows no loss, and is for other checks to report
	return lostKeys(slices.Concat(lost...), "their new owner has given way to a claim of the old one, and has deleted them")
}

// revertedAndEmpty examines arrivals of one pair of nodes. It forgets the slots whose owner has reverted.
func (n *Nodes) revertedAndEmpty(ctx context.Context, pair []arrival) (lost []arrival, err error) {
	from, to := n.node(pair[0].From), n.node(pair[0].To)
	view, err := to.view(ctx)
	if err != nil {
		return nil, err
	}
	source, _ := view.Primary(from.ID)
	reverted := lists.Where(pair, func(a arrival) bool { return slot.Holds(source.Owned, a.Slot) })
	if len(reverted) == 0 {
		return nil, nil
	}
	atDestination, err := to.countEverywhere(ctx, slotsOf(reverted))
	if err != nil {
		return nil, err
	}
	atSource, err := from.countEverywhere(ctx, slotsOf(reverted))
	if err != nil {
		return nil, err
	}
	for i, a := range reverted {
		n.arrivals.forget(a, false)
		if atDestination[i]+atSource[i] == 0 { // otherwise somebody has moved it back
			lost = append(lost, a)
		}
	}
	return lost, nil
}

// checkFilled counts the keys of slots that have just moved. It returns a LostKeysError if one of
// those in withOwnKeys is empty.
func (n *Nodes) checkFilled(ctx context.Context, moved []targets.Moved, withOwnKeys map[slot.Slot]bool) error {
	var isMoved [slot.DefaultCount]bool
	for _, m := range moved {
		isMoved[m.Slot] = true
	}
	var lost []arrival
	for _, all := range lists.GroupBy(n.arrivals.where(func(a arrival) bool { return isMoved[a.Slot] }), func(a arrival) int { return a.To }) {
		to := n.node(all[0].To)
		counts, err := to.countKeys(ctx, slotsOf(all))
		if err == nil && slices.Contains(counts, 0) {
			err = to.addOtherDatabases(ctx, slotsOf(all), counts)
		}
		if err != nil {
			return fmt.Errorf("migrate: the slots have moved, but their keys cannot be counted: %w", err)
		}
		for i, a := range all {
			if counts[i] > 0 {
				continue
			}
			n.arrivals.forget(a, !withOwnKeys[a.Slot])
			if withOwnKeys[a.Slot] {
				lost = append(lost, a)
			}
		}
	}
	return lostKeys(lost, "among them were keys of the run, which nobody else deletes")
}

// ownKeySample is the number of keys of each slot among which slotsWithOwnKeys looks.
const ownKeySample = 100

// slotsWithOwnKeys returns the slots of moves in which it finds a key that has a prefix and no TTL.
func (n *Nodes) slotsWithOwnKeys(ctx context.Context, moves []targets.Move, prefix string) map[slot.Slot]bool {
	found := map[slot.Slot]bool{}
	if prefix == "" {
		return found
	}
	for _, b := range batches(moves) {
		source := n.node(b.From).in(n.options.DB)
		if mayDropKeys(ctx, source, n.node(b.To)) {
			continue
		}
		for part := range slices.Chunk(b.slots(), slotsAtOnce) {
			listed, _ := source.listKeys(ctx, part, ownKeySample) // after an error, an empty slot only gets the note
			var own []string
			for _, answer := range listed {
				keys, _ := answer.StringSlice()
				if i := slices.IndexFunc(keys, func(key string) bool { return strings.HasPrefix(key, prefix) }); i >= 0 {
					own = append(own, keys[i])
				}
			}
			ttls, _ := forEach(ctx, source, own, func(key string) []any { return []any{"PTTL", key} })
			for i, answer := range ttls {
				const noTTL = int64(-1)
				if ttl, _ := answer.Result(); ttl == noTTL {
					found[slot.Of([]byte(own[i]))] = true
				}
			}
		}
	}
	return found
}

// expiringFields matches a line of INFO keyspace that counts hashes whose fields expire, on Redis or Valkey.
var expiringFields = regexp.MustCompile(`\b(subexpiry|keys_with_volatile_items)=[1-9]`)

// mayDropKeys reports whether the servers themselves may remove a key without a TTL that moves between
// them: by eviction, or when the last field of a hash expires.
func mayDropKeys(ctx context.Context, source, destination node) bool {
	keyspace, errKeyspace := source.info(ctx, "keyspace")
	memory, errMemory := destination.info(ctx, "memory")
	evicts := memory.Int("maxmemory") > 0 && strings.HasPrefix(memory["maxmemory_policy"], "allkeys")
	fieldsExpire := slices.ContainsFunc(slices.Collect(maps.Values(keyspace)), expiringFields.MatchString)
	return evicts || fieldsExpire || errKeyspace != nil || errMemory != nil
}

// TakeEmptied returns a note if slots were found empty after their move, since the last call.
func (n *Nodes) TakeEmptied() notice.List {
	n.arrivals.mu.Lock()
	defer n.arrivals.mu.Unlock()
	emptied := inSlotOrder(n.arrivals.emptied)
	if len(emptied) == 0 {
		return nil
	}
	clear(n.arrivals.emptied)
	return notice.List{slotEmptied.Newf("%s; clients may have deleted them, or they may have expired", describeEmpty(emptied))}
}
