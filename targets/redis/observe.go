package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// observers is the largest number of other servers that Observe asks about a
// node. It sends each of them two commands. One server is not enough, because
// each detects a failure at a different time.
const observers = 3

// Observe asks some other servers about a node that may have failed, and about
// the current owner of a slot that this node had. For a single server with
// Sentinels, it asks the Sentinels.
func (c *cluster) Observe(ctx context.Context, node int, s slot.Slot) (targets.Sighting, error) {
	list := c.Nodes.List()
	if node < 0 || node >= len(list) {
		return targets.Sighting{}, fmt.Errorf("there is no node %d among %d", node, len(list))
	}
	if c.watch != nil {
		return c.watch.observe(ctx, list[node])
	}
	if !c.Nodes.Access().Cluster {
		return targets.Sighting{}, fmt.Errorf("observe %s: %s: %w", list[node].Addr(), noCluster, targets.ErrUnsupported)
	}
	var ask []func() (targets.Sighting, error)
	for i, other := range list {
		if i == node || c.Nodes.Gone(i) || len(ask) == 2*observers || c.onSameSide(list[node], other) {
			continue
		}
		ask = append(ask, func() (targets.Sighting, error) {
			view, err := c.Nodes.View(ctx, i)
			return sightingIn(view, list[node], s), err
		}, func() (targets.Sighting, error) {
			info, err := c.Nodes.ClusterInfo(ctx, i)
			return targets.Sighting{Epoch: info.Int("cluster_current_epoch")}, err
		})
	}
	if len(ask) > 0 {
		if seen, err := askAll(list[node], ask); err == nil {
			return seen, nil
		}
	}
	return c.observeByReplicas(ctx, list[node], s)
}

// observeByReplicas is Observe for a cluster in which no other primary answers.
func (c *cluster) observeByReplicas(ctx context.Context, node slot.Node, s slot.Slot) (targets.Sighting, error) {
	var ask []func() (targets.Sighting, error)
	for _, replica := range c.Nodes.KnownReplicas() {
		if len(ask) == observers || c.onSameSide(node, replica) {
			continue
		}
		ask = append(ask, func() (targets.Sighting, error) {
			one := c.Nodes.Beside(replica)
			defer one.Close()
			view, err := one.View(ctx, 0)
			if err != nil {
				return targets.Sighting{}, err
			}
			info, err := one.ClusterInfo(ctx, 0)
			seen := sightingIn(view, node, s)
			seen.Epoch = info.Int("cluster_current_epoch")
			return seen, err
		})
	}
	return askAll(node, ask)
}

// askAll calls all functions at the same time, and merges their results. It
// returns an error only if all of them fail.
func askAll(about slot.Node, ask []func() (targets.Sighting, error)) (all targets.Sighting, err error) {
	seen, errs := make([]targets.Sighting, len(ask)), make([]error, len(ask))
	_ = fanout.AtMost(len(ask), ask, func(i int, one func() (targets.Sighting, error)) error {
		seen[i], errs[i] = one()
		return nil
	})
	answered := false
	for i, err := range errs {
		if err == nil {
			answered, all = true, joinSightings(all, seen[i])
		}
	}
	if !answered {
		return all, fmt.Errorf("observe %s: no other server answers: %w", about.Addr(), errors.Join(errs...))
	}
	return all, nil
}

// sightingIn returns what a view says about a node, and about the owner of slot s. It notes that a
// successor has stood for election. A server that has restarted with another id is not its own successor.
func sightingIn(view clusternodes.View, node slot.Node, s slot.Slot) (seen targets.Sighting) {
	flags := view.Statuses[node.ID].Flags
	seen.Agreed = slices.Contains(flags, "fail")
	seen.Suspected = seen.Agreed || slices.Contains(flags, "fail?")
	if owner, known := view.Primary(view.Owner(s)); known && owner.ID != node.ID && owner.Addr() != node.Addr() {
		seen.Successor = owner.Addr()
		elections.note(owner.ID, time.Now())
	}
	return seen
}

// joinSightings merges the results from two servers.
func joinSightings(a, b targets.Sighting) targets.Sighting {
	a.Suspected, a.Agreed, a.Electing = a.Suspected || b.Suspected, a.Agreed || b.Agreed, a.Electing || b.Electing
	a.Epoch = max(a.Epoch, b.Epoch)
	a.Successor = cmp.Or(a.Successor, b.Successor)
	return a
}

// observe asks Sentinels about a server that was the primary. Only the Sentinel
// that leads a failover reports its progress. Two commands return the primary's
// address, and after a failover one reflects the change before the other, so
// observe sends both.
func (w *watch) observe(ctx context.Context, node slot.Node) (targets.Sighting, error) {
	var ask []func() (targets.Sighting, error)
	for _, sentinel := range w.sentinels[:min(observers, len(w.sentinels))] {
		ask = append(ask, func() (targets.Sighting, error) {
			answer, err := sentinel.Do(ctx, "SENTINEL", "MASTER", w.master)
			if err != nil {
				return targets.Sighting{}, err
			}
			return parseSentinelPrimary(answer, node)
		}, func() (targets.Sighting, error) {
			answer, err := sentinel.Do(ctx, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", w.master)
			if err != nil {
				return targets.Sighting{}, err
			}
			at, err := inspect.ParseSentinelAddr(answer)
			if err != nil || at.Addr() == node.Addr() {
				return targets.Sighting{}, err
			}
			return targets.Sighting{Successor: at.Addr()}, nil
		})
	}
	return askAll(node, ask)
}

// parseSentinelPrimary parses the reply to SENTINEL MASTER, which describes the
// current primary. If that primary is not the given node, it is the node's
// successor. Otherwise, the flags in the reply describe the given node.
func parseSentinelPrimary(answer any, node slot.Node) (targets.Sighting, error) {
	var seen targets.Sighting
	field := func(name string) string {
		text, _ := nodes.Value(answer, name).(string)
		return text
	}
	at, err := inspect.ParseSentinelAddr([]any{field("ip"), field("port")})
	if err != nil {
		return seen, err
	}
	if at.Addr() != node.Addr() {
		seen.Successor = at.Addr()
		return seen, nil
	}
	flags := strings.Split(field("flags"), ",")
	seen.Agreed = slices.Contains(flags, "o_down")
	seen.Suspected = seen.Agreed || slices.Contains(flags, "s_down")
	seen.Electing = slices.Contains(flags, "failover_in_progress")
	return seen, nil
}
