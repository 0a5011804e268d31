package plan

import (
	"context"
	"errors"
	"fmt"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// process is what the events kill, stop and start name: a node, or a server that was launched
// as its replica. The name stays with the process when roles change.
type process struct {
	node    int
	replica int // counted from 1; 0: the node itself
}

func (s *Step) process() process { return process{s.Aim.NodeIndex, s.Replica} }

// ProcessText names the process of a step in the user's terms.
func (s *Step) ProcessText() string {
	if s.Replica > 0 {
		return fmt.Sprintf("replica %d of node %s", s.Replica, s.Node)
	}
	return "node " + s.Node
}

// ReplicaLauncher is a local cluster that controls the processes of its replicas. targets/redis
// describes the methods.
type ReplicaLauncher interface {
	LaunchedReplicas(node int) []slot.Node
	SignalReplica(ctx context.Context, replica slot.Node, signal targets.Signal) error
	StartReplica(ctx context.Context, replica slot.Node) error
}

// onProcess is onNode for a step that may name a replica. The slots of its shard are at risk
// too, since it may serve reads, or writes may wait for it.
func (p *planner) onProcess(s *Step) (err error) {
	if s.Replica == 0 {
		return p.onNode(s)
	}
	if s.Aim.NodeIndex, err = p.model.Node(s.Node); err != nil {
		return err
	}
	cluster, can := p.target.Cluster.(ReplicaLauncher)
	if !can {
		return errors.New("replica= needs --replicas, and nodes that gossip or use Raft")
	}
	if n := len(cluster.LaunchedReplicas(s.Aim.NodeIndex)) + p.addedReplicas[s.Aim.NodeIndex]; s.Replica > n {
		return fmt.Errorf("node %s has %s (--replicas)", s.Node, human.Counted(n, "replica"))
	}
	if p.kills[s.process()] != nil {
		return fmt.Errorf("%s is gone by then", s.ProcessText())
	}
	s.Risked = targetstate.OwnedSlots(p.model.Topology, s.Aim.NodeIndex)
	return nil
}
