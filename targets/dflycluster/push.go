package dflycluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// Push sends the whole configuration to every node and replica, to the sources of
// migrations last. A migration thus begins only when all others expect it. And if this
// program dies while it closes one, that is still open on its source, where the next
// program finds it.
//
// If a server fails, Push continues with the others, but begins no migration. It
// ignores errors of replicas that are not online.
//
// If a server would lose keys, Push sends nothing and returns ErrRefused.
func (c *Cluster) Push(ctx context.Context, p nodes.DflyConfig) error {
	c.pushing.Lock()
	defer c.pushing.Unlock()
	return c.push(ctx, p, present(p))
}

// push sends the configuration to the nodes with the given indexes and to the
// replicas. The caller must hold c.pushing.
//
// No other function sends a configuration. This one first asks each of these
// servers what it would lose, and sends nothing to one that does not say.
func (c *Cluster) push(ctx context.Context, p nodes.DflyConfig, to []int) error {
	own, err := c.Nodes.OwnSlots(ctx)
	if err != nil {
		return err
	}
	text, err := p.JSON(own)
	if err != nil {
		return err
	}
	primaries := c.askPrimaries(ctx, to)
	for i, node := range to {
		primaries[i].ID = p.Topology.Nodes[node].ID
	}
	replicas := c.askReplicas(ctx, p.Replicas)
	if err := checkHarmless(p.Topology, slices.Concat(primaries, replicas)); err != nil {
		return err
	}
	var errs []error
	send := func(i int) {
		_, err := primaries[i].state.Get()
		if err == nil {
			_, err = c.Nodes.Do(ctx, to[i], "DFLYCLUSTER", "CONFIG", text)
		}
		errs = append(errs, err)
	}
	var sources []int
	for i, node := range to {
		if isSource(p, node, primaries[i]) {
			sources = append(sources, i)
		} else {
			send(i)
		}
	}
	for i, replica := range p.Replicas {
		_, err := replicas[i].state.Get()
		if err == nil {
			_, err = c.Nodes.Ask(ctx, replica.Node, "DFLYCLUSTER", "CONFIG", text)
		}
		if err != nil && replica.Health == "" {
			errs = append(errs, fmt.Errorf(`replica %w (if it is gone, give it "health":"fail" in the present configuration)`, err))
		}
	}
	if err := errors.Join(errs...); err != nil && len(p.Migrations) > 0 {
		return fmt.Errorf("%w: %w", ErrNotBegun, err)
	}
	for _, i := range sources {
		send(i)
	}
	return errors.Join(errs...)
}

// ErrNotBegun means that a configuration with a migration was not sent to its source.
var ErrNotBegun = errors.New("no migration begins unless every primary and online replica takes its configuration")

// isSource reports whether a node is to send slots, or has handed some over.
func isSource(p nodes.DflyConfig, node int, r report) bool {
	s, err := r.state.Get()
	handedOver := err == nil && len(s.migrated(false)) > 0
	return handedOver || slices.ContainsFunc(p.Migrations, func(m nodes.DflyMigration) bool { return m.From == node })
}

// present returns the indexes of the nodes of a configuration.
func present(p nodes.DflyConfig) (indexes []int) {
	for i, node := range p.Topology.Nodes {
		if !node.Away {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// Configuration returns the current configuration. A new configuration must
// repeat all of it, because nodes discard whatever the new one omits. It returns
// an error unless all primaries answer and agree.
func (c *Cluster) Configuration(ctx context.Context) (nodes.DflyConfig, error) {
	p, err := c.firstConfiguration(ctx)
	if err != nil {
		return p, err
	}
	reports := c.askPrimaries(ctx, present(p))
	err = checkAgreed(reports)
	if !errors.Is(err, errDiffer) {
		return p, err
	}
	return p, fmt.Errorf("%w. A node deletes the keys of the slots that a configuration takes from it, so none is pushed%s",
		err, c.Nodes.Remedy(". "+c.advice(ctx, p, reports)))
}

// Served returns the node that serves each slot, by the nodes' own word. That is
// the destination of a finished migration, although no configuration says so yet.
// sure is false if a node did not say.
func (c *Cluster) Served(ctx context.Context) (t *slot.Topology, sure bool, err error) {
	if t, err = c.Topology(ctx); err != nil {
		return nil, false, err
	}
	reports := c.askPrimaries(ctx, present(nodes.DflyConfig{Topology: t}))
	sure = !slices.ContainsFunc(reports, func(r report) bool {
		_, err := r.state.Get()
		return err != nil
	})
	return asClaimed(t, reports), sure, nil
}

// firstConfiguration returns the configuration of the first node that answers.
func (c *Cluster) firstConfiguration(ctx context.Context) (nodes.DflyConfig, error) {
	topology, err := c.Topology(ctx)
	if err != nil {
		return nodes.DflyConfig{}, err
	}
	p := nodes.DflyConfig{Topology: topology}
	for i, node := range topology.Nodes {
		if node.Away {
			continue
		}
		if p.Replicas == nil {
			if p.Replicas, err = c.replicas(ctx, i); err != nil && !IsUnconfigured(err) {
				return p, err
			}
		}
		info, err := c.Nodes.Info(ctx, i)
		if err != nil {
			return p, err
		}
		p.Replicas = c.addHidden(ctx, p.Replicas, node, info.Replicas())
	}
	return p, nil
}

// replicas returns the replicas that a node reports to clients. The result is
// not nil if there is no error.
func (c *Cluster) replicas(ctx context.Context, node int) ([]nodes.DflyReplica, error) {
	answer, err := c.Nodes.Do(ctx, node, "CLUSTER", "SHARDS")
	if err != nil {
		return nil, err
	}
	replicas, err := parseReplicas(answer)
	if err != nil {
		return nil, fmt.Errorf("node %s: CLUSTER SHARDS: %w", c.Nodes.List()[node].Addr(), err)
	}
	return replicas, nil
}

// addHidden returns the known replicas and the hidden ones, which only their
// primary reports. replicaAddrs lists the replicas connected to the primary.
// addHidden leaves out replicas that do not answer, because their id is
// unknown.
func (c *Cluster) addHidden(ctx context.Context, known []nodes.DflyReplica, primary slot.Node, replicaAddrs []slot.Node) []nodes.DflyReplica {
	for _, found := range replicaAddrs {
		if slices.ContainsFunc(known, func(r nodes.DflyReplica) bool { return r.Addr() == found.Addr() }) {
			continue
		}
		id, err := c.Nodes.Ask(ctx, found, "CLUSTER", "MYID")
		if err != nil {
			continue
		}
		found.ID = fmt.Sprint(id)
		if !slices.ContainsFunc(known, func(r nodes.DflyReplica) bool { return r.ID == found.ID }) { // otherwise it is a known replica with a second address
			known = append(known, nodes.DflyReplica{Replica: clusternodes.Replica{Node: found, Of: primary.ID}, Health: nodes.HealthHidden})
		}
	}
	return known
}

var errShards = errors.New("the reply is not a list of shards and their nodes")

// parseReplicas returns the replicas in the reply to CLUSTER SHARDS. Each shard
// is a list of name-value pairs, and so is each node in the shard's "nodes"
// field.
func parseReplicas(answer any) ([]nodes.DflyReplica, error) {
	shards, ok := answer.([]any)
	if !ok {
		return nil, errShards
	}
	replicas := []nodes.DflyReplica{}
	for _, shard := range shards {
		members, ok := nodes.Value(shard, "nodes").([]any)
		if !ok {
			return nil, errShards
		}
		primary := ""
		for _, member := range members {
			if nodes.Value(member, "role") == "master" {
				primary, _ = nodes.Value(member, "id").(string)
			}
		}
		for _, member := range members {
			if nodes.Value(member, "role") == "master" {
				continue
			}
			id, _ := nodes.Value(member, "id").(string)
			host, _ := nodes.Value(member, "ip").(string)
			port, _ := nodes.Value(member, "port").(int64)
			health, _ := nodes.Value(member, "health").(string)
			if id == "" || host == "" || port < 1 || port > 65535 || primary == "" {
				return nil, errShards
			}
			if health == "online" {
				health = ""
			}
			replicas = append(replicas, nodes.DflyReplica{
				Replica: clusternodes.Replica{Node: slot.Node{ID: id, Host: host, Port: int(port)}, Of: primary}, Health: health,
			})
		}
	}
	return replicas, nil
}
