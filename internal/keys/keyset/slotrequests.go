package keyset

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/live"
)

// Dragonfly counts the requests of each slot. Its counters are totals, which begin at 0 on a
// promoted replica and on each slot that moves, so only the difference of two readings is a load.
//
// Redis and Valkey count only a slot's network bytes and CPU time. By both, a hot counter
// looks light, so their requests are read with MONITOR.

// DefaultCountFor is the usual value of Options.CountFor.
const DefaultCountFor = 10 * time.Second

// ErrNotCounted means that the requests of Options.CountFor are unknown.
var ErrNotCounted = errors.New("cannot count the requests")

// slotCounters is one reading of all primaries.
type slotCounters struct {
	owners   *slot.Topology
	requests [slot.DefaultCount]uint64 // by each slot's owner
	complete bool                      // every slot's owner counts its requests
}

// chooseCounting sets o.Monitor unless a cluster counts the requests of its slots.
func (o *Options) chooseCounting(ctx context.Context, url string) error {
	c, err := readCounters(ctx, inspect.Cluster{URL: url, Access: o.Access})
	switch {
	case err != nil || c.complete:
		return err
	case o.CountFor > MaxMonitor:
		return fmt.Errorf("%w for %s: these servers need MONITOR, whose limit is %s", ErrNotCounted, o.CountFor, MaxMonitor)
	}
	o.Monitor = o.CountFor
	return nil
}

// countRequests adds the requests that a cluster serves during o.CountFor.
func (s *Summary) countRequests(ctx context.Context, url string, o *Options, workers []*worker) (err error) {
	if o.Monitor > 0 {
		if err := s.readMonitor(ctx, url, o, workers); err != nil {
			return fmt.Errorf("%w: %w", ErrNotCounted, err)
		}
		return nil
	}
	o.Watch.Begin(live.Timed("counting the requests", o.CountFor))
	o.warn(fmt.Sprintf("counting the requests of each slot for %s", o.CountFor))
	var readings [4]*slotCounters
	for i := range readings {
		if i > 0 {
			err = await.Pause(ctx, o.CountFor/3)
		}
		if err == nil {
			readings[i], err = readCounters(ctx, inspect.Cluster{URL: url, Access: o.Access})
		}
		if err != nil {
			return err
		}
	}
	return s.addRequests(readings, o.CountFor)
}

// readCounters reads the counters of all primaries at the same time.
func readCounters(ctx context.Context, cluster inspect.Cluster) (*slotCounters, error) {
	t, err := cluster.Topology(ctx)
	if err != nil {
		return nil, err
	}
	c := &slotCounters{owners: t}
	counting := make([]int, len(t.Nodes)) // how many of a node's slots have counters
	err = cluster.EachNode(ctx, t, func(i int, options redisclient.Options) error {
		client := redisclient.New(options)
		defer client.Close()
		stats, err := askSlotStats(ctx, client)
		for _, s := range stats {
			if reads, found := s.fields["total_reads"]; found && t.Owner(slot.Slot(s.slot)) == i {
				c.requests[s.slot] = min(reads, MaxAmount) + min(s.fields["total_writes"], MaxAmount)
				counting[i]++
			}
		}
		return err
	})
	c.complete = true
	for i := range t.Serving() {
		c.complete = c.complete && counting[i] == t.Slots(i)
	}
	return c, err
}

// addRequests adds the requests between each reading and the next as a third of the operations.
func (s *Summary) addRequests(readings [4]*slotCounters, length time.Duration) error {
	thirds := new([3][slot.MaxCount]float64)
	for third := range thirds {
		before, after := readings[third], readings[third+1]
		if !before.complete || !after.complete || !sameOwners(before.owners, after.owners) {
			return fmt.Errorf("%w: slots have moved, or a replica has taken over, in the meantime; run the command again", ErrNotCounted)
		}
		for at, now := range after.requests {
			if now < before.requests[at] {
				return fmt.Errorf("%w: the counters of slot %d were reset in the meantime; run the command again", ErrNotCounted, at)
			}
			thirds[third][at] = float64(now - before.requests[at])
		}
	}
	for at := range slot.DefaultCount {
		s.Bins.Ops[at] += readings[3].requests[at] - readings[0].requests[at]
	}
	s.thirds = thirds
	s.HasOps = true
	s.Counted = length
	return nil
}

// sameOwners reports whether two topologies have the same nodes with the same slots.
func sameOwners(a, b *slot.Topology) bool {
	same := len(a.Nodes) == len(b.Nodes)
	for i, node := range a.Serving() {
		same = same && node.Addr() == b.Nodes[i].Addr() && slices.Equal(a.Owned(i), b.Owned(i))
	}
	return same
}
