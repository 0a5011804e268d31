package gossip

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"slotbench/internal/app/run/system"
	"slotbench/internal/base/await"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/live"
	"slotbench/targets"
)

// busPollInterval is the interval between polls of the same node.
const busPollInterval = 20 * time.Millisecond

// bus is a launched cluster whose bus is observed.
type bus struct{ system.Idle }

// measureBus measures the gossip of a launched cluster without
// clients. The nodes count their messages, but not all servers report how large
// a message is. The size argument must therefore come from a simulated cluster
// with the same number of nodes.
func measureBus(ctx context.Context, cluster targets.Cluster, timeout time.Duration, size float64,
	watch live.Watcher) (row Row, err error) {
	about, err := cluster.Describe(ctx)
	if err != nil {
		return row, err
	}
	topology, err := cluster.Topology(ctx)
	if err != nil {
		return row, err
	}
	nodes := len(topology.Nodes)
	row = newRow(nodes, about.Product+" "+about.Version)
	row.MessageBytes = size
	p := bus{system.Idle{Cluster: cluster, Topology: topology, Watch: watch}}
	if err := p.Wait(ctx, "waiting until all nodes are linked", timeout/2); err != nil {
		return row, err
	}
	cost, err := p.Cost(ctx, timeout)
	if err = cmp.Or(err, cost.Uncounted); err != nil {
		return row, err
	}
	row.CPUShare = cost.CPUShare
	row.MemoryBytes = cost.MemoryBytes
	row.MessagesPerSec = cost.MessagesPerSec
	row.BytesPerSec = cost.MessagesPerSec * size
	watch.Begin(live.Step("a slot moves, and a node dies"))
	moved, err := p.move(ctx, timeout)
	if err != nil {
		return row, err
	}
	row.MovedSeconds = &moved
	died, err := p.kill(ctx, timeout)
	if err != nil {
		return row, err
	}
	row.FailedSeconds = &died
	return row, nil
}

// spread returns how many seconds it takes until all nodes know of a change to
// the node with the given ID. The callback shows() reports whether that node's
// line in CLUSTER NODES reflects the change. The node whose index equals the
// argument "without" is not polled.
func (p *bus) spread(ctx context.Context, limit time.Duration, without int, id string,
	shows func(clusternodes.Line) bool) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	begun := time.Now()
	for i := range p.Topology.Nodes {
		if i == without {
			continue
		}
		for {
			text, err := p.Cluster.Command(ctx, i, "CLUSTER", "NODES")
			_, shown := clusternodes.Find(text, func(line clusternodes.Line) bool { return line.ID == id && shows(line) })
			if err == nil && shown {
				break
			}
			if await.Pause(ctx, busPollInterval) != nil {
				return 0, errors.Join(fmt.Errorf("node %s did not see the change within %s", p.Topology.Nodes[i].Addr(), limit), err)
			}
		}
	}
	return time.Since(begun).Seconds(), nil
}

// move reassigns one slot from the first node to the last, as at the end of a
// migration. It returns how long this change takes to reach all nodes.
func (p *bus) move(ctx context.Context, timeout time.Duration) (float64, error) {
	last := len(p.Topology.Nodes) - 1
	from, to := p.Topology.Nodes[0].ID, p.Topology.Nodes[last].ID
	moved := p.Topology.Owned(0)[0].First
	for _, order := range [][]string{{"IMPORTING", from}, {"NODE", to}} {
		if _, err := p.Cluster.Command(ctx, last, append([]string{"CLUSTER", "SETSLOT", strconv.Itoa(int(moved))}, order...)...); err != nil {
			return 0, err
		}
	}
	return p.spread(ctx, 4*timeout, -1, to, func(line clusternodes.Line) bool {
		owned, _ := line.Owned()
		return slot.Holds(owned, moved)
	})
}

// kill kills the node in the middle of the list. It returns how long the other
// nodes take to notice.
func (p *bus) kill(ctx context.Context, timeout time.Duration) (float64, error) {
	victim := len(p.Topology.Nodes) / 2
	if err := p.Cluster.Signal(ctx, victim, targets.Kill); err != nil {
		return 0, err
	}
	return p.spread(ctx, 8*timeout, victim, p.Topology.Nodes[victim].ID, func(line clusternodes.Line) bool {
		return line.Has("fail")
	})
}
