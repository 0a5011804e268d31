package nodes

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/redis/clusternodes"
)

// CheckJoined returns an error while a node is joining the cluster: until the primaries
// agree on the role of every server that answers, and a new primary serves requests. A node
// refuses SETSLOT for a peer that it does not know, and a new replica first shows as an
// empty primary.
func (n *Nodes) CheckJoined(ctx context.Context) error {
	first, err := n.FirstView(ctx)
	if err != nil {
		return err
	}
	for _, status := range first.Statuses {
		if slices.Contains(status.Flags, "handshake") {
			return fmt.Errorf("%s is still in a handshake with a new node", n.Name(first.Myself))
		}
	}
	if !slices.ContainsFunc(first.Primaries, func(p clusternodes.Primary) bool { return len(p.Owned) == 0 }) {
		return nil
	}
	n.topologyFrom(first)
	views, _ := n.viewsOf(ctx, first.Servers()) // later checks report servers that do not answer
	views = slices.DeleteFunc(views, func(v clusternodes.View) bool { return v.Myself == "" })
	for _, own := range views {
		for _, other := range views {
			if !other.IsReplica() && !knowsRole(other, own) {
				return fmt.Errorf("%s does not know %s or its role yet", n.Name(other.Myself), n.Name(own.Myself))
			}
		}
		if primary, is := own.Primary(own.Myself); is && len(primary.Owned) == 0 && len(own.Open) == 0 {
			if info, err := n.Reader(n.enlist(own)).ClusterInfo(ctx); err == nil && info["cluster_state"] == "fail" {
				return fmt.Errorf("%s does not serve requests yet", n.Name(own.Myself))
			}
		}
	}
	return nil
}

// knowsRole reports whether a view lists a server in the role that the server's own view gives it.
func knowsRole(view, own clusternodes.View) bool {
	_, asPrimary := view.Primary(own.Myself)
	_, asReplica := view.Replica(own.Myself)
	if own.IsReplica() {
		return asReplica
	}
	return asPrimary
}
