package command

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/internal/journal"
)

// another returns the context of a second client.
func (b *testContext) another() *testContext {
	x := b.NewContext(b.NewStats())
	x.Client = &Client{ID: 2, Proto: 2, Authenticated: true, Resume: func() {}}
	x.NowMillis = b.NowMillis
	return &testContext{b.t, x}
}

// expectAtEnd works like expect, for a command that may leave the event loop.
func (b *testContext) expectAtEnd(line, want string) {
	b.t.Helper()
	if b.runToEnd(line); string(b.Out) != want {
		b.t.Errorf("%s: %q, want %q", line, b.Out, want)
	}
}

// gate is a command that writes to its key's slot until the test opens it.
type gate struct{ reached, open chan struct{} }

func newGate() gate { return gate{make(chan struct{}, 1), make(chan struct{})} }

func (g gate) command() Command {
	return Command{Name: "gate", Arity: 2, Flags: Write, First: 1, Run: func(c *Context) {
		g.reached <- struct{}{}
		<-g.open
		c.OK()
	}}
}

// begin runs a command on another goroutine. The channel is closed when the
// command has ended.
func (b *testContext) begin(line string) <-chan struct{} {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		b.runToEnd(line)
	}()
	return ended
}

func TestLockOrderIsAsserted(t *testing.T) {
	for rule, breakRule := range map[string]func(c *Context){
		"an event loop waits for a slot":        func(c *Context) { c.detached = false; c.lockDetached(1, false, true) },
		"an event loop waits for further slots": func(c *Context) { c.detached = false; c.lockMore(nil) },
		"without the roaming lock":              func(c *Context) { c.lockDetached(1, true, true) },
		"waits for the roaming lock while":      func(c *Context) { c.scripting.roaming.lock(c, true) },
		"waits for a pause or a migration":      func(c *Context) { c.await(nil) },
		"that it does not hold":                 func(c *Context) { c.scripting.roaming.unlock(c) },
	} {
		c := newTestContext(t, nil).Context
		c.detached = true
		c.slots = []lockedSlot{{slot: 2}}
		c.holdSlots()
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, rule) {
					t.Errorf("the panic is %q, want one with %q", got, rule)
				}
			}()
			breakRule(c)
		}()
	}
}

// TestUndeclaredWritesAreAwaited checks that a read of a slot depends on the last
// write of a script that has not declared the slot.
func TestUndeclaredWritesAreAwaited(t *testing.T) {
	const write = `EVAL "return redis.call('incr', ARGV[1])" 1 declared other`
	for _, lines := range [][]string{{write}, {"MULTI", write, "EXEC"}} {
		b := newTestContext(t, nil)
		log := journal.New(0, 0)
		b.Journal = log
		b.RecordChanges(true)
		b.ReadJournal(true)
		for _, line := range lines {
			b.runToEnd(line)
		}
		if got := b.changedAt[slot.DefaultCount.Of([]byte("other"))].Load(); got == 0 || got != log.End() {
			t.Errorf("%q: the slot has last changed at offset %d, want %d", lines, got, log.End())
		}
	}
}

// TestScriptIsNotCutOff runs new scripts that write, and then need more slots.
func TestScriptIsNotCutOff(t *testing.T) {
	b := newTestContext(t, nil)
	holder := b.another().Context
	b.scripting.roaming.tryLock(holder)
	b.expectAtEnd(`EVAL "redis.call('incr', KEYS[1]) return redis.call('incr', 'b')" 1 a`, ":1\r\n")
	b.scripting.roaming.unlock(holder)

	b.expectAtEnd(`EVAL "redis.call('incr', KEYS[1]) return redis.call('db' .. 'size')" 1 a`, ":2\r\n")
	if b.alert.Load()&alertOccupied != 0 || b.occupied.all.Load() != 0 {
		t.Error("slots are still occupied after a script has locked all of them one by one")
	}
}

// TestTransactionLocksScriptsSlots checks that a transaction with a script does not
// wait for a slot that it does not use.
func TestTransactionLocksScriptsSlots(t *testing.T) {
	b := newTestContext(t, nil)
	unused := slot.DefaultCount.Of([]byte("unused"))
	b.Store.Lock(unused, 0)
	defer b.Store.Unlock(unused)
	b.run("MULTI")
	b.run(`EVAL "redis.call('incr', KEYS[1]) return redis.call('incr', 'b')" 1 a`)
	b.expectAtEnd("EXEC", "*1\r\n:1\r\n")
	b.expect("MGET a b", "*2\r\n$1\r\n1\r\n$1\r\n1\r\n")
}

func TestPauseWaitsForRunningWrites(t *testing.T) {
	g := newGate()
	b := newTestContext(t, nil, g.command())
	written := b.another().begin("GATE k")
	<-g.reached
	paused := b.begin("CLIENT PAUSE 100000 WRITE")
	testkit.Until(t, "writes are delayed", func() bool { return b.alert.Load()&alertPaused != 0 })
	if outcome := b.another().run("INCR other"); outcome != Parked {
		t.Errorf("a new write has the outcome %d, want it parked", outcome)
	}
	select {
	case <-paused:
		t.Error("CLIENT PAUSE has answered while a write is running")
	default:
	}
	close(g.open)
	<-written
	<-paused
}

// TestPauseDelaysAdmittedWrites pauses after commands were admitted, but before
// they begin off the event loop.
func TestPauseDelaysAdmittedWrites(t *testing.T) {
	for _, line := range []string{"FLUSHALL", "SORT l BY w* STORE k", `EVAL "redis.call('dbsize') redis.call('del', 'l')" 0`} {
		b := newTestContext(t, nil)
		b.run("RPUSH l 1")
		writer := b.another()
		if outcome := writer.run(line); outcome != Detached {
			t.Fatalf("%s has the outcome %d, want it detached", line, outcome)
		}
		b.expectAtEnd("CLIENT PAUSE 100000 WRITE", "+OK\r\n")
		before := b.Changes()
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			writer.RunDetached()
		}()
		testkit.Until(t, line+" waits or has written", func() bool {
			b.paused.mu.Lock()
			defer b.paused.mu.Unlock()
			return len(b.paused.waiting) > 0 || b.Changes() != before
		})
		if b.Changes() != before {
			t.Errorf("%s has written during the pause", line)
		}
		b.expect("CLIENT UNPAUSE", "+OK\r\n")
		<-ended
		if b.Changes() == before {
			t.Errorf("%s has not written after the pause", line)
		}
	}
}

// TestTimeIsReadAfterWaiting lets a command arrive long before it gets its slots.
func TestTimeIsReadAfterWaiting(t *testing.T) {
	b := newTestContext(t, nil)
	b.run("SET old v PX 500")
	b.Config.NowMillis = func() int64 { return 2_000_000 }
	b.NowMicros = func() int64 { return 2_000_000_123 }
	b.expectAtEnd(`EVAL "redis.call('dbsize') redis.call('set', 'k', 1, 'px', 500) `+
		`return {redis.call('pexpiretime', 'k'), redis.call('exists', 'old')}" 0`, "*2\r\n:2000500\r\n:0\r\n")
	b.expect("TIME", "*2\r\n$4\r\n2000\r\n$3\r\n123\r\n")
}

// TestScriptsAreResumedInTurns parks many scripts at one slot.
func TestScriptsAreResumedInTurns(t *testing.T) {
	const clients = 10
	b := newTestContext(t, nil)
	one := []lockedSlot{{slot: slot.Of([]byte("k"))}}
	b.occupy(one)
	b.Store.Lock(one[0].slot, 0)
	resumed := make(chan struct{}, clients)
	for range clients {
		x := b.another()
		x.Client.Resume = func() { resumed <- struct{}{} }
		if outcome := x.run(`EVAL "return 1" 1 k`); outcome != Parked {
			t.Fatalf("the outcome is %d, want the script parked", outcome)
		}
	}
	b.Store.Unlock(one[0].slot)
	b.occupied.scripts.timer = time.AfterFunc(testkit.Timeout, func() {}) // the turn never times out
	b.vacate(one)
	if len(resumed) != scriptsPerTurn {
		t.Errorf("%d clients were resumed at first, want %d", len(resumed), scriptsPerTurn)
	}
	b.occupied.scripts.timer = nil
	b.occupy(one)
	b.vacate(one)
	testkit.Until(t, "all clients are resumed, although none runs its script", func() bool { return len(resumed) == clients })
}
