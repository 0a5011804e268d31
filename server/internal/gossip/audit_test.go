package gossip

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
)

// audit returns an error if the machine's records contradict each other.
func (m *Machine) audit() error {
	unowned, size, joined := 0, 0, 0
	for s := range slot.Slot(slot.DefaultCount) {
		owner := m.owner(s)
		if owner == nil {
			unowned++
		} else if !owner.slots.Has(s) {
			return fmt.Errorf("slot %d has owner %s, whose own list lacks it", s, owner.id)
		}
	}
	for _, n := range m.nodes {
		owned := 0
		for _, octet := range n.slots {
			owned += bits.OnesCount8(octet)
		}
		if owned > 0 {
			size++
		}
		joined += len(n.replicas)
		switch {
		case owned != int(n.owned):
			return fmt.Errorf("node %s owns %d slots, but its counter says %d", n.id, owned, n.owned)
		case m.seats[n.seat] != n || m.byID[n.id] != n:
			return fmt.Errorf("node %s is missing from m.seats or m.byID", n.id)
		case n.is(Primary) && n.is(Replica), n.is(Primary) && n.of != nil:
			return fmt.Errorf("node %s is a primary and a replica", n.id)
		case n.of != nil && !slices.Contains(n.of.replicas, n):
			return fmt.Errorf("node %s is not among its primary's replicas", n.id)
		case n.of != nil && m.byID[n.of.id] != n.of:
			return fmt.Errorf("node %s replicates from a removed node", n.id)
		case n.out != nil && m.links[n.out.number] != n.out, n.in != nil && m.links[n.in.number] != n.in:
			return fmt.Errorf("node %s has a link that is closed", n.id)
		}
	}
	if unowned != m.unowned || size != m.size || len(m.nodes) != len(m.byID) {
		return fmt.Errorf("%d unowned slots, %d owners, %d nodes; but the machine records %d, %d, %d", unowned, size, len(m.nodes), m.unowned, m.size, len(m.byID))
	}
	if joined != m.joined {
		return fmt.Errorf("%d replicas, but m.joined is %d", joined, m.joined)
	}
	return m.auditMap()
}

// auditMap checks that the Map, which the machine updates slot by slot, equals
// a Map that is built from scratch.
func (m *Machine) auditMap() error {
	stepwise, mapped := m.Map(), m.mapped
	m.lastMap = nil
	whole := m.Map()
	m.lastMap = stepwise
	switch {
	case !slices.Equal(mapped, m.mapped) || !slices.Equal(stepwise.Nodes(), whole.Nodes()) || stepwise.SelfIndex() != whole.SelfIndex():
		return fmt.Errorf("the map has the nodes %v, want %v", stepwise.Nodes(), whole.Nodes())
	case !slices.Equal(stepwise.Spans(), whole.Spans()) || !slices.Equal(stepwise.Opened(), whole.Opened()) || stepwise.Assigned() != whole.Assigned():
		return fmt.Errorf("the map has the slots %v and %v, want %v and %v", stepwise.Spans(), stepwise.Opened(), whole.Spans(), whole.Opened())
	case stepwise.Serves() != whole.Serves() || stepwise.CurrentEpoch() != whole.CurrentEpoch():
		return fmt.Errorf("the map has Serves = %t, epoch %d; want %t, %d", stepwise.Serves(), stepwise.CurrentEpoch(), whole.Serves(), whole.CurrentEpoch())
	}
	a, stepwiseCopies := stepwise.Primary()
	b, wholeCopies := whole.Primary()
	if a != b || stepwiseCopies != wholeCopies {
		return fmt.Errorf("the map's primary is %v, want %v", a, b)
	}
	return nil
}

// TestRandomMessages sends random messages to the nodes of a cluster. The
// records of each node must stay consistent.
func TestRandomMessages(t *testing.T) {
	w := cluster(t, 3, 1)
	random := rand.New(rand.NewPCG(w.seed, 1))
	ids := []string{"", "short", "ffffffffffffffffffffffffffffffffffffffff"}
	for _, s := range w.nodes {
		ids = append(ids, s.id())
	}
	id := func() string { return ids[random.IntN(len(ids))] }
	slots := func() *Slots {
		if random.IntN(4) == 0 {
			return nil
		}
		set := w.nodes[random.IntN(3)].self.share()
		if random.IntN(2) == 0 {
			own := *set
			own.Add(slot.Slot(random.IntN(16384)))
			own.Remove(slot.Slot(random.IntN(16384)))
			set = &own
		}
		return set
	}
	for step := range 20_000 {
		m := w.nodes[random.IntN(len(w.nodes))]
		w.now += random.Int64N(50)
		links := make([]Link, 0, len(m.Machine.links))
		for l := range m.Machine.links {
			links = append(links, l)
		}
		slices.Sort(links)
		if len(links) == 0 || random.IntN(50) == 0 {
			m.Accepted(m.local(), "127.0.0.1", "127.0.0.1")
			m.Tick(m.local())
			m.Take()
			continue
		}
		msg := &Message{
			Type: Type(random.IntN(12)), Sender: id(), Flags: Flags(random.IntN(1024)), Host: "127.0.0.1", Port: 7000 + random.IntN(9), BusPort: 17000,
			CurrentEpoch: random.Uint64N(30), ConfigEpoch: random.Uint64N(30), Slots: slots(),
			Paused: random.IntN(2) == 0, Forced: random.IntN(2) == 0, Extends: random.IntN(2) == 0,
			Gossip: []Rumour{{ID: id(), Host: "127.0.0.1", Flags: Flags(random.IntN(1024))}},
			Failed: id(), Claim: &Claim{id(), random.Uint64N(30), slots()},
		}
		if random.IntN(2) == 0 {
			msg.Of = id()
		}
		if random.IntN(30) == 0 {
			msg.Forgotten = []Forgotten{{id(), 1}}
		}
		l := links[random.IntN(len(links))]
		if random.IntN(30) == 0 {
			m.Linked(m.local(), l, "127.0.0.1")
		}
		m.Receive(m.local(), l, msg)
		m.Take()
		if step%50 == 0 {
			m.Map()
			m.Members()
			if err := m.audit(); err != nil {
				t.Fatalf("step %d, after %+v: %v", step, msg, err)
			}
		}
	}
}
