package dflycluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

const nowMillis = 1_700_000_000_000

// newPlane returns the control plane of node a, and its store. Slots 0 to
// keys-1 hold one key each.
func newPlane(t *testing.T, keys int) (*Plane, *store.Arena) {
	st := store.NewArena(slot.DefaultCount, 1)
	self := topology.Node{Node: slot.Node{ID: "a", Port: 1}}
	p := Over(topology.NewHolder(topology.New(st.Count(), self)), st, func() int64 { return nowMillis })
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	for s := range keys {
		put(st, slot.Slot(s), 0)
	}
	return p, st
}

// put adds a key to slot s. The key's name would belong to another slot, but
// the store does not check this.
func put(st store.Store, s slot.Slot, expireAtMillis int64) {
	st.Lock(s, nowMillis).Set([]byte(fmt.Sprint(s)), store.Entry{Type: store.String, ExpireAtMillis: expireAtMillis})
	st.Unlock(s)
}

func configure(t *testing.T, p *Plane, config ...string) {
	t.Helper()
	if err := p.Configure([]byte("[" + strings.Join(config, ",") + "]")); err != nil {
		t.Fatal(err)
	}
}

// awaitSwept waits until the keys of all slots that the node has lost are deleted.
func awaitSwept(t *testing.T, p *Plane) {
	t.Helper()
	for s := range slot.Slot(p.store.Count()) {
		testkit.Until(t, "the slot is swept", func() bool { return !p.sweeper.Marked(s) })
	}
}

func TestConfigureReplacesAndDeletes(t *testing.T) {
	p, st := newPlane(t, 10)
	configure(t, p, shardJSON("a", 1, low), shardJSON("b", 2, high))
	if r := p.Route(5); r.Kind != topology.Mine {
		t.Errorf("slot 5: %v", r)
	}
	if r := p.Route(9000); r.Kind != topology.Moved || r.Addr != "127.0.0.1:2" {
		t.Errorf("slot 9000: %v", r)
	}
	if host := p.Map().Self().Host; host != "127.0.0.1" {
		t.Errorf("the node's host = %q, want 127.0.0.1 from the configuration", host)
	}
	awaitSwept(t, p)
	if n := store.Total(st).Keys; n != 10 {
		t.Errorf("%d keys, want 10, since the node still owns their slots", n)
	}
	if err := p.Migrating(3, "b"); err != nil {
		t.Fatal(err)
	}
	configure(t, p, shardJSON("a", 1, `{"start":4,"end":8191}`), shardJSON("b", 2, high+`,{"start":0,"end":3}`))
	awaitSwept(t, p)
	if n := store.Total(st).Keys; n != 6 {
		t.Errorf("%d keys, want the 6 keys in slots 4-9", n)
	}
	if open := p.Map().Opened(); len(open) > 0 {
		t.Errorf("open slots = %v, want none", open)
	}
}

func TestConfigureAgainChangesNothing(t *testing.T) {
	p, _ := newPlane(t, 0)
	configure(t, p, shardJSON("a", 1, low), shardJSON("b", 2, high))
	before := p.Map()
	configure(t, p, shardJSON("a", 1, low), shardJSON("b", 2, `{"start":9000,"end":16383},{"start":8192,"end":8999}`))
	if p.Map() != before {
		t.Error("an identical configuration made a new topology")
	}
	if p.Configure([]byte("[]")) != ErrConfig || p.Map() != before {
		t.Error("an invalid configuration was not refused, or changed the topology")
	}
	configure(t, p, shardJSON("c", 3, low), shardJSON("b", 2, high))
	before = p.Map()
	configure(t, p, shardJSON("c", 3, low), shardJSON("b", 2, high))
	if p.Map() != before {
		t.Error("an identical configuration that does not name the node made a new topology")
	}
	configure(t, p, shardJSON("a", 1, low), shardJSON("b", 2, high))
	if err := p.Importing(9000, "b"); err != nil {
		t.Fatal(err)
	}
	configure(t, p, shardJSON("a", 1, low), shardJSON("b", 2, high))
	if len(p.Map().Opened()) > 0 {
		t.Error("a configuration with unchanged owners did not close the open slot")
	}
}

// In TestStaleKeysNeverComeBack, a node loses a slot and gets it back in
// several ways. The slot must then be empty, even if its old keys were not
// deleted yet.
func TestStaleKeysNeverComeBack(t *testing.T) {
	give := func(t *testing.T, p *Plane) {
		configure(t, p, shardJSON("a", 1, low), shardJSON("b", 2, high))
		configure(t, p, shardJSON("a", 1, `{"start":1,"end":8191}`), shardJSON("b", 2, high+`,{"start":0,"end":0}`))
	}
	back := map[string]func(t *testing.T, p *Plane){
		"pushed":   func(t *testing.T, p *Plane) { configure(t, p, shardJSON("a", 1, low), shardJSON("b", 2, high)) },
		"imported": func(t *testing.T, p *Plane) { must(t, p.Importing(0, "b")) },
		"assigned": func(t *testing.T, p *Plane) { must(t, p.Assign(0, "a")) },
		"added": func(t *testing.T, p *Plane) {
			must(t, p.DeleteSlots([]slot.Slot{0}))
			must(t, p.AddSlots([]slot.Slot{0}))
		},
	}
	for name, comeBack := range back {
		t.Run(name, func(t *testing.T) {
			p, st := newPlane(t, 1)
			must(t, p.Close()) // this ends the deletion of keys in the background
			give(t, p)
			if st.Account(0).Keys != 1 {
				t.Fatal("the key was deleted although nothing is swept in the background")
			}
			comeBack(t, p)
			if st.Account(0).Keys != 0 {
				t.Error("a stale key is back")
			}
			put(st, 0, 0)
			p.sweeper.Sweep(0)
			if st.Account(0).Keys != 1 {
				t.Error("a new key was swept")
			}
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestAssignIgnoresExpiredKeys assigns a slot to another node. This must be
// possible if all keys of the slot have expired, and must fail if a key is
// left.
func TestAssignIgnoresExpiredKeys(t *testing.T) {
	p, st := newPlane(t, 2)
	configure(t, p, shardJSON("a", 1, low), shardJSON("b", 2, high))
	if err := p.Assign(0, "b"); err == nil {
		t.Error("Assign gave away a slot that still has a key; want an error")
	}
	st.Lock(0, nowMillis).Delete([]byte("0"))
	st.Unlock(0)
	put(st, 0, nowMillis) // expired, but not deleted yet
	must(t, p.Assign(0, "b"))
	if r := p.Route(0); r.Kind != topology.Moved {
		t.Errorf("slot 0: %v", r)
	}
}

// TestChangesMeetCommands assigns a slot to another node and back many times.
// Meanwhile, commands lock the slot, check its owner, and write if this node
// owns it. When the slot has another owner, no command may write any more.
func TestChangesMeetCommands(t *testing.T) {
	p, st := newPlane(t, 0)
	configure(t, p, shardJSON("a", 1, low), shardJSON("b", 2, high))
	var group sync.WaitGroup
	stop := make(chan struct{})
	for range 2 {
		group.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				table := st.Lock(0, nowMillis)
				if p.Route(0).Kind == topology.Mine {
					table.Set([]byte("k"), store.Entry{Type: store.String})
				}
				st.Unlock(0)
			}
		})
	}
	for range 2000 {
		must(t, p.Migrating(0, "b"))
		st.Lock(0, nowMillis).Clear()
		st.Unlock(0)
		if n := st.Account(0).Keys; n != 0 {
			t.Fatalf("%d keys were written to a slot that is migrating", n)
		}
		must(t, p.Assign(0, "b"))
		must(t, p.Assign(0, "a"))
	}
	close(stop)
	group.Wait()
}

// TestConfigurationDecidesTheRole checks that a configuration can make the node
// a replica or a primary. The node must stop replicating before it owns slots.
func TestConfigurationDecidesTheRole(t *testing.T) {
	p, _ := newPlane(t, 0)
	b := shardJSON("b", 2, low+","+high)
	copies := strings.Replace(b, `"replicas":[]`, `"replicas":[{"id":"a","ip":"127.0.0.1","port":1}]`, 1)
	if err := p.Configure([]byte("[" + copies + "]")); err != errReplica {
		t.Fatalf("Configure without OnRole = %v, want errReplica", err)
	}
	var told []string
	p.OnRole(func(primary slot.Node) {
		told = append(told, fmt.Sprintf("%q while %d slots are its own", primary.ID, p.Map().Assigned()*min(1, len(p.Map().Replicas(p.Map().SelfIndex())))))
	})
	configure(t, p, copies)
	if primary, ok := p.Map().Primary(); !ok || primary.ID != "b" {
		t.Errorf("the primary is %+v, want b", primary)
	}
	configure(t, p, copies) // the same configuration again changes nothing
	a := shardJSON("a", 1, low+","+high)
	configure(t, p, strings.Replace(a, `"replicas":[]`, `"replicas":[{"id":"b","ip":"127.0.0.1","port":2}]`, 1))
	want := []string{`"b" while 0 slots are its own`, `"" while 0 slots are its own`}
	if !slices.Equal(told, want) {
		t.Errorf("%q, want %q", told, want)
	}
}
