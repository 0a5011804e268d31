package plane

import (
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/topology"
)

// nodeTimeoutMillis outlasts a stall during a handshake, and still detects failures soon.
const nodeTimeoutMillis = peer.DetectionMillis

// node runs a gossip.Machine with real connections.
type node struct {
	t     testing.TB
	id    string
	links *Links
	port  int // port of its bus

	mu        sync.Mutex
	machine   *gossip.Machine
	delivered []gossip.Delivery
}

// startNode starts a node that runs until the test ends.
func startNode(t testing.TB, timeoutMillis int64) *node {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &node{t: t, port: l.Addr().(*net.TCPAddr).Port}
	for range gossip.IDLen {
		n.id += string("0123456789abcdef"[rand.IntN(16)])
	}
	s := gossip.DefaultSettings()
	s.TimeoutMillis, s.Hostname = timeoutMillis, "ours.example.org"
	n.machine = gossip.New(gossip.Identity{ID: n.id, Port: 7, BusPort: n.port}, s, rand.Uint64())
	n.links = OpenLinks([]net.Listener{l}, n, slog.New(slog.NewTextHandler(io.Discard, nil)))
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		ticker := time.NewTicker(100 * time.Millisecond)
		defer ticker.Stop()
		for {
			select {
			case <-stop:
				return
			case <-ticker.C:
				n.step(func(l gossip.Local) { n.machine.Tick(l) })
			}
		}
	}()
	t.Cleanup(func() {
		close(stop)
		<-stopped
		n.links.Close()
	})
	return n
}

// step runs a step of the machine and carries out its effects.
func (n *node) step(step func(gossip.Local)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	step(gossip.Local{NowMillis: time.Now().UnixMilli(), HasKeys: func(slot.Slot) bool { return false }})
	effects := n.machine.Take()
	n.delivered = append(n.delivered, effects.Delivered...)
	n.links.Do(&effects)
}

func (n *node) Accepted(remote, local string) (link gossip.Link) {
	n.step(func(l gossip.Local) { link = n.machine.Accepted(l, remote, local) })
	return link
}
func (n *node) Linked(link gossip.Link, local string) {
	n.step(func(l gossip.Local) { n.machine.Linked(l, link, local) })
}
func (n *node) Unlinked(link gossip.Link) {
	n.step(func(l gossip.Local) { n.machine.Unlinked(l, link) })
}
func (n *node) Receive(link gossip.Link, m *gossip.Message) {
	n.step(func(l gossip.Local) { n.machine.Receive(l, link, m) })
}

func (n *node) claim(first, last slot.Slot) {
	n.t.Helper()
	var err error
	n.step(func(l gossip.Local) {
		err = n.machine.ChangeSlots(l, func(m *topology.Map) (*topology.Map, error) {
			var slots []slot.Slot
			for s := first; s <= last; s++ {
				slots = append(slots, s)
			}
			return m.Add(slots)
		})
	})
	if err != nil {
		n.t.Fatal(err)
	}
}

// line returns the line for another node in this node's nodes.conf, or "" if
// there is none.
func (n *node) line(id string) (line string) {
	n.step(func(gossip.Local) {
		for _, m := range n.machine.Members() {
			if m.ID == id {
				line = string((&gossip.File{Members: []gossip.Member{m}}).Append(nil))
			}
		}
	})
	return line
}

// real is a real Redis server in cluster mode.
type real struct {
	*peer.Conn
	id      string
	port    int
	busPort int
}

func startReal(t testing.TB, slots ...string) real {
	t.Helper()
	// Redis 7.0 announces that it understands host names only if it has a host
	// name itself.
	addr := peer.Redis7.Start(t, "--cluster-enabled", "yes", "--cluster-node-timeout", strconv.Itoa(nodeTimeoutMillis), "--cluster-announce-hostname", "theirs.example.org")
	_, text, _ := net.SplitHostPort(addr)
	port, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	r := real{peer.Dial(t, addr), "", port, port + 10000}
	r.id = r.Text("CLUSTER", "MYID")
	if len(slots) > 0 {
		r.Text(append([]string{"CLUSTER", "ADDSLOTSRANGE"}, slots...)...)
	}
	return r
}

func (r real) line(id string) string {
	for line := range strings.Lines(r.Text("CLUSTER", "NODES")) {
		if strings.HasPrefix(line, id) {
			return line
		}
	}
	return ""
}

// await waits until a node's line for another node contains all strings in
// want.
func await(t testing.TB, view string, line func(id string) string, id string, want ...string) {
	t.Helper()
	testkit.Eventually(t, func() error {
		text := line(id)
		if text == "" || slices.ContainsFunc(want, func(s string) bool { return !strings.Contains(text, s) }) {
			return fmt.Errorf("%s: %q, want %q", view, text, want)
		}
		return nil
	})
}

// TestClusterWithARealServer connects a slotbench node and a real server in two
// ways: first the slotbench node starts the handshake, then the real server
// does.
func TestClusterWithARealServer(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, ours := range []bool{true, false} {
		theirs := startReal(t, "100", "199")
		n := startNode(t, nodeTimeoutMillis)
		n.claim(5, 9)
		if ours {
			n.step(func(l gossip.Local) {
				if err := n.machine.Meet(l, "127.0.0.1", theirs.port, theirs.busPort); err != nil {
					t.Error(err)
				}
			})
		} else {
			theirs.Text("CLUSTER", "MEET", "127.0.0.1", "7", strconv.Itoa(n.port))
		}
		at := "127.0.0.1:7@" + strconv.Itoa(n.port) + ",ours.example.org master"
		await(t, "our node, as the real server sees it", theirs.line, n.id, at, "connected 5-9\n")
		await(t, "the real server, as our node sees it", n.line, theirs.id, " master ", "connected 100-199\n")
		n.claim(10, 10)
		await(t, "our node after a change, as the real server sees it", theirs.line, n.id, "connected 5-10\n")

		subscriber := peer.Dial(t, net.JoinHostPort("127.0.0.1", strconv.Itoa(theirs.port)))
		subscriber.Do("SUBSCRIBE", "news")
		n.step(func(l gossip.Local) { n.machine.Publish(l, []byte("news"), []byte("from ours"), false) })
		if got := string(subscriber.Receive()); !strings.Contains(got, "from ours") {
			t.Errorf("the real server's subscriber received %q, want our node's message", got)
		}
		theirs.Text("PUBLISH", "news", "from theirs")
		await(t, "the real server's message", func(string) string {
			n.mu.Lock()
			defer n.mu.Unlock()
			if len(n.delivered) == 0 {
				return ""
			}
			return string(n.delivered[0].Payload)
		}, "", "from theirs")
		if refused := n.links.Traffic().Refused; refused > 0 {
			t.Errorf("%d messages of the real server were refused", refused)
		}
	}
}

// In TestRealServersReportAFailure, the slotbench node's timeout is too long
// for it to detect a failure itself. It must mark a peer as failed when the
// real servers report the failure.
func TestRealServersReportAFailure(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, c := startReal(t, "0", "99"), startReal(t, "100", "199"), startReal(t, "200", "299")
	n := startNode(t, time.Minute.Milliseconds())
	peer.Cluster{a.Conn, b.Conn, c.Conn}.Meet()
	a.Text("CLUSTER", "MEET", "127.0.0.1", "7", strconv.Itoa(n.port))
	for _, r := range []real{a, b, c} {
		await(t, "a real server, as our node sees it", n.line, r.id, " master ", " connected ", "99\n")
		await(t, "our node, as a real server sees it", r.line, n.id, " connected")
	}
	c.Send([]string{"SHUTDOWN", "NOSAVE"})
	await(t, "the failed server, as our node sees it", n.line, c.id, "master,fail ")
}

// In TestRealServerCorrectsAClaim, our node has an outdated claim to slots. A
// third node must tell it who owns them now.
func TestRealServerCorrectsAClaim(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b := startReal(t), startReal(t, "100", "199")
	a.Text("CLUSTER", "SET-CONFIG-EPOCH", "3") // otherwise our node would share epoch 0 with a, and might get a new epoch above b's
	b.Text("CLUSTER", "SET-CONFIG-EPOCH", "7")
	peer.Cluster{a.Conn, b.Conn}.Meet()
	await(t, "b, as a sees it", a.line, b.id, " 7 connected 100-199")
	b.Send([]string{"SHUTDOWN", "NOSAVE"})
	await(t, "the dead b, as a sees it", a.line, b.id, " disconnected 100-199")

	n := startNode(t, nodeTimeoutMillis)
	n.claim(50, 150)
	n.step(func(l gossip.Local) {
		if err := n.machine.Meet(l, "127.0.0.1", a.port, a.busPort); err != nil {
			t.Error(err)
		}
	})
	await(t, "our node, as it sees itself", n.line, n.id, "connected 50-99\n")
	await(t, "the dead b, as our node sees it", n.line, b.id, " 7 disconnected 100-199\n")
	await(t, "our node, as a sees it", a.line, n.id, "connected 50-99\n")
}
