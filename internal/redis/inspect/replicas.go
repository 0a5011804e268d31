package inspect

import (
	"context"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// Replica is a replica of a node that owns slots.
type Replica struct {
	Member
	Primary int // its number in the topology
	// History is the replication id of a primary outside a cluster. No node id can prove there
	// that the address leads to the replica.
	History string
}

// Replicas returns the replicas of a cluster, or those that a single primary lists in INFO.
// It does not connect to them.
func (c Cluster) Replicas(ctx context.Context, t *slot.Topology) (found []Replica, err error) {
	members, err := c.Members(ctx)
	if err != nil {
		return nil, err
	}
	if t.Nodes[0].ID == "" {
		return c.replicasOf(ctx, members.List[0]), nil
	}
	for _, m := range members.List {
		if m.Replica && len(m.Slots) > 0 && t.Owner(m.Slots[0].First) != slot.NoOwner {
			found = append(found, Replica{Member: m, Primary: t.Owner(m.Slots[0].First)})
		}
	}
	return found, nil
}

func (c Cluster) replicasOf(ctx context.Context, primary Member) []Replica {
	client := redisclient.New(primary.Options)
	defer client.Close()
	info, _ := Over(client).Info(ctx, "replication") // a server that refuses INFO names none
	return lists.Map(info.Replicas(), func(n slot.Node) Replica {
		r := Replica{Member: primary, History: info["master_replid"]}
		r.Announced = n.Addr()
		r.Addr = c.addressOf(&n)
		return r
	})
}
