package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis/redistest"
)

func TestMain(m *testing.M) { redistest.Main(m) }

// cluster holds two real nodes, and the index of the node that stores the lock.
type cluster struct {
	targets.Cluster
	t  *testing.T
	at int
}

func launch(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{Cluster: redistest.Launch(t, 2), t: t}
	topology, err := c.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c.at = topology.Owner(LockSlot())
	return c
}

func (c *cluster) do(node int, words ...string) string {
	c.t.Helper()
	answer, err := c.Command(c.t.Context(), node, words...)
	if err != nil {
		c.t.Fatal(err)
	}
	return answer
}

// take takes the lock until the test ends. It returns the lock and the messages
// to the user.
func (c *cluster) take(o Options, access targets.Access) (*Lock, *strings.Builder, error) {
	c.t.Helper()
	var said strings.Builder
	if o.Say == nil {
		o.Say = func(text string) { fmt.Fprintln(&said, text) }
	}
	if o.Own.Run == "" {
		o.Own = NewHolder("test")
	}
	l, _, err := Take(c.t.Context(), access, o)
	return l, &said, err
}

// free checks that no program holds the lock, by taking and releasing it.
func (c *cluster) free(what string) {
	c.t.Helper()
	l, said, err := c.take(Options{}, c.Access())
	if err != nil {
		c.t.Fatalf("%s: %v", what, err)
	}
	if value := c.do(c.at, "GET", LockKey); !strings.Contains(value, "(test)") || said.Len() > 0 {
		c.t.Errorf("%s: lock value %q, messages: %s; want this test as the holder and no messages", what, value, said)
	}
	if err := l.Release(c.t.Context(), true); err != nil {
		c.t.Error(err)
	}
	if left := c.do(c.at, "EXISTS", LockKey); left != "0" {
		c.t.Errorf("%s: the lock still exists after Release", what)
	}
}

func TestLock(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := launch(t)
	c.free("unlocked cluster")

	// The lock of a dead program expires. The lock of a running program
	// does not.
	c.do(c.at, "SET", LockKey, `{"run":"a","by":"them","since":"noon","slots":"5-6","from":"x","to":"y"}`, "PX", "60000")
	live := Options{Say: func(string) { c.do(c.at, "PEXPIRE", LockKey, "90000") }}
	var busy Busy
	if _, _, err := c.take(live, c.Access()); !errors.As(err, &busy) || busy.By != "them" || busy.To != "y" {
		t.Errorf("Take while the holder is alive: got %v, want a Busy error that describes the holder", err)
	}
	dead := Options{Say: func(string) { c.do(c.at, "PEXPIRE", LockKey, "1") }}
	l, _, err := c.take(dead, c.Access())
	if err != nil {
		t.Fatal(err)
	}

	// If the server evicts the lock, it is set again, with the latest
	// changes to its value.
	c.do(c.at, "DEL", LockKey)
	if err := l.Note(t.Context(), func(h *Holder) { h.From = "here" }); err != nil || !strings.Contains(c.do(c.at, "GET", LockKey), `"from":"here"`) {
		t.Errorf("Note did not restore an evicted lock with its new value (error: %v)", err)
	}
	// A run that continues the log of a dead one gets that run's lock at
	// once.
	next, _, err := c.take(Options{Before: l.own.Run}, c.Access())
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Note(t.Context(), func(*Holder) {}); !errors.Is(err, ErrLockLost) || !errors.As(err, &busy) || l.Lost() != nil {
		t.Errorf("after another run took the lock: Note = %v, Lost = %v; want ErrLockLost and nil", err, l.Lost())
	}
	if err := errors.Join(l.Release(t.Context(), true), next.Note(t.Context(), func(*Holder) {}), next.Release(t.Context(), true)); err != nil {
		t.Error(err)
	}
}

// TestForeignKey checks that the error names a key that is not a lock, and the
// command that removes it.
func TestForeignKey(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := launch(t)
	for _, words := range [][]string{
		{"HSET", LockKey, "a", "1"}, {"SET", LockKey, "mine"}, {"SET", LockKey, `{"run":"a","by":"them"}`}, // the last value is a lock that never expires
	} {
		c.do(c.at, words...)
		if _, _, err := c.take(Options{}, c.Access()); err == nil || !strings.Contains(err.Error(), "DEL '"+LockKey+"'") {
			t.Errorf("Take after %v: got %v, want an error that suggests DEL", words, err)
		}
		c.do(c.at, "DEL", LockKey)
	}
}

func TestUserWithoutGetLeavesNoLock(t *testing.T) {
	t.Parallel()
	c := launch(t)
	for node := range 2 {
		c.do(node, "ACL", "SETUSER", "writer", "on", ">x", "~*", "+@all", "-get")
	}
	access := c.Access()
	access.Username, access.Password = "writer", "x"
	l, said, err := c.take(Options{}, access)
	if err != nil || !strings.Contains(said.String(), "going on without it") {
		t.Fatalf("got the error %v and the messages %q, want only a warning", err, said)
	}
	if err := l.Release(t.Context(), true); err != nil || c.do(c.at, "EXISTS", LockKey) != "0" {
		t.Errorf("the lock is left behind (error: %v)", err)
	}
}

// TestUnwritable checks that work continues if a server cannot store the lock.
func TestUnwritable(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := launch(t)
	c.do(c.at, "CONFIG", "SET", "maxmemory", "1")
	c.free("a full node")
	c.do(c.at, "CONFIG", "SET", "maxmemory", "0")

	c.do(c.at, "ACL", "SETUSER", "plain", "on", ">x", "~*", "+@all", "-eval")
	c.do(1-c.at, "ACL", "SETUSER", "plain", "on", ">x", "~*", "+@all", "-eval")
	access := c.Access()
	access.Username, access.Password = "plain", "x"
	l, said, err := c.take(Options{}, access)
	if err != nil || said.Len() > 0 {
		t.Fatalf("Take without permission for EVAL: error %v, messages: %s; want neither", err, said)
	}
	if err := errors.Join(l.Note(t.Context(), func(*Holder) {}), l.Release(t.Context(), true)); err != nil || c.do(c.at, "EXISTS", LockKey) != "0" {
		t.Errorf("without permission for EVAL, Note and Release failed or left the lock behind (error: %v)", err)
	}

	c.do(c.at, "CONFIG", "SET", "min-replicas-to-write", "1")
	l, said, err = c.take(Options{}, c.Access())
	if err != nil || strings.Count(said.String(), "going on without it") != 1 {
		t.Fatalf("Take on a node with too few replicas: error %v, messages: %s; want no error and one warning", err, said)
	}
	if err := l.Note(t.Context(), func(*Holder) {}); err != nil || l.Lost() != nil {
		t.Errorf("a lock that was never stored was reported as lost: %v", err)
	}
	c.do(c.at, "CONFIG", "SET", "min-replicas-to-write", "0")
	if err := l.Note(t.Context(), func(*Holder) {}); err != nil || c.do(c.at, "EXISTS", LockKey) != "1" {
		t.Errorf("Note did not store the lock once the node accepted writes again (error: %v)", err)
	}
	if err := l.Release(t.Context(), true); err != nil {
		t.Error(err)
	}
}

// TestLockMoves checks that the lock is renewed while the slot of its key
// moves, and also after that.
func TestLockMoves(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := launch(t)
	l, said, err := c.take(Options{}, c.Access())
	if err != nil {
		t.Fatal(err)
	}
	noted := make(chan error, 1)
	stop, cancel := context.WithTimeout(t.Context(), time.Minute)
	go func() {
		var err error
		for err == nil && stop.Err() == nil {
			err = l.Note(t.Context(), func(*Holder) {})
		}
		noted <- err
	}()
	for range 20 {
		if _, err := c.Migrate(t.Context(), []targets.Move{{Slot: LockSlot(), From: c.at, To: 1 - c.at}}, targets.Migration{KeepPrimary: true}); err != nil {
			t.Fatal(err)
		}
		c.at = 1 - c.at
	}
	cancel()
	if err := <-noted; err != nil || l.Lost() != nil || said.Len() > 0 {
		t.Errorf("while the lock's slot moved: Note = %v, Lost = %v, messages: %s; want no errors or messages", err, l.Lost(), said)
	}
	if err := l.Release(t.Context(), true); err != nil || c.do(c.at, "EXISTS", LockKey) != "0" {
		t.Errorf("Release failed or left the lock behind (error: %v)", err)
	}
}

// TestReleaseAfterSwitch releases a lock after Sentinels have named another primary.
// The old one still takes writes until they reconfigure it.
func TestReleaseAfterSwitch(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	old := &cluster{Cluster: redistest.Launch(t, 1), t: t}
	next := &cluster{Cluster: redistest.Launch(t, 1), t: t}
	var primary atomic.Pointer[cluster]
	primary.Store(old)
	access := old.Access()
	access.Primary = func() string { return primary.Load().Access().Addrs[0] }
	l, _, err := old.take(Options{}, access)
	if err != nil {
		t.Fatal(err)
	}
	next.do(0, "SET", LockKey, old.do(0, "GET", LockKey))
	primary.Store(next)
	if err := l.Release(t.Context(), true); err != nil {
		t.Error(err)
	}
	if next.do(0, "EXISTS", LockKey) != "0" {
		t.Error("the lock is still on the new primary")
	}
}
