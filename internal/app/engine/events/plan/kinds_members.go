package plan

import (
	"context"
	"errors"
	"fmt"

	"slotbench/internal/redis/product"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/targets"
)

func (p *planner) addNode(s *Step) error {
	if err := p.needResize(); err != nil {
		return err
	}
	if _, can := p.target.Cluster.(ReplicaAdder); s.Replicas > 0 && !can {
		return errors.New("only a cluster whose nodes gossip can get a new replica")
	}
	s.Aim.NodeIndex = p.model.Add()
	p.addedReplicas[s.Aim.NodeIndex] = s.Replicas
	return nil
}

// ReplicaAdder is a cluster that can launch a replica for one of its nodes.
type ReplicaAdder interface {
	AddReplica(ctx context.Context, node int) error
}

func (p *planner) removeNode(s *Step) error {
	if err := p.needResize(); err != nil {
		return err
	}
	if err := p.onNode(s); err != nil {
		return err
	}
	if n := p.model.Topology.Slots(s.Aim.NodeIndex); n > 0 && !p.afterProgram { // the cluster checks it again
		return fmt.Errorf("node %s still owns %d slots then: migrate them first, such as with migrate slots=all from=%s to=all",
			s.Node, n, s.Node)
	}
	p.model.Gone[s.Aim.NodeIndex] = true
	p.model.Forgotten[s.Aim.NodeIndex] = true
	return nil
}

func (p *planner) replaceNode(s *Step) (err error) {
	if err := p.needResize(); err != nil {
		return err
	}
	if _, can := p.target.Cluster.(targets.Replacer); !can || !p.target.About.Can.Failover {
		return p.cannot("failover", "replace a node", "; a replica must take over from it")
	}
	if s.Aim.NodeIndex, err = p.model.Node(s.Node); err != nil {
		return err
	}
	if !p.model.Gone[s.Aim.NodeIndex] || p.model.Forgotten[s.Aim.NodeIndex] {
		return fmt.Errorf("node %s is not a dead member then: kill it first, without for=", s.Node)
	}
	p.model.Forgotten[s.Aim.NodeIndex] = true
	return nil
}

func (p *planner) failover(s *Step) error {
	if !p.target.About.Can.Failover {
		return p.cannot("failover", "fail over", failoverAdvice(p.target))
	}
	if err := p.onNode(s); err != nil {
		return err
	}
	s.After = p.restartBefore(s) // that server may be the only replica
	p.demoted[s.Aim.NodeIndex] = !p.demoted[s.Aim.NodeIndex]
	return nil
}

// failoverAdvice says what a system needs for a failover.
func failoverAdvice(target targetstate.Target) string {
	if target.IsCluster() && product.Named(target.About.Product).DflyCluster { // replicas would not help
		return ""
	}
	if !target.Attached() && !target.IsCluster() {
		return "; " + clusterModeAdvice + " and a replica"
	}
	return "; its nodes need replicas"
}

func failoverRisk(target targetstate.Target, _ *Step) string {
	if target.FailsOverBySentinel() {
		return ", and so can its rollback: after SENTINEL FAILOVER, the old primary accepts writes for some seconds and then discards them"
	}
	return " only if a primary is down at the event or its rollback: loadgen then sends CLUSTER FAILOVER FORCE, " +
		"which does not wait for that primary's last writes"
}
