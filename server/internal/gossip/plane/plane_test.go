package plane

import (
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// idleNode is a Node that does nothing.
type idleNode struct{ t testing.TB }

func (idleNode) NowMillis() int64                   { return 1_700_000_000_000 }
func (idleNode) Replication() (int64, bool, int64)  { return 0, false, 0 }
func (idleNode) Follow(slot.Node)                   {}
func (idleNode) HoldWrites(int64)                   {}
func (idleNode) Deliver(channel, m []byte, sh bool) {}
func (s idleNode) Fail(err error)                   { s.t.Error(err) }

var myself, other = strings.Repeat("a", 40), strings.Repeat("b", 40)

// pairFile is a nodes.conf in which each of two nodes owns half of the slots.
var pairFile = fmt.Sprintf("%s 127.0.0.1:1@2 myself,master - 0 0 1 connected 0-8191\n%s 127.0.0.1:3@4 master - 0 0 2 connected 8192-16383\nvars currentEpoch 2 lastVoteEpoch 0\n", myself, other)

// openPair opens the plane of pairFile. The second node is not running.
func openPair(t testing.TB) *Plane {
	t.Helper()
	p := openFile(t, idleNode{t}, pairFile)
	p.Loaded()
	return p
}

// openFile opens the plane of a node whose nodes.conf has the given text.
func openFile(t testing.TB, node Node, text string) *Plane {
	t.Helper()
	file := filepath.Join(t.TempDir(), "nodes.conf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := Open(Config{
		Store: store.NewArena(slot.DefaultCount, 1), Self: slot.Node{ID: other, Host: "127.0.0.1"}, Bind: []string{"127.0.0.1"},
		File: file, Node: node, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	return p
}

func put(p *Plane, s slot.Slot) {
	p.config.Store.Lock(s, 0).Set([]byte("key"), store.Entry{Type: store.String, Value: []byte("value")})
	p.config.Store.Unlock(s)
}

// follower is a Node that passes on the primaries that it is given.
type follower struct {
	idleNode
	primaries chan slot.Node
}

func (f follower) Follow(primary slot.Node) { f.primaries <- primary }

// TestStartNamesThePrimary checks that a restarted replica knows its primary before
// it loads its data.
func TestStartNamesThePrimary(t *testing.T) {
	node := follower{idleNode{t}, make(chan slot.Node, 1)}
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	p := openFile(t, node, fmt.Sprintf("%[1]s 127.0.0.1:1@2 myself,slave %[2]s 0 0 1 connected\n%[2]s 127.0.0.1:3@%[3]d master - 0 0 1 connected 0-16383\nvars currentEpoch 1 lastVoteEpoch 0\n",
		myself, other, silent.Addr().(*net.TCPAddr).Port))
	p.Start()
	if len(node.primaries) == 0 {
		t.Fatal("Start has returned before the node was told its primary")
	}
	if got, want := <-node.primaries, (slot.Node{ID: other, Host: "127.0.0.1", Port: 3}); got != want {
		t.Errorf("the primary is %+v, want %+v", got, want)
	}
}

// In TestLostSlotLosesItsKeys, a peer claims one of this node's slots under a
// higher epoch. The slot's keys must be deleted, and commands must be
// redirected to the new owner.
func TestLostSlotLosesItsKeys(t *testing.T) {
	p := openPair(t)
	put(p, 5)
	put(p, 6)
	claim := &gossip.Slots{}
	for s := range slot.Slot(slot.DefaultCount) {
		if s == 5 || s > 8191 {
			claim.Add(s)
		}
	}
	h := handler{p}
	link := h.Accepted("127.0.0.1", "127.0.0.1")
	h.Receive(link, &gossip.Message{Type: gossip.Ping, Sender: other, Flags: gossip.Primary, Port: 3, BusPort: 4,
		CurrentEpoch: 7, ConfigEpoch: 7, Slots: claim})
	if r := p.Route(5); r.Kind != topology.Moved && r.Kind != topology.Down {
		t.Errorf("slot 5 has the route %+v, want Moved or Down", r)
	}
	testkit.Until(t, "slot 5 is swept", func() bool { return !p.sweeper.Marked(5) })
	for s, want := range map[slot.Slot]int64{5: 0, 6: 1} {
		if got := p.config.Store.Account(s).Keys; got != want {
			t.Errorf("slot %d has %d keys, want %d", s, got, want)
		}
	}
	text, err := os.ReadFile(p.config.File)
	if err != nil || !strings.Contains(string(text), "currentEpoch 7") {
		t.Errorf("nodes.conf has %s (%v), want currentEpoch 7", text, err)
	}
}

// TestAssignKeepsSlotWithKeys checks that a slot with keys cannot be given
// away.
func TestAssignKeepsSlotWithKeys(t *testing.T) {
	p := openPair(t)
	put(p, 5)
	if err := p.Assign(5, other); err == nil || !strings.Contains(err.Error(), "while I still hold keys") {
		t.Errorf("Assign of a slot that has a key: got %v, want a refusal because of the key", err)
	}
	if err := p.Importing(5, other); err == nil {
		t.Error("Importing succeeded for the node's own slot; want an error")
	}
	if err := p.Assign(6, other); err != nil {
		t.Error(err)
	}
	if p.Map().Owns(6) || !p.Map().Owns(5) {
		t.Error("wrong owners after Assign; want this node to own slot 5 but not slot 6")
	}
	if err := p.Retire(func() error { return nil }); err == nil {
		t.Error("Retire succeeded although the node has peers; want an error")
	}
}

// In TestCommandsDoNotWaitForSteps, a goroutine holds a slot's lock while a
// step waits for that lock. The goroutine must still be able to publish a
// message and to read the members.
func TestCommandsDoNotWaitForSteps(t *testing.T) {
	p := openPair(t)
	p.config.Store.Lock(5, 0)
	done := make(chan error, 1)
	go func() { done <- p.Migrating(5, other) }()
	for p.acting.TryLock() { // wait until Migrating runs in the other goroutine
		p.acting.Unlock()
		runtime.Gosched()
	}
	p.Publish([]byte("news"), []byte("hello"), false)
	if n := len(p.Members()); n != 2 {
		t.Errorf("got %d members, want 2", n)
	}
	p.config.Store.Unlock(5)
	if err := <-done; err != nil {
		t.Error(err)
	}
	if queued := p.queue.take(); len(queued) != 1 || string(queued[0].Payload) != "hello" {
		t.Errorf("queued %v, want one message with the payload hello", queued)
	}
}

func BenchmarkSetSlot(b *testing.B) {
	p := openPair(b)
	for b.Loop() {
		if err := p.Migrating(5, other); err != nil {
			b.Fatal(err)
		}
		if err := p.Stable(5); err != nil {
			b.Fatal(err)
		}
		p.Commit()
	}
}

// slowDiskNode has a clock that jumps when the node has stored a new epoch.
type slowDiskNode struct {
	idleNode
	file *string
}

func (n slowDiskNode) NowMillis() int64 {
	if text, _ := os.ReadFile(*n.file); strings.Contains(string(text), "currentEpoch 3") {
		return n.idleNode.NowMillis() + 10_000
	}
	return n.idleNode.NowMillis()
}

// TestSlotsAreNotTakenTooLate lets the disk take 10 s for the epoch of the claim.
func TestSlotsAreNotTakenTooLate(t *testing.T) {
	for millis, taken := range map[int64]bool{9_999: false, 10_000: true} {
		node := slowDiskNode{idleNode{t}, new(string)}
		p := openFile(t, node, pairFile)
		*node.file = p.config.File
		p.Loaded()
		_, err := p.TakeSlots("", []slot.Slot{9000}, 0, node.NowMillis()+millis)
		if (err == nil) != taken || p.Map().Foreign(9000) == taken {
			t.Errorf("with %d ms left: error %v, the slot is another node's: %v", millis, err, p.Map().Foreign(9000))
		}
	}
}
