package nodes

import (
	"context"
	"slices"
	"sync"
	"time"

	"slotbench/targets"
)

// Several sources may send to one destination at the same time. Nothing else may overlap,
// because of config epochs. A node that takes a slot raises its epoch above all others, and
// the claim with the highest epoch wins a slot. So:
//
//   - A node that took slots while it gave others away could win those back, and their new
//     owner would delete their keys (othermoves.go).
//   - Two destinations would outbid each other with every group. Where they choose the same
//     epoch, one raises it again later, perhaps as a source. Each new epoch also voids the
//     election of a replica that is under way.
//
// A single destination raises its epoch once. If its sources do (marks.go), that is before any slot opens.

// lanesOf divides moves into lists that may run at the same time.
func lanesOf(moves []targets.Move, parallel bool) (lanes [][]targets.Move) {
	if !parallel || slices.ContainsFunc(moves, func(m targets.Move) bool { return m.To != moves[0].To }) {
		return [][]targets.Move{moves}
	}
	for _, move := range moves {
		i := slices.IndexFunc(lanes, func(lane []targets.Move) bool { return lane[0].From == move.From })
		if i < 0 {
			i = len(lanes)
			lanes = append(lanes, nil)
		}
		lanes[i] = append(lanes[i], move)
	}
	return lanes
}

// requestTime is about how long a node works on one request of a paced move.
const requestTime = 300 * time.Microsecond

// nearbyLanes is how many paced lanes overlap even without a network to hide, if the destination takes
// a group in one transaction (take.go). On Valkey 9.1 and Redis 8.8, whose destinations do not, a
// second lane saved at most a sixth of the time, and raised a client's p99 by up to 40 %.
const nearbyLanes = 2

// lanesAtOnce returns how many lanes may have slots open at the same time. A source that waits in
// MIGRATE serves no client, so paced ones must not queue at their destination. Further lanes
// therefore overlap only to hide the network.
func (m *mover) lanesAtOnce(lanes [][]targets.Move) int {
	if m.how.Share <= 0 || len(lanes) <= 1 {
		return len(lanes)
	}
	atOnce := 1 + int(m.distance()/requestTime)
	if destination := lanes[0][0].To; m.takesAtOnce[destination] {
		atOnce = max(atOnce, nearbyLanes)
	}
	return min(len(lanes), atOnce)
}

// distance returns the round trip to the nearest source.
func (m *mover) distance() (least time.Duration) {
	for _, source := range m.sources {
		if least == 0 || source.distance < least {
			least = source.distance
		}
	}
	return least
}

// runLanes calls run for each lane at the same time. The first error ends the context of the
// others, and is returned. Each lane has its own Meter; that of ctx gets the longest.
func runLanes(ctx context.Context, lanes int, run func(ctx context.Context, lane int) error) (first error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	meters := make([]Meter, lanes)
	var failure sync.Once
	var running sync.WaitGroup
	for i := range lanes {
		running.Go(func() {
			if err := run(WithMeter(ctx, &meters[i]), i); err != nil {
				failure.Do(func() { first = err })
				cancel()
			}
		})
	}
	running.Wait()
	var longest Cost
	for i := range meters {
		if cost := meters[i].Cost(); cost.Trips > longest.Trips {
			longest = cost
		}
	}
	meterOf(ctx).add(longest)
	return first
}
