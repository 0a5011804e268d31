package server

import (
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
)

// changeCommand returns a command that adds a change to the journal and replies
// with the journal's end.
func changeCommand(log *journal.Log, name string, flags command.Flags) command.Command {
	return command.Command{Name: name, Arity: 1, Flags: command.Write | flags,
		Run: func(c *command.Context) { c.Int(log.Append([]byte("change"))) }}
}

// changesPassBeforeReplies makes changes with several clients, on and off the
// event loops. Each change must be passed on before its client gets the reply.
func changesPassBeforeReplies(t *testing.T, start starter) {
	log := journal.New(0, 0)
	var passed, calls atomic.Int64
	s := start(t, 2, command.Config{
		Journal: log,
		BeforeReplies: func() error {
			calls.Add(1)
			for end, before := log.End(), passed.Load(); end > before && !passed.CompareAndSwap(before, end); before = passed.Load() {
			}
			return nil
		},
		Commands: []command.Command{changeCommand(log, "tchange", 0), changeCommand(log, "tslow", command.OffLoop)},
	})
	s.activate(2)
	var working sync.WaitGroup
	for i := range 4 {
		c := s.connect(t)
		name := []string{"TCHANGE", "TSLOW"}[i%2]
		working.Go(func() {
			for range 200 {
				c.send(name + "\r\n")
				line, err := c.in.ReadString('\n')
				if err != nil || line[0] != ':' {
					t.Errorf("%s: %q (%v)", name, line, err)
					return
				}
				if end, _ := strconv.ParseInt(line[1:len(line)-2], 10, 64); passed.Load() < end {
					t.Errorf("%s was answered after only %d of %d journal bytes had been passed on", name, passed.Load(), end)
				}
			}
		})
	}
	working.Wait()

	before := calls.Load()
	c := s.connect(t)
	for i := range 100 {
		c.send(fmt.Sprintf("SET k %d\r\n", i))
		c.expect("+OK")
	}
	if after := calls.Load(); after > before+2 { // each loop may make one late call for earlier changes
		t.Errorf("BeforeReplies was called %d times although the journal did not grow", after-before)
	}
	log.Append([]byte("change")) // a change that no command made
	s.PassChanges()
	for range 2 { // when a loop serves the second call, it has finished the round of the first
		s.EachClient(func(*command.Client) bool { return false })
	}
	if passed.Load() != log.End() {
		t.Errorf("after PassChanges, %d journal bytes were passed on, want %d", passed.Load(), log.End())
	}
}

// TestReadersWaitOnlyForWhatTheyRead holds up one loop while it stores a change.
// Another loop must answer reads of other keys meanwhile, but must not show the
// changed key before the change is stored.
func TestReadersWaitOnlyForWhatTheyRead(t *testing.T) {
	var holding atomic.Bool
	entered, release := make(chan struct{}, 2), make(chan struct{})
	s := startServer(t, 2, command.Config{
		Journal: journal.New(0, 0),
		Attach:  func(d *command.Dispatcher) { d.RecordChanges(true); d.ReadJournal(true) },
		BeforeReplies: func() error {
			if holding.Load() {
				entered <- struct{}{}
				<-release
			}
			return nil
		},
	})
	s.activate(2)
	writer, reader := s.connect(t), s.connect(t)
	const getOther = "*2\r\n$3\r\nGET\r\n$5\r\nother\r\n"
	for _, c := range []*testClient{writer, reader} {
		c.send("SET other 1\r\n" + getOther)
		c.expect("+OK", "$1", "1")
	}
	holding.Store(true)
	writer.send("*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$1\r\n2\r\n")
	<-entered
	for range 2 {
		reader.send(getOther + "STRLEN other\r\n")
		reader.expect("$1", "1", ":1")
	}
	reader.send("*2\r\n$3\r\nGET\r\n$3\r\nkey\r\n")
	select {
	case <-entered:
	case <-time.After(testkit.Timeout):
		t.Error("the changed key was read without waiting for the change to be stored")
	}
	holding.Store(false)
	close(release)
	writer.expect("+OK")
	reader.expect("$1", "2")
}
