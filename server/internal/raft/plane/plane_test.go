package plane

import (
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/store"
)

// follower is a Node without data that passes on the primaries that it is given.
type follower struct {
	Node
	primaries chan slot.Node
}

func (follower) NowMillis() int64                                   { return time.Now().UnixMilli() }
func (follower) Replication() (int64, bool, int64)                  { return 0, false, 0 }
func (follower) Data() (at ancestry.Position, _ string, _ []string) { return at, "", nil }
func (follower) Passwords() (string, string)                        { return "", "" }
func (f follower) Follow(primary slot.Node)                         { f.primaries <- primary }

// TestStartNamesThePrimary checks that a restarted replica knows its primary before
// it loads its data.
func TestStartNamesThePrimary(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	port := silent.Addr().(*net.TCPAddr).Port
	primary := raft.Node{ID: strings.Repeat("a", 40), Host: "127.0.0.1", Port: port, BusPort: port}
	self := raft.Node{ID: strings.Repeat("b", 40), Host: "127.0.0.1", Port: 1, Of: primary.ID}
	state := raft.NewState(primary.ID, slot.MinCount, 1000, primary)
	state.Nodes = append(state.Nodes, self)
	disk := raft.Begin(primary.ID, slot.MinCount, raft.Settings{}, primary)
	disk.Snapshot.Data = state.Encode()
	file, err := OpenFile(filepath.Join(t.TempDir(), "raft.db"))
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Begin(self.ID, disk); err != nil {
		t.Fatal(err)
	}
	node := follower{primaries: make(chan slot.Node, 1)}
	p, err := Open(Config{Store: store.NewArena(slot.MinCount, 1), File: file, Self: self, NewPort: true,
		Bind: []string{"127.0.0.1"}, Node: node, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()

	p.Start()
	if len(node.primaries) == 0 {
		t.Fatal("Start has returned before the node was told its primary")
	}
	if got, want := <-node.primaries, (slot.Node{ID: primary.ID, Host: primary.Host, Port: port}); got != want {
		t.Errorf("the primary is %+v, want %+v", got, want)
	}
}

// TestLateMessageAfterReset sends a reset node a message for its former id. That claims
// the node only if the former cluster has not removed it.
func TestLateMessageAfterReset(t *testing.T) {
	const removal = "this node was removed from its cluster: CLUSTER RESET HARD makes it a cluster of its own" // part of the protocol
	for _, removed := range []bool{true, false} {
		file, err := OpenFile(filepath.Join(t.TempDir(), "raft.db"))
		if err != nil {
			t.Fatal(err)
		}
		self := raft.Node{ID: strings.Repeat("b", 40), Host: "127.0.0.1", Port: 1}
		p, err := Open(Config{Store: store.NewArena(slot.MinCount, 1), File: file, Self: self, NewPort: true,
			Bind: []string{"127.0.0.1"}, Node: follower{}, Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = p.Close() })
		p.Start()
		if removed {
			p.receive(raft.Message{From: 1, Grant: &raft.Grant{Refused: removal}})
		}
		if err := p.Reset(false); err != nil {
			t.Fatal(err)
		}
		p.receive(raft.Message{From: 1, For: raft.Number(self.ID), Origin: raft.Origin{Host: "former"}})
		faults := make(chan string)
		p.inbox.add(func(raft.Local) { faults <- p.machine.Fault() })
		if fault := <-faults; strings.Contains(fault, "former") == removed {
			t.Errorf("removed is %t, and the fault is %q", removed, fault)
		}
	}
}
