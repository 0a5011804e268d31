package plane

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/server/raft"
	"slotbench/server/store"
)

// The start scripts of all nodes may create the same cluster at the same time.
// The node with the lowest id settles who founds it: each creator adds that node
// first, and it handles one request at a time. The other creators then find a
// cluster of the wanted name, and join it.

// A creation that meets another is tried again.
const (
	createTries = 40
	createPause = 25 * time.Millisecond
)

// listed is a node of a Creation that is not a member yet.
type listed struct {
	addr string
	Contact
}

// Create forms a cluster from this node and the nodes in c, and names it. Nodes
// that are members already stay so.
func (p *Plane) Create(ctx context.Context, c raft.Creation) error {
	for try := 1; ; try++ {
		again, err := p.create(ctx, c)
		if !again || try == createTries || await.Pause(ctx, createPause) != nil {
			return err
		}
	}
}

func conflict(format string, args ...any) error {
	return &raft.Refusal{Reason: raft.Conflict, Text: fmt.Sprintf(format, args...)}
}

// create is one try of Create. again means that another creation may be the cause
// of the error.
func (p *Plane) create(ctx context.Context, c raft.Creation) (again bool, err error) {
	count := p.config.Store.Count()
	s := p.memberState()
	switch {
	case s == nil:
		return true, conflict("this node is not a member of a cluster yet: repeat the request later, or at another node")
	case s.Name != "" && s.Name != c.Name && len(s.Nodes) > 1:
		return false, conflict("this node is in the cluster %q already", s.Name)
	case c.Slots != 0 && c.Slots != count:
		return false, conflict("this node has %d slots: start the nodes with --cluster-slots %d", count, c.Slots)
	}
	others, err := p.survey(ctx, s, c)
	if err != nil {
		return false, err
	}
	if keys := store.Keys(p.config.Store); keys > 0 && len(s.Nodes) == 1 && len(others) > 0 {
		return false, conflict("this node has %d keys, and only empty nodes form a cluster", keys)
	}
	if at := slices.IndexFunc(others, func(n listed) bool { return !n.Alone }); at >= 0 {
		if others[at].Leader == "" {
			return true, conflict("node %s is in a cluster that has no leader: start that cluster's other nodes, "+
				"or send this one CLUSTER RESET HARD", others[at].addr)
		}
		p.meeting.Lock()
		defer p.meeting.Unlock()
		err := p.enter(ctx, others[at].addr)
		return true, cmp.Or(refusal(err), conflict("node %s is in a cluster with others already", others[at].addr))
	}
	if err := p.name(ctx, c.Name, others); err != nil {
		return len(others) > 0, err
	}
	for _, n := range others {
		if err := p.AddNode(ctx, n.addr); err != nil {
			return true, fmt.Errorf("node %s: %w", n.addr, err)
		}
	}
	return false, nil
}

// survey returns the nodes of a Creation that are not members, in the order of
// their ids. It checks all of them before the first one is changed.
func (p *Plane) survey(ctx context.Context, s *raft.State, c raft.Creation) (others []listed, err error) {
	for _, addr := range c.Nodes {
		contact, err := p.asker().Find(ctx, addr)
		switch {
		case err != nil && slices.ContainsFunc(s.Nodes, func(n raft.Node) bool { return n.Addr() == addr }):
			continue // a member that is down
		case err != nil:
			return nil, refusal(err)
		case contact.ID == p.id() || p.isMember(contact):
			continue
		case !contact.Alone && contact.Name != c.Name:
			return nil, conflict("node %s is in a cluster with others already", addr)
		case contact.Alone && contact.Keys > 0:
			return nil, conflict("node %s has %d keys, and only empty nodes form a cluster", addr, contact.Keys)
		case contact.Slots != s.Count():
			return nil, conflict("node %s has %d slots, and this one %d: start all with the same --cluster-slots", addr, contact.Slots, s.Count())
		}
		others = append(others, listed{addr, contact})
	}
	slices.SortFunc(others, func(a, b listed) int { return cmp.Compare(a.ID, b.ID) })
	return others, nil
}

// name names this node's cluster. If this node has the lowest id, it also adds
// the first of the others before it handles any request to join another cluster.
func (p *Plane) name(ctx context.Context, name string, others []listed) error {
	p.meeting.Lock()
	defer p.meeting.Unlock()
	if s := p.memberState(); s != nil && s.Name != "" && s.Name != name && len(s.Nodes) > 1 {
		return conflict("this node is in the cluster %q already", s.Name)
	}
	if _, err := p.decide(ctx, &raft.Command{Rename: &raft.Rename{Name: name}}); err != nil {
		return err
	}
	if len(others) > 0 && p.id() < others[0].ID && p.alone() {
		return p.AddNode(ctx, others[0].addr)
	}
	return nil
}
