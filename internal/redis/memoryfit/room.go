// Package memoryfit answers "does it fit?" for everything that takes a server's memory: runs,
// copies and slot migrations, and the replies and the replication backlog of a reader.
//
// A Room is what a node can still take. It ends at the node's maxmemory, where the node
// evicts keys or refuses writes, or at the memory of its container or machine, where the
// kernel kills it. A Budget hands that room out between two readings. Lacking adds up
// the servers that share memory on this machine.
//
// The package sends no command, and never takes an unknown room for an endless one
// without saying so.
//
// internal/redis/keysize says what a key will take.
package memoryfit

import (
	"fmt"
	"math"

	"slotbench/internal/base/known"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// WatchableBytes is the room from which periodic readings stop any writer in time: half
// a second at 2 GB/s. Less needs a Budget.
const WatchableBytes = 1e9

// Room is the memory that a node can still fill, by one reading of its statistics.
type Room struct {
	node        serverinfo.Stats
	limit, used float64 // by its maxmemory; the limit is +Inf without one
	unknown     error   // why those two are unknown
	osFree      float64 // +Inf if the node's process cannot be seen
}

// Of returns the room of a node.
func Of(n serverinfo.Stats) Room {
	r := Room{node: n, limit: math.Inf(1), osFree: math.Inf(1)}
	if n.OSLimitBytes > 0 {
		r.osFree = float64(n.OSFreeBytes)
	}
	switch {
	case n.LimitBytes < 0:
		r.unknown = fmt.Errorf("node %s reports its maxmemory neither in INFO nor by CONFIG GET", n.Addr)
	case n.LimitBytes == 0:
	case n.UsedBytes < 0:
		r.unknown = fmt.Errorf("node %s reports its used memory neither in INFO nor by MEMORY STATS", n.Addr)
	case n.EvictsFromRSSBytes > 0 && n.EvictsFromRSSBytes-n.RSSBytes < n.EvictsFromUsedBytes-n.UsedBytes:
		r.limit = float64(n.EvictsFromRSSBytes)
		r.used = float64(n.RSSBytes)
	case n.EvictsFromUsedBytes > 0:
		r.limit = float64(n.EvictsFromUsedBytes)
		r.used = float64(n.UsedBytes)
	default:
		r.limit = float64(n.LimitBytes)
		r.used = float64(n.UsedBytes - n.UncountedBytes)
	}
	return r
}

// BelowMaxMemory returns the bytes that the node can take while a share of its maxmemory
// stays free. It is +Inf if the node has no maxmemory, or does not tell.
func (r Room) BelowMaxMemory(free float64) float64 { return r.limit*(1-free) - r.used }

// AtMost returns the bytes up to the first of the limits that are known. It is +Inf if
// there is none, and negative beyond one. free is as in BelowMaxMemory.
func (r Room) AtMost(free float64) float64 { return min(r.BelowMaxMemory(free), r.osFree) }

// Left is like AtMost, but unknown if the node hides its maxmemory or its used memory.
func (r Room) Left(free float64) known.Value[float64] { return known.Of(r.AtMost(free), r.unknown) }

// Safe is like Left, but known for every node that never evicts: what does not fit below
// its maxmemory is refused, and no key is lost.
func (r Room) Safe(free float64) known.Value[float64] {
	if !r.CanEvict() {
		return known.Is(r.AtMost(free))
	}
	return r.Left(free)
}

// Storable is like Safe, but for a plan: without a maxmemory, it is also bounded by the
// size of the machine that the node reports. where names the bound.
func (r Room) Storable() (bytes known.Value[float64], where string) {
	left, err := r.Safe(0).Get()
	n := r.node
	reported := float64(n.SystemBytes - n.RSSBytes)
	if err == nil && math.IsInf(r.limit, 1) && n.SystemBytes > 0 && n.RSSBytes >= 0 && reported < left {
		return known.Is(max(0, reported)), "memory of its machine"
	}
	return known.Of(max(0, left), err), r.Limit() + ", " + r.AtLimit()
}

// CanEvict reports whether the node may delete keys to make room.
func (r Room) CanEvict() bool { return r.node.LimitBytes != 0 && r.node.Policy != "noeviction" }

// Fatal reports whether the kernel would kill the node before it reaches its maxmemory.
// It is false for a node that may evict at an unknown point.
func (r Room) Fatal() bool {
	return r.osFree < r.BelowMaxMemory(0) && (r.unknown == nil || !r.CanEvict())
}

// Tight reports whether a writer could get the node killed between two readings.
func (r Room) Tight() bool { return r.Fatal() && r.osFree < WatchableBytes }

// NeedsBudget reports whether unchecked writes could cost keys at a known limit.
func (r Room) NeedsBudget() bool { return r.Tight() || (r.CanEvict() && r.node.LimitBytes > 0) }

// Limit names the limit that the node reaches first, to follow "its".
func (r Room) Limit() string {
	if r.Fatal() {
		return r.osLimit()
	}
	return "maxmemory of " + human.Bytes(r.node.LimitBytes)
}

func (r Room) osLimit() string {
	if r.node.OSReplicaPID > 0 {
		return "replica's memory limit of " + human.Bytes(r.node.OSLimitBytes)
	}
	if r.node.OSGroup == "" {
		return "machine's memory of " + human.Bytes(r.node.OSLimitBytes)
	}
	return "container's memory limit of " + human.Bytes(r.node.OSLimitBytes)
}

const killed = "beyond which the kernel kills it"

// AtLimit says what happens at the Limit.
func (r Room) AtLimit() string {
	if r.Fatal() {
		return killed
	}
	switch r.node.Policy {
	case "noeviction":
		return "beyond which it refuses all writes"
	case "eviction": // Dragonfly's
		return "from 70 to 90 % of which it evicts keys: cache_mode"
	case "":
		return "beyond which it evicts keys or refuses writes"
	}
	return "beyond which it evicts keys: " + r.node.Policy
}
