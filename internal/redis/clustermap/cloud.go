package clustermap

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/redis/slot"
)

// cloudShard is a shard in the output of a cloud service: ElastiCache's
// describe-replication-groups or MemoryDB's describe-clusters
// --show-shard-details. For clusters, neither names the primary of a shard, so
// the name of the shard identifies it.
type cloudShard struct {
	NodeGroupID     string `json:"NodeGroupId"`
	Name            string
	Slots           string
	PrimaryEndpoint struct {
		Address string
		Port    int
	}
}

// defaultPort is used for shards whose port the output omits.
const defaultPort = 6379

func looksLikeCloud(text []byte) bool {
	return (text[0] == '{' || text[0] == '[') && (bytes.Contains(text, []byte(`"Slots"`)) || bytes.Contains(text, []byte(`"Clusters"`)))
}

// parseCloud parses the shards of a cluster. They may be anywhere in the JSON.
func parseCloud(text []byte) (*slot.Topology, error) {
	var b builder
	if err := b.shards(text); err != nil {
		return nil, err
	}
	if len(b.nodes) == 0 {
		return nil, errors.New("JSON without shards that have Slots: MemoryDB lists them with describe-clusters --show-shard-details")
	}
	return b.topology()
}

// shards adds the shards in a JSON value, at any depth.
func (b *builder) shards(value json.RawMessage) error {
	var list []json.RawMessage
	var object map[string]json.RawMessage
	var err error
	switch value[0] {
	case '[':
		err = json.Unmarshal(value, &list)
	case '{':
		err = json.Unmarshal(value, &object)
		list = slices.Collect(maps.Values(object))
	}
	if err != nil {
		return fmt.Errorf("JSON: %w", err)
	}
	if object["Slots"] == nil {
		for _, inner := range list {
			if err := b.shards(inner); err != nil {
				return err
			}
		}
		return nil
	}
	var s cloudShard
	if err := json.Unmarshal(value, &s); err != nil {
		return fmt.Errorf("JSON: %w", err)
	}
	n := slot.Node{ID: s.NodeGroupID + s.Name, Host: s.PrimaryEndpoint.Address, Port: s.PrimaryEndpoint.Port}
	if n.Host == "" {
		n.Host, n.Port = n.ID, defaultPort
	}
	if _, known := b.index[n.ID]; known || n.ID == "" {
		return fmt.Errorf("shard %q occurs twice or has no name: want the shards of one cluster", n.ID)
	}
	words := strings.FieldsFunc(s.Slots, func(r rune) bool { return r == ',' || r == ' ' })
	if err := b.own(b.node(n), words...); err != nil {
		return fmt.Errorf("shard %s: %w", n.ID, err)
	}
	return nil
}
