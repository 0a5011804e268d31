package gossip

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// Map returns the nodes and the owners of the slots. It leaves out nodes in a
// handshake. After a change, it returns a new map. If no node has joined or
// left, it recomputes only the changed slots.
func (m *Machine) Map() *topology.Map {
	if m.lastMap != nil && m.current {
		return m.lastMap
	}
	mapped := make([]*node, 0, len(m.nodes))
	nodes := make([]topology.Node, 0, len(m.nodes))
	index := make([]int16, len(m.seats)) // by seat: the node's index in nodes
	for _, n := range m.nodes {
		if !n.is(Handshake) {
			index[n.seat] = int16(len(nodes))
			mapped = append(mapped, n)
			nodes = append(nodes, n.entry())
		}
	}
	place := func(seat int16) int16 {
		if seat == slot.NoOwner {
			return slot.NoOwner
		}
		return index[seat]
	}
	v := topology.View{Nodes: nodes, Self: int(index[m.self.seat]), CurrentEpoch: m.currentEpoch, Down: m.state.down, Why: m.doubt()}
	if m.lastMap != nil && slices.Equal(mapped, m.mapped) {
		m.lastMap = m.lastMap.Revise(v, func(yield func(topology.Held) bool) {
			for s := range each(&m.changedSlots) {
				h := topology.Held{Slot: s, Owner: place(m.owners[s]), Peer: slot.NoOwner}
				if m.peers != nil {
					h.Peer = place(m.peers[s])
				}
				if !yield(h) {
					return
				}
			}
		})
	} else {
		v.Owners = make([]int16, slot.DefaultCount)
		for s, seat := range m.owners {
			v.Owners[s] = place(seat)
		}
		if m.peers != nil {
			v.Peers = make([]int16, slot.DefaultCount)
			for s, seat := range m.peers {
				v.Peers[s] = place(seat)
			}
		}
		m.lastMap = topology.FromView(v)
	}
	m.mapped, m.current, m.changedSlots = mapped, true, Slots{}
	return m.lastMap
}

// entry returns the node in the form that a Map uses.
func (n *node) entry() topology.Node {
	e := topology.Node{
		Node:    slot.Node{ID: n.id, Host: n.host, Port: n.port, Hostname: n.hostname},
		BusPort: n.busPort, ConfigEpoch: n.epoch,
	}
	if n.of != nil {
		e.Of, e.ConfigEpoch = n.of.id, n.of.epoch
	}
	return e
}

// Member is a node in this node's records. Flags holds its role and state; the
// corresponding fields of topology.Member are not used.
type Member struct {
	topology.Member
	Flags Flags
}

// Members returns all nodes in this node's records, beginning with itself.
func (m *Machine) Members() []Member {
	members := make([]Member, len(m.nodes))
	for i, n := range m.nodes {
		members[i] = Member{Flags: n.flags, Member: topology.Member{
			Node: n.entry(), TLSPort: n.tlsPort, Nodename: n.nodename, ShardID: n.shardID,
			PingSentMillis: n.pingSent, PongMillis: n.ponged,
			Linked: n.reachable(), Reports: m.countReports(n), Offset: n.offset, Slots: ranges(n),
		}}
		if n.out != nil {
			members[i].LinkSinceMillis = n.out.since
		}
		if n.in != nil {
			members[i].InLinkSinceMillis = n.in.since
		}
	}
	members[0].Offset = m.local.Offset
	return members
}

// ranges returns a node's slots.
func ranges(n *node) []slot.Range {
	if n.owned == 0 {
		return nil
	}
	return n.slots.ranges()
}

// ranges returns the set as ranges of slots. It checks 64 slots at a time,
// since speed matters: in a cluster of 1000 nodes, CLUSTER NODES needs the
// ranges of 1000 sets.
func (set *Slots) ranges() (all []slot.Range) {
	for i := 0; i < len(set); i += 8 {
		word := binary.LittleEndian.Uint64(set[i:])
		for from := 0; word != 0; {
			skip := bits.TrailingZeros64(word)
			long := bits.TrailingZeros64(^(word >> skip))
			first := slot.Slot(i*8 + from + skip)
			if last := len(all) - 1; last >= 0 && all[last].Last+1 == first {
				all[last].Last += slot.Slot(long)
			} else {
				all = append(all, slot.Range{First: first, Last: first + slot.Slot(long-1)})
			}
			from += skip + long
			word = word >> skip >> long
		}
	}
	return all
}

// Standing holds a node's own role and slots.
type Standing struct {
	Of                        string // id of the primary that it replicates from; "": it is a primary
	Serves                    bool   // the cluster serves clients, in this node's view
	ConfigEpoch, CurrentEpoch uint64
	Slots                     *Slots // the slots that it owns itself; nil: none. Do not change them.
}

// Standing returns this node's own role and slots without building a Map.
func (m *Machine) Standing() Standing {
	self := m.self
	s := Standing{Serves: !m.state.down, ConfigEpoch: self.epoch, CurrentEpoch: m.currentEpoch}
	if self.of != nil {
		s.Of = self.of.id
	}
	if self.owned > 0 {
		s.Slots = self.share()
	}
	return s
}

// Stats counts the messages of a node by their Type.
type Stats struct {
	Sent, Received [PublishShard + 1]int64
}

// Stats returns the numbers of sent and received messages.
func (m *Machine) Stats() Stats { return m.stats }
