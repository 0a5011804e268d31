package dragonfly

import (
	"context"
	"errors"
	"fmt"

	"slotbench/targets"
	"slotbench/targets/launch"
	"slotbench/targets/nodes"
)

// standalone is one launched server without a cluster mode. One that is attached needs no
// type of its own, since it is used like a Redis.
type standalone struct {
	launch.Servers
	fileless bool // as in cluster
}

// noCluster is the reason why a standalone server cannot change its topology.
const noCluster = "the server is not part of a cluster"

// launchStandalone starts the server.
func launchStandalone(ctx context.Context, o Options, spec func(port int) launch.Spec) (targets.Cluster, error) {
	s := &standalone{
		Servers:  launch.Servers{CPUs: o.CPUs, FirstPort: o.FirstPort, FixedSize: noCluster},
		fileless: o.fileless(),
	}
	s.Begin(nodes.Options{}, launch.ByFlagfile.If(o.Private))
	process, node, err := s.StartServer(ctx, false, spec)
	if err != nil {
		return nil, errors.Join(err, s.Close(ctx))
	}
	s.Processes.Add(node.Addr(), process)
	s.Nodes.Add(node)
	return s, nil
}

// Describe returns the description of the server.
func (s *standalone) Describe(ctx context.Context) (targets.Description, error) {
	d, err := s.Servers.Describe(ctx)
	for _, change := range []string{"failover", "resize", "migrate"} {
		d.Can.Cannot[change] = noCluster
	}
	describePersistence(d.Can.Cannot, s.fileless)
	return d, err
}

// Start restarts the killed server on the same port.
func (s *standalone) Start(ctx context.Context, node int) error { return s.Restart(ctx, node) }

// Failover returns an error, because the server has no replica.
func (s *standalone) Failover(context.Context, int) error {
	return fmt.Errorf("failover: %s: %w", noCluster, targets.ErrUnsupported)
}

// AddNode returns an error, because no node can join.
func (s *standalone) AddNode(context.Context) (int, error) {
	return 0, fmt.Errorf("add a node: %w", s.CheckResizable())
}

// RemoveNode returns an error, because the server is the only node.
func (s *standalone) RemoveNode(context.Context, int) error {
	return fmt.Errorf("remove a node: %w", s.CheckResizable())
}
