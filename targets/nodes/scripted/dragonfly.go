package scripted

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// AdminOffset is the difference between a simulated node's admin port and its
// client port. It is small, to keep the admin port within the valid range.
const AdminOffset = 7

// refusedAsks is the number of status polls after which a refused source
// retries. A real Dragonfly waits half a second, and loadgen polls every 10 ms.
const refusedAsks = 50

// The states of replicas that clients must not use, in Dragonfly's
// configuration.
const (
	healthFail   = "fail"
	healthHidden = "hidden"
)

// Dragonfly simulates nodes of Dragonfly v1.40.1. Their replies are modelled on
// recordings of a real server. The nodes also support commands on string keys.
// Each node has only the configurations that were sent to it. A migration
// advances by one state each time its source is polled.
type Dragonfly struct {
	*Cluster
	// States, if not nil, lists the states of every migration. A migration
	// stays in the last state forever. Set States before the first command.
	States []string
	// Asked, if not nil, is called whenever a source is asked for the state
	// of a migration. The argument is the number of such polls so far.
	Asked func(times int)
	// Emulated simulates --cluster_mode=emulated: one node with all slots.
	Emulated bool
	// LoginError, if set, is the error of every migration, whose source cannot log
	// in at its destination.
	LoginError string
	// StuckClient makes the pause of every handover time out. The slots move anyway.
	StuckClient bool
	// Refuses, if not nil, reports whether a node refuses a configuration.
	Refuses func(node int, config string) bool
	// Forbids lists the commands that the user's ACL does not allow.
	Forbids []string

	primaries int
	members   []*member
	accepted  []AcceptedConfig
	refused   int
}

// AcceptedConfig is a configuration that a node has accepted.
type AcceptedConfig struct {
	Node   int
	Config string
}

// member is the state of one node.
type member struct {
	shards []dflyShard // latest configuration; nil: the node has none
	keys   map[string]string
	reads  map[slot.Slot]int64
	writes map[slot.Slot]int64
	out    []*dflyMove
	in     []*dflyMove

	replaced bool // a replica has taken over from it
	promoted bool // it has taken over from its primary
}

func newMember() *member {
	return &member{keys: map[string]string{}, reads: map[slot.Slot]int64{}, writes: map[slot.Slot]int64{}}
}

// dflyMove is one node's record of a migration.
type dflyMove struct {
	order   dflyOrder
	peer    int // index of the other node
	state   string
	message string
	asked   int
	waits   int // polls left until a refused source retries
	keys    int64
}

type (
	dflyRange struct{ Start, End int }
	dflyNode  struct {
		ID     string
		IP     string
		Port   int
		Health string
	}
	dflyOrder struct {
		NodeID string `json:"node_id"`
		IP     string
		Port   int
		Ranges []dflyRange `json:"slot_ranges"`
	}
	dflyShard struct {
		Ranges     []dflyRange `json:"slot_ranges"`
		Master     *dflyNode
		Replicas   *[]dflyNode
		Migrations []dflyOrder
	}
)

// StartDragonfly starts primaries with equal numbers of slots, and replicas of
// the first primary. In Nodes, the replicas follow the primaries. Every node
// starts with the matching configuration.
func StartDragonfly(t testing.TB, primaries, replicas int) *Dragonfly {
	t.Helper()
	d := &Dragonfly{primaries: primaries}
	for range primaries + replicas {
		d.members = append(d.members, newMember())
	}
	d.Cluster = start(t, primaries+replicas, d.answer, d.refusal)
	topology := slot.Even(slot.DefaultCount, d.Nodes[:primaries])
	var shards []dflyShard
	for i := range primaries {
		shard := dflyShard{Master: d.node(i), Replicas: &[]dflyNode{}}
		for _, r := range topology.Owned(i) {
			shard.Ranges = append(shard.Ranges, dflyRange{int(r.First), int(r.Last)})
		}
		for j := primaries; i == 0 && j < len(d.members); j++ {
			*shard.Replicas = append(*shard.Replicas, *d.node(j))
		}
		shards = append(shards, shard)
	}
	for _, m := range d.members {
		m.shards = shards
	}
	return d
}

func (d *Dragonfly) node(i int) *dflyNode {
	return &dflyNode{ID: d.Nodes[i].ID, IP: d.Nodes[i].Host, Port: d.Nodes[i].Port}
}

// SetHealth sets the health of a replica in the configuration of every node.
func (d *Dragonfly) SetHealth(replica int, health string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, shard := range d.members[0].shards {
		for i, r := range *shard.Replicas {
			if r.ID == d.Nodes[replica].ID {
				(*shard.Replicas)[i].Health = health
			}
		}
	}
}

// Restart makes a node lose its keys, its migrations and its configuration.
func (d *Dragonfly) Restart(node int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.members[node] = newMember()
}

// Takeover does what REPLTAKEOVER on a replica does. Only the replica and its
// primary, which is the first node, learn of it.
func (d *Dragonfly) Takeover(replica int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	old, successor := d.members[0], d.members[replica]
	shards := slices.Clone(old.shards)
	shards[0].Master = d.node(replica)
	shards[0].Replicas = &[]dflyNode{}
	old.shards = shards
	old.replaced = true
	successor.shards = shards
	successor.promoted = true
	successor.keys = maps.Clone(old.keys)
}

// Accepted returns the configurations that nodes have accepted, in order.
func (d *Dragonfly) Accepted() []AcceptedConfig {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.accepted)
}

// Refused returns how often a source got its configuration before its
// destination did. With a real Dragonfly, each such case costs half a second.
func (d *Dragonfly) Refused() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.refused
}

// Put stores a key on a node, even if another node owns its slot.
func (d *Dragonfly) Put(node int, key, value string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.members[node].keys[key] = value
}

// Value returns the value of a key on a node.
func (d *Dragonfly) Value(node int, key string) (value string, held bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	value, held = d.members[node].keys[key]
	return value, held
}

// Health returns the health of each replica in a node's configuration, by the
// replica's id: online, fail, loading or hidden.
func (d *Dragonfly) Health(node int) map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	health := map[string]string{}
	for _, shard := range d.members[node].shards {
		for _, r := range *shard.Replicas {
			health[r.ID] = cmp.Or(r.Health, "online")
		}
	}
	return health
}

// configure applies a whole configuration, or refuses it, as Dragonfly does.
func (d *Dragonfly) configure(node int, text string) (accepted bool) {
	var shards []dflyShard
	if json.Unmarshal([]byte(text), &shards) != nil || !valid(shards) || d.Refuses != nil && d.Refuses(node, text) {
		return false
	}
	d.accepted = append(d.accepted, AcceptedConfig{node, text})
	m, id := d.members[node], d.Nodes[node].ID
	m.shards = shards
	var in, out []*dflyMove
	for _, shard := range shards {
		for _, order := range shard.Migrations {
			switch id {
			case shard.Master.ID:
				out = append(out, d.keep(m.out, order, d.index(order.NodeID), node))
			case order.NodeID:
				in = append(in, d.keep(m.in, order, d.index(shard.Master.ID), -1))
			}
		}
	}
	m.in, m.out = in, out
	for key := range m.keys { // delete keys in slots that the node neither owns nor moves
		s := slot.Of([]byte(key))
		if !m.configured(id, s) && !covers(m.in, s) && !covers(m.out, s) {
			delete(m.keys, key)
		}
	}
	return true
}

// keep returns the migration in known that matches order, an entry of a
// configuration, or a new migration if none matches. The parameter peer is the
// index of the other node; source is the index of the sending node, or -1 if
// the record is for the destination.
func (d *Dragonfly) keep(known []*dflyMove, order dflyOrder, peer, source int) *dflyMove {
	for _, move := range known {
		if move.peer == peer && slices.Equal(move.order.Ranges, order.Ranges) {
			return move
		}
	}
	move := &dflyMove{order: order, peer: peer, state: "CONNECTING"}
	if source >= 0 && d.incoming(source, move) == nil && d.listens(move) {
		d.refused++
		move.waits = refusedAsks
	}
	return move
}

// incoming returns the destination's record of a migration, or nil if the
// destination has none.
func (d *Dragonfly) incoming(source int, move *dflyMove) *dflyMove {
	for _, in := range d.members[move.peer].in {
		if in.peer == source && slices.Equal(in.order.Ranges, move.order.Ranges) {
			return in
		}
	}
	return nil
}

// listens reports whether the destination of a migration listens on the port
// named in the source's configuration.
func (d *Dragonfly) listens(move *dflyMove) bool {
	port := d.Nodes[move.peer].Port
	return move.order.Port == port || move.order.Port == port+AdminOffset
}

// step advances an outgoing migration by one state.
func (d *Dragonfly) step(source int, move *dflyMove) {
	move.asked++
	if d.Asked != nil {
		d.Asked(move.asked)
	}
	states := d.States
	if states == nil {
		states = []string{"CONNECTING", "SYNC", "FINISHED"}
	}
	if move.waits > 0 {
		move.waits--
		return
	}
	in := d.incoming(source, move)
	switch {
	case move.state == "FINISHED" || move.state == "FATAL":
		return
	case d.LoginError != "":
		move.state, move.message = "ERROR", d.LoginError
		return
	case !d.listens(move):
		move.state, move.message = "ERROR", "Connection refused: Couldn't connect to source."
		return
	case in == nil:
		return
	}
	move.state, move.message = states[min(move.asked, len(states))-1], ""
	switch move.state {
	case "ERROR", "FATAL":
		move.message = "the test made it fail"
	case "FINISHED":
		for key, value := range d.members[source].keys {
			if covers([]*dflyMove{move}, slot.Of([]byte(key))) {
				d.members[move.peer].keys[key] = value
				move.keys++
			}
		}
		in.keys = move.keys
		if d.StuckClient {
			move.message = "Migration finalization time out " + d.Nodes[source].ID + " : " + d.Nodes[move.peer].ID + " attempt 1"
		}
	}
	in.state = move.state
}

func covers(moves []*dflyMove, s slot.Slot) bool {
	return slices.ContainsFunc(moves, func(m *dflyMove) bool { return contains(m.order.Ranges, s) })
}

func contains(ranges []dflyRange, s slot.Slot) bool {
	return slices.ContainsFunc(ranges, func(r dflyRange) bool { return r.Start <= int(s) && int(s) <= r.End })
}

// configured reports whether the node's configuration assigns a slot to the
// node with the given id.
func (m *member) configured(id string, s slot.Slot) bool {
	return slices.ContainsFunc(m.shards, func(shard dflyShard) bool {
		return contains(shard.Ranges, s) && (shard.Master.ID == id ||
			slices.ContainsFunc(*shard.Replicas, func(r dflyNode) bool { return r.ID == id }))
	})
}

// valid reports whether a configuration assigns every slot to one node, and
// uses no id twice.
func valid(shards []dflyShard) bool {
	owned := make([]int, slot.DefaultCount)
	ids := map[string]bool{}
	for _, shard := range shards {
		if shard.Master == nil || shard.Replicas == nil {
			return false
		}
		for _, node := range append([]dflyNode{*shard.Master}, *shard.Replicas...) {
			if ids[node.ID] {
				return false
			}
			ids[node.ID] = true
		}
		for _, r := range shard.Ranges {
			if r.Start < 0 || r.Start > r.End || r.End >= len(owned) {
				return false
			}
			for s := r.Start; s <= r.End; s++ {
				owned[s]++
			}
		}
	}
	return !slices.ContainsFunc(owned, func(owners int) bool { return owners != 1 })
}

func (d *Dragonfly) index(id string) int {
	return slices.IndexFunc(d.Nodes, func(n slot.Node) bool { return n.ID == id })
}

// rangesText returns ranges in the format of SLOT-MIGRATION-STATUS.
func rangesText(ranges []dflyRange) string {
	return strings.Join(lists.Map(ranges, func(r dflyRange) string { return fmt.Sprintf("[%d, %d]", r.Start, r.End) }), ", ")
}
