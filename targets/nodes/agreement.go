package nodes

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// AgreementChecker is a cluster that tells whether gossip has reached all of its servers.
type AgreementChecker interface {
	Dissenter(ctx context.Context) (addr string)
}

// Dissenter returns a server whose view has other servers, roles or owners of slots than that of the
// first node, or that alone takes the cluster to be down. It returns "" if all that answer agree.
// redis-cli --cluster fails until they do, which takes seconds after a node has joined.
func (n *Nodes) Dissenter(ctx context.Context) (addr string) {
	first, err := n.FirstView(ctx)
	if err != nil {
		return ""
	}
	servers := first.Servers()
	views, errs := n.viewsOf(ctx, servers)
	for i, view := range views {
		if errs[i] == nil && configurationOf(view) != configurationOf(first) {
			return servers[i].Addr()
		}
	}
	states := n.statesOf(ctx, servers)
	if down := slices.Index(states, "fail"); down >= 0 && slices.Contains(states, "ok") {
		return servers[down].Addr()
	}
	return ""
}

// statesOf returns the cluster_state of each server, or "" if it does not tell. A new primary
// refuses keys for up to five seconds after it has learnt of all slots.
func (n *Nodes) statesOf(ctx context.Context, servers []slot.Node) []string {
	states := make([]string, len(servers))
	_ = fanout.Each(ctx, servers, fanout.NoTimeout, func(ctx context.Context, i int, server slot.Node) error {
		one := n.Beside(server)
		defer one.Close()
		if info, err := one.ClusterInfo(ctx, 0); err == nil {
			states[i] = info["cluster_state"]
		}
		return nil
	})
	return states
}

// configurationOf returns what all servers must see alike.
func configurationOf(view clusternodes.View) string {
	var lines []string
	for _, primary := range view.Primaries {
		lines = append(lines, fmt.Sprint(primary.ID, " owns ", slot.Text(primary.Owned)))
	}
	for _, replica := range view.Replicas {
		lines = append(lines, replica.ID+" is a replica")
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
