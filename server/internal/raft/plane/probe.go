package plane

import (
	"context"
	"errors"
	"strings"
	"syscall"

	"slotbench/server/internal/raft"
	"slotbench/server/internal/topology"
)

// Probe asks a member whether it serves clients. It returns the reason why it
// does not, or "".
func (p *Plane) Probe(ctx context.Context, n raft.Node) (why string) {
	replies, _, err := p.asker().send(ctx, n.Addr(), []string{"CLUSTER", "MYID"}, []string{"CLUSTER", "INFO"})
	_, refused := errors.AsType[topology.Refusal](err)
	switch {
	case refused, errors.Is(err, syscall.EADDRNOTAVAIL), errors.Is(err, syscall.EMFILE):
		return "" // it runs, or the fault is this node's: the cluster's opinion counts
	case err != nil:
		return "the owner does not answer"
	case replies[len(replies)-2] != n.ID:
		return "another node answers at the owner's address"
	case !strings.Contains(replies[len(replies)-1], "cluster_state:ok"):
		return "the owner answers CLUSTERDOWN: its /v1/cluster/health says why"
	}
	return ""
}
