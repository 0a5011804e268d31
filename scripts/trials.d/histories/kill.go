package histories

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
)

// kill records that a primary was killed by SIGKILL, or cut off from the other
// nodes. The history of its keys is split at the timestamp in the dead field:
// earlier operations belong to this primary, later ones to its successor.
type kill struct {
	node string
	at   time.Duration // since the run began
	dead time.Duration // since the run began; the process had ended by then
	back time.Duration // since the run began; the node was restarted after this time
	keys []int         // the keys that the node owned
	cut  bool          // the node was cut off instead of killed
}

// after reports whether an operation belongs to the successor of the node. A node
// that is cut off still executes operations for a while.
func (k kill) after(o operation) bool {
	if k.cut {
		return o.call >= k.back || o.call >= k.at && o.node != k.node
	}
	return o.call >= k.dead
}

// reactionLimit is how long the cluster may take to react to a kill. It
// is longer than any useful -node-timeout.
const reactionLimit = 5 * time.Minute

// kill kills a primary that has a connected replica, and waits until the
// replica has taken over. Then it restarts the killed node, which becomes a
// replica of the new primary. If e.partitions is set, every other call cuts the
// primary off instead of killing it.
func (e *events) kill(ctx context.Context) error {
	node, topology, err := e.nextPrimary(ctx)
	if err != nil {
		return err
	}
	err = trial.Await(ctx, reactionLimit, func() error {
		replicas, err := e.cluster.Command(ctx, node, "WAIT", "1", "100")
		if err == nil && replicas == "0" {
			err = fmt.Errorf("%s has no connected replica", topology.Nodes[node].Addr())
		}
		return err
	})
	if err != nil {
		return err
	}
	heal, err := e.delayReplicas(ctx, node)
	defer func() { heal() }()
	if err != nil {
		return err
	}
	k := kill{node: topology.Nodes[node].Addr(), at: time.Since(e.began), cut: e.partitions && len(e.kills)%2 == 1}
	for i := range e.keys {
		if topology.Owner(slotOfKey(i)) == node {
			k.keys = append(k.keys, i)
		}
	}
	fault := "was killed"
	if k.cut {
		fault = "was cut off from the other nodes"
		heal()
		heal, err = e.partition(ctx, node)
	} else {
		err = e.cluster.Signal(ctx, node, targets.Kill)
	}
	if err != nil {
		return err
	}
	k.dead = time.Since(e.began)
	e.kills = append(e.kills, k)
	if err := e.awaitTakeover(ctx, node); err != nil {
		return err
	}
	e.say("%s to %s: %s %s, and a replica took over", millis(k.at), millis(time.Since(e.began)), k.node, fault)
	e.changed = true
	e.kills[len(e.kills)-1].back = time.Since(e.began)
	heal()
	if !k.cut {
		return e.cluster.Start(ctx, node)
	}
	err = trial.Await(ctx, reactionLimit, func() error {
		role, err := e.cluster.Command(ctx, node, "ROLE")
		if err == nil && !strings.HasPrefix(role, "slave") {
			err = fmt.Errorf("%s has not learned of its successor", k.node)
		}
		return err
	})
	e.kills[len(e.kills)-1].back = time.Since(e.began)
	return err
}

// awaitTakeover waits until a replica owns the slots of a node.
func (e *events) awaitTakeover(ctx context.Context, node int) error {
	return trial.Await(ctx, reactionLimit, func() error {
		topology, err := e.topologyOfOthers(ctx, node)
		if err != nil {
			return err
		}
		if topology.Slots(node) > 0 {
			return fmt.Errorf("no replica has taken over from %s", topology.Nodes[node].Addr())
		}
		for s := range topology.Count() { // the slots of a failed node have no owner for a while
			if topology.Owner(slot.Slot(s)) < 0 {
				return fmt.Errorf("slot %d has no owner", s)
			}
		}
		return nil
	})
}

// topologyOfOthers returns the topology according to a node other than the given
// one, which may be cut off.
func (e *events) topologyOfOthers(ctx context.Context, node int) (*slot.Topology, error) {
	t, err := e.cluster.Topology(ctx)
	viewer, can := e.cluster.(targets.TopologyViewer)
	if err != nil || !can {
		return t, err
	}
	for i := range t.Nodes {
		if i != node {
			if t, err := viewer.TopologyOf(ctx, i); err == nil {
				return t, nil
			}
		}
	}
	return t, nil
}

// partition cuts a node off from the others until the caller calls heal, which is
// never nil.
func (e *events) partition(ctx context.Context, node int) (heal func(), err error) {
	heal, err = e.cluster.(targets.Partitionable).Partition(ctx, []int{node}, false)
	if err != nil {
		return func() {}, err
	}
	return sync.OnceFunc(heal), nil
}

// delayReplicas cuts a primary off and waits for e.lag, so that the replicas
// miss the writes made in the meantime. The partition lasts until the caller
// calls heal, which is never nil.
func (e *events) delayReplicas(ctx context.Context, node int) (heal func(), err error) {
	if e.lag == 0 {
		return func() {}, nil
	}
	heal, err = e.partition(ctx, node)
	if err == nil {
		err = await.Pause(ctx, e.lag)
	}
	return heal, err
}

// errUnplanned means that the result of the run is useless, because a replica
// took over without an event causing it.
var errUnplanned = errors.New("a replica took over although no primary was killed: this machine is too busy for the nodes' timeout. That may lose writes, so try again with a longer -node-timeout")

// checkPlanned returns an error if the primaries have changed without an event
// causing it.
func (e *events) checkPlanned(primaries []int) error {
	if !e.changed && e.known != nil && !slices.Equal(e.known, primaries) {
		return errUnplanned
	}
	e.known, e.changed = primaries, false
	return nil
}
