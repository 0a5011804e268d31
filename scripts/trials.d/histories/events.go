package histories

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// events changes the cluster while clients work: it moves slots, promotes
// replicas and kills primaries, one after the other.
type events struct {
	cluster targets.Cluster
	random  *rand.Rand
	keys    int
	began   time.Time
	lag     time.Duration // how long replicas are cut off before their primary is killed

	strategies []targets.Strategy // the ways in which slots move; used in turn
	say        func(format string, args ...any)

	turn             []int // the order in which the primaries will be replaced
	known            []int // the primaries after the last event
	changed          bool  // an event has changed the primaries since e.known was set
	kills            []kill
	owners           [][]ownerChange // by key
	partitions       bool            // cut every second primary off instead of killing it
	moved, failovers int
}

// movesAtOnce is the largest number of keys whose slots move between two
// failovers.
const movesAtOnce = 12

// round moves the slots of some keys to other primaries, and then promotes a
// replica by CLUSTER FAILOVER. If kills is set, it finally kills a primary.
func (e *events) round(ctx context.Context, kills bool) error {
	var actions []func(context.Context) error
	for _, strategy := range e.strategies {
		actions = append(actions, func(ctx context.Context) error { return e.migrate(ctx, strategy) })
	}
	actions = append(actions, e.failover)
	if kills {
		actions = append(actions, e.kill)
	}
	for _, act := range actions {
		began := time.Since(e.began)
		if err := act(ctx); err != nil {
			return err
		}
		if err := e.noteOwners(ctx, began); err != nil {
			return err
		}
	}
	_, _, err := e.primaries(ctx)
	return err
}

func (e *events) migrate(ctx context.Context, strategy targets.Strategy) error {
	topology, primaries, err := e.primaries(ctx)
	if err != nil {
		return err
	}
	var moves []targets.Move
	for _, i := range e.random.Perm(e.keys)[:min(movesAtOnce, e.keys)] {
		move := targets.Move{Slot: slotOfKey(i)}
		move.From = topology.Owner(move.Slot)
		for move.To = move.From; move.To == move.From; {
			move.To = primaries[e.random.IntN(len(primaries))]
		}
		moves = append(moves, move)
	}
	start := time.Since(e.began)
	done, err := e.cluster.Migrate(ctx, moves, targets.Migration{Strategy: strategy, KeepPrimary: true})
	e.moved += len(done)
	e.say("%s to %s: %d slots moved, %s", millis(start), millis(time.Since(e.began)), len(done), strategy)
	return err
}

func (e *events) failover(ctx context.Context) error {
	node, topology, err := e.nextPrimary(ctx)
	if err != nil {
		return err
	}
	start := time.Since(e.began)
	if err := e.cluster.Failover(ctx, node); err != nil {
		return err
	}
	e.failovers++
	e.changed = true
	e.say("%s to %s: a replica took over from %s by CLUSTER FAILOVER", millis(start), millis(time.Since(e.began)), topology.Nodes[node].Addr())
	return nil
}

// nextPrimary returns the primary to replace next, and the topology. Newly
// promoted primaries go to the back of the queue, because nodes do not vote
// twice in quick succession for replicas of the same primary.
func (e *events) nextPrimary(ctx context.Context) (int, *slot.Topology, error) {
	topology, primaries, err := e.primaries(ctx)
	if err != nil {
		return 0, nil, err
	}
	e.turn = slices.DeleteFunc(e.turn, func(node int) bool { return !slices.Contains(primaries, node) })
	for _, node := range primaries {
		if !slices.Contains(e.turn, node) {
			e.turn = append(e.turn, node)
		}
	}
	return e.turn[0], topology, nil
}

// primaries returns the topology, and the indexes of the nodes that own slots.
func (e *events) primaries(ctx context.Context) (*slot.Topology, []int, error) {
	topology, err := e.cluster.Topology(ctx)
	if err != nil {
		return nil, nil, err
	}
	found := primariesOf(topology)
	if len(found) < 2 {
		return nil, nil, fmt.Errorf("%d nodes own slots, want 2 or more", len(found))
	}
	return topology, found, e.checkPlanned(found)
}

// primariesOf returns the indexes of the nodes that own slots.
func primariesOf(t *slot.Topology) (found []int) {
	for i := range t.Nodes {
		if t.Slots(i) > 0 {
			found = append(found, i)
		}
	}
	return found
}
