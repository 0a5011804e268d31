package watch

import (
	"slices"
	"sync"
	"time"

	"slotbench/internal/redis/slot"
)

// SlotMap follows the owners of the slots through a run, whoever changes them. The target's
// Topology holds only for the start, and the plan knows neither of others nor of delays.
//
// A failover moves no slot: the promoted replica joins the shard of the node that it replaces.
// So a question about a node is answered for its shard. Any goroutine may call the methods.
type SlotMap struct {
	mu       sync.Mutex
	first    []int       // by slot, the owner at the start
	latest   []int       // by slot, the owner at the start or the destination of its last move
	moves    []slotMove  // in the order in which they became known
	shards   map[int]int // for each promoted replica, the first primary of its shard
	promoted map[int]int // for each first primary that has been replaced, the present one
	nodes    []slot.Node // of the latest topology
}

// slotMove is a migration of one slot. Both nodes may hold its keys from began until ended.
type slotMove struct {
	slot         slot.Slot
	from, to     int
	began, ended time.Time // ended is zero if the move has failed, and may have left the slot open
}

func newSlotMap(t *slot.Topology) *SlotMap {
	m := &SlotMap{first: make([]int, t.Count()), shards: map[int]int{}, promoted: map[int]int{}, nodes: t.Nodes}
	for s := range m.first {
		m.first[s] = t.Owner(slot.Slot(s))
	}
	m.latest = slices.Clone(m.first)
	return m
}

// KnownNodes returns the nodes that have a number so far.
func (m *SlotMap) KnownNodes() []slot.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.nodes
}

// LearnNodes takes the nodes of a later topology, in which the known ones have kept their numbers.
func (m *SlotMap) LearnNodes(nodes []slot.Node) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(nodes) > len(m.nodes) {
		m.nodes = nodes
	}
}

// add records moves. It does no harm to record one twice.
func (m *SlotMap) add(moves ...slotMove) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.moves = append(m.moves, moves...)
	for _, move := range moves {
		if !move.ended.IsZero() {
			m.latest[move.slot] = move.to
		}
	}
}

// Replace records a failover. It ignores a successor that had slots at the start in another shard,
// since that was no replica.
func (m *SlotMap) Replace(node, successor int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	shard := m.shardOf(node)
	if other := m.shardOf(successor); other != shard && slices.Contains(m.first, other) {
		return
	}
	m.shards[successor] = shard
	m.promoted[shard] = successor
}

// shardOf returns the first primary of a node's shard. The caller holds m.mu.
func (m *SlotMap) shardOf(node int) int {
	if first, wasReplica := m.shards[node]; wasReplica {
		return first
	}
	return node
}

// WasReplica reports whether a node has got its number as the successor of another.
func (m *SlotMap) WasReplica(node int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.shardOf(node) != node
}

// PrimaryOf returns the present primary of a node's shard.
func (m *SlotMap) PrimaryOf(node int) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	if primary, replaced := m.promoted[m.shardOf(node)]; replaced {
		return primary
	}
	return node
}

// Owned returns the slots that the shards of some nodes own now, in ascending order.
func (m *SlotMap) Owned(nodes ...int) (slots []slot.Slot) {
	m.mu.Lock()
	defer m.mu.Unlock()
	isWanted := m.inShardsOf(nodes)
	for s, owner := range m.latest {
		if isWanted(owner) {
			slots = append(slots, slot.Slot(s))
		}
	}
	return slots
}

// ByShard returns the slots of each shard that has some now, under the number of its first primary.
func (m *SlotMap) ByShard() map[int][]slot.Slot {
	m.mu.Lock()
	defer m.mu.Unlock()
	slots := map[int][]slot.Slot{}
	for s, owner := range m.latest {
		if owner != slot.NoOwner {
			shard := m.shardOf(owner)
			slots[shard] = append(slots[shard], slot.Slot(s))
		}
	}
	return slots
}

// Held returns the slots of which the shards of some nodes had keys at any time of a period, in
// ascending order. If until is zero, the period has no end.
func (m *SlotMap) Held(from, until time.Time, nodes ...int) (slots []slot.Slot) {
	m.mu.Lock()
	defer m.mu.Unlock()
	isWanted := m.inShardsOf(nodes)
	owners := slices.Clone(m.first) // when the period began
	passing := map[slot.Slot]bool{}
	for _, move := range m.moves {
		switch {
		case !move.ended.IsZero() && move.ended.Before(from):
			owners[move.slot] = move.to
		case !until.IsZero() && move.began.After(until):
		case isWanted(move.from) || isWanted(move.to):
			passing[move.slot] = true
		}
	}
	for s, owner := range owners {
		if isWanted(owner) || passing[slot.Slot(s)] {
			slots = append(slots, slot.Slot(s))
		}
	}
	return slots
}

// inShardsOf returns a test for the members of the shards of some nodes. The caller holds m.mu.
func (m *SlotMap) inShardsOf(nodes []int) func(node int) bool {
	return func(node int) bool {
		return slices.ContainsFunc(nodes, func(other int) bool { return m.shardOf(other) == m.shardOf(node) })
	}
}
