package nodes

import (
	"encoding/json"
	"errors"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// DflyConfig is the complete configuration of a cluster whose nodes do not use
// gossip. It is sent to each node and replaces the node's previous
// configuration entirely.
type DflyConfig struct {
	Topology   *slot.Topology // without nodes that do not answer
	Replicas   []DflyReplica
	Migrations []DflyMigration
}

// DflyReplica is a replica in a pushed configuration.
type DflyReplica struct {
	clusternodes.Replica
	Health string // HealthFail, HealthLoading, HealthHidden, or "" for online
}

// The states of replicas that clients must not use.
const (
	HealthFail    = "fail"
	HealthLoading = "loading"
	HealthHidden  = "hidden" // nodes do not report the replica to clients
)

// DflyMigration is a migration in a pushed configuration. The source sends
// the keys of the given slot ranges to a port of the destination.
type DflyMigration struct {
	From, To int // indexes of the nodes
	Ranges   []slot.Range
	Port     int // the destination's ordinary or admin port
}

// The JSON of DFLYCLUSTER CONFIG, as documented by Dragonfly. Ranges include
// both ends. The list of replicas may be empty but not missing.
type (
	dflyRange struct {
		Start slot.Slot `json:"start"`
		End   slot.Slot `json:"end"`
	}
	dflyNode struct {
		ID     string `json:"id"`
		IP     string `json:"ip"`
		Port   int    `json:"port"`
		Health string `json:"health,omitempty"`
	}
	dflyMove struct {
		ID     string      `json:"node_id"`
		IP     string      `json:"ip"`
		Port   int         `json:"port"`
		Ranges []dflyRange `json:"slot_ranges"`
	}
	dflyShard struct {
		Ranges     []dflyRange `json:"slot_ranges"`
		Master     dflyNode    `json:"master"`
		Replicas   []dflyNode  `json:"replicas"`
		Migrations []dflyMove  `json:"migrations,omitempty"`
	}
)

// JSON returns the JSON for DFLYCLUSTER CONFIG. The argument is the cluster's
// number of slots.
func (p DflyConfig) JSON(own slot.Count) (string, error) {
	var errs []error
	pushedRanges := func(ranges []slot.Range) []dflyRange {
		ranges, err := own.FromProtocol(ranges)
		errs = append(errs, err)
		return lists.Map(ranges, func(r slot.Range) dflyRange { return dflyRange{r.First, r.Last} })
	}
	shards := []dflyShard{}
	for i, n := range p.Topology.Nodes {
		if n.Away {
			continue
		}
		shard := dflyShard{
			Ranges: pushedRanges(p.Topology.Owned(i)), Master: dflyNode{ID: n.ID, IP: n.Host, Port: n.Port}, Replicas: []dflyNode{},
		}
		for _, r := range p.Replicas {
			if r.Of == n.ID {
				shard.Replicas = append(shard.Replicas, dflyNode{r.ID, r.Host, r.Port, r.Health})
			}
		}
		for _, m := range p.Migrations {
			if m.From == i {
				to := p.Topology.Nodes[m.To]
				shard.Migrations = append(shard.Migrations, dflyMove{to.ID, to.Host, m.Port, pushedRanges(m.Ranges)})
			}
		}
		shards = append(shards, shard)
	}
	text, err := json.Marshal(shards)
	return string(text), errors.Join(append(errs, err)...)
}
