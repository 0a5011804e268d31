package client

import (
	"cmp"
	"context"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// MapRules returns a --map rule for each node whose address differs from the
// one that the cluster announces.
func MapRules(access targets.Access, t *slot.Topology, reads *targets.Reads) (rules []string) {
	announced := lists.Map(t.Nodes, slot.Node.Addr)
	if reads != nil {
		for _, replica := range reads.Replicas {
			announced = append(announced, replica.Addr)
		}
	}
	for _, addr := range announced {
		if at := access.Dial(addr); at != addr {
			rules = append(rules, addr+"="+at)
		}
	}
	return rules
}

// AddressMap returns the reachable address of each node that announces another.
// It includes the replicas: a library connects to them after a failover, or at
// once.
func AddressMap(cluster targets.Cluster, access targets.Access, t *slot.Topology) (map[string]string, error) {
	places := map[string]string{}
	if access.Reach == nil || !access.Cluster {
		return places, nil
	}
	reads := cmp.Or(access.Reads, &targets.Reads{})
	if lister, ok := cluster.(targets.ReplicasLister); ok && access.Reads == nil {
		ctx, cancel := context.WithTimeout(context.Background(), targets.DefaultTimeout)
		defer cancel()
		var err error
		if reads.Replicas, err = lister.Replicas(ctx); err != nil {
			return nil, err
		}
	}
	for _, rule := range MapRules(access, t, reads) {
		from, to, _ := strings.Cut(rule, "=")
		places[from] = to
	}
	return places, nil
}
