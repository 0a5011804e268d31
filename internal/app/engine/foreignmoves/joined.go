package foreignmoves

import (
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// members holds the ids of the servers that have been seen in the cluster.
type members map[string]bool

// firstMembers returns the nodes with which the run began, and the replicas of its first view.
func firstMembers(nodes []slot.Node, view *clusternodes.View) members {
	m := members{}
	for _, node := range nodes {
		m[node.ID] = true
	}
	for _, replica := range view.Replicas {
		m[replica.ID] = true
	}
	return m
}

// add notes the servers of a view, and returns the addresses of the new ones.
func (m members) add(view *clusternodes.View) (joined []string) {
	note := func(node slot.Node) {
		if !m[node.ID] {
			m[node.ID] = true
			joined = append(joined, node.Addr())
		}
	}
	for _, primary := range view.Primaries {
		note(primary.Node)
	}
	for _, replica := range view.Replicas {
		note(replica.Node)
	}
	return joined
}

// tellJoined passes on the servers that a view lists for the first time.
func (w *Watch) tellJoined(view *clusternodes.View) {
	if w.Joined == nil {
		return
	}
	if w.members == nil {
		w.members = firstMembers(w.target.Topology.Nodes, view)
	}
	for _, addr := range w.members.add(view) {
		w.Joined(addr)
	}
}
