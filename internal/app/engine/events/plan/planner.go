package plan

import (
	"errors"
	"fmt"
	"os/exec"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/timeline"
	"slotbench/internal/text/human"
)

// planner plans one step after the other, each for the target as the earlier ones
// leave it.
type planner struct {
	model    *moveModel
	target   targetstate.Target
	settings *Settings
	kills    map[process]*Step // of the processes that stay down
	demoted  map[int]bool      // nodes that earlier events are expected to have made replicas

	afterProgram  bool          // an earlier step runs a program, so the model's slots may be wrong
	duration      time.Duration // of the measurement; 0: unknown
	restarts      map[int]*Step // the latest step that starts a node or one of its replicas again
	addedReplicas map[int]int   // the number of replicas of each added node
}

func newPlanner(target targetstate.Target, settings *Settings) *planner {
	return &planner{
		model: newMoveModel(target.Topology, target.About), target: target, settings: settings,
		kills: map[process]*Step{}, demoted: map[int]bool{}, restarts: map[int]*Step{}, addedReplicas: map[int]int{},
	}
}

// plan plans one step, and applies its changes to the model.
func (p *planner) plan(s *Step, duration time.Duration) error {
	s.Aim.NodeIndex = -1
	if at, timed := s.Due(duration); timed && duration > 0 && at >= duration {
		return fmt.Errorf("it is due after the end of the measurement (%s): lengthen --duration", duration)
	}
	if err := checkOverlap(s); err != nil {
		return err
	}
	if s.Binary != "" {
		if _, err := exec.LookPath(s.Binary); err != nil {
			return fmt.Errorf("binary=: %w", err)
		}
	}
	err := rules[s.Kind].plan(p, s)
	if _, isUnknown := errors.AsType[unknownNodeError](err); isUnknown && p.afterProgram {
		return fmt.Errorf("%w. Only exec can reach a node that a program adds", err)
	}
	return err
}

// checkOverlap returns an error if a step cannot run during the ones before it.
func checkOverlap(s *Step) error {
	if !s.During {
		return nil
	}
	if s.Previous == nil {
		return errors.New("at=during needs an event before it")
	}
	for _, other := range s.Awaited() {
		if s.Kind.Has(timeline.Reshapes) && other.Kind.Has(timeline.Reshapes) {
			return fmt.Errorf("it cannot run during %q, since both change slots, nodes or roles: leave out at=during, or do one of them with exec", other.Text)
		}
	}
	return nil
}

// cannot returns the error for an ability that the target lacks. The abilities are
// the keys of targets.Abilities.Cannot.
func (p *planner) cannot(ability, what, advice string) error {
	about := p.target.About
	why := about.Can.Cannot[ability]
	if why == "" {
		why = fmt.Sprintf("the system is %s %s with %s", about.Product, about.Mode, human.Counted(len(p.target.Topology.Nodes), "node"))
	}
	return fmt.Errorf("cannot %s: %s%s", what, why, advice)
}

// needSignals returns an error if the run cannot signal the target's processes.
func (p *planner) needSignals() error {
	if p.target.About.Can.Signal {
		return nil
	}
	return p.cannot("signal", "signal its processes", "; only local nodes can be stopped and killed; on an existing cluster, use the event failover")
}

// needResize returns an error if the run cannot add and remove nodes.
func (p *planner) needResize() error {
	if p.target.About.Can.Resize {
		return nil
	}
	advice := ""
	if !p.target.Attached() && !p.target.IsCluster() {
		advice = "; " + clusterModeAdvice
	}
	return p.cannot("resize", "add and remove nodes", advice)
}

// restartBefore returns the step that is due to have started a server of a step's shard by then, or nil.
func (p *planner) restartBefore(s *Step) *Step {
	restart := p.restarts[s.Aim.NodeIndex]
	if restart == nil {
		return nil
	}
	begins, timed := restart.Due(p.duration)
	if at, _ := s.Due(p.duration); !timed || begins+restart.For > at {
		return nil
	}
	return restart
}

// onNode finds the running node that a step names, and puts its slots at risk, so
// that their pauses are measured.
func (p *planner) onNode(s *Step) (err error) {
	if s.Aim.NodeIndex, err = p.model.liveNode(s.Node); err == nil {
		s.Risked = targetstate.OwnedSlots(p.model.Topology, s.Aim.NodeIndex)
	}
	return err
}

// clusterModeAdvice says how a single local server becomes a cluster.
const clusterModeAdvice = "one local Redis or Valkey needs --server-arg 'cluster-enabled yes'"
