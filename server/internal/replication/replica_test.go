package replication

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
)

// The ids of two replication histories.
const (
	idA = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	idB = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

	mark = "0123456789012345678901234567890123456789" // the EOF marker of a full sync
)

// fakeNode is a node for tests. Its data are the commands that it has run, as
// strings.
type fakeNode struct {
	recorder
	mu      sync.Mutex
	id      string
	offset  int64
	renames int
	roles   []bool
	changed *sync.Cond // signals that id, offset or renames has changed
}

func newFakeNode() *fakeNode {
	n := &fakeNode{id: idB}
	n.changed = sync.NewCond(&n.mu)
	return n
}

func (n *fakeNode) Position() (string, int64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.id, n.offset
}

func (n *fakeNode) Adopt(id string, offset int64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.id, n.offset = id, offset
	n.changed.Broadcast()
}

func (n *fakeNode) Rename(id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.id = id
	n.renames++
	n.changed.Broadcast()
}

func (n *fakeNode) setRole(replica bool) { n.roles = append(n.roles, replica) }

func (n *fakeNode) Empty() bool { return len(n.ran) == 0 }

func (n *fakeNode) Check(rdb io.Reader) error {
	data, err := io.ReadAll(rdb)
	if name, bad := strings.CutPrefix(string(data), "stream "); err == nil && bad {
		return fmt.Errorf("key %q is a stream", name)
	}
	return err
}

func (n *fakeNode) Preserve(context.Context, io.Reader) error { return nil }

func (n *fakeNode) Replace(rdb io.Reader, emptied func()) error {
	data, err := io.ReadAll(rdb)
	if err != nil {
		return err
	}
	emptied()
	if name, bad := strings.CutPrefix(string(data), "stream "); bad {
		return fmt.Errorf("key %q is a stream", name)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ran = []string{string(data)}
	return nil
}

func (n *fakeNode) NewApplier() Applier { return n }

func (n *fakeNode) Apply(args [][]byte, size int) []byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.recorder.Apply(args, size)
}

func (n *fakeNode) Record(changes []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.offset += int64(len(changes))
	n.changed.Broadcast()
}

// await waits until the node has reached the given offset in the history with
// the given id. It returns the commands that the node has run.
func (n *fakeNode) await(id string, offset int64) (ran string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for n.id != id || n.offset != offset {
		n.changed.Wait()
	}
	return strings.Join(n.ran, ", ")
}

// fakePrimary is the primary's end of a replica's connection.
type fakePrimary struct {
	t *testing.T
	net.Conn
	r *bufio.Reader
}

// expect reads the replica's next command and checks it. It skips
// acknowledgements.
func (p fakePrimary) expect(want string) {
	p.t.Helper()
	for {
		var args [][]byte
		var reader resp.CommandReader
		var buf []byte
		for size := 0; size == 0; {
			b, err := p.r.ReadByte()
			if err != nil {
				p.t.Errorf("waiting for %q: %v", want, err)
				return
			}
			buf = append(buf, b)
			if b != '\n' {
				continue
			}
			if args, size, err = reader.Next(buf, args[:0]); err != nil {
				p.t.Error(err)
				return
			}
		}
		got := string(bytes.Join(args, []byte(" ")))
		if got == want {
			return
		}
		if !strings.HasPrefix(got, "REPLCONF ACK") && got != "" {
			p.t.Errorf("the replica says %q, want %q", got, want)
			return
		}
	}
}

// greet answers all commands of the handshake. psync is the expected last
// command, and answer is the reply to it.
func (p fakePrimary) greet(psync, answer string) {
	p.t.Helper()
	for _, line := range [][2]string{{"PING", "+PONG"}, {"REPLCONF listening-port 7001", "+OK"},
		{"REPLCONF capa eof capa psync2", "+OK"}, {"REPLCONF version 9.0.0", "-ERR no such option"}, {psync, answer}} {
		p.expect(line[0])
		p.say(line[1] + "\r\n")
	}
}

func (p fakePrimary) say(text string) {
	if _, err := io.WriteString(p.Conn, text); err != nil {
		p.t.Errorf("sending %.50q: %v", text, err)
	}
}

// startReplica returns a Replica, and a channel with the primary's end of each
// connection that the replica opens.
func startReplica(t *testing.T, n *fakeNode, timeout time.Duration) (*Replica, <-chan fakePrimary) {
	arriving := make(chan fakePrimary)
	dir := t.TempDir()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	r := NewReplica(ReplicaConfig{History: n, Data: n, SetRole: n.setRole, Linked: func(bool) {}, Log: slog.New(slog.DiscardHandler),
		Pace: Pace{Retry: time.Millisecond, LongestRetry: 4 * time.Millisecond, Acknowledge: time.Millisecond},
		Settings: func() ReplicaSettings {
			return ReplicaSettings{SyncIntroduction: resp.SyncIntroduction{Port: 7001}, Timeout: timeout, Dir: dir}
		},
		Dial: func(ctx context.Context, _ string) (net.Conn, error) {
			ours, err := net.Dial("tcp", listener.Addr().String())
			if err != nil {
				return nil, err
			}
			theirs, err := listener.Accept()
			if err != nil {
				return nil, err
			}
			select {
			case arriving <- fakePrimary{t, theirs, bufio.NewReader(theirs)}:
				return ours, nil
			case <-ctx.Done():
				_ = theirs.Close()
				return ours, nil
			}
		},
	})
	t.Cleanup(func() { _ = r.Close() })
	return r, arriving
}

// TestReplicaGoesOnAfterEachCut interrupts a replica's connection in the middle
// of a transaction. After the first full sync, the replica must request only
// the missed changes.
func TestReplicaGoesOnAfterEachCut(t *testing.T) {
	n := newFakeNode()
	r, arriving := startReplica(t, n, time.Minute)
	if !r.Follow("a", 1) || r.Follow("a", 1) {
		t.Error("want Follow to return true for a new primary, and false when repeated")
	}
	p := <-arriving
	p.greet("PSYNC "+idB+" 1", "+FULLRESYNC "+idA+" 100")
	p.say("\n$4\r\nDATA")
	first, transaction := commands("SET a 1"), commands("MULTI", "INCR a", "EXEC")
	p.say(string(first) + string(transaction[:len(transaction)-3]))
	at := 100 + int64(len(first))
	if ran := n.await(idA, at); !strings.HasPrefix(ran, "DATA, SET a 1") {
		t.Errorf("the node ran %q; want it to start with DATA, SET a 1", ran)
	}
	p.expect(fmt.Sprintf("REPLCONF ACK %d", at))
	_ = p.Close()

	p = <-arriving
	p.greet(fmt.Sprintf("PSYNC %s %d", idA, at+1), "+CONTINUE "+idB)
	p.say(string(transaction))
	if ran := n.await(idB, at+int64(len(transaction))); !strings.HasSuffix(ran, "EXEC") {
		t.Errorf("the node ran %q; want it to end with EXEC", ran)
	}
	if up, following := r.Upstream(); !following || up.Phase != "connected" || up.Offset != at+int64(len(transaction)) {
		t.Errorf("Upstream() = %+v; want a connected link whose offset is the end of the transaction", up)
	}
	if n.renames != 1 {
		t.Errorf("the history was renamed %d times, want 1", n.renames)
	}
	if !r.Follow("", 0) || r.Follow("", 0) || r.read().host != "" || !slices.Equal(n.roles, []bool{true, false}) {
		t.Error("Follow with an empty host did not make the node a primary exactly once")
	}
	_ = p.Close()
}

// TestReplicaRefusesUnsupportedData sends a replica a key and a command that it
// does not support. The replica's error must name them. Each time, the replica
// must then request all data.
func TestReplicaRefusesUnsupportedData(t *testing.T) {
	n := newFakeNode()
	r, arriving := startReplica(t, n, time.Minute)
	r.Follow("a", 1)
	p := <-arriving
	p.greet("PSYNC "+idB+" 1", "+FULLRESYNC "+idA+" 100")
	p.say("$EOF:" + mark + "\r\nstream s" + mark)
	p = <-arriving
	if s := r.read(); !strings.Contains(s.fault, `key "s" is a stream`) {
		t.Errorf("got status %+v; want an error that names what the primary sent", s)
	}
	p.greet("PSYNC ? -1", "+FULLRESYNC "+idA+" 200")
	p.say("$4\r\nDATA" + string(commands("XADD s * a b")))
	p = <-arriving
	if s := r.read(); !strings.Contains(s.fault, `cannot run the primary's "XADD"`) {
		t.Errorf("got status %+v; want an error that names what the primary sent", s)
	}
	p.greet("PSYNC ? -1", "-LOADING the data")
	p = <-arriving
	if s := r.read(); !strings.Contains(s.fault, "-LOADING") {
		t.Errorf("got status %+v; want an error that names what the primary sent", s)
	}
	_ = p.Close()
}

// TestReplicaGivesUpASilentPrimary checks that a replica connects again if the
// primary sends nothing for too long. This must work in every phase of the
// connection.
func TestReplicaGivesUpASilentPrimary(t *testing.T) {
	const greeted = "+PONG\r\n+OK\r\n+OK\r\n+OK\r\n"
	for awaited, sent := range map[string]string{
		"PONG":               "",
		"the reply to PSYNC": greeted,
		"data":               greeted + "+FULLRESYNC " + idA + " 1\r\n$5\r\nDA",
		"commands":           greeted + "+FULLRESYNC " + idA + " 1\r\n$0\r\n",
	} {
		r, arriving := startReplica(t, newFakeNode(), 20*time.Millisecond)
		r.Follow("a", 1)
		p := <-arriving
		p.say(sent)
		next := <-arriving // the garbage collector would close a dropped connection, which changes the fault
		if s := r.read(); !strings.Contains(s.fault, "the primary has sent nothing for 20ms") {
			t.Errorf("waiting for %s: got status %+v; want a timeout error", awaited, s)
		}
		_ = p.Close()
		_ = next.Close()
	}
}

func TestPauseGrowsWithRefusals(t *testing.T) {
	for refusals, want := range map[int]time.Duration{0: time.Second, 1: 2 * time.Second, 5: 32 * time.Second, 6: time.Minute, 1e9: time.Minute} {
		if got := DefaultPace.pause(refusals); got != want {
			t.Errorf("pause(%d) = %v, want %v", refusals, got, want)
		}
	}
}
