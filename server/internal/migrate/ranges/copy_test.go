package ranges

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// copying is a source that copies one slot. It is also the store's Host, and so
// sees every step.
type copying struct {
	store.Host
	source  *source
	sent    []byte // all that the outbox has received
	steps   []int  // bytes that each step has added to the outbox
	waiting func() // plays what happens while a step waits for its slot; may be nil
	between func() // plays the clients that run after a step; may be nil
}

const copiedSlot = slot.Slot(1)

// newCopying returns a source whose slot has values of the given sizes. Their
// keys are "key:0" and so on.
func newCopying(t *testing.T, bytesPerSecond *int64, sizes ...int) *copying {
	st := store.NewArena(slot.MinCount, 1)
	table := st.Lock(copiedSlot, 0)
	for i, size := range sizes {
		table.Set(fmt.Appendf(nil, "key:%d", i), store.Entry{Type: store.String, Value: make([]byte, size)})
	}
	st.Unlock(copiedSlot)
	m := New(Config{Store: st, Log: slog.New(slog.DiscardHandler),
		WaitingLimit: func() int64 { return 4 * pieceBytes }, RateLimit: func() int64 { return *bytesPerSecond }})
	t.Cleanup(func() { _ = m.Close() })
	c := &copying{source: newSource(m, command.SlotOrder{Ranges: []slot.Range{{First: copiedSlot, Last: copiedSlot}}})}
	st.SetHost(c)
	return c
}

func (c *copying) Background(_ slot.Slot, step func()) {
	if c.waiting != nil {
		c.waiting()
	}
	c.drain()
	step()
	c.steps = append(c.steps, c.drain())
	if c.between != nil {
		c.between()
	}
}

// drain empties the outbox, and returns the number of bytes that it held.
func (c *copying) drain() int {
	out := c.source.out
	text := slices.Concat(out.pieces...)
	c.sent = append(c.sent, text...)
	out.pieces = nil
	out.waiting = 0
	out.exempt = 0
	return len(text)
}

// change passes on a command whose arguments are all keys.
func (c *copying) change(words ...string) {
	text := resp.AppendCommand(nil, words...)
	switch m := c.source.moves; m.Wants(copiedSlot) {
	case command.ByKeys:
		m.Touched(copiedSlot, bytes.Fields([]byte(strings.Join(words[1:], " "))), text)
	case command.AllChanges:
		m.Changed(copiedSlot, text)
	case command.NoChanges:
	}
}

// copies returns how often the value of a key was sent.
func (c *copying) copies(key string) int {
	return bytes.Count(c.sent, resp.AppendBulk(resp.AppendBulk(nil, "SET"), key))
}

const bigBytes = 5 * pieceBytes

// TestStepsAreShort copies values of very different sizes. Only a big value may
// exceed the size of a step, and it must not count as a target that is too slow.
func TestStepsAreShort(t *testing.T) {
	sizes := slices.Concat([]int{bigBytes}, slices.Repeat([]int{50_000}, 40), slices.Repeat([]int{10}, 10_000))
	c := newCopying(t, new(int64), sizes...)
	c.source.copy()
	slices.Sort(c.steps)
	if n := len(c.steps); c.steps[n-2] > pieceBytes || c.steps[n-1] > bigBytes+100 {
		t.Errorf("the largest steps have %v bytes, want at most %d, and one for the big value alone", c.steps[n-2:], pieceBytes)
	}
	if keys := c.source.keys.Load(); keys != int64(len(sizes)) {
		t.Errorf("%d keys were copied, want %d", keys, len(sizes))
	}
	if _, full := c.source.out.size(); full {
		t.Error("the big value counts towards the limit on waiting changes")
	}
}

// TestLateStepLeavesTheSlotAlone ends a migration while its first step waits. If the
// step claimed the slot's changes, a later migration of that slot would miss them.
func TestLateStepLeavesTheSlotAlone(t *testing.T) {
	c := newCopying(t, new(int64), 10)
	c.waiting = c.source.end
	c.source.copy()
	if wants := c.source.moves.Wants(copiedSlot); wants != command.NoChanges || !slices.Equal(c.steps, []int{0}) {
		t.Errorf("the migration asks for changes (%v), and its steps sent %v bytes; want none, and one empty step", wants, c.steps)
	}
}

// TestBusyKeysAreCopiedOnce changes big keys after every step.
func TestBusyKeysAreCopiedOnce(t *testing.T) {
	c := newCopying(t, new(int64), bigBytes, bigBytes)
	c.between = func() {
		c.change("PERSIST", "key:0")
		c.change("PERSIST", "key:1")
	}
	c.source.copy()
	c.drain()
	for _, key := range []string{"key:0", "key:1"} {
		copied := bytes.Index(c.sent, resp.AppendBulk(nil, key))
		changed := bytes.Index(c.sent, resp.AppendCommand(nil, "PERSIST", key))
		if c.copies(key) != 1 || changed < copied {
			t.Errorf("%s was copied %d times, first at byte %d; its first change is at byte %d", key, c.copies(key), copied, changed)
		}
	}
}

// TestCopyEndsThoughKeysReturn uses two big keys in one command after every
// step, which puts the key that was just copied back into the backlog.
func TestCopyEndsThoughKeysReturn(t *testing.T) {
	c := newCopying(t, new(int64), bigBytes, bigBytes)
	c.between = func() { c.change("RPOPLPUSH", "key:0", "key:1") }
	c.source.copy()
	if n := c.copies("key:0"); n < 2 || n > 2*patientPasses || bytes.Contains(c.sent, []byte("RPOPLPUSH")) {
		t.Errorf("a key was copied %d times, or a command was sent before both of its keys", n)
	}
}

// TestExpiredKeysAreCopied checks a key that has expired by the copier's clock.
// An event loop that read the clock earlier may still extend its life.
func TestExpiredKeysAreCopied(t *testing.T) {
	c := newCopying(t, new(int64), 1)
	st := c.source.moves.config.Store
	st.Lock(copiedSlot, 0).SetExpiry([]byte("key:0"), 1)
	st.Unlock(copiedSlot)
	c.source.copy()
	if c.copies("key:0") != 1 {
		t.Errorf("the target has received %q", c.sent)
	}
}

func TestRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rate := int64(100_000)
		c := newCopying(t, &rate, slices.Repeat([]int{1000}, 1000)...)
		began := time.Now()
		c.source.copy()
		want := time.Duration(c.source.bytes.Load()) * time.Second / time.Duration(rate)
		if took := time.Since(began); took > want || took < want-2*maxCredit {
			t.Errorf("the copy took %v, want %v", took, want)
		}

		p := &c.source.moves.pace
		pause := func(ctx context.Context) time.Duration {
			began := time.Now()
			p.spend(1 << 30)
			p.wait(ctx)
			return time.Since(began).Round(paceCheck)
		}
		if got := pause(t.Context()); got != maxDebt {
			t.Errorf("the pause after a huge value is %v, want %v", got, maxDebt)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if got := pause(ctx); got != time.Second {
			t.Errorf("a migration that was cancelled after 1s has paused for %v", got)
		}
		time.AfterFunc(time.Second-paceCheck/2, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			rate = 0
		})
		if got := pause(t.Context()); got != time.Second {
			t.Errorf("the limit was lifted within 1s, but the pause lasted %v", got)
		}
	})
}
