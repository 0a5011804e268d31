package events

import (
	"context"
	"strings"
	"testing"

	"slotbench/internal/app/engine/processwatch"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// pair is an existing primary a:1 with a second server b:1, under Sentinel.
type pair struct {
	targets.Cluster
	roles string // of both: p for a primary, r for a replica, ! if it refuses the password, and - if it does not answer
}

func (c *pair) Topology(context.Context) (*slot.Topology, error) {
	return slot.Even(slot.DefaultCount, []slot.Node{{Host: "a", Port: 1}}), nil
}

func (c *pair) Command(context.Context, int, ...string) (string, error) { return "PONG", nil }

func (c *pair) RollCall(context.Context, ...slot.Node) (members []nodes.Member) {
	for i, role := range c.roles {
		if role != '-' {
			server := clusternodes.Replica{Node: slot.Node{Host: "ab"[i : i+1], Port: 1}}
			members = append(members, nodes.Member{Replica: server, Primary: role == 'p', Up: true, Refused: role == '!'})
		}
	}
	return members
}

// afterAProgram returns a runner whose first program has run on a healthy pair, and left it with some roles.
func afterAProgram(t *testing.T, roles string) *Runner {
	cluster := &pair{roles: "pr"}
	target := targetstate.Target{Cluster: cluster}
	target.Topology, _ = cluster.Topology(t.Context())
	target.About.Can.Failover = true
	program := timeline.Event{Kind: timeline.Exec}
	line := &Timeline{Plan: new(plan.Plan), steps: newSteps([]*plan.Step{{Event: program, Number: 1}, {Event: program, Number: 2}})}
	first := line.steps[0]
	first.RollCall = line.WatchNodes(target).CallRoll(t.Context())
	first.Begun = first.RollCall.At
	first.Log = "event-1.log"
	cluster.roles = roles
	return NewRunner(line, Setup{Options: watch.Options{Workers: 1}})
}

func TestTwoPrimariesAreNoCalm(t *testing.T) {
	for roles, want := range map[string]string{"pr": "", "p-": "", "p!": "", "pp": "b:1 is still a primary, beside a:1"} {
		if got := afterAProgram(t, roles).unrestOfServers(t.Context(), true).why; got != want {
			t.Errorf("%s: got %q, want %q", roles, got, want)
		}
	}
}

func TestTheReportSaysWhatProgramsHaveLeft(t *testing.T) {
	for roles, want := range map[string]string{
		"pr": "keeps running. Left to do: step 2, which did not run",
		"pp": "a:1 and b:1 are both primaries",
		"!!": "keeps running. Left to do: step 2",
		"-p": "still down: a:1. Left to do: step 2",
	} {
		if got := afterAProgram(t, roles).timeline.LeftByPrograms(t.Context()).Texts(); !strings.Contains(got[0], want) {
			t.Errorf("%s: got %q, want %q", roles, got, want)
		}
	}
}

func TestTheKeysOfAPrimaryThatIsGoneAreOnItsReplica(t *testing.T) {
	if got := afterAProgram(t, "--").timeline.Successor(); got != "b:1" {
		t.Errorf("got %q, want b:1", got)
	}
}

func TestPatienceEndsBeforeTheGuardDoes(t *testing.T) {
	for _, nodeTimeout := range []string{"", "60000"} {
		r := afterAProgram(t, "-r")
		r.target.About.Settings = map[string]string{"cluster-node-timeout": nodeTimeout}
		remote := r.patience()
		r.nodes.ReviseOutages(func([]*watch.Outage) []*watch.Outage {
			return []*watch.Outage{{Period: watch.Period{ProcessEnded: true}}}
		})
		if local := r.patience(); local+timeline.DefaultCalm >= processwatch.AwayLimit || remote < processwatch.AwayLimit {
			t.Errorf("node timeout %q: %s for a process that has ended, and %s for a silent server", nodeTimeout, local, remote)
		}
	}
}
