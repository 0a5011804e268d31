package rollback

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// replaceable is a standalone target whose server the test replaces.
type replaceable struct {
	targets.Cluster
	id       targets.Identity
	switches []targets.Switch
	info     string // "": it does not answer
}

func (c *replaceable) Command(context.Context, int, ...string) (string, error) {
	if c.info == "" {
		return "", context.DeadlineExceeded
	}
	return c.info, nil
}

func (c *replaceable) Identify(context.Context) (targets.Identity, error) { return c.id, nil }
func (c *replaceable) Switches() []targets.Switch                         { return c.switches }

func (c *replaceable) Access() targets.Access {
	return targets.Access{Reach: func(addr string) string { return strings.Replace(addr, "db.test", "127.0.0.2", 1) }}
}

func (c *replaceable) Topology(context.Context) (*slot.Topology, error) {
	return slot.Even(slot.DefaultCount, []slot.Node{{Host: "db.test", Port: 1}}), nil
}

func server(addr, runID string, replicationIDs ...string) targets.Identity {
	return targets.Identity{Addr: addr, RunID: runID, ReplicationIDs: replicationIDs}
}

func TestServerChanges(t *testing.T) {
	first := server("a", "1", "x")
	first.Seen = first.Seen.AddDate(1, 0, 0)
	promoted := server("a", "2", "y", "x")
	for want, c := range map[string]struct {
		afterLoad, afterRemoval targets.Identity
		harm                    bool
	}{
		"[] 0":                    {first, first, false},
		"[server_failed_over] 0":  {promoted, promoted, false},
		"[failover_in_cleanup] 0": {first, promoted, false},
		"[keys_on_old_primary] 0": {server("b", "2", "y", "x"), server("b", "2", "y", "x"), false},
		"[] 1":                    {server("a", "2", "y"), first, true},
	} {
		cluster := &replaceable{id: first}
		k := NewTracker(targetstate.Target{Cluster: cluster}, &Pending{}, nil, "slotbench:1:")
		if err := k.LogServers(t.Context()); err != nil {
			t.Fatal(err)
		}
		k.LogKeys(t.Context())
		cluster.id = c.afterLoad
		ours := k.CheckServer(t.Context(), true, nil)
		if ours {
			k.RemoveKeys(t.Context(), func(context.Context) error {
				cluster.id = c.afterRemoval
				return nil
			})
		}
		got := fmt.Sprint(k.report.Notices.Codes(), len(k.report.Harm))
		if got != want || ours == c.harm {
			t.Errorf("got %s and a clean-up: %t, want %q", got, ours, want)
		}
		if left := k.pending.Undo.Changes(); c.harm && (left.Prefix == "" || left.Standalone.RunID != first.RunID) {
			t.Errorf("the log holds %+v, want the keys on the first server", left)
		}
	}
}

func TestATakeoverIsLostDataOnlyIfTheReadBackSaysSo(t *testing.T) {
	for want, c := range map[string]struct {
		readBack *results.Integrity
		isLoss   bool
	}{
		"the read-back found no lost write": {&results.Integrity{Keys: 100}, false},
		"3 keys lost an acknowledged write": {&results.Integrity{Keys: 100, Lost: 3}, true},
		"no key was read back":              {nil, true},
		"writes may have been lost":         {&results.Integrity{}, true},
	} {
		cluster := &replaceable{id: server("a", "1", "x")}
		k := NewTracker(targetstate.Target{Cluster: cluster}, &Pending{}, nil, "slotbench:1:")
		if err := k.LogServers(t.Context()); err != nil {
			t.Fatal(err)
		}
		cluster.id = server("a", "2", "y", "x")
		k.CheckServer(t.Context(), true, c.readBack)
		if got := k.report.Notices; len(got) != 1 || !strings.Contains(got[0].Text, want) || notice.WarnsOfLoss(got[0]) != c.isLoss {
			t.Errorf("got %+v, want %q, as a warning of lost data: %t", got, want, c.isLoss)
		}
	}
}

// proxied is a replaceable target whose former replica b:1 gives some answer to a roll call.
type proxied struct {
	*replaceable
	replica nodes.Member
}

func (c proxied) RollCall(context.Context, ...slot.Node) []nodes.Member {
	return []nodes.Member{c.replica}
}

// As on Dragonfly, the servers have no run_id, and the new one has no id in common with the first.
func TestAPromotedReplicaIsFoundAtItsOwnAddress(t *testing.T) {
	replica := clusternodes.Replica{Node: slot.Node{Host: "b", Port: 1}}
	stranger := clusternodes.Replica{Node: slot.Node{Host: "c", Port: 1}}
	for name, c := range map[string]struct {
		answer nodes.Member
		ours   bool
	}{
		"it has the new id":      {nodes.Member{Replica: replica, Primary: true, ReplicationID: "y"}, true},
		"it has another id":      {nodes.Member{Replica: replica, Primary: true, ReplicationID: "z"}, false},
		"it is still a replica":  {nodes.Member{Replica: replica}, false},
		"only a stranger has it": {nodes.Member{Replica: stranger, Primary: true, ReplicationID: "y"}, false},
	} {
		cluster := proxied{&replaceable{id: server("a", "", "x")}, c.answer}
		cluster.id.Seen = cluster.id.Seen.AddDate(1, 0, 0)
		cluster.id.Replicas = []slot.Node{replica.Node}
		k := NewTracker(targetstate.Target{Cluster: cluster}, &Pending{}, nil, "slotbench:1:")
		if err := k.LogServers(t.Context()); err != nil {
			t.Fatal(err)
		}
		cluster.id = server("a", "", "y")
		if ours := k.CheckServer(t.Context(), true, nil); ours != c.ours {
			t.Errorf("%s: the run cleans up there: %t, want %t", name, ours, c.ours)
		}
	}
}

func TestRemovalCommandAvoidsAMovedName(t *testing.T) {
	cluster := &replaceable{switches: []targets.Switch{{Name: "db.test", Refused: "it is a replica"}}}
	k := NewTracker(targetstate.Target{Cluster: cluster}, &Pending{}, nil, "slotbench:1:")
	if got := k.removalCommand(t.Context()); !strings.HasPrefix(got, "for n in 127.0.0.2:1;") {
		t.Errorf("got %s, want the address that the run used", got)
	}
}

func TestRemovalCommandNamesTheNewPrimary(t *testing.T) {
	for info, want := range map[string]string{
		"role:master\r\n": "db.test:1",
		"role:slave\r\nmaster_host:10.0.0.2\r\nmaster_port:7\r\n": "10.0.0.2:7",
		"": "replica.test:1",
	} {
		target := targetstate.Target{Cluster: &replaceable{info: info}, Before: make([]serverinfo.Stats, 1)}
		k := NewTracker(target, &Pending{}, nil, "slotbench:1:")
		if err := k.LogServers(t.Context()); err != nil {
			t.Fatal(err)
		}
		k.ExpectSuccessor("replica.test:1")
		if got := k.removalCommand(t.Context()); !strings.HasPrefix(got, "for n in "+want+";") {
			t.Errorf("%q: got %s, want %s", info, got, want)
		}
	}
}
