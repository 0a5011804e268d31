package nodes

import (
	"context"
	"slices"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// Member is a server's own account of its role.
type Member struct {
	Replica        // Of is set only for a replica in a cluster
	RunID   string // changes with each start; "": the server does not tell
	Primary bool
	Up      bool // it has its data, and a replica follows its primary's changes
	Syncing bool // it is receiving or loading that data
}

// RollCaller is a cluster whose servers tell their roles.
type RollCaller interface {
	RollCall(ctx context.Context, also ...slot.Node) []Member
}

// RollCall asks each replica, each server that is or has been a primary, and also some others. It leaves
// out those that do not answer. In contrast to their statistics, that also works while they load their data.
func (n *Nodes) RollCall(ctx context.Context, also ...slot.Node) []Member {
	servers := n.replicas(ctx)
	for _, node := range slices.Concat(lists.Where(n.List(), func(node slot.Node) bool { return !node.Away }), also) {
		if !slices.ContainsFunc(servers, func(r Replica) bool { return r.Addr() == node.Addr() }) {
			servers = append(servers, Replica{Node: node})
		}
	}
	members := make([]Member, len(servers))
	_ = fanout.Each(ctx, servers, fanout.NoTimeout, func(ctx context.Context, i int, server Replica) error {
		one := n.Beside(server.Node)
		defer one.Close()
		if info, err := one.Info(ctx, 0); err == nil {
			members[i] = memberOf(server, info)
		}
		return nil
	})
	return lists.Where(members, func(m Member) bool { return m.Node != slot.Node{} })
}

// memberOf returns what a server's INFO says of it. If that hides its role, the cluster's list holds.
func memberOf(server Replica, info Info) Member {
	m := Member{Replica: server, RunID: info["run_id"], Primary: server.Of == ""}
	if primary, err := info.IsPrimary().Get(); err == nil {
		m.Primary = primary
	}
	m.Syncing = info.Int("master_sync_in_progress") > 0 || info.Int("loading") > 0
	m.Up = info["master_link_status"] != "down" && !m.Syncing
	return m
}

// replicas returns those of the cluster or of the single server, or none if no node tells them.
func (n *Nodes) replicas(ctx context.Context) []Replica {
	if n.options.Cluster {
		view, _ := n.FirstView(ctx)
		return view.Replicas
	}
	info, _ := n.Info(ctx, n.Alone())
	return lists.Map(info.Replicas(), func(node slot.Node) Replica { return Replica{Node: node} })
}
