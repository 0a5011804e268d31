package dflycluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// These limits apply to a configuration.
const (
	// MaxConfigBytes is the maximum size of a configuration. A configuration
	// that lists every slot separately takes about 1 MiB.
	MaxConfigBytes = 4 << 20
	// MaxNodeIDBytes is the maximum length of a node id. Redis uses 40 hex
	// digits, and Dragonfly allows any text.
	MaxNodeIDBytes = 256
	// MaxHostBytes is the maximum length of a host name. DNS has the same
	// limit.
	MaxHostBytes = 255
)

// ErrConfig is returned for an invalid configuration. The previous one stays
// in effect. The message is Dragonfly's.
//
//lint:ignore ST1005 the text must match Dragonfly's error reply
var ErrConfig = errors.New("Invalid cluster configuration.")

// errMigrations is returned for a configuration with the field migrations.
// Dragonfly supports this field, but this server does not.
//
//lint:ignore ST1005 sent to clients as an error reply, in the style of ErrConfig
var errMigrations = errors.New("Invalid cluster configuration. Slots are migrated by CLUSTER SETSLOT and MIGRATE: migrations must be empty.")

// A configuration is a list of shards in Dragonfly's JSON format. A pointer is
// nil if its field is missing. Unknown fields are ignored.
type (
	shard struct {
		SlotRanges *[]slotRange      `json:"slot_ranges"`
		Master     *member           `json:"master"`
		Replicas   *[]member         `json:"replicas"`
		Migrations []json.RawMessage `json:"migrations"`
	}
	slotRange struct {
		Start *int `json:"start"`
		End   *int `json:"end"` // the last slot of the range
	}
	member struct {
		ID   *string `json:"id"`
		IP   *string `json:"ip"`
		Port *int    `json:"port"`
	}
)

// parse parses a configuration for a cluster with count slots. Every slot must
// have exactly one owner. In nodes, all primaries come before the replicas.
func parse(config []byte, count slot.Count) (nodes []topology.Node, spans []topology.Span, err error) {
	if len(config) > MaxConfigBytes {
		return nil, nil, ErrConfig
	}
	decoder := json.NewDecoder(bytes.NewReader(config))
	var shards []shard
	if decoder.Decode(&shards) != nil {
		return nil, nil, ErrConfig
	}
	if _, err := decoder.Token(); err != io.EOF {
		return nil, nil, ErrConfig
	}
	owned := make([]bool, count)
	ids := make(map[string]bool)
	var replicas []topology.Node
	for i, sh := range shards {
		members, err := sh.members()
		if err != nil {
			return nil, nil, err
		}
		for _, node := range members {
			if ids[node.ID] {
				return nil, nil, ErrConfig
			}
			ids[node.ID] = true
		}
		nodes, replicas = append(nodes, members[0]), append(replicas, members[1:]...)
		for _, r := range *sh.SlotRanges {
			if r.Start == nil || r.End == nil || *r.Start < 0 || *r.Start > *r.End || *r.End >= int(count) {
				return nil, nil, ErrConfig
			}
			for s := *r.Start; s <= *r.End; s++ {
				if owned[s] {
					return nil, nil, ErrConfig
				}
				owned[s] = true
			}
			spans = append(spans, topology.Span{Range: slot.Range{First: slot.Slot(*r.Start), Last: slot.Slot(*r.End)}, Owner: i})
		}
	}
	if slices.Contains(owned, false) {
		return nil, nil, ErrConfig
	}
	return append(nodes, replicas...), spans, nil
}

// Check returns an error if a configuration for a cluster with count slots is
// invalid.
func Check(config []byte, count slot.Count) error {
	_, _, err := parse(config, count)
	return err
}

// members returns the nodes of a shard: first the primary, and then the
// replicas. It returns an error if anything in the shard except the slots is
// invalid.
func (sh shard) members() ([]topology.Node, error) {
	switch {
	case sh.SlotRanges == nil, sh.Replicas == nil, sh.Master == nil:
		return nil, ErrConfig
	case len(sh.Migrations) > 0:
		return nil, errMigrations
	}
	nodes := make([]topology.Node, 0, 1+len(*sh.Replicas))
	for _, m := range append([]member{*sh.Master}, *sh.Replicas...) {
		switch {
		case m.ID == nil, m.IP == nil, m.Port == nil:
			return nil, ErrConfig
		case !isWord(*m.ID, MaxNodeIDBytes), !isWord(*m.IP, MaxHostBytes), *m.Port < 1 || *m.Port > 65535:
			return nil, ErrConfig
		}
		node := topology.Node{Node: slot.Node{ID: *m.ID, Host: *m.IP, Port: *m.Port}}
		if len(nodes) > 0 {
			node.Of = nodes[0].ID
		}
		nodes = append(nodes, node)
	}
	return nodes, nil
}

// isWord reports whether text can be a word in a line of CLUSTER NODES. It must
// consist of printable ASCII characters without spaces, and have at most
// maxBytes bytes.
func isWord(text string, maxBytes int) bool {
	return text != "" && len(text) <= maxBytes &&
		!strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r >= 0x7f })
}
