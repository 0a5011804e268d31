package goredis

import (
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis/redistest"
)

// hangUpAt serves until the returned function is called, which returns the number of
// SETs that were read. It closes a connection once it has read a command there.
func hangUpAt(t *testing.T, command string) (addr string, end func() (sets int)) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	sets := 0
	serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			buffer := make([]byte, 4096)
			for n, err := conn.Read(buffer); err == nil; n, err = conn.Read(buffer) {
				text := strings.ToUpper(string(buffer[:n]))
				sets += strings.Count(text, "\nSET\r")
				if strings.Contains(text, "\n"+command+"\r") {
					break
				}
				_, _ = conn.Write(resp.AppendError(nil, "ERR unknown command"))
			}
			conn.Close()
		}
	})
	return listener.Addr().String(), func() int {
		listener.Close()
		serving.Wait()
		return sets
	}
}

// go-redis repeats a command three times if its connection is lost. Each write may
// have been run, but nothing is written after a handshake that failed.
func TestWritesEqualWhatTheServerRead(t *testing.T) {
	for _, c := range []struct {
		hangUp   string
		pipeline int
		writes   int // of each request
		status   request.Status
	}{
		{"SET", 1, 4, request.Unknown},
		{"SET", 3, 4, request.Unknown},
		{"HELLO", 1, 0, request.Failed},
		{"HELLO", 3, 0, request.Failed},
	} {
		addr, end := hangUpAt(t, c.hangUp)
		d, err := New(targets.Access{Addrs: []string{addr}}, nil, Options{Protocol: 2, Library: map[string]any{"DisableIdentity": true}})
		if err != nil {
			t.Fatal(err)
		}
		b := &outcomeLog{}
		_, err = d.Run(testkit.Context(t), closed(1, c.pipeline, int64(c.pipeline), func(uint64) []string { return []string{"SET", "k", "v"} }, b))
		d.Close()
		if sets := end(); err != nil || len(b.seen) != c.pipeline || sets != c.pipeline*c.writes {
			t.Errorf("%+v: %d outcomes and error %v, and the server read %d SETs", c, len(b.seen), err, sets)
		}
		for _, r := range b.seen {
			if r.Status != c.status || int(r.Sent) != c.writes || (r.Written != 0) != (c.writes > 0) {
				t.Errorf("%+v: got %+v", c, r.Outcome)
			}
		}
	}
}

// go-redis finds a command's slot only if its key is a plain argument, also the last one.
// It takes no channel for a key.
func TestEachCommandIsWrittenOnceToItsOwner(t *testing.T) {
	c := redistest.Launch(t, 3)
	ctx := testkit.Context(t)
	d := driver(t, c, Options{})
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	commands := func(i uint64) []string {
		if i%3 == 0 {
			return []string{"PUBLISH", fmt.Sprint("k", i), "news"}
		}
		return []string{"INCR", fmt.Sprint("k", i*i%29)}
	}
	want := make([]int, len(topology.Nodes))
	for _, pipeline := range []int{1, 7} {
		b := &outcomeLog{}
		if _, err := d.Run(ctx, closed(2, pipeline, 84, commands, b)); err != nil {
			t.Fatal(err)
		}
		b.checkTimes(t)
		for _, r := range b.seen {
			if r.Status != request.OK || r.Sent != 1 || r.Redirected() || r.Written < r.Taken || int(r.Node) != topology.Owner(r.Slot) {
				t.Fatalf("pipeline %d: got %+v; want one write to node %d, and a reply", pipeline, r.Outcome, topology.Owner(r.Slot))
			}
			if r.Seq%3 != 0 {
				want[r.Node]++
			}
		}
	}
	for node, calls := range want {
		if stats, err := c.Command(ctx, node, "INFO", "commandstats"); !strings.Contains(stats, fmt.Sprintf("cmdstat_incr:calls=%d,", calls)) {
			t.Errorf("node %d: the driver counted %d INCRs, and the server says %q, %v", node, calls, stats, err)
		}
	}
}

// transaction is a source of one transaction on a key, again and again.
type transaction string

func (key transaction) Next(r *request.Request) bool {
	r.Frame = resp.AppendCommand(r.Frame[:0], "MULTI")
	r.Frame = resp.AppendCommand(r.Frame, "INCR", string(key))
	r.KeyAt, r.KeyLen = len(r.Frame)-len(key)-2, len(key)
	r.Frame = resp.AppendCommand(r.Frame, "EXPIRE", string(key), "3600")
	r.Frame = resp.AppendCommand(r.Frame, "EXEC")
	r.Slot, r.Write, r.Form = slot.Of([]byte(key)), true, &request.Form{Answers: 4}
	return true
}

func TestARedirectedTransactionCountsOnce(t *testing.T) {
	c := redistest.Launch(t, 2)
	ctx := testkit.Context(t)
	d := driver(t, c, Options{})
	send := func() request.Outcome {
		b := &outcomeLog{}
		load := closed(1, 1, 1, nil, b)
		load.Streams[0].Source = transaction("k")
		if _, err := d.Run(ctx, load); err != nil || len(b.seen) != 1 {
			t.Fatal(b.seen, err)
		}
		return b.seen[0].Outcome
	}
	first := send()
	if first.Status != request.OK || first.Sent != 1 || first.Redirected() {
		t.Fatalf("before the move: got %+v, want one write and no redirect", first)
	}
	move := targets.Move{Slot: slot.Of([]byte("k")), From: int(first.Node), To: 1 - int(first.Node)}
	if _, err := c.Migrate(ctx, []targets.Move{move}, targets.Migration{}); err != nil {
		t.Fatal(err)
	}
	if got := send(); got.Status != request.OK || got.Sent != 2 || got.Moved != 1 || got.Ask != 0 || int(got.Node) != move.To {
		t.Errorf("after the move: got %+v, want two writes and one MOVED", got)
	}
}
