// Package targetstate holds what all parts of the engine know about the target of a
// run: what it is, who owned which slots, and whether others keep keys on it. It
// only reads from the target.
package targetstate

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// ModeCluster is the mode of a target that distributes keys over nodes by slot.
const ModeCluster = "cluster"

// StatsTimeout is the time limit for reading the nodes' statistics.
const StatsTimeout = 10 * time.Second

// ReplicaSetting is a server setting. If it is "yes", a primary that loses its
// last slot becomes a replica of the slot's new owner, and can't take slots
// back.
const ReplicaSetting = "cluster-allow-replica-migration"

// Target is the target of a run, and how it was before the run. It is passed by value,
// and nobody changes its topology or its statistics.
type Target struct {
	MayEvict bool   // the keys that were there before the run need no protection from evictions
	Name     string // as the user gave it, without passwords
	Cluster  targets.Cluster
	About    targets.Description
	Topology *slot.Topology     // owners of the slots before the run
	Before   []serverinfo.Stats // statistics of the nodes before anything was sent
	Others   Others             // keys before anything was sent
	// RoundTrip is the time that the network adds to a command. It is 0 if that is too short to tell.
	RoundTrip time.Duration
	// OthersFailOver says that somebody else may promote a replica, even if the run cannot.
	OthersFailOver bool
	// WatchesWriters says that the run must tell its writes from those of other clients, because
	// it orders a failover from Sentinels.
	WatchesWriters bool
	// CrossSlot says that both a cluster and the driver take commands with keys of several slots.
	CrossSlot bool
	// Polls, if not nil, counts the INFO commands that the watches have sent to primaries.
	Polls *atomic.Int64
}

// poll returns the statistics of the primaries that answer.
func (s Target) poll(ctx context.Context) []serverinfo.Stats {
	stats, _ := s.Cluster.Stats(ctx)
	if s.Polls != nil {
		s.Polls.Add(int64(len(stats)))
	}
	return stats
}

// MayFailOver reports whether a replica may take over during the run.
func (t Target) MayFailOver() bool { return t.About.Can.Failover || t.OthersFailOver }

// FailsOverBySentinel reports whether the run's failovers are ordered from the Sentinels of an
// existing server.
func (s Target) FailsOverBySentinel() bool {
	return s.Attached() && !s.IsCluster() && s.About.Can.Failover
}

// IsCluster reports whether the target distributes keys over nodes by slot.
func (s Target) IsCluster() bool { return s.About.Mode == ModeCluster }

// NeedsOneSlot reports whether all keys of a command must be in the same slot.
func (s Target) NeedsOneSlot() bool { return s.IsCluster() && !s.CrossSlot }

// Attached reports whether the run uses a target that it did not launch, and
// that others may use.
func (s Target) Attached() bool { return !s.About.Launched }

// Shared reports whether keys of others may be on the target, which the run must
// neither change nor cause to be evicted.
func (s Target) Shared() bool { return s.Attached() && !s.Others.None() }

// Protected reports whether the run must not make a node evict keys.
func (s Target) Protected() bool { return s.Shared() && !s.MayEvict }

// SharesHost reports whether a node runs on this machine.
func (s Target) SharesHost() bool {
	return slices.ContainsFunc(s.Before, func(node serverinfo.Stats) bool { return node.PID > 0 })
}

// OwnedSlots returns a node's slots in ascending order.
func OwnedSlots(t *slot.Topology, node int) []slot.Slot {
	return slices.Collect(slot.In(t.Owned(node)))
}

// TotalKeys adds up the keys of all nodes. It skips nodes that do not report
// the number, and replicas, which hold the same keys as their primaries. It is
// for metrics that are only shown; a decision reads [Others].
func TotalKeys(stats []serverinfo.Stats) int64 {
	var total int64
	for _, node := range stats {
		if !node.Replica {
			total += max(0, node.Keys)
		}
	}
	return total
}
