package plane

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"slotbench/server/internal/raft"
	"slotbench/server/internal/topology"
)

// askedAtOnce limits the connections with which a node asks all members.
const askedAtOnce = 32

// askAll calls ask for each node, several at a time, and waits for the calls.
func askAll(nodes []raft.Node, ask func(i int, n raft.Node)) {
	var asking sync.WaitGroup
	room := make(chan struct{}, askedAtOnce)
	for i, n := range nodes {
		room <- struct{}{}
		asking.Go(func() {
			ask(i, n)
			<-room
		})
	}
	asking.Wait()
}

// ResetMajority makes this node the only voter of a cluster that has lost its
// majority for good. See raft.Machine.Recover. Unless force is set, it only
// returns the warning.
func (p *Plane) ResetMajority(force bool) error {
	s := p.memberState()
	if s == nil {
		return topology.Refusal("this node is not a member of a cluster")
	}
	if p.view.Load().exposed {
		return topology.Refusal(raft.NoPassword)
	}
	ctx, cancel := context.WithTimeout(p.ctx, orderTimeout)
	defer cancel()
	found := make([]*Contact, len(s.Nodes))
	unclear := make([]error, len(s.Nodes))
	askAll(s.Nodes, func(i int, n raft.Node) {
		if n.ID == p.id() {
			c := p.ownContact()
			found[i] = &c
		} else if c, err := p.asker().Find(ctx, n.Addr()); err == nil && c.ID == n.ID {
			found[i] = &c
		} else if _, answers := errors.AsType[topology.Refusal](err); answers {
			unclear[i] = err
		}
	})
	if err := cmp.Or(unclear...); err != nil {
		return fmt.Errorf("a server that may be a member runs, but does not say what it knows: %w", err)
	}
	lost, err := judgeRecovery(s.Nodes, p.view.Load().voters, found, *p.position.Load())
	if err != nil {
		return err
	}
	if !force {
		return topology.Refusal("WARNING: " + lost + " must be stopped for good. If they still run, two clusters take writes, and one's are lost. " +
			"Decisions that only they know are lost, too. To go on, send CLUSTER RESET MAJORITY FORCE")
	}
	err = p.begin(*p.self.Load(), "", func(l raft.Local) (raft.Disk, error) { return p.machine.Recover(l) })
	if err == nil {
		p.config.Log.Warn("an operator has made this node the only voter of its cluster", "lost", lost)
	}
	return err
}

// ownContact returns what judgeRecovery needs to know about this node.
func (p *Plane) ownContact() Contact {
	return Contact{Leader: p.view.Load().leader, Position: *p.position.Load()}
}

// judgeRecovery returns the addresses of the nodes that a recovery gives up, or
// the reason why this node must not recover the cluster. found holds the answer
// of each node, or nil. own is the end of this node's log.
func judgeRecovery(nodes []raft.Node, voters []string, found []*Contact, own raft.Position) (lost string, err error) {
	var silent []string
	votes := 0
	for i, n := range nodes {
		switch c := found[i]; {
		case c == nil:
			silent = append(silent, n.Addr())
		case c.Leader == n.ID:
			return "", topology.Refusal("the cluster has a leader, " + n.Addr() + ", and needs no recovery")
		case c.Leader != "" && slices.Contains(voters, n.ID): // only voters notice that a leader is gone
			return "", topology.Refusal("node " + n.Addr() + " still follows a leader, so the cluster needs no recovery yet")
		case c.Position.After(own):
			return "", topology.Refusal("node " + n.Addr() + " knows later decisions than this one: send the command there")
		case slices.Contains(voters, n.ID):
			votes++
		}
	}
	if 2*votes > len(voters) {
		return "", topology.Refusal(fmt.Sprintf("%d of %d voting nodes answer, and can elect a leader: the cluster needs no recovery", votes, len(voters)))
	}
	return strings.Join(silent, ", "), nil
}
