package plane

import (
	"context"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// joinPause is the delay between attempts to reach the cluster in Config.Join.
const joinPause = 500 * time.Millisecond

// asker returns an Asker with this node's address and password.
func (p *Plane) asker() Asker {
	_, password := p.config.Node.Passwords()
	return Asker{p.config.Source, func() string { return password }}
}

// join makes a new node join the cluster in Config.Join.
func (p *Plane) join() {
	if keys := store.Keys(p.config.Store); keys > 0 {
		p.config.Node.Fail(fmt.Errorf("the node has %d keys of its own, and only an empty one can join a cluster: start it with another --dir", keys))
		return
	}
	logged := ""
	for p.memberState() == nil {
		contact, err := p.asker().Find(p.ctx, p.config.Join)
		switch {
		case err == nil && contact.Slots != p.config.Store.Count():
			p.config.Node.Fail(wrongCount(p.config.Join, contact, p.config.Store.Count()))
			return
		case err == nil:
			p.inbox.add(func(l raft.Local) {
				p.machine.Join(contact.Bus)
				p.machine.Beat(l)
			})
		case err.Error() != logged:
			logged = err.Error()
			p.config.Log.Warn("cannot reach the cluster to join; retrying", "addr", p.config.Join, "error", err)
		}
		if await.Pause(p.ctx, joinPause) != nil {
			return
		}
	}
}

// seek looks for the cluster at Config.Join whenever this member has no lease.
// If that is a name, the nodes find each other after all their addresses have
// changed.
func (p *Plane) seek() {
	for await.Pause(p.ctx, joinPause) == nil {
		if v := p.view.Load(); v == nil || v.refused || p.leased(time.Now()) {
			continue
		}
		if contact, err := p.asker().Find(p.ctx, p.config.Join); err == nil && p.knows(contact.ID) {
			p.locate(contact)
		}
	}
}

// locate tells the machine where a member is.
func (p *Plane) locate(c Contact) {
	p.inbox.add(func(l raft.Local) { p.machine.Locate(l, c.ID, c.Bus) })
}

// wrongCount returns the error for a cluster whose number of slots differs from
// this node's.
func wrongCount(addr string, c Contact, own slot.Count) error {
	return topology.Refusal(fmt.Sprintf("the cluster of %s has %d slots, and this node %d: start it with --cluster-slots %d", addr, c.Slots, own, c.Slots))
}

// memberState returns the cluster's state, or nil if this node is not in it yet.
func (p *Plane) memberState() *raft.State {
	if v := p.view.Load(); v != nil && v.state != nil && v.state.Index(p.id()) >= 0 {
		return v.state
	}
	return nil
}

// knows reports whether this node and the node with the given id are in one
// cluster.
func (p *Plane) knows(id string) bool {
	s := p.memberState()
	return s != nil && s.Index(id) >= 0
}

// isMember is like knows, but false for a node that was admitted after it had withdrawn.
func (p *Plane) isMember(c Contact) bool {
	leadsItsOwn := c.Alone && c.Leader == c.ID && c.ID != p.id()
	return p.knows(c.ID) && !leadsItsOwn
}

// alone reports whether this node is the only node in its cluster.
func (p *Plane) alone() bool {
	s := p.memberState()
	return s != nil && len(s.Nodes) == 1
}

// errUnplaced makes redis-cli --cluster create fail. It ignores that CLUSTER
// ADDSLOTS was refused, and would report slots that the nodes do not have.
const errUnplaced = topology.Refusal("this node has all slots and has just refused to add some, so it would join without any: " +
	"send CLUSTER RESET to each node before redis-cli --cluster create, or repeat CLUSTER MEET")

// Meet puts this node and another node into the same cluster. One of the two
// nodes must be alone and empty; it joins the cluster of the other. If both are
// members already, this node learns the other's address.
func (p *Plane) Meet(host string, port, _ int) error {
	if p.unplaced.Swap(false) {
		return errUnplaced
	}
	ctx, cancel := context.WithTimeout(p.ctx, orderTimeout)
	defer cancel()
	addr := addrOf(host, port)
	p.meeting.Lock()
	err := p.enter(ctx, addr)
	p.meeting.Unlock()
	if errors.Is(err, errSettled) {
		return p.AddNode(ctx, addr)
	}
	return err
}

// errSettled means that a node cannot join a cluster.
const errSettled = topology.Refusal("this node has keys, or other nodes in its cluster")

// enter makes this node join the cluster of the node at addr. If it owns some
// slots but not all, an operator has chosen them, and it takes them along. The
// caller must hold p.meeting.
func (p *Plane) enter(ctx context.Context, addr string) error {
	v := p.view.Load()
	if v != nil && v.state != nil && v.refused {
		return topology.Refusal(v.fault)
	}
	contact, err := p.asker().Find(ctx, addr)
	switch {
	case err != nil:
		return err
	case contact.ID == p.id():
		return nil
	case p.isMember(contact):
		p.locate(contact)
		return nil
	case contact.Slots != p.config.Store.Count():
		return wrongCount(addr, contact, p.config.Store.Count())
	}
	owned, wasAlone := p.Map().Owned(), p.alone()
	err = p.begin(*p.self.Load(), contact.Bus, func(raft.Local) (raft.Disk, error) {
		if !p.machine.MayJoin() || store.Keys(p.config.Store) > 0 {
			return raft.Disk{}, errSettled
		}
		p.withdrawnFrom = ""
		if p.machine.State() != nil {
			p.hadAllSlots = len(owned) == int(contact.Slots)
		}
		return raft.Disk{}, nil
	})
	if err == nil {
		err = p.awaitAdmission(addr)
		if err != nil && wasAlone {
			return errors.Join(err, p.withdraw(addr, owned))
		}
	}
	if err != nil || len(owned) == 0 || len(owned) == int(contact.Slots) {
		return err
	}
	if err := p.AddSlots(owned); err != nil {
		return fmt.Errorf("this node has joined the cluster, but without its slots: %w", err)
	}
	return nil
}

// askPause is the interval at which a node repeats its request to join while a
// client waits.
const askPause = 20 * awaitPause

// awaitAdmission waits until this node is in a cluster with others, or is refused.
// It outlasts a client that hangs up, since the request to join is on its way.
func (p *Plane) awaitAdmission(addr string) error {
	ctx, cancel := context.WithTimeout(p.ctx, orderTimeout)
	defer cancel()
	asked := time.Now()
	for {
		switch v := p.view.Load(); {
		case v == nil || v.life != p.life.Load():
		case v.refused:
			return topology.Refusal(v.fault)
		case v.state != nil && v.state.Index(p.id()) >= 0 && len(v.state.Nodes) > 1 && len(p.Map().Nodes()) > 1:
			return nil // the topology follows the view, and the next command must not see the former slots
		case v.state == nil && time.Since(asked) > askPause:
			asked = time.Now()
			p.inbox.add(func(l raft.Local) { p.machine.Beat(l) })
		}
		if await.Pause(ctx, awaitPause) != nil {
			return topology.Refusal("the cluster of " + addr + " has not admitted this node: repeat the request when most of its nodes are up")
		}
	}
}

// awaitPause is the interval at which awaitMember checks the state.
const awaitPause = 5 * time.Millisecond

// awaitMember waits until this node and the node with the given id are in one
// cluster. It returns false if ctx is done first.
func (p *Plane) awaitMember(ctx context.Context, id string) bool {
	for !p.knows(id) {
		if await.Pause(ctx, awaitPause) != nil {
			return false
		}
	}
	return true
}

// begin makes the node leave its cluster, and go on with the Disk that next
// returns. If that is empty, the node joins a cluster through the bus address in
// contact. next runs as a step, and changes nothing by returning an error.
func (p *Plane) begin(self raft.Node, contact string, next func(raft.Local) (raft.Disk, error)) error {
	done := make(chan error, 1)
	p.inbox.add(func(l raft.Local) {
		d, err := next(l)
		if err == nil {
			err = p.replaceMachine(l, self, d, contact)
		}
		done <- err
	})
	select {
	case err := <-done:
		return err
	case <-p.ctx.Done():
		return errOver
	}
}

// replaceMachine stores a Disk, and starts a machine from it. It must run as a
// step.
func (p *Plane) replaceMachine(l raft.Local, self raft.Node, d raft.Disk, contact string) error {
	machine, err := raft.New(self, p.settings.Load().Settings, d)
	if err != nil {
		return err
	}
	p.until.Store(0)
	p.Leased(time.Now())
	if err := p.config.File.Begin(self.ID, d); err != nil {
		return err
	}
	p.self.Store(&self)
	p.life.Add(1)
	p.machine = machine
	if contact != "" {
		machine.Join(contact)
	}
	machine.Start(l)
	p.tell(nil)
	p.links.closeOpen()
	return nil
}

// found begins a cluster for nodes that have all asked each other to join. It
// must run as a step.
func (p *Plane) found(l raft.Local) {
	self := *p.self.Load()
	if p.machine.State() != nil {
		return
	}
	if err := p.replaceMachine(l, self, p.firstDisk(self, p.hadAllSlots), ""); err != nil {
		p.config.Node.Fail(err)
	}
}

// Reset makes this node leave its cluster. It then has a new id and no slots, so
// it serves no keys to clients that still take it for a member.
func (p *Plane) Reset(hard bool) error {
	v := p.view.Load()
	removed := v != nil && v.refused
	if p.Map().Self().Of == "" && !removed && store.Keys(p.config.Store) > 0 {
		return topology.Refusal("CLUSTER RESET can't be called with master nodes containing keys")
	}
	if p.memberState() != nil && !p.alone() && !removed {
		if err := p.leave(hard); err != nil {
			return err
		}
	}
	self := *p.self.Load()
	self.ID = slot.NewID()
	p.unplaced.Store(false)
	err := p.begin(self, "", func(raft.Local) (raft.Disk, error) {
		if p.machine.Refused() {
			p.retired = append(p.retired, raft.Number(p.id()))
		}
		return p.firstDisk(self, false), nil
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(p.ctx, orderTimeout)
	defer cancel()
	if err := p.Refresh(ctx); err != nil { // afterwards, the node has its new role and topology
		return err
	}
	for at := range slot.Slot(p.config.Store.Count()) { // the keys of a former replica
		if p.config.Store.Account(at).Keys > 0 {
			p.sweeper.Empty(at, p.Map().Stray)
		}
	}
	return nil
}

// leave asks the cluster to remove this node, and waits until it has: the others
// might still need its vote or its keys. With hard, the node may also leave a
// cluster that decides nothing.
func (p *Plane) leave(hard bool) error {
	if len(p.Map().Owned()) > 0 && (!hard || p.leased(time.Now())) {
		return topology.Refusal("this node has slots: CLUSTER FORGET at another node moves them away first")
	}
	ctx, cancel := context.WithTimeout(p.ctx, orderTimeout)
	defer cancel()
	id, answered := p.id(), make(chan error, 1)
	p.running.Go(func() {
		_, err := p.decide(ctx, &raft.Command{Remove: &raft.Remove{Node: id}})
		answered <- err
	})
	for accepted := false; ; {
		if p.view.Load().refused { // a node that was removed before gets no answer
			return nil
		}
		select {
		case err := <-answered:
			if _, refused := errors.AsType[*raft.Refusal](err); refused {
				return err
			}
			accepted = err == nil
		case <-ctx.Done():
			if hard || accepted {
				return nil
			}
			return errUndecided
		case <-time.After(awaitPause):
		}
	}
}
