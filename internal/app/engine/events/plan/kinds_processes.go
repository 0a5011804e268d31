package plan

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine/targetstate"
)

func (p *planner) kill(s *Step) error {
	if err := p.needSignals(); err != nil {
		return err
	}
	if err := p.onProcess(s); err != nil {
		return err
	}
	if s.For == 0 {
		p.kills[s.process()] = s
	} else {
		p.restarts[s.Aim.NodeIndex] = s
	}
	if s.Replica > 0 {
		s.demoted = !p.demoted[s.Aim.NodeIndex]
		return nil
	}
	p.model.Gone[s.Aim.NodeIndex] = s.For == 0
	s.demoted = p.demoted[s.Aim.NodeIndex]
	p.demoted[s.Aim.NodeIndex] = s.demoted || s.For == 0 || s.For >= NodeTimeout(p.target.About)
	return nil
}

func killTooShort(s *Step, timeout, needs time.Duration) string {
	if s.For == 0 || s.For >= timeout {
		return ""
	}
	return fmt.Sprintf("event %q: the node is back after %s, before the %s (cluster-node-timeout) after which its replica takes over: "+
		"no failover will be seen; leave out for=, or make it longer than %s", s.Text, s.For, timeout, needs)
}

func (p *planner) start(s *Step) (err error) {
	if err := p.needSignals(); err != nil {
		return err
	}
	if s.Aim.NodeIndex, err = p.model.Node(s.Node); err != nil {
		return err
	}
	if s.Replica == 0 && p.model.Forgotten[s.Aim.NodeIndex] {
		return fmt.Errorf("node %s has left the cluster by then", s.Node)
	}
	if s.After = p.kills[s.process()]; s.After == nil {
		return fmt.Errorf("%s was not killed before", s.ProcessText())
	}
	p.restarts[s.Aim.NodeIndex] = s
	delete(p.kills, s.process())
	if s.Replica == 0 {
		delete(p.model.Gone, s.Aim.NodeIndex)
	}
	return p.onProcess(s)
}

func (p *planner) stop(s *Step) error {
	if err := p.needSignals(); err != nil {
		return err
	}
	return p.onProcess(s)
}

func (p *planner) partition(s *Step) error {
	if !p.target.About.Can.Partition {
		return p.cannot("partition", "cut nodes off",
			"; only local nodes that gossip can be partitioned: reference with --control gossip, local:redis, local:valkey")
	}
	return chooseSides(p.model, s)
}

func partitionTooShort(s *Step, timeout, needs time.Duration) string {
	if s.For >= needs {
		return ""
	}
	return fmt.Sprintf("event %q: a replica takes over about %s after the cut (cluster-node-timeout %s and an election), "+
		"the network heals after %s: no failover will be seen; make for= longer, or lower the timeout, "+
		"such as with --server-arg 'cluster-node-timeout 3000'", s.Text, needs, timeout, s.For)
}

// chooseSides determines which nodes a partition cuts off. They are the side
// without a majority of the primaries. The other side elects replicas in their
// place, so their writes may be lost. If neither side has a majority,
// chooseSides chooses the nodes that the event names.
func chooseSides(m *moveModel, s *Step) error {
	var named []int
	for _, name := range s.Nodes {
		node, err := m.liveNode(name)
		switch {
		case err != nil:
			return err
		case slices.Contains(named, node):
			return fmt.Errorf("node %d is named twice", node)
		}
		named = append(named, node)
	}
	primaries := func(side []int) int {
		return len(slices.DeleteFunc(slices.Clone(side), func(n int) bool { return m.Topology.Slots(n) == 0 }))
	}
	rest := m.liveExcept(named...)
	if len(rest) == 0 {
		return errors.New("it names every node: leave some for the other side")
	}
	s.Aim.Named, s.Aim.CutOff = named, slices.Clone(named)
	if primaries(named) > primaries(rest) {
		s.Aim.CutOff = rest
	}
	for _, node := range s.Aim.CutOff {
		s.Risked = append(s.Risked, targetstate.OwnedSlots(m.Topology, node)...)
	}
	s.Aim.NodeIndex = s.Aim.CutOff[0]
	if len(s.Risked) > 0 {
		s.Aim.NodeIndex = m.Topology.Owner(s.Risked[0])
	}
	return nil
}
