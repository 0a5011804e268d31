package plane

import (
	"math"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/topology"
)

// actor is the state of the goroutine that runs act.
type actor struct {
	life    int64       // the Plane.life in which the other fields were set
	shown   *raft.State // the state that publish last made visible to commands
	manners topology.Manners
	follows slot.Node       // the primary whose keys this replica copies
	begun   map[string]bool // names of the moves that this node has begun
	// unassigned holds the former slots of this node that have no owner. Their keys
	// stay until another node gets them: redis-cli --cluster fix sends DELSLOTS and
	// then ADDSLOTS to the owner of an open slot.
	unassigned map[slot.Slot]bool
	departed   map[slot.Slot]bool // slots that this replica's shard has lost (departed.go)
	spared     []slot.Slot        // slots whose keys stay until their move is decided (stray.go)
}

// starting is the reason a node gives for refusing clients until it has
// received its first state.
const starting = "this node is starting"

// act applies the cluster's decisions to the node's role, topology and lease.
// It runs until the plane is closed.
func (p *Plane) act() {
	for {
		select {
		case <-p.ctx.Done():
			return
		case <-p.news.woken:
		}
		latest, answers := p.news.take()
		if latest != nil {
			p.view.Store(latest)
		}
		latest = p.view.Load()
		if latest != nil {
			p.show(latest)
		}
		p.mu.Lock()
		for _, a := range answers {
			if waits := p.waiting[a.Command]; waits != nil {
				waits <- a // never blocks: the channel has room for the only answer
				delete(p.waiting, a.Command)
			}
		}
		p.mu.Unlock()
	}
}

// show gives the node the role, the topology and the lease in s.
func (p *Plane) show(s *status) {
	if p.actor.life != s.life {
		p.actor = actor{life: s.life, follows: p.actor.follows}
	}
	why := p.fault(s)
	if s.state == nil {
		if p.Map().Why() != why {
			_ = p.Change(func(m *topology.Map) (*topology.Map, error) { return m.Stopped(why), nil })
		}
	} else {
		p.noteDepartures(s.state)
		primary := p.primaryIn(s.state)
		if primary.Host == "" && p.actor.follows.Host != "" { // become a primary before clients may write here
			p.config.Node.Follow(slot.Node{})
			p.sweepDeparted()
		}
		p.publish(s.state, why)
		p.follow(primary)
		me, _ := s.state.Node(p.self.Load().ID)
		p.handOver(me)
	}
	// The lease must not begin before commands use the topology for which the
	// lease was granted.
	p.until.Store(s.until)
	if s.until > 0 { // from now on, the node's keys may be newer than its file
		p.file.Store(nil)
	}
	if why == "" && !p.Map().Serves() { // an event loop has just stopped the topology because the old lease ended
		p.actor.shown = nil
		p.publish(s.state, why)
	}
	if why == "" {
		p.sweepStrayKeys(s.state)
		p.beginMoves(s.state)
	}
}

// primaryIn returns this node's primary in a state, or the zero Node if it has none.
func (p *Plane) primaryIn(s *raft.State) slot.Node {
	me, member := s.Node(p.self.Load().ID)
	if of, found := s.Node(me.Of); member && me.Of != "" && found {
		return slot.Node{ID: of.ID, Host: of.Host, Port: of.Port}
	}
	return slot.Node{}
}

// follow records the node's primary, and makes the node a replica of a new one.
func (p *Plane) follow(primary slot.Node) {
	if primary.Host != "" && primary != p.actor.follows {
		p.config.Node.Follow(primary)
		p.importing.Clear()
	}
	p.actor.follows = primary
}

// fault returns the reason why this node serves no clients, or "" if it serves
// them.
func (p *Plane) fault(s *status) string {
	switch {
	case s.fault != "" && s.fault != raft.NoLease:
		return s.fault
	case s.fault != "" || s.until <= p.clock(time.Now()):
		return p.withoutLease()
	case !p.settings.Load().FullCoverage:
		return ""
	}
	slots := s.state.Owners.Count(len(s.state.Nodes))
	covered := 0
	for i, n := range s.state.Nodes {
		if n.Failed && slots[i] > 0 {
			return "node " + n.ID + " has failed, and no replica has replaced it"
		}
		covered += slots[i]
	}
	if covered == 0 && len(s.state.Nodes) == 1 {
		return "this node has no slots: CLUSTER MEET joins a cluster, and CLUSTER ADDSLOTSRANGE begins one"
	}
	if covered < len(s.state.Owners) {
		return "some slots have no owner"
	}
	return ""
}

// withoutLease returns the reason why this node has no lease.
func (p *Plane) withoutLease() string {
	if p.full.Load() {
		return diskFull
	}
	return raft.NoLease
}

// publish makes commands use the topology of a state. It also starts to delete
// the keys of slots that this node has lost, unless sweepStrayKeys has yet to run.
// Until then, the append-only file may still need these keys, and the state may be
// an old one from the log, whose lost slots have come back since.
func (p *Plane) publish(s *raft.State, why string) {
	old, manners := p.Map(), p.settings.Load().Manners
	if p.actor.shown == s && p.actor.manners == manners && old.Serves() == (why == "") && old.Why() == why {
		return
	}
	p.actor.shown, p.actor.manners = s, manners
	next := p.mapOf(s, why)
	_ = p.Change(func(*topology.Map) (*topology.Map, error) { return next, nil })
	p.published.Store(s)
	if !p.swept.Load() {
		return
	}
	lost, unassigned := false, map[slot.Slot]bool{}
	for at := range slot.Slot(s.Count()) {
		switch {
		case next.Owns(at), !old.Owns(at) && !p.actor.unassigned[at]:
		case s.Owners[at] == slot.NoOwner:
			unassigned[at] = true
		default: // the sweeper first waits for commands that still use the old topology
			p.sweeper.Mark(at, p.isStray)
			lost = true
		}
	}
	p.actor.unassigned = unassigned
	if lost {
		p.sweeper.Wake()
	}
}

// mapOf returns the topology of a state. why is the reason why this node serves
// no clients, or "".
func (p *Plane) mapOf(s *raft.State, why string) *topology.Map {
	v := topology.View{Owners: s.Owners, Self: s.Index(p.self.Load().ID), CurrentEpoch: s.Decisions, Down: why != "", Why: why}
	v.Nodes = lists.Map(s.Nodes, topologyNode)
	if v.Self < 0 {
		v.Self = len(v.Nodes)
		v.Nodes = append(v.Nodes, topologyNode(*p.self.Load()))
	} else { // other nodes read this node's bus port here, before the cluster knows a new one
		v.Nodes[v.Self] = topologyNode(s.Nodes[v.Self].Readdressed(*p.self.Load()))
	}
	v.Peers = p.peers(s)
	return topology.FromView(v).With(p.settings.Load().Manners)
}

// peers returns the index of the other node for each slot that a client is
// migrating, key by key, to or from this node. It returns nil if there are no
// such slots.
func (p *Plane) peers(s *raft.State) (peers []int16) {
	for _, o := range s.Open {
		peer := -1
		switch id := p.self.Load().ID; {
		case o.Source == id && o.Migrating:
			peer = s.Index(o.Target)
		case o.Target == id && o.Importing:
			peer = s.Index(o.Source)
		}
		if peer < 0 {
			continue
		}
		if peers == nil {
			peers = slices.Repeat([]int16{slot.NoOwner}, len(s.Owners))
		}
		peers[o.Slot] = int16(peer)
	}
	return peers
}

// handOver holds back writes while this primary hands over to a replica, and
// allows them again afterwards.
func (p *Plane) handOver(me raft.Node) {
	at := me.HandingAt
	if me.HandingTo == "" {
		at = 0
	}
	if at == p.heldFor.Load() {
		return
	}
	if at == 0 {
		p.heldFor.Store(0)
		_ = p.config.Node.HoldWrites(0) // never fails
		return
	}
	if err := p.config.Node.HoldWrites(math.MaxInt64); err != nil { // after a while, the leader ends the handover
		p.config.Log.Warn("cannot hold back writes for the handover to a replica", "error", err)
		return
	}
	p.heldFor.Store(at)
	p.inbox.add(func(l raft.Local) { p.machine.Beat(l) })
}

// leased reports whether the node has a lease at the given time.
func (p *Plane) leased(now time.Time) bool { return p.clock(now) < p.until.Load() }

// Leased reports whether the node may serve clients at the given time. If it
// returns false, commands are refused from then on. Event loops call it in
// every round, so that a node whose process was suspended does not serve
// clients under an old lease.
func (p *Plane) Leased(now time.Time) bool {
	if p.leased(now) {
		return true
	}
	if p.Map().Serves() {
		_ = p.Change(func(m *topology.Map) (*topology.Map, error) {
			if p.leased(now) || !m.Serves() {
				return nil, errUnchanged
			}
			return m.Stopped(p.withoutLease()), nil
		})
	}
	return false
}

// errUnchanged makes Change keep the current topology.
const errUnchanged = topology.Refusal("nothing has changed")

// beginMoves begins moves of this node's slots, one at a time. Moves that a
// client has requested by name begin immediately.
func (p *Plane) beginMoves(s *raft.State) {
	if !p.loaded.Load() {
		return
	}
	begun := map[string]bool{}
	for i := range s.Moves {
		m := &s.Moves[i]
		if name := m.Name(); m.Source == p.id() && (p.actor.begun[name] || len(begun) == 0 || m.Called != "") {
			begun[name] = true
			if !p.actor.begun[name] {
				p.beginMove(*m)
			}
		}
	}
	p.actor.begun = begun
}

// beginMove begins a move. If earlier attempts have failed, it first waits in
// the background.
func (p *Plane) beginMove(m raft.Move) {
	begin := func() { p.config.Node.MoveSlots(m.Name(), m.Ranges, m.Target) }
	if m.Failed == 0 {
		begin()
		return
	}
	p.running.Go(func() {
		if await.Pause(p.ctx, time.Duration(m.Failed)*movePause) == nil {
			begin()
		}
	})
}

// movePause is the delay before a move is repeated after its first failure.
// After the second failure, the delay is twice as long, and so on.
const movePause = 200 * time.Millisecond

// MoveEnded records that a move has ended without success. If final is true,
// the move is not repeated.
func (p *Plane) MoveEnded(name, why string, final bool) {
	if p.ctx.Err() != nil {
		return // this node abandons the move when it next starts
	}
	p.running.Go(func() { p.giveUp(name, why, final) })
}
