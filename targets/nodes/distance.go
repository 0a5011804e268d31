package nodes

import (
	"context"
	"time"

	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets"
)

// From a distance, a slot is open for as long as its round trips take, and a node rests during
// each of them. A small batch then harms the clients that it should spare. So a batch may
// block its source for defaultMaxBlock, however many keys that is.

// farAway is the round trip from which the network takes longer than a paced batch, and its jitter would pass for a slow one.
const farAway = time.Millisecond

// distantWork takes about defaultMaxBlock even if it consists of collections.
const distantWork = 2 * longWork

// IsDistant reports whether batches follow the rules for a distance, at a given round trip.
func IsDistant(roundTrip time.Duration) bool { return roundTrip >= defaultMaxBlock }

// roundTrip returns the fastest of a few round trips to the node.
func (n node) roundTrip(ctx context.Context) time.Duration {
	return inspect.RoundTrip(func() error {
		_, err := n.do(ctx, countCommand(0)...)
		return err
	})
}

// listedBatches is for how many batches a distant source lists keys at once. The last batch of
// a list is only partly filled, and the sizes of a longer list would get old.
const listedBatches = 8

// keysToList returns how many of a slot's next keys to list. No batch has more.
func (m *mover) keysToList(p *movingSlot) int {
	switch b := m.batches[p.From]; {
	case m.how.Batch > 0 || b == nil || !b.distant:
		return m.batchKeys()
	case m.intakes[p.To].tight(): // the whole list is measured before each batch
		return keysAtOnce
	}
	return max(m.batchKeys(), listedBatches*p.largestBatch)
}

// migrateClock times a source's MIGRATEs by its own count, which the jitter of our
// network does not reach.
type migrateClock struct{ calls, micros int64 }

var readMigrateClock = []any{"INFO", "commandstats"}

// lastMigrate returns the duration of the MIGRATE that preceded a reply to readMigrateClock. If c is
// nil or the server does not count, that is seen, the time by our own clock.
func (c *migrateClock) lastMigrate(stats string, seen time.Duration) (took time.Duration, known bool) {
	if c == nil {
		return seen, true
	}
	before := *c
	counted := serverinfo.Parse(stats).Subfields("cmdstat_migrate")
	*c = migrateClock{calls: counted.Int("calls"), micros: counted.Int("usec")}
	if c.micros <= 0 {
		return seen, true
	}
	return time.Duration(c.micros-before.micros) * time.Microsecond, c.calls == before.calls+1
}

// Batches returns how many MIGRATEs move keys of a total size by default, on fast nodes and on busy ones.
func Batches(keys, bytes int64, roundTrip time.Duration) (fewest, most int64) {
	of := func(work int64) int64 { return min(keys, 1+workOf(int(keys), bytes)/work) }
	if IsDistant(roundTrip) {
		return of(mostWork), of(distantWork)
	}
	return max(of(mostWork), keys/targets.DefaultBatch), of(leastWork)
}

// The round trips that open a slot and hand it over. Replicas, further databases and slots that
// may be marked (marks.go) add some; TestMoverKeepsItsName lists the usual ones.
const (
	fewestFixedTrips = 7
	mostFixedTrips   = 22
)

// OpenTrips returns for how many round trips a slot is open if it moves key by key with the default
// batches. bytes is the memory of its keys, and others the number of further slots with keys that move.
func OpenTrips(keys, bytes int64, others int, roundTrip time.Duration) (fewest, most int64) {
	fewest, most = Batches(keys, bytes, roundTrip)
	if bytes < mostGroupWork { // it waits for the rest of its group
		most += int64(min(others, MaxOpenSlots-1))
	}
	// Keys may have to be measured, and the destination's memory read before each batch.
	return fewestFixedTrips + fewest, mostFixedTrips + keys/keysAtOnce + 2*most
}
