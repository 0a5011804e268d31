package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// electionAllowance is the time that a failover takes after the node timeout.
// In that time, the majority agrees on the failure. The replica waits up to a
// second, is elected, and begins to serve the slots (Redis Cluster
// specification, "Replica election and promotion").
const electionAllowance = 2 * time.Second

// latestTakeover returns how long after a fault a replica has taken over. The node
// timeout begins with the first ping that the node does not answer. That ping may
// be sent up to half a timeout after the node went down.
func latestTakeover(timeout time.Duration) time.Duration { return timeout*3/2 + electionAllowance }

// NodeTimeout returns how long a node may be unresponsive before it counts as
// failed. It returns 0 if the timeout is unknown, or if there is no replica
// that could take over.
func NodeTimeout(about targets.Description) time.Duration {
	if !about.Can.Failover {
		return 0
	}
	return product.ParseNodeTimeout(about.Settings[product.NodeTimeoutSetting])
}

// afterEvent is how long the load continues after its last event, if the user
// did not set a duration.
const afterEvent = 3 * time.Second

// durationRounds is how often a duration is calculated again for events that are due after a share
// of it. Each round comes closer to the result; this is enough even for an event near the end.
const durationRounds = 30

// neededDuration returns how long a measurement must last to cover the whole
// event, in whole seconds. If the event is due after a share of the duration, it
// comes later in a longer measurement. So neededDuration repeats the
// calculation.
func (s *Step) neededDuration(timeout, duration time.Duration) time.Duration {
	effect := s.For
	if s.Kind.Has(timeline.TimesOut) && timeout > 0 && (s.For == 0 || s.For >= timeout) {
		effect = max(effect, latestTakeover(timeout))
	}
	for range durationRounds {
		at, timed := s.Due(duration)
		end := (at + effect + afterEvent + time.Second - 1).Truncate(time.Second)
		if !timed || end <= duration || (effect == 0 && at < duration && !s.Follows()) {
			break
		}
		duration = end
	}
	return duration
}

// Warnings returns a notice for each event that is meant to cause a failover, but is
// too short or too late for that.
func (t *Plan) Warnings() (warnings notice.List) {
	for _, s := range t.Steps {
		for i, doubt := range s.doubts {
			warnings.Add(planDoubt.Newf("the plan %s is in doubt: %s", s.File, human.Clean(doubt)).About(fmt.Sprint(i + 1)))
		}
		if text := cmp.Or(t.noElection(s), s.noTakeover(NodeTimeout(t.target.About), t.duration)); text != "" {
			warnings.Add(noFailoverExpected.New(text).About(s.Text))
		}
	}
	return warnings
}

// noElection says that no failover will follow an event because it silences the only primary, or returns "".
func (t *Plan) noElection(s *Step) string {
	if !s.Kind.Has(timeline.TimesOut) || s.Replica > 0 || len(t.target.Topology.Nodes) > 1 {
		return ""
	}
	earlier := t.Steps[:slices.Index(t.Steps, s)]
	changesOwners := func(other *Step) bool {
		return other.Kind == timeline.Failover || other.Kind.Has(timeline.MovesSlots)
	}
	restarts := func(other *Step) bool { return other.Kind == timeline.Start && other.After == s }
	returns := s.For > 0 || slices.ContainsFunc(t.Steps, restarts)
	switch {
	case slices.ContainsFunc(earlier, changesOwners), t.replicasCanElect(earlier, returns):
		return ""
	case !returns:
		return fmt.Sprintf("event %q kills the only primary, and no other can elect a replica: no failover will be seen, and the run may end early; "+
			"use --nodes 3 --replicas 1, or restart the node with for=", s.Text)
	case NodeTimeout(t.target.About) == 0: // a plain restart
		return ""
	}
	return fmt.Sprintf("event %q: no other primary can elect a replica: no failover will be seen; use --nodes 3, or the event failover", s.Text)
}

// electorate is a local cluster that knows who votes in its elections. targets/redis describes the methods.
type electorate interface {
	LaunchedReplicas(node int) []slot.Node
	ReplicasVote() bool
}

// replicasCanElect reports whether a replica can replace the only primary after some events, as with Raft.
// It needs a second vote: that of another replica, of an added node, or of the primary when that returns.
func (t *Plan) replicasCanElect(earlier []*Step, returns bool) bool {
	cluster, knows := t.target.Cluster.(electorate)
	if !knows || !cluster.ReplicasVote() {
		return false
	}
	replicas := len(cluster.LaunchedReplicas(0))
	hasGrown := slices.ContainsFunc(earlier, func(s *Step) bool { return s.Kind == timeline.AddNode })
	return replicas > 1 || (replicas == 1 && (hasGrown || returns))
}

// noTakeover returns the reason why a kill or partition will cause no failover
// during the measurement. It returns "" if there may be one, or if none is needed.
func (s *Step) noTakeover(timeout, duration time.Duration) string {
	at, timed := s.Due(duration)
	if !s.Kind.Has(timeline.TimesOut) || timeout == 0 || duration == 0 || !timed || s.demoted || s.Term {
		return ""
	}
	needs := timeout + electionAllowance
	if text := rules[s.Kind].tooShort(s, timeout, needs); text != "" {
		return text
	}
	if left := duration - at; left < needs {
		return fmt.Sprintf("event %q: a replica takes over about %s after it (cluster-node-timeout %s and an election), "+
			"the measurement ends %s after it: no failover will be seen; make --duration %s or longer",
			s.Text, needs, timeout, left, (at + needs + electionAllowance).Round(time.Second))
	}
	return ""
}
