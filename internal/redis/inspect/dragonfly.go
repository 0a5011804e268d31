package inspect

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// Finished is the state of a migration after its destination has begun to serve
// the slots, but before a configuration contains the new owner.
const Finished = "FINISHED"

// Migration is a migration of Dragonfly, as reported by one of its two nodes.
type Migration struct {
	Incoming bool
	Peer     string // id of the other node
	State    string // CONNECTING, SYNC, ERROR, FATAL or Finished
	Message  string // the reason for its last failure, or ""
	Ranges   []slot.Range
	NoRanges bool // the node is of an older version, which does not report Ranges
}

// Migrations returns the migrations that a node of a Dragonfly cluster lists. It leaves
// out those that a configuration has closed.
func (s Server) Migrations(ctx context.Context) ([]Migration, error) {
	reply, err := s.Send(ctx, "DFLYCLUSTER", "SLOT-MIGRATION-STATUS")
	if err != nil {
		return nil, err
	}
	found, err := parseMigrations(reply)
	if err != nil {
		return nil, s.malformed(fmt.Errorf("the status of migrations: %w", err))
	}
	return found, nil
}

// Emulates reports whether a server that answers CLUSTER NODES is a Dragonfly with
// --cluster_mode=emulated. Its INFO is that of a real cluster's node.
func (s Server) Emulates(ctx context.Context) bool {
	if !s.Product(ctx).DflyCluster {
		return false
	}
	_, err := s.Send(ctx, "DFLYCLUSTER", "GETSLOTINFO", "SLOTS", 0)
	return err != nil && strings.Contains(err.Error(), "Cluster is disabled")
}

// IsEmulated reports whether the cluster with the given topology is a single Dragonfly
// that emulates one.
func (c Cluster) IsEmulated(ctx context.Context, t *slot.Topology) bool {
	if len(t.Nodes) != 1 || t.Nodes[0].ID == "" {
		return false
	}
	options, err := c.clientOptions(ctx)
	if err != nil {
		return false
	}
	client := redisclient.New(options)
	defer client.Close()
	return Over(client).Emulates(ctx)
}

// parseMigrations parses a list of migrations. Each entry has these fields:
// direction, other node, state, keys, error or "0", and the ranges as "[0, 9],
// [20, 20]".
func parseMigrations(reply any) ([]Migration, error) {
	list, ok := reply.([]any)
	if !ok {
		return nil, fmt.Errorf("the reply is not an array")
	}
	found := make([]Migration, 0, len(list))
	for _, entry := range list {
		fields, _ := entry.([]any)
		if len(fields) < 5 {
			return nil, fmt.Errorf("an entry has %d fields, want 5 or more", len(fields))
		}
		m := Migration{Incoming: fields[0] == "in", Peer: fmt.Sprint(fields[1]), State: fmt.Sprint(fields[2])}
		if message := fmt.Sprint(fields[4]); message != "0" {
			m.Message = message
		}
		m.NoRanges = len(fields) == 5
		if !m.NoRanges {
			var err error
			if m.Ranges, err = parseBracketed(fmt.Sprint(fields[5])); err != nil {
				return nil, err
			}
		}
		found = append(found, m)
	}
	return found, nil
}

// parseBracketed parses "[0, 9], [20, 20]".
func parseBracketed(text string) ([]slot.Range, error) {
	var ranges []slot.Range
	for part := range strings.SplitSeq(text, "]") {
		part = strings.Trim(part, ", [")
		if part == "" {
			continue
		}
		first, last, _ := strings.Cut(part, ", ")
		parsed, err := slot.ParseRanges(first+"-"+last, slot.DefaultCount)
		if err != nil || len(parsed) != 1 {
			return nil, fmt.Errorf("invalid slot ranges %q", text)
		}
		ranges = append(ranges, parsed[0])
	}
	return ranges, nil
}

// open returns the slots of a migration that the node with the id self has reported.
func (m Migration) open(self string) (open []clusternodes.Open, err error) {
	if m.NoRanges {
		return nil, fmt.Errorf("the migration between this node and %s does not name its slots", m.Peer)
	}
	from, to := self, m.Peer
	if m.Incoming {
		from, to = to, from
	}
	for s := range slot.In(m.Ranges) {
		open = append(open, clusternodes.Open{Slot: s, From: from, To: to})
	}
	return open, nil
}

// followMigrations gives each slot of a Dragonfly cluster to the node that serves
// it. One node's CLUSTER NODES may name another: it does not show a migration
// until a configuration has closed it, and the node may have missed that
// configuration. A node that does not answer keeps its slots, so that reading it
// fails.
func (c Cluster) followMigrations(ctx context.Context, t *slot.Topology) {
	var mu sync.Mutex
	own, arrived := make([][]slot.Range, len(t.Nodes)), map[slot.Slot]int{}
	_ = c.EachNode(ctx, t, func(i int, options redisclient.Options) error {
		ctx, cancel := context.WithTimeout(ctx, sideTimeout)
		defer cancel()
		client := redisclient.New(options)
		defer client.Close()
		migrations, _ := Over(client).Migrations(ctx)
		view, _ := Over(client).clusterNodes(ctx)
		own[i] = ownSlots(view, t.Nodes[i].ID)
		mu.Lock()
		defer mu.Unlock()
		for _, m := range migrations {
			if m.Incoming && m.State == Finished {
				for s := range slot.In(m.Ranges) {
					arrived[s] = i
				}
			}
		}
		return nil
	})
	for i, ranges := range own {
		for _, r := range ranges {
			t.SetRange(r, i)
		}
	}
	for s, i := range arrived {
		t.SetOwner(s, i)
	}
}

// ownSlots returns the slots of the node with an id in the text of CLUSTER NODES.
func ownSlots(text, id string) []slot.Range {
	t, _, err := clustermap.Parse([]byte(text))
	if err != nil {
		return nil
	}
	if i := slices.IndexFunc(t.Nodes, func(n slot.Node) bool { return n.ID == id }); i >= 0 {
		return t.Owned(i)
	}
	return nil
}
