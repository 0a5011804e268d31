package clustermap

import (
	"bytes"
	"encoding/json"
	"fmt"

	"slotbench/internal/redis/slot"
)

func looksLikeBackup(text []byte) bool {
	return bytes.HasPrefix(text, []byte("[")) && bytes.Contains(text, []byte(`"slots_count"`))
}

// parseBackup parses the nodes.json of redis-cli --cluster backup.
func parseBackup(text []byte) (*slot.Topology, error) {
	var nodes []struct {
		Name, Host string
		Port       int
		Replicate  string
		Slots      [][]int // each is a slot, or the first and the last of a range
	}
	if err := json.Unmarshal(text, &nodes); err != nil {
		return nil, fmt.Errorf("JSON: %w", err)
	}
	var b builder
	for _, n := range nodes {
		if n.Replicate != "" {
			continue
		}
		at := b.node(slot.Node{ID: n.Name, Host: n.Host, Port: n.Port})
		for _, r := range n.Slots {
			if len(r) == 0 {
				continue
			}
			if err := b.own(at, fmt.Sprintf("%d-%d", r[0], r[len(r)-1])); err != nil {
				return nil, err
			}
		}
	}
	return b.topology()
}
