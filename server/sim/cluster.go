package sim

import (
	"slices"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/topology"
)

// shape describes a cluster. Its first nodes are primaries, and the others are
// replicas. primaryOf holds the index of each replica's primary.
type shape struct {
	primaries int
	primaryOf []int
}

// draw returns a random shape with the given number of nodes; 0 means 4 to 9.
func (w *world) draw(nodes int) shape {
	if nodes == 0 {
		nodes = 4 + w.random.IntN(6)
	}
	s := shape{primaries: min(nodes, 3+w.random.IntN(max(1, nodes/2-1)))}
	for range nodes - s.primaries {
		s.primaryOf = append(s.primaryOf, w.random.IntN(s.primaries))
	}
	return s
}

// add adds the processes for a cluster of the given shape.
func (w *world) add(s shape) {
	nodes := s.primaries + len(s.primaryOf)
	w.addresses = map[address]*process{}
	w.blocked = make([][]bool, nodes)
	for i := range nodes {
		w.listen(w.addProcess())
		w.blocked[i] = make([]bool, nodes)
	}
}

// listen makes a process reachable at its host.
func (w *world) listen(p *process) {
	w.addresses[address{p.host, p.identity.Port}] = p
	w.addresses[address{p.host, p.identity.BusPort}] = p
}

// even returns a topology in which the primaries have equal shares of the slots.
func (s shape) even() *slot.Topology {
	return slot.Even(slot.DefaultCount, make([]slot.Node, s.primaries))
}

// restore starts nodes that have formed a cluster before. Processes that are
// not part of the shape are not started.
func (w *world) restore(s shape) {
	slots := s.even()
	nodes := w.processes[:s.primaries+len(s.primaryOf)]
	members := make([]gossip.Member, len(nodes))
	for i, p := range nodes {
		m := &members[i]
		m.ID, m.Host, m.Port, m.BusPort = p.identity.ID, p.host, p.identity.Port, p.identity.BusPort
		if i < s.primaries {
			m.Flags, m.ConfigEpoch, m.Slots = gossip.Primary, uint64(i+1), slots.Owned(i)
		} else {
			m.Flags, m.Of = gossip.Replica, w.processes[s.primaryOf[i-s.primaries]].identity.ID
		}
	}
	for i, p := range nodes {
		p.disk = &gossip.File{CurrentEpoch: uint64(s.primaries), Members: slices.Clone(members)}
		p.disk.Members[i].Flags |= gossip.Myself
		p.start()
	}
}

// create makes a cluster of empty nodes, as redis-cli --cluster create does. It
// reports whether it succeeded.
func (w *world) create(s shape) bool {
	for _, p := range w.processes {
		p.start()
	}
	slots := s.even()
	for i, p := range w.processes {
		if i < s.primaries {
			all := slices.Collect(slot.In(slots.Owned(i)))
			w.order(p, "takes its slots", func(l gossip.Local) error {
				return p.machine.ChangeSlots(l, func(m *topology.Map) (*topology.Map, error) { return m.Add(all) })
			})
		}
		w.order(p, "gets its epoch", func(l gossip.Local) error { return p.machine.SetConfigEpoch(l, uint64(i+1)) })
	}
	for _, p := range w.processes[1:] {
		w.meetFirst(p)
	}
	if !w.pass(SettleBound(w.timeout()), 500*time.Millisecond, w.acquainted) {
		w.fail(ViewsConverge, nil, "the nodes do not all know each other after meeting the first node")
		return false
	}
	for i, p := range w.processes[s.primaries:] {
		of := w.processes[s.primaryOf[i]]
		w.order(p, "is told to copy "+of.String(), func(l gossip.Local) error { return p.machine.Replicate(l, of.identity.ID) })
	}
	return true
}

// meetFirst introduces a process to the first one.
func (w *world) meetFirst(p *process) { w.meet(p, w.processes[0]) }

// meet introduces a process to another.
func (w *world) meet(p, q *process) {
	w.order(p, "meets "+q.String(), func(l gossip.Local) error {
		return p.machine.Meet(l, q.host, q.identity.Port, q.identity.BusPort)
	})
}

// acquainted reports whether every node has the ids of all others.
func (w *world) acquainted() bool {
	for _, p := range w.processes {
		members := p.machine.Members()
		if len(members) != len(w.processes) || slices.ContainsFunc(members, func(m gossip.Member) bool { return m.Flags&gossip.Handshake != 0 }) {
			return false
		}
	}
	return true
}

// order sends an admin command to a node, and reports whether the node
// accepts it.
func (w *world) order(p *process, what string, do func(l gossip.Local) error) bool {
	if p.machine == nil || p.asleep || w.violation != nil {
		return false
	}
	err := do(p.local())
	if err != nil {
		what += ", but refuses: " + err.Error()
	}
	w.say(p, "%s", what)
	p.finish()
	return err == nil
}
