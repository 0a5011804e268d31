package plane

import (
	"cmp"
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

// orderTimeout is how long an admin command waits for the
// cluster's decision.
const orderTimeout = 10 * time.Second

// Errors returned for admin commands.
const (
	errOver      = topology.Refusal("the node is shutting down")
	errUndecided = topology.Refusal("the cluster did not decide in time: a majority of the voting nodes may be missing. The order may still be carried out")
	errFull      = topology.Refusal(diskFull + ". The order may be carried out then")
)

// decide proposes a command and returns the cluster's answer. By then, this
// node has carried out the decision.
func (p *Plane) decide(ctx context.Context, c *raft.Command) (raft.Answer, error) {
	if s := p.memberState(); s != nil {
		if err := s.CheckHiding(*c); err != nil {
			return raft.Answer{}, err
		}
	}
	a, err := p.wait(ctx, func(l raft.Local, id uint64) {
		c.ID = id
		p.machine.Propose(l, c)
	})
	if err != nil {
		return a, err
	}
	return a, a.Err()
}

// wait chooses a new request id, calls step with it, and waits for the answer
// that carries that id.
func (p *Plane) wait(ctx context.Context, step func(l raft.Local, id uint64)) (raft.Answer, error) {
	id, answer := newNumber(), make(chan raft.Answer, 1)
	p.mu.Lock()
	p.waiting[id] = answer
	p.mu.Unlock()
	p.inbox.add(func(l raft.Local) { step(l, id) })
	var err error
	select {
	case a := <-answer:
		return a, nil
	case <-p.ctx.Done():
		err = errOver
	case <-ctx.Done():
		err = errUndecided
		if p.full.Load() {
			err = errFull
		}
	}
	p.mu.Lock()
	delete(p.waiting, id)
	p.mu.Unlock()
	p.inbox.add(func(raft.Local) { p.machine.Forget(id) })
	return raft.Answer{}, err
}

// order proposes a client's command, and waits up to orderTimeout for the
// decision.
func (p *Plane) order(c *raft.Command) error {
	ctx, cancel := context.WithTimeout(p.ctx, orderTimeout)
	defer cancel()
	_, err := p.decide(ctx, c)
	return err
}

func (p *Plane) id() string { return p.self.Load().ID }

// AddSlots makes this node the owner of slots that have no owner. If it fails,
// no slot is changed.
func (p *Plane) AddSlots(slots []slot.Slot) error {
	if err := checkDistinct(slots); err != nil {
		return err
	}
	for _, s := range slots {
		p.sweeper.Sweep(s)
	}
	err := p.order(&raft.Command{Own: &raft.Own{Ranges: slot.Ranges(slots), Node: p.id(), By: p.id(), Free: true}})
	p.unplaced.Store(err != nil && p.alone())
	return err
}

// DeleteSlots removes the owners of slots. If it fails, no slot is changed.
//
// It does nothing for a single slot of another node in which this node has keys.
// redis-cli --cluster fix sends that command to withdraw this node's claim, and
// fetches the keys only if it succeeds.
func (p *Plane) DeleteSlots(slots []slot.Slot) error {
	if err := checkDistinct(slots); err != nil {
		return err
	}
	if m := p.Map(); len(slots) == 1 && m.Self().Of == "" && !m.Owns(slots[0]) && p.hasKeys(slots[0]) {
		return nil
	}
	return p.order(&raft.Command{Own: &raft.Own{Ranges: slot.Ranges(slots), By: p.id()}})
}

// checkDistinct returns an error if a slot is named twice.
func checkDistinct(slots []slot.Slot) error {
	seen := map[slot.Slot]bool{}
	for _, s := range slots {
		if seen[s] {
			return &raft.Refusal{Reason: raft.Invalid, Text: fmt.Sprintf("Slot %d specified multiple times", s)}
		}
		seen[s] = true
	}
	return nil
}

// FlushSlots unassigns all of this node's slots.
func (p *Plane) FlushSlots() error {
	mine := p.Map().Owned()
	if len(mine) == 0 {
		return nil
	}
	return p.DeleteSlots(mine)
}

// Migrating marks a slot of this node as migrating to another node.
func (p *Plane) Migrating(s slot.Slot, to string) error {
	return p.order(&raft.Command{Shift: &raft.Shift{Slot: s, Node: p.id(), Peer: to, Out: true}})
}

// Importing marks a slot of another node as importing into this node.
func (p *Plane) Importing(s slot.Slot, from string) error {
	p.sweeper.Sweep(s)
	return p.order(&raft.Command{Shift: &raft.Shift{Slot: s, Node: p.id(), Peer: from}})
}

// Stable removes the marks that Migrating and Importing have set.
func (p *Plane) Stable(s slot.Slot) error {
	return p.order(&raft.Command{Shift: &raft.Shift{Slot: s, Node: p.id()}})
}

// Assign makes a node the owner of a slot. It fails if this node would lose the
// slot while it still has the slot's keys.
func (p *Plane) Assign(s slot.Slot, id string) error {
	m, state := p.Map(), p.memberState()
	if at, known := m.Lookup(id); known && m.Owner(s) == at && (state == nil || !state.Opened(s)) {
		return nil // the other node got the same command, and has proposed the change
	}
	if m.Owns(s) && id != p.id() {
		if p.hasKeys(s) {
			return topology.Refusal(fmt.Sprintf("Can't assign hashslot %d to a different node while I still hold keys for this hash slot.", s))
		}
		if m.Peer(s) == slot.NoOwner { // first mark the slot as migrating, so that clients create no more keys in it
			if err := p.Migrating(s, id); err != nil {
				return err
			}
		}
	}
	return p.order(&raft.Command{Own: &raft.Own{Ranges: []slot.Range{{First: s, Last: s}}, Node: id, By: p.id()}})
}

// hasKeys reports whether this node has unexpired keys in a slot.
func (p *Plane) hasKeys(s slot.Slot) bool {
	t := p.config.Store.Lock(s, p.config.Node.NowMillis())
	defer p.config.Store.Unlock(s)
	return store.Living(t)
}

// Forget removes a node. Its slots move to other nodes first.
func (p *Plane) Forget(id string) error {
	if id == p.id() {
		return topology.Refusal("I tried hard but I can't forget myself...")
	}
	return p.order(&raft.Command{Remove: &raft.Remove{Node: id}})
}

// Replicate makes this node a replica of the node with the given id.
func (p *Plane) Replicate(id string) error {
	if p.Map().Self().Of == "" && store.Keys(p.config.Store) > 0 {
		return topology.Refusal("To set a master the node must be empty and without assigned slots.")
	}
	return p.order(&raft.Command{Replicate: &raft.Replicate{Node: p.id(), Of: id}})
}

// Failover makes this replica replace its primary, which first holds back
// writes. With force, it also replaces a primary that has failed or is about to,
// whatever keys this replica has.
func (p *Plane) Failover(force, takeover bool) error {
	if takeover {
		return topology.Refusal("with --control raft, no node takes over without the majority: use FORCE, " +
			"after CLUSTER RESET MAJORITY if the majority is lost")
	}
	ctx, cancel := context.WithTimeout(p.ctx, orderTimeout)
	defer cancel()
	_, err := p.decide(ctx, &raft.Command{HandOver: &raft.HandOver{To: p.id()}})
	refused, _ := errors.AsType[*raft.Refusal](err)
	if !force || err != nil && (refused == nil || refused.Text != raft.PrimaryFailed) {
		return err
	}
	p.inbox.add(func(l raft.Local) { p.machine.Force(l) })
	for err != nil && p.Map().Self().Of != "" {
		if await.Pause(ctx, awaitPause) != nil {
			return topology.Refusal("the leader has not replaced the primary yet, and may still do so: ROLE shows it")
		}
	}
	return nil
}

// SetConfigEpoch does nothing: the epoch is the count of the cluster's decisions.
func (p *Plane) SetConfigEpoch(uint64) error { return nil }

// BumpEpoch returns the node's epoch, which it leaves unchanged.
func (p *Plane) BumpEpoch() (epoch uint64, bumped bool) { return p.Map().Self().ConfigEpoch, false }

// SaveConfig does nothing: every decision is on disk already.
func (p *Plane) SaveConfig() error { return nil }

// Gossips reports whether the nodes exchange messages: they always do.
func (p *Plane) Gossips() bool { return true }

// Publish sends a message to the subscribers at all other nodes or, if shard is
// true, at the other nodes of this node's shard.
func (p *Plane) Publish(channel, message []byte, shard bool) {
	kind := publishFrame
	if shard {
		kind = shardFrame
	}
	m := p.Map()
	primary := func(n topology.Node) string { return cmp.Or(n.Of, n.ID) }
	var frame []byte
	for i, n := range m.Nodes() {
		if i == m.SelfIndex() || n.Host == "" || shard && primary(n) != primary(m.Self()) {
			continue
		}
		if frame == nil {
			frame = newFrame(kind, appendPublished(channel, message))
		}
		p.links.send(raft.Number(n.ID), addrOf(n.Host, n.BusPort), frame, false)
	}
}

// Members returns all members of the cluster, beginning with this node.
func (p *Plane) Members() []topology.Member {
	m, status := p.Map(), p.view.Load()
	self := m.SelfIndex()
	all := make([]topology.Member, len(m.Nodes()))
	place := func(i int) int { // this node comes first, and the others keep their order
		switch {
		case i == self:
			return 0
		case i < self:
			return i + 1
		}
		return i
	}
	for i, n := range m.Nodes() {
		member := topology.Member{Node: n, Myself: i == self, Primary: n.Of == "", Replica: n.Of != ""}
		if status != nil && status.state != nil {
			if known, found := status.state.Node(n.ID); found {
				member.Failed, member.TLSPort, member.Nodename = known.Failed, known.TLSPort, known.Nodename
			}
			if i < len(status.offsets) {
				member.Offset = status.offsets[i]
			}
			if !member.Failed && !member.Myself {
				member.PongMillis = status.heardMillis
			}
		}
		member.Linked = !member.Failed
		if member.Myself {
			member.Offset, _, _ = p.config.Node.Replication()
		}
		all[place(i)] = member
	}
	for _, span := range m.Spans() {
		at := &all[place(span.Owner)]
		at.Slots = append(at.Slots, span.Range)
	}
	return all
}

// messageNames holds the names that CLUSTER INFO uses for the kinds of frames.
var messageNames = map[kind]string{raftFrame: "raft", beatFrame: "beat", grantFrame: "lease", joinFrame: "join",
	relayFrame: "relay", publishFrame: "publish", shardFrame: "publishshard"}

// Traffic returns the numbers of sent and received messages of each kind.
func (p *Plane) Traffic() (all []topology.Traffic) {
	for _, k := range []kind{raftFrame, beatFrame, grantFrame, joinFrame, relayFrame, publishFrame, shardFrame} {
		t := &p.links.traffic[k]
		all = append(all, topology.Traffic{Type: messageNames[k], Sent: t.sent.Load(), Received: t.received.Load()})
	}
	return all
}

// BytesSent returns the size of all messages that this node has sent.
func (p *Plane) BytesSent() int64 { return p.links.bytes.Load() }

// Cut returns the number of messages that were dropped because a node's send
// queue was full.
func (p *Plane) Cut() int64 { return p.links.cut.Load() }

// TakeSlots makes this node the owner of the slots of a migration, after the
// source has granted them. It returns an error only if the cluster refuses the
// change or this node shuts down.
func (p *Plane) TakeSlots(migration string, slots []slot.Slot, _ uint64, _ int64) (epoch uint64, err error) {
	if _, err := p.decide(p.ctx, &raft.Command{Take: &raft.Take{Move: migration, Node: p.id()}}); err != nil {
		return 0, err
	}
	for _, s := range slots {
		p.importing.Delete(s)
	}
	return p.Map().Self().ConfigEpoch, nil
}

// Concede does nothing: every node learns the new owner from the cluster's
// decisions.
func (p *Plane) Concede(string, uint64, []slot.Slot) {}

// ObserveEpoch does nothing: the epoch is the count of the cluster's decisions.
func (p *Plane) ObserveEpoch(uint64) {}

// Grant does nothing: the cluster knows of the migration, and decides its outcome.
func (p *Plane) Grant(string, []slot.Slot) (least uint64, err error) { return 0, nil }

// Undecided returns false, since Reclaim asks the cluster for a decision.
func (p *Plane) Undecided(slot.Slot) bool { return false }

// Reclaim waits until the cluster has decided that the target of a migration
// can no longer take the slots.
func (p *Plane) Reclaim(migration string) {
	p.giveUp(migration, "the target did not take the slots", false)
}

// giveUp proposes to end an attempt to move slots.
func (p *Plane) giveUp(name, why string, final bool) {
	if _, err := p.decide(p.ctx, &raft.Command{GiveUp: &raft.GiveUp{Move: name, Why: why, Final: final}}); err != nil && !errors.Is(err, errOver) {
		p.config.Log.Warn("cannot abandon a slot move", "name", name, "error", err)
	}
}

// MoveSlots begins a migration of this node's slots, at a client's request.
func (p *Plane) MoveSlots(name string, ranges []slot.Range, target string) error {
	a := &raft.Allocate{Called: name}
	for _, r := range ranges {
		a.Wanted = append(a.Wanted, raft.Allocation{Node: target, Slots: r})
	}
	return p.order(&raft.Command{Allocate: a})
}
