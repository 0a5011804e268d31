package events

import (
	"context"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// upgrader is a local cluster whose servers can start again with another program. targets/launch
// describes the methods.
type upgrader interface {
	Upgrade(addr, binary string) error
	VersionOf(ctx context.Context, server slot.Node) (string, error)
}

// server returns the address of the process that a step acts on.
func (r *Runner) server(ctx context.Context, s *step) (_ slot.Node, known bool) {
	if s.Standby != nil {
		return *s.Standby, true
	}
	if !r.nodes.IsKnown(ctx, s.NodeIndex) {
		return slot.Node{}, false
	}
	return r.nodes.Slots.KnownNodes()[s.NodeIndex], true
}

// replaceBinary applies a step's binary= to its process, which must have ended.
func (r *Runner) replaceBinary(ctx context.Context, s *step) error {
	if s.Binary == "" {
		return nil
	}
	cluster, can := r.target.Cluster.(upgrader)
	server, known := r.server(ctx, s)
	if !can || !known {
		return targets.ErrUnsupported
	}
	return cluster.Upgrade(server.Addr(), s.Binary)
}

// readVersion notes which server a step's binary= has turned out to be.
func (r *Runner) readVersion(ctx context.Context, s *step) {
	if s.Binary == "" {
		return
	}
	server, _ := r.server(ctx, s) // replaceBinary has found it
	s.Version, _ = r.target.Cluster.(upgrader).VersionOf(ctx, server)
}
