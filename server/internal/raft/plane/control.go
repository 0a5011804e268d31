package plane

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"slotbench/server/internal/raft"
	"slotbench/server/internal/topology"
)

var _ raft.Control = (*Plane)(nil)

// View returns the cluster as this node knows it.
func (p *Plane) View() raft.View {
	v := raft.View{Self: p.id(), Full: p.full.Load()}
	if m := p.Map(); !m.Serves() {
		v.Why = m.Why()
	}
	if s := p.view.Load(); s != nil {
		v.State, v.Leader, v.Term, v.Voters, v.Learners = s.state, s.leader, s.term, s.voters, s.learners
		v.Exposed = s.exposed
		v.Warnings = s.warnings
	}
	return v
}

// Refresh waits until View includes all decisions that the cluster made before
// the call.
func (p *Plane) Refresh(ctx context.Context) error {
	_, err := p.wait(ctx, func(l raft.Local, id uint64) { p.machine.Read(l, id) })
	return err
}

// refusal turns an error into a raft.Refusal if another
// node has refused an admin command. It returns other errors unchanged.
func refusal(err error) error {
	if _, refused := errors.AsType[topology.Refusal](err); refused {
		return &raft.Refusal{Reason: raft.Conflict, Text: err.Error()}
	}
	return err
}

// AddNode adds the node that clients reach at an address.
func (p *Plane) AddNode(ctx context.Context, addr string) error {
	contact, err := p.asker().Find(ctx, addr)
	if err != nil {
		return refusal(err)
	}
	if p.isMember(contact) {
		p.locate(contact)
		return nil
	}
	if !contact.Alone || contact.Keys > 0 {
		return &raft.Refusal{Reason: raft.Conflict, Text: fmt.Sprintf("node %s cannot join: it has %d keys, or other nodes in its cluster", addr, contact.Keys)}
	}
	host := listeningHost(p.config.Bind, contact.localHost)
	_, _, err = p.asker().send(ctx, addr, []string{"CLUSTER", "MEET", host, strconv.Itoa(p.self.Load().Port)})
	if err != nil {
		return refusal(err)
	}
	if !p.awaitMember(ctx, contact.ID) {
		return errUndecided
	}
	return nil
}

// listeningHost returns the host at which another node reaches this one. That is
// source, from which this node's connections to it come, unless bind leaves
// source out.
func listeningHost(bind []string, source string) string {
	for _, b := range bind {
		b = strings.TrimPrefix(b, "-")
		if ip := net.ParseIP(b); ip == nil || ip.IsUnspecified() || ip.Equal(net.ParseIP(source)) {
			return source
		}
	}
	if len(bind) == 0 {
		return source
	}
	return strings.TrimPrefix(bind[0], "-")
}

// RemoveNode begins to remove a node.
func (p *Plane) RemoveNode(ctx context.Context, id string) (operation uint64, err error) {
	a, err := p.decide(ctx, &raft.Command{Remove: &raft.Remove{Node: id}})
	return a.Operation, err
}

// Allocate begins to move slots to nodes.
func (p *Plane) Allocate(ctx context.Context, wanted []raft.Allocation) (operation uint64, err error) {
	a, err := p.decide(ctx, &raft.Command{Allocate: &raft.Allocate{Wanted: wanted}})
	return a.Operation, err
}
