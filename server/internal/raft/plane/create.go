package plane

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/store"
)

// The start scripts of several nodes may create clusters at the same time, even with
// different lists. So a creation has three phases:
//
//  1. It reserves its nodes in the order of their ids. Creations that share a node then
//     run one after the other, and cannot wait for each other in a circle.
//  2. It checks all nodes. A conflict ends it here, before anything has changed.
//  3. It adds the nodes. If one fails just then, it takes the others out again.
//
// A creator that finds a cluster of the wanted name joins that one.

// createTimeout limits a creation, and so the reservations of a creator that hangs.
const createTimeout = 2 * time.Minute

// listed is a node of a Creation, as it was before.
type listed struct {
	addr string
	Contact
}

// Create forms a cluster from this node and the nodes in c, and names it. Nodes
// that are members already stay so.
func (p *Plane) Create(ctx context.Context, c raft.Creation) error {
	if count := p.config.Store.Count(); c.Slots != 0 && c.Slots != count {
		return conflict("this node has %d slots: start the nodes with --cluster-slots %d", count, c.Slots)
	}
	held, release := context.WithTimeout(p.ctx, createTimeout) // a client that hangs up must not leave half a cluster
	defer release()
	if err := p.reserveAll(ctx, held, c.Nodes); err != nil {
		return err
	}
	s := p.memberState()
	switch {
	case s == nil:
		return conflict("this node is not a member of a cluster yet: repeat the request later, or at another node")
	case s.Name != "" && s.Name != c.Name && len(s.Nodes) > 1:
		return conflict("this node is in the cluster %q already", s.Name)
	}
	others, err := p.survey(ctx, s, c)
	if err != nil {
		return err
	}
	if keys := store.Keys(p.config.Store); keys > 0 && len(s.Nodes) == 1 && len(others) > 0 {
		return conflict("this node has %d keys, and only empty nodes form a cluster", keys)
	}
	undo, err := p.form(held, s, c.Name, others)
	if err == nil {
		return nil
	}
	var failed error
	for _, step := range slices.Backward(undo) {
		failed = cmp.Or(failed, step())
	}
	if failed != nil {
		return fmt.Errorf("%w; not all nodes that had joined could leave again (%s): see GET /v1/cluster/nodes", err, failed.Error())
	}
	return err
}

func conflict(format string, args ...any) error {
	return &raft.Refusal{Reason: raft.Conflict, Text: fmt.Sprintf(format, args...)}
}

// reserveAll reserves this node and those at addrs that are not members, until held ends.
func (p *Plane) reserveAll(ctx, held context.Context, addrs []string) error {
	all, err := p.strangers(ctx, addrs)
	if err != nil {
		return err
	}
	all = append(all, listed{p.self.Load().Addr(), Contact{ID: p.id()}})
	slices.SortFunc(all, func(a, b listed) int { return cmp.Compare(a.ID, b.ID) })
	for _, n := range all {
		switch err := p.reserve(ctx, held, n.Contact); {
		case err != nil && ctx.Err() != nil:
			return conflict("node %s is busy with another creation, or its cluster bus does not answer: repeat the request", n.addr)
		case err != nil:
			return fmt.Errorf("node %s: %w", n.addr, err)
		}
	}
	return nil
}

// strangers returns the nodes at addrs that are not members, each of them once.
func (p *Plane) strangers(ctx context.Context, addrs []string) (all []listed, err error) {
	s := cmp.Or(p.memberState(), &raft.State{})
	for _, addr := range addrs {
		contact, err := p.asker().Find(ctx, addr)
		switch {
		case err != nil && slices.ContainsFunc(s.Nodes, func(n raft.Node) bool { return n.Addr() == addr }): // a member that is down
		case err != nil:
			return nil, refusal(err)
		case contact.ID == p.id() || p.isMember(contact):
		case !slices.ContainsFunc(all, func(n listed) bool { return n.ID == contact.ID }):
			all = append(all, listed{addr, contact})
		}
	}
	return all, nil
}

// survey returns the nodes of a Creation that are not members, if all of them can be
// in one cluster with this node.
func (p *Plane) survey(ctx context.Context, s *raft.State, c raft.Creation) ([]listed, error) {
	others, err := p.strangers(ctx, c.Nodes)
	if err != nil {
		return nil, err
	}
	first := lists.Find(others, (*listed).inCluster)
	for _, n := range others {
		switch {
		case n.inCluster() && (n.Name != c.Name || n.Cluster != first.Cluster || len(s.Nodes) > 1):
			return nil, conflict("node %s is in a cluster with others already", n.addr)
		case n.inCluster() && first.Leader == "":
			return nil, conflict("node %s is in a cluster that has no leader: start that cluster's other nodes, "+
				"or send this one CLUSTER RESET HARD", n.addr)
		case n.Alone && n.Keys > 0:
			return nil, conflict("node %s has %d keys, and only empty nodes form a cluster", n.addr, n.Keys)
		case n.Slots != s.Count():
			return nil, conflict("node %s has %d slots, and this one %d: start all with the same --cluster-slots", n.addr, n.Slots, s.Count())
		}
	}
	return others, nil
}

func (n *listed) inCluster() bool { return !n.Alone }

// form makes one cluster of this node, whose state was s, and the others. It returns
// a function for each change that reverts it.
func (p *Plane) form(ctx context.Context, s *raft.State, name string, others []listed) (undo []func() error, err error) {
	if existing := lists.Find(others, (*listed).inCluster); existing != nil {
		owned := p.Map().Owned()
		p.meeting.Lock()
		err = p.enter(ctx, existing.addr)
		p.meeting.Unlock()
		undo = append(undo, func() error { return p.standAlone(owned) })
	} else {
		err = p.order(&raft.Command{Rename: &raft.Rename{Name: name}})
		undo = append(undo, func() error { return p.order(&raft.Command{Rename: &raft.Rename{Name: s.Name}}) })
	}
	if err != nil {
		return nil, refusal(err)
	}
	for _, n := range others {
		if n.inCluster() {
			continue
		}
		undo = append(undo, func() error { return p.dismiss(ctx, n) }) // it may join in spite of an error
		if err := p.AddNode(ctx, n.addr); err != nil {
			return undo, fmt.Errorf("node %s: %w", n.addr, err)
		}
	}
	return undo, nil
}

// standAlone makes this node a cluster of its own again, with the slots that it had.
func (p *Plane) standAlone(owned []slot.Slot) error {
	if store.Keys(p.config.Store) > 0 {
		return errSettled
	}
	if err := p.FlushSlots(); err != nil {
		return err
	}
	if err := p.Reset(false); err != nil || len(owned) == 0 {
		return err
	}
	return p.AddSlots(owned)
}

// dismiss is like standAlone, for another node. It does nothing unless that is a member.
func (p *Plane) dismiss(ctx context.Context, n listed) error {
	if !p.knows(n.ID) {
		return nil
	}
	commands := [][]string{{"CLUSTER", "FLUSHSLOTS"}, {"CLUSTER", "RESET"}}
	for _, r := range n.Owned {
		commands = append(commands, []string{"CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last))})
	}
	_, _, err := p.asker().send(ctx, n.addr, commands...)
	return err
}
