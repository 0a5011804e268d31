package nodes

import (
	"context"
	"slices"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// Member is a server's own account of its role.
type Member struct {
	clusternodes.Replica        // Of is set only for a replica in a cluster
	RunID                string // changes with each start; "": the server does not tell
	Primary              bool
	Up                   bool // it has its data, and a replica follows its primary's changes
	Syncing              bool // it is receiving or loading that data

	// ReplicationID tells apart primaries without a RunID, as those of Dragonfly. A replica
	// has none here, since it reports that of its primary.
	ReplicationID string
	// Aliases holds the further addresses at which the same server has answered.
	Aliases []slot.Node
	// Refused says that the server answered with an error, as after a change of its password. It
	// runs, but its role is unknown.
	Refused bool
}

// Names returns all addresses at which the server has answered.
func (m Member) Names() []slot.Node { return append([]slot.Node{m.Node}, m.Aliases...) }

// HasAddr reports whether the server has answered at an address.
func (m Member) HasAddr(addr string) bool {
	return slices.ContainsFunc(m.Names(), func(name slot.Node) bool { return name.Addr() == addr })
}

// isSameServer reports whether two answers of one roll call prove to come from one server. Ids that
// a service has made up may be equal on all its servers, so their roles and node ids must agree too.
func (m Member) isSameServer(other Member) bool {
	areTwoNodes := m.ID != "" && other.ID != "" && m.ID != other.ID
	switch {
	case areTwoNodes || m.Primary != other.Primary:
		return false
	case m.RunID != "" || other.RunID != "":
		return m.RunID == other.RunID
	}
	return m.ReplicationID != "" && m.ReplicationID == other.ReplicationID
}

// oneForEachServer merges the answers that a server has given under several addresses. It may announce
// a host name, while a Sentinel names it by its IP address.
func oneForEachServer(answers []Member) (members []Member) {
	for _, answer := range answers {
		if known := slices.IndexFunc(members, answer.isSameServer); known >= 0 {
			members[known].Aliases = append(members[known].Aliases, answer.Node)
		} else {
			members = append(members, answer)
		}
	}
	return members
}

// RollCaller is a cluster whose servers tell their roles.
type RollCaller interface {
	RollCall(ctx context.Context, also ...slot.Node) []Member
}

// RollCall asks each replica, each server that is or has been a primary, and also some others. It leaves
// out those that do not answer. In contrast to their statistics, that also works while they load their data.
// It lists each server once, however many addresses lead to it.
func (n *Nodes) RollCall(ctx context.Context, also ...slot.Node) []Member {
	servers := n.replicas(ctx)
	for _, node := range slices.Concat(lists.Where(n.List(), func(node slot.Node) bool { return !node.Away }), also) {
		if !slices.ContainsFunc(servers, func(r clusternodes.Replica) bool { return r.Addr() == node.Addr() }) {
			servers = append(servers, clusternodes.Replica{Node: node})
		}
	}
	members := make([]Member, len(servers))
	_ = fanout.Each(ctx, servers, fanout.NoTimeout, func(ctx context.Context, i int, server clusternodes.Replica) error {
		one := n.Beside(server.Node)
		defer one.Close()
		switch info, err := one.Info(ctx, 0); {
		case err == nil:
			members[i] = memberOf(server, info)
		case IsErrorReply(err):
			members[i] = Member{Replica: server, Refused: true}
		}
		return nil
	})
	return oneForEachServer(lists.Where(members, func(m Member) bool { return m.Node != slot.Node{} }))
}

// memberOf returns what a server's INFO says of it. If that hides its role, the cluster's list holds.
func memberOf(server clusternodes.Replica, info serverinfo.Info) Member {
	m := Member{Replica: server, RunID: info["run_id"], Primary: server.Of == ""}
	if primary, err := info.IsPrimary().Get(); err == nil {
		m.Primary = primary
	}
	if m.Primary {
		m.ReplicationID = info["master_replid"]
	}
	m.Syncing = info.Int("master_sync_in_progress") > 0 || info.Int("loading") > 0
	m.Up = info["master_link_status"] != "down" && !m.Syncing
	return m
}

// replicas returns those of the cluster or of the single server, or none if no node tells them.
func (n *Nodes) replicas(ctx context.Context) []clusternodes.Replica {
	if n.options.Cluster {
		view, _ := n.FirstView(ctx)
		return view.Replicas
	}
	info, _ := n.Info(ctx, n.Alone())
	return lists.Map(info.Replicas(), func(node slot.Node) clusternodes.Replica { return clusternodes.Replica{Node: node} })
}
