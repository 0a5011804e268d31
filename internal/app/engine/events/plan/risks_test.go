package plan

import (
	"strings"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/timeline"
	"slotbench/targets"
)

// TestLossesOfOtherClients answers for every kind of event that an existing system allows: can it
// lose a write that was acknowledged to another client? If so, the dry run must say how.
func TestLossesOfOtherClients(t *testing.T) {
	const cluster, sentinel, no = targetstate.ModeCluster, "standalone", ""
	answered := map[timeline.Kind]bool{}
	for _, row := range []struct{ system, event, how string }{
		// A key is deleted at its source only when the destination has it, and clients are redirected.
		// Package exposure warns of a product that loses writes all the same.
		{cluster, "migrate slots=1", no},
		{cluster, "plan file=plan.json", no},
		// They write files from the data, and change no key.
		{cluster, "save node=0 keep=yes", no},
		{sentinel, "rewrite node=0 keep=yes", no},
		// CLUSTER FAILOVER pauses the primary's clients until the replica has caught up. The
		// automatic FORCE does not; TestForceOnlyIfDown in targets/redis shows when it is sent.
		{cluster, "failover node=0", "only if a primary is down at the event or its rollback: loadgen then sends CLUSTER FAILOVER FORCE"},
		// The old primary stays writable. Package writers finds the clients that this would hurt.
		{sentinel, "failover node=0", "and so can its rollback: after SENTINEL FAILOVER"},
		{cluster, "command node=0 run=PING undo=none", no},
		{cluster, "command node=0 run='get a' undo=none", no},
		{cluster, "command node=0 run='client pause 100' undo=none", no},
		{cluster, "command node=0 run='config get save' undo=none", no},
		{cluster, "command node=0 run='get a' undo='del a'", "what DEL does"},
		{cluster, "command node=0 run=flushall undo=none", "what FLUSHALL does"},
		{cluster, "command node=0 run='cluster failover takeover' undo=none", "what CLUSTER does"},
		{cluster, "command node=0 run='config set maxmemory 1' undo=none", "what CONFIG does"},
		{cluster, "command node=0 run='eval x 0' undo=none", "what EVAL does"},
		{cluster, "command node=0 run='function flush' undo=none", "what FUNCTION does"},
		{cluster, "command node=0 run=mod.unknown undo=none", "what MOD.UNKNOWN does"},
		{cluster, "exec ./drill.sh", "depending on what the program does"},
		{sentinel, "command node=0 run='replicaof h 1' undo='replicaof no one'", "what REPLICAOF does"},
	} {
		event := parse(t, "at=1s "+row.event)
		answered[event.Kind] = true
		about := targets.Description{Mode: row.system, Can: targets.Abilities{Failover: true}}
		planned := &Plan{target: targetstate.Target{About: about}, Steps: []*Step{{Event: event}}}
		if said := strings.Join(planned.Risks(), ""); (said == "") != (row.how == no) || !strings.Contains(said, row.how) {
			t.Errorf("%s on a %s system: the dry run says %q, want %q", row.event, row.system, said, row.how)
		}
		planned.target.About.Launched = true
		if said := planned.Risks(); said != nil {
			t.Errorf("%s: local servers have no other clients, but the dry run says %q", row.event, said)
		}
	}
	for _, d := range timeline.Kinds {
		if !d.Kind.Has(timeline.NeedsLaunched) && !answered[d.Kind] {
			t.Errorf("an existing system allows %s, which has no row here", d.Kind)
		}
	}
}
