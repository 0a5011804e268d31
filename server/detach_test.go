package server

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// longCommand returns the command TLARGE key, which reports so much work that
// the server must run it outside the event loops. The command sends its key on
// the begun channel, then blocks until it receives from the end channel.
func longCommand(begun chan<- string, end <-chan bool) command.Command {
	return command.Command{Name: "tlarge", Arity: 2, Flags: command.Write, First: 1, Last: 1, Step: 1,
		Work: func(c *command.Context) int { return 1 << 30 },
		Run: func(c *command.Context) {
			begun <- string(c.Args[1])
			<-end
			c.TableOf(c.Args[1]).Set(c.Args[1], store.Entry{Type: store.String, Value: []byte("large")})
			c.OK()
		}}
}

func startHeavy(t *testing.T, start starter, loops int) (s *Server, begun chan string, end chan bool) {
	begun, end = make(chan string, 8), make(chan bool)
	st := store.NewArena(slot.DefaultCount, loops)
	return start(t, loops, command.Config{Store: st, Commands: []command.Command{longCommand(begun, end)}}), begun, end
}

// largeWorkLeavesOthersAlone sends a long command in the middle of a pipeline.
// Until it ends, its slot must be locked, other slots must be served, even on
// the same loop, and the replies of its connection must keep their order.
func largeWorkLeavesOthersAlone(t *testing.T, start starter) {
	s, begun, end := startHeavy(t, start, 1)
	large, same, other := s.connect(t), s.connect(t), s.connect(t)
	large.send("SET {a}x 1\r\nTLARGE {a}y\r\nGET {a}y\r\nGET b\r\nINCR {a}x\r\n")
	if key := <-begun; key != "{a}y" {
		t.Fatalf("TLARGE began with the key %q, want {a}y", key)
	}
	same.send("GET {a}x\r\nGET {a}y\r\n")
	for round := range 100 {
		n := fmt.Sprint(round + 1)
		other.send("INCR b\r\nEXISTS c d\r\nEVAL \"return redis.call('GET', KEYS[1])\" 1 b\r\nMULTI\r\nGET c\r\nEXEC\r\n")
		if !other.expect(":"+n, ":0", fmt.Sprintf("$%d", len(n)), n, "+OK", "+QUEUED", "*1", "$-1") {
			t.FailNow()
		}
	}
	end <- true
	large.expect("+OK", "+OK", "$5", "large", "$3", "100", ":2")
	if line, err := same.in.ReadString('\n'); err != nil || line != "$1\r\n" {
		t.Fatalf("the other connection gets %q for a GET in the same slot (%v), want 1 byte", line, err)
	}
	if value, _ := same.in.ReadString('\n'); value != "1\r\n" && value != "2\r\n" { // either command may have run first
		t.Errorf("the other connection reads the value %q, want 1 or 2", value)
	}
	same.expect("$5", "large")
}

// largeWorkInTransactions checks that a transaction with a long command runs
// outside the event loops from its beginning to its end.
func largeWorkInTransactions(t *testing.T, start starter) {
	s, begun, end := startHeavy(t, start, 1)
	large, other := s.connect(t), s.connect(t)
	large.send("MULTI\r\nINCR {a}n\r\nTLARGE {a}y\r\nINCR {a}n\r\nEXEC\r\nGET {a}n\r\n")
	<-begun
	other.send("PING\r\nINCR b\r\n")
	other.expect("+PONG", ":1")
	end <- true
	large.expect("+OK", "+QUEUED", "+QUEUED", "+QUEUED", "*3", ":1", "+OK", ":2", "$1", "2")
}

// largeWorkInScripts checks that a script moves from its event loop to another
// goroutine before it runs a long command.
func largeWorkInScripts(t *testing.T, start starter) {
	s, begun, end := startHeavy(t, start, 1)
	large, other := s.connect(t), s.connect(t)
	large.send("EVAL \"redis.call('TLARGE', KEYS[1]) return redis.call('GET', KEYS[1])\" 1 {a}y\r\nPING\r\n")
	<-begun
	other.send("PING\r\nINCR b\r\n")
	other.expect("+PONG", ":1")
	end <- true
	large.expect("$5", "large", "+PONG")
}

// largeWorkWakes runs a long command outside the event loops. The command must
// invalidate watched keys and serve a blocked client.
func largeWorkWakes(t *testing.T, start starter) {
	s, begun, end := startHeavy(t, start, 2)
	watching, large, blocked := s.connect(t), s.connect(t), s.connect(t)
	watching.send("WATCH {a}y\r\nGET {a}y\r\n")
	watching.expect("+OK", "$-1")
	large.send("TLARGE {a}y\r\nPING\r\n")
	<-begun
	watching.send("MULTI\r\nINCR {a}n\r\nEXEC\r\n")
	blocked.send("BLPOP {a}list 0\r\n")
	large.send("RPUSH {a}list v\r\n")
	end <- true
	large.expect("+OK", "+PONG", ":1")
	watching.expect("+OK", "+QUEUED", "*-1")
	blocked.expect("*2", "$7", "{a}list", "$1", "v")
}

// clientLeavesDuringLargeWork closes the connection during a long command. The
// command must still finish, and its slot must be free afterwards.
func clientLeavesDuringLargeWork(t *testing.T, start starter) {
	s, begun, end := startHeavy(t, start, 1)
	for _, disconnect := range []func(large, other *testClient, id string){
		func(large, _ *testClient, _ string) { large.conn.Close() },
		func(_, other *testClient, id string) { // by id: connections of earlier clients may still exist
			other.send("CLIENT KILL ID " + id + "\r\n")
			other.expect(":1")
		},
	} {
		large, other := s.connect(t), s.connect(t)
		id := strings.TrimPrefix(large.ask("CLIENT ID", 1)[0], ":")
		large.send("DEL {a}y\r\nTLARGE {a}y\r\nSET {a}y not\r\n")
		<-begun
		disconnect(large, other, id)
		other.send("PING\r\nGET {a}y\r\nDEL {a}y\r\n")
		other.expect("+PONG")
		end <- true
		other.expect("$5", "large", ":1")
		other.conn.Close()
	}
}

// manyWatchedKeys watches more keys than an event loop handles at once.
func manyWatchedKeys(t *testing.T, start starter) {
	s := start(t, 1, command.Config{})
	const keys = 20_000
	watch := []string{"WATCH"}
	for i := range keys {
		watch = append(watch, fmt.Sprintf("k%d", i))
	}
	many := string(resp.AppendCommand(nil, watch...))
	a, b := s.connect(t), s.connect(t)
	a.send(many)
	if !a.expect("+OK") {
		t.FailNow()
	}
	b.send(fmt.Sprintf("SET k%d v\r\n", keys-1))
	b.expect("+OK")
	a.send("MULTI\r\nPING\r\nEXEC\r\n" + many + "MULTI\r\nPING\r\nEXEC\r\nWATCH x\r\nUNWATCH\r\n")
	a.expect("+OK", "+QUEUED", "*-1", "+OK", "+OK", "+QUEUED", "*1", "+PONG", "+OK", "+OK")
}
