package plane

import (
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/topology"
)

// local returns the node's state, which the machine needs for a step.
func (p *Plane) local() gossip.Local {
	l := gossip.Local{NowMillis: p.config.Node.NowMillis(), HasKeys: p.hasKeys, Unwritable: p.config.Unwritable}
	l.Offset, l.Linked, l.AgeMillis = p.config.Node.Replication()
	l.Granting = l.NowMillis < p.heldUntil.Load() && p.config.Granting != nil && p.config.Granting()
	return l
}

func (p *Plane) hasKeys(s slot.Slot) bool { return p.config.Store.Account(s).Keys > 0 }

// step runs one step of the machine, and carries out its effects.
func (p *Plane) step(do func(gossip.Local)) {
	_ = p.order(func(l gossip.Local) error { do(l); return nil })
}

// order is like step, but returns an error if the machine refuses an admin
// command.
func (p *Plane) order(do func(gossip.Local) error) error {
	p.acting.Lock()
	defer p.acting.Unlock()
	return p.act(do)
}

const errOver = topology.Refusal("This node no longer gossips")

// act is like p.order, but the caller must hold p.acting.
func (p *Plane) act(do func(gossip.Local) error) error {
	if p.over {
		return errOver
	}
	result, err := p.runMachine(do)
	p.carryOut(result)
	for result.PauseMillis > 0 { // the pause has begun: inform the replica at once, and not only at the next Tick
		result, _ = p.runMachine(func(l gossip.Local) error { p.machine.Advance(l); return nil })
		p.carryOut(result)
	}
	if p.over { // the step could not be saved
		return errOver
	}
	return err
}

// stepResult holds the effects of a step, and the state that the step has changed.
type stepResult struct {
	gossip.Effects
	file *gossip.File  // new content of nodes.conf; nil: unchanged
	next *topology.Map // new owners of the slots; nil: unchanged
}

// runMachine runs one step of the machine and returns its effects.
func (p *Plane) runMachine(do func(gossip.Local) error) (stepResult, error) {
	l := p.local()
	p.mu.Lock()
	err := do(l)
	r := stepResult{Effects: p.machine.Take()}
	if r.Save {
		r.file = p.machine.File()
	}
	if r.Changed {
		r.next = p.machine.Map()
	}
	p.ticker.setAlarm(l.NowMillis, p.machine.NextTickMillis())
	p.mu.Unlock()
	return r, err
}

// carryOut carries out the effects of a step, in the order of gossip.Effects.
func (p *Plane) carryOut(r stepResult) {
	for _, note := range r.Notes {
		p.config.Log.Info(note)
	}
	if r.file != nil {
		if err := p.save(r.file, r.Handover && p.config.Durable != nil && p.config.Durable()); err != nil {
			p.over = true // the node must not send messages about a state that is not on disk
			p.config.Node.Fail(err)
			return
		}
	}
	becomesPrimary := r.Follow != nil && r.Follow.Host == ""
	if becomesPrimary { // take the new role before clients may write to this node
		p.config.Node.Follow(slot.Node{})
	}
	if r.next != nil {
		p.publish(r.next)
	}
	for _, s := range r.Lost {
		p.sweeper.Mark(s, p.Map().Stray)
	}
	if len(r.Lost) > 0 {
		p.sweeper.Wake()
	}
	if r.Follow != nil && !becomesPrimary {
		p.config.Node.Follow(slot.Node{ID: r.Follow.ID, Host: r.Follow.Host, Port: r.Follow.Port})
	}
	switch {
	case r.PauseMillis > 0:
		until := p.config.Node.NowMillis() + r.PauseMillis
		p.heldUntil.Store(until) // store this first: otherwise an expired key might still be deleted after HoldWrites has returned
		p.config.Node.HoldWrites(until)
	case r.PauseMillis < 0:
		p.heldUntil.Store(0)
		p.config.Node.HoldWrites(0)
	}
	if links := p.links.Load(); links != nil {
		links.Do(&r.Effects)
	}
	for _, d := range r.Delivered {
		p.config.Node.Deliver(d.Channel, d.Payload, d.Shard)
	}
}

// usedEpochs holds the epochs that the node has used. After a crash, the node must
// neither vote nor claim other slots under these epochs again.
type usedEpochs struct{ current, vote, own uint64 }

// save writes nodes.conf. If that is urgent, or the node's epochs have changed, the file is on
// disk when save returns. Other changes are on disk after about a second. This
// delay makes a reshard faster, since a reshard changes the owners of slots
// thousands of times.
func (p *Plane) save(f *gossip.File, urgent bool) error {
	now := usedEpochs{current: f.CurrentEpoch, vote: f.LastVoteEpoch}
	for i := range f.Members {
		if f.Members[i].Flags&gossip.Myself != 0 {
			now.own = f.Members[i].ConfigEpoch
		}
	}
	if !urgent && p.epochsOnDisk != nil && *p.epochsOnDisk == now {
		return p.nodesFile.WriteQuickly(f.Append(nil))
	}
	p.epochsOnDisk = &now
	return p.nodesFile.Write(f.Append(nil))
}

// sync flushes to disk any changes that p.save has not yet made durable.
func (p *Plane) sync() {
	p.acting.Lock()
	defer p.acting.Unlock()
	if p.over {
		return
	}
	if err := p.nodesFile.Sync(); err != nil {
		p.over = true
		p.config.Node.Fail(err)
	}
}

// publish makes commands use a new topology.
func (p *Plane) publish(next *topology.Map) {
	_ = p.Change(func(now *topology.Map) (*topology.Map, error) { return next.With(p.manners), nil })
}

// handler passes the events on the links to the machine.
type handler struct{ *Plane }

// Accepted informs the machine of a link that another node has opened, and
// returns the link's number.
func (h handler) Accepted(remoteHost, localHost string) (link gossip.Link) {
	h.step(func(l gossip.Local) { link = h.machine.Accepted(l, remoteHost, localHost) })
	return link
}

// Linked informs the machine that a link is connected.
func (h handler) Linked(link gossip.Link, localHost string) {
	h.step(func(l gossip.Local) { h.machine.Linked(l, link, localHost) })
}

// Unlinked informs the machine that a link has broken.
func (h handler) Unlinked(link gossip.Link) {
	h.step(func(l gossip.Local) { h.machine.Unlinked(l, link) })
}

// Receive passes a message to the machine.
func (h handler) Receive(link gossip.Link, m *gossip.Message) {
	h.step(func(l gossip.Local) { h.machine.Receive(l, link, m) })
}
