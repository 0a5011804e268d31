package keyset

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/tap"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/live"
)

// Only MONITOR counts the requests of each slot. Without it, the servers' own statistics give
// something else: Dragonfly's leave out every miss, and Redis and Valkey have CPU time. These are totals,
// which begin at 0 on a promoted replica and on each slot that moves, so only the difference of
// two readings is a load.

// DefaultCountFor is the usual value of Options.CountFor.
const DefaultCountFor = 10 * time.Second

// ErrNotCounted means that the requests of Options.CountFor are unknown.
var ErrNotCounted = errors.New("cannot count the requests")

// slotCounters is one reading of all primaries.
type slotCounters struct {
	owners   *slot.Topology
	requests [slot.DefaultCount]uint64 // by each slot's owner
	complete bool                      // every slot's owner has such counters
	micros   bool                      // they are CPU time
}

// countRequests adds the requests that a cluster serves during o.CountFor.
func (s *Summary) countRequests(ctx context.Context, url string, o *Options, workers []*worker) error {
	if o.CountFor > MaxMonitor {
		return s.readSlotCounters(ctx, url, o, fmt.Errorf("MONITOR is limited to %s", MaxMonitor))
	}
	own := *o
	own.Monitor = o.CountFor
	inputs, lines := len(s.Inputs), s.Lines
	switch err := s.readMonitor(ctx, url, &own, workers); {
	case err == nil:
		return nil
	case s.Lines > lines || ctx.Err() != nil:
		return fmt.Errorf("%w: %w", ErrNotCounted, err)
	default:
		s.Inputs = s.Inputs[:inputs]
		s.Efforts = nil
		s.Monitored = 0
		return s.readSlotCounters(ctx, url, o, fanout.First(err))
	}
}

// readSlotCounters adds the growth of the servers' statistics during o.CountFor.
func (s *Summary) readSlotCounters(ctx context.Context, url string, o *Options, noMonitor error) error {
	cluster := inspect.Cluster{URL: url, Access: o.Access}
	first, err := readCounters(ctx, cluster)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotCounted, err)
	}
	if !first.complete {
		return fmt.Errorf("%w: %w; and the servers show no load by slot. Use a login with +monitor, or --by bytes", ErrNotCounted, noMonitor)
	}
	o.Watch.Begin(live.Timed("reading the slot statistics", o.CountFor))
	o.warn(fmt.Sprintf("MONITOR is not possible, so the servers' statistics by slot are read for %s", o.CountFor))
	replicas := tap.FindReplicas(ctx, cluster, first.owners)
	replicas.Skip(errors.New("MONITOR is not possible"))
	readings := [4]*slotCounters{first}
	for i := 1; i < len(readings); i++ {
		if err = await.Pause(ctx, o.CountFor/3); err == nil {
			readings[i], err = readCounters(ctx, cluster)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", ErrNotCounted, err)
		}
	}
	if err := s.addRequests(readings, o.CountFor); err != nil {
		return err
	}
	text := fmt.Sprintf("Without MONITOR (%v), ops are not requests but the servers' %s by slot", noMonitor, s.OpsAre())
	if !s.OpsAreMicros {
		text += ". These count each key, and no miss, such as a poll of an empty queue"
	}
	s.Inputs = append(s.Inputs, Note{Name: Redacted(url), Format: SlotStats, Notices: notice.List{OpsFromSlots.New(text)}})
	s.overlaps.Add(replicas.Notices(ctx)...)
	return nil
}

// OpsAre names what the servers have counted in place of requests, or returns "".
func (s *Summary) OpsAre() string {
	switch {
	case s.Counted == 0:
		return ""
	case s.OpsAreMicros:
		return "CPU time"
	}
	return "hits and writes"
}

// readCounters reads the counters of all primaries at the same time.
func readCounters(ctx context.Context, cluster inspect.Cluster) (*slotCounters, error) {
	t, err := cluster.Topology(ctx)
	if err != nil {
		return nil, err
	}
	c := &slotCounters{owners: t}
	counting := make([]int, len(t.Nodes)) // how many of a node's slots have counters
	timing := make([]bool, len(t.Nodes))
	err = cluster.EachNode(ctx, t, func(i int, options redisclient.Options) error {
		client := redisclient.New(options)
		defer client.Close()
		stats, err := askSlotStats(ctx, client)
		for _, s := range stats {
			reads, hasReads := s.fields["total_reads"]
			micros, hasMicros := s.fields["cpu-usec"]
			if (hasReads || hasMicros) && t.Owner(slot.Slot(s.slot)) == i {
				c.requests[s.slot] = min(reads, MaxAmount) + min(s.fields["total_writes"], MaxAmount) + min(micros, MaxAmount)
				counting[i]++
				timing[i] = hasMicros
			}
		}
		return err
	})
	c.micros = slices.Contains(timing, true)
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
	s.OpsAreMicros = readings[0].micros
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
