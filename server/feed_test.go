package server

import (
	"bytes"
	"fmt"
	"io"
	"sync"
	"testing"

	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
)

// feeder makes every client that sends PSYNC a replica. The replica receives
// all later changes of the journal.
type feeder struct{ log *journal.Log }

func (f feeder) Sync(command.Replica, string, int64) command.Feed {
	return &journalFeed{log: f.log, changes: f.log.ReadOn()}
}
func (feeder) Acknowledged(int64) int          { return 0 }
func (feeder) AskReplicas()                    {}
func (feeder) ResetStats()                     {}
func (feeder) State() command.ReplicationState { return command.ReplicationState{} }

type journalFeed struct {
	log     *journal.Log
	changes *journal.Reader
}

func (f *journalFeed) Next() ([]byte, bool) { return f.changes.Next(), false }
func (f *journalFeed) Behind() int64        { return f.log.End() - f.changes.Offset() }
func (f *journalFeed) Acknowledge(int64)    {}
func (f *journalFeed) Leave()               {}

// writeCommand returns a command that appends its argument to the journal.
func writeCommand(log *journal.Log) command.Command {
	return command.Command{Name: "twrite", Arity: 2, Flags: command.Write,
		Run: func(c *command.Context) { c.Int(log.Append(c.Args[1])) }}
}

// follow connects a client, and returns it when it has become a replica.
func (s *Server) follow(t *testing.T) *testClient {
	t.Helper()
	c := s.connect(t)
	before := s.replicas.Load()
	c.send("PSYNC ? -1\r\n")
	for s.replicas.Load() == before {
		s.EachClient(func(*command.Client) bool { return false })
	}
	return c
}

// replicasGetEveryChange makes changes with clients of several loops. The
// replicas of every loop must get all changes in the same order.
func replicasGetEveryChange(t *testing.T, start starter) {
	log := journal.New(0, 1<<30)
	s := start(t, 3, command.Config{Journal: log, Replication: feeder{log}, Commands: []command.Command{writeCommand(log)}})
	s.activate(3)
	const writers, each = 6, 300
	var replicas []*testClient
	for range 4 {
		replicas = append(replicas, s.follow(t))
	}
	alone := s.connect(t)
	for range 100 { // this times out unless each change wakes the loops
		alone.send("TWRITE .\r\n")
		if _, err := alone.in.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
		for i, r := range replicas {
			if b, err := r.in.ReadByte(); err != nil || b != '.' {
				t.Fatalf("replica %d read %q, %v; want '.'", i, b, err)
			}
		}
	}
	var working sync.WaitGroup
	for i := range writers {
		c := s.connect(t)
		working.Go(func() {
			for n := range each {
				c.send(fmt.Sprintf("TWRITE <%d:%d>\r\n", i, n))
				if _, err := c.in.ReadString('\n'); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	working.Wait()
	log.Append(bytes.Repeat([]byte("x"), 1<<20)) // a change that no command made
	s.PassChanges()
	all, _ := log.ReadFrom(100)
	var want []byte
	for p := all.Next(); len(p) > 0; p = all.Next() {
		want = append(want, p...)
	}
	for i, r := range replicas {
		got := make([]byte, len(want))
		if _, err := io.ReadFull(r.in, got); err != nil {
			t.Errorf("replica %d: %v", i, err)
		} else if !bytes.Equal(got, want) {
			t.Errorf("replica %d received bytes that differ from the journal", i)
		}
	}
}

// uselessReplicasAreClosed checks that two replicas are disconnected: one that
// does not read, and one that sends a command that produces a reply.
func uselessReplicasAreClosed(t *testing.T, start starter) {
	log := journal.New(0, 0)
	s := start(t, 1, command.Config{Journal: log, Replication: feeder{log}, Commands: []command.Command{writeCommand(log)}})
	writer := s.connect(t)
	writer.send("CONFIG SET client-output-buffer-limit \"replica 1mb 0 0\"\r\n")
	writer.expect("+OK")
	s.follow(t)
	change := "TWRITE " + string(bytes.Repeat([]byte("x"), 30_000)) + "\r\n"
	for s.outputLimitHits.Load() == 0 {
		writer.send(change)
		if _, err := writer.in.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	for _, asked := range []string{"GET k", "NOSUCH", "REPLCONF what 1"} {
		replica := s.follow(t)
		replica.send("REPLCONF ACK 1\r\n" + asked + "\r\n")
		if rest, err := io.ReadAll(replica.in); err != nil || len(rest) > 0 {
			t.Errorf("a replica that sends %s gets %q (%v), want a closed connection", asked, rest, err)
		}
	}
	writer.send("CLIENT KILL TYPE replica\r\n")
	writer.expect(":0")
	last := s.follow(t)
	writer.send("CLIENT KILL TYPE replica\r\n")
	writer.expect(":1")
	if rest, err := io.ReadAll(last.in); err != nil || len(rest) > 0 {
		t.Errorf("the killed replica gets %q (%v), want a closed connection", rest, err)
	}
	if n := s.replicas.Load(); n != 0 {
		t.Errorf("the server counts %d replicas, want 0", n)
	}
}
