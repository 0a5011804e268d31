package command

import (
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// demotingStore is a Store that makes the node a replica when a command begins
// to lock a slot.
type demotingStore struct {
	store.Store
	turn func()
}

func (s demotingStore) TryLock(at slot.Slot, nowMillis int64) (store.Table, bool) {
	s.turn()
	return s.Store.TryLock(at, nowMillis)
}

// TestWriteIsRefusedAfterDemotion makes the node a replica while a write waits
// for the lock of its slot. The write must be refused, although it passed all
// earlier checks.
func TestWriteIsRefusedAfterDemotion(t *testing.T) {
	for _, lines := range [][]string{{"SET k v"}, {"MSET {k}1 v {k}2 v"}, {"MULTI", "SET k v", "EXEC"}} {
		b := newTestContext(t, nil)
		for _, line := range lines[:len(lines)-1] {
			b.run(line)
		}
		b.Store = demotingStore{b.Store, func() { b.SetStanding(Standing{Replica: true}) }}
		b.expect(lines[len(lines)-1], "-"+errReadOnly+"\r\n")
		if n := store.Keys(b.Config.Store); n != 0 {
			t.Errorf("%q: the replica has %d keys of its own, want 0", lines, n)
		}
	}
}

func TestDemotionUnblocksClients(t *testing.T) {
	b := newTestContext(t, nil)
	received := ""
	b.Client.Deliver = func(reply []byte) { received = string(reply) }
	if outcome := b.run("BLPOP l 0"); outcome != Blocked {
		t.Fatalf("BLPOP has the outcome %d, want it blocked", outcome)
	}
	b.SetStanding(Standing{Replica: true})
	if received != "-"+errBecameReplica+"\r\n" {
		t.Errorf("the blocked client received %q, want errBecameReplica", received)
	}
}

// primaryLink is the Following of a node that is a replica.
type primaryLink struct{ Following }

func (primaryLink) Upstream() (up Upstream, follows bool) { return Upstream{}, true }

func TestHelloNamesTheRole(t *testing.T) {
	b := newTestContext(t, nil)
	for role, following := range map[string]Following{"master": nil, "replica": primaryLink{}} {
		b.Dispatcher.Following = following
		if b.run("HELLO"); !strings.Contains(string(b.Out), "$4\r\nrole\r\n") || !strings.Contains(string(b.Out), "\r\n"+role+"\r\n") {
			t.Errorf("HELLO replies %q, want the role %s", b.Out, role)
		}
	}
}
