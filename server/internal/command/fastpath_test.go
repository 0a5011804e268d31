package command

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// runFast runs a command on the fast path if possible, and otherwise with
// Run. It reports whether the fast path was used.
func (b *testContext) runFast(args ...string) (fast bool) {
	b.t.Helper()
	text := resp.AppendCommand(nil, args...)
	gets, sets := b.FastPathOpen()
	key, valueAt, size := resp.PlainCommand(text)
	b.Out = b.Out[:0]
	if size > 0 && b.Client.MayUseFastPath() && (valueAt == 0 && gets || valueAt > 0 && sets) {
		hint := store.Hint{Slot: b.Store.Count().Of(key), Key: key, FastPath: true}
		if valueAt == 0 {
			b.Out, fast = b.FastGet(b.Client, &hint, text, b.Out)
		} else {
			b.Out, fast = b.FastSet(b.Client, &hint, text[valueAt:size-2], text, b.Out)
		}
	}
	if !fast {
		b.runText(text)
	}
	return fast
}

func (b *testContext) runText(text []byte) {
	b.t.Helper()
	args, _, err := new(resp.CommandReader).Next(text, nil)
	if err != nil {
		b.t.Fatalf("%q: %v", text, err)
	}
	b.Args, b.Text = args, text
	prepared := b.Prepare(args)
	switch outcome := b.Run(prepared, len(text)); outcome {
	case Done:
	case Detached: // the transaction is too large for the event loop
		b.runText(resp.AppendCommand(nil, "DISCARD"))
	default:
		b.t.Errorf("%q: unexpected outcome %d", text, outcome)
	}
}

// TestFastCommandsAreLikeOthers runs the same random commands on two nodes.
// Only one of them uses the fast path for GET and SET. Replies, statistics and
// the per-slot counters must be equal.
func TestFastCommandsAreLikeOthers(t *testing.T) {
	elsewhere := scriptedRouter{slot.DefaultCount.Of([]byte("k7")): {Kind: topology.Moved, Addr: "other:1"}}
	for name, router := range map[string]Router{"standalone": nil, "cluster": elsewhere} {
		t.Run(name, func(t *testing.T) {
			one, other := newTestContext(t, router), newTestContext(t, router)
			rnd, fast := rand.New(rand.NewPCG(11, 12)), 0
			lengths := []int{0, 1, 9, 10, 99, 100, 101, 245, 253, 254, 999, 1000, 1017, 5000, 20_000, 70_000}
			for i := range 6000 {
				key := fmt.Sprint("k", rnd.IntN(60))
				value := strings.Repeat(string(rune('a'+i%26)), lengths[rnd.IntN(len(lengths))])
				args := []string{"GET", key}
				switch what := rnd.IntN(100); {
				case what < 45:
					args = []string{"set", key, value}
				case what < 55:
					args = [][]string{{"DEL", key}, {"APPEND", key, "x"}, {"PEXPIRE", key, "20"}, {"LPUSH", key, "x"}, {"PERSIST", key},
						{"SET", key, value, "PX", "30"}, {"INCR", key}, {"OBJECT", "ENCODING", key}}[rnd.IntN(8)]
				case what == 56:
					args = [][]string{{"MULTI"}, {"EXEC"}, {"WATCH", key}, {"CLIENT", "REPLY", "SKIP"}, {"HELLO", "3"}, {"HELLO", "2"}}[rnd.IntN(6)]
				}
				for _, b := range []*testContext{one, other} {
					b.NowMillis = 1_000_000 + int64(i)
				}
				if one.runFast(args...) {
					fast++
				}
				other.Out = other.Out[:0]
				other.runText(resp.AppendCommand(nil, args...))
				if string(one.Out) != string(other.Out) {
					t.Fatalf("command %d, %.60q: the fast path replied %.60q, but Run replied %.60q", i, args, one.Out, other.Out)
				}
			}
			if fast < 3000 {
				t.Errorf("only %d commands took the fast path, want at least 3000", fast)
			}
			one.Publish()
			other.Publish()
			for s := range slot.DefaultCount {
				a, b := one.Store.Account(slot.Slot(s)), other.Store.Account(slot.Slot(s))
				a.CPUNanos, b.CPUNanos = 0, 0 // estimated from different samples, so never equal
				if a != b {
					t.Errorf("slot %d: %+v with the fast path, %+v without it", s, a, b)
				}
			}
			if one.Changes() != other.Changes() || one.stats.Commands.Load() != other.stats.Commands.Load() ||
				one.stats.Hits.Load() != other.stats.Hits.Load() || one.stats.Misses.Load() != other.stats.Misses.Load() {
				t.Errorf("the statistics differ: %d and %d changes", one.Changes(), other.Changes())
			}
			for id := range one.stats.calls {
				if a, b := &one.stats.calls[id], &other.stats.calls[id]; a.Calls.Load() != b.Calls.Load() || a.Failed.Load() != b.Failed.Load() {
					t.Errorf("%s: %d calls with the fast path, %d without it", one.all[id].full, a.Calls.Load(), b.Calls.Load())
				}
			}
		})
	}
}

func TestFastCommandsFallBackToRun(t *testing.T) {
	b := newTestContext(t, nil)
	expect := func(when string, gets, sets bool) {
		t.Helper()
		if get, set := b.runFast("GET", "k"), b.runFast("SET", "k", "v"); get != gets || set != sets {
			t.Errorf("%s: unexpected use of the fast path: GET %v, SET %v", when, get, set)
		}
	}
	expect("on the first calls, which Run must time", false, false)
	expect("after the first calls", true, true)
	for bit, gets := range map[uint32]bool{alertMonitored: false, alertFull: false, alertPaused: false, alertPreserved: true} {
		b.alert.Store(bit)
		if get, set := b.FastPathOpen(); get != gets || set {
			t.Errorf("alert %b: FastPathOpen returned an unexpected result: gets %v, sets %v", bit, get, set)
		}
		hint := store.Hint{Slot: b.Store.Count().Of([]byte("k")), Key: []byte("k"), FastPath: true}
		if _, ok := b.FastSet(b.Client, &hint, []byte("v"), nil, nil); ok {
			t.Errorf("a SET took the fast path although alert %b was set before it locked its slot", bit)
		}
		b.alert.Store(0)
	}
	b.Store.Lock(b.Store.Count().Of([]byte("k")), 0)
	hint := store.Hint{Slot: b.Store.Count().Of([]byte("k")), Key: []byte("k"), FastPath: true}
	if _, ok := b.FastGet(b.Client, &hint, nil, nil); ok {
		t.Error("a GET took the fast path although its slot was locked")
	}
	b.Store.Unlock(b.Store.Count().Of([]byte("k")))
	b.Flights.Begin([][]byte{[]byte("k")})
	if _, ok := b.FastSet(b.Client, &hint, []byte("v"), nil, nil); ok {
		t.Error("a SET took the fast path although its key was being migrated")
	}
	b.Flights.End([][]byte{[]byte("k")})
	b.run("WATCH k")
	expect("with a watched key", true, false)
	b.run("UNWATCH")
	b.SetSlowLog(100, 10)
	expect("with every command timed", false, false)
	b.SetSlowLog(DefaultSlowMicros, 10)
	expect("with the default slow log threshold restored", true, true)
}

// TestFastCommandsInSlowLog times three fast-path commands as a group, and makes
// the group appear slow. The slow log must contain the largest of them.
func TestFastCommandsInSlowLog(t *testing.T) {
	b := newTestContext(t, nil)
	b.Mark()
	b.runFast("SET", "k", "small")
	b.runFast("SET", "large", strings.Repeat("v", 50))
	b.runFast("GET", "k")
	b.group.since -= DefaultSlowMicros * 1000
	b.Check()
	if entries := b.slow.entries; len(entries) != 1 || len(entries[0].args) != 3 || entries[0].args[1] != "large" {
		t.Errorf("slow log = %+v, want only the SET of the large value", entries)
	}
}

// TestFastCommandsAreTimed checks the processor time that is counted for a
// slot. It is an estimate, since only one command in fastSamplePeriod is timed.
func TestFastCommandsAreTimed(t *testing.T) {
	b := newTestContext(t, nil)
	const commands = 50_000
	for range commands {
		b.runFast("GET", "k")
	}
	perCommand := float64(b.Store.Account(slot.Of([]byte("k"))).CPUNanos) / commands
	if perCommand < 80 || perCommand > 120 {
		t.Errorf("%.1f ns per command, want about 100", perCommand)
	}
}

// TestFastSetIsRecorded checks that the fast path adds a SET to the journal,
// and leaves to Run a text that a replica could not read.
func TestFastSetIsRecorded(t *testing.T) {
	b, changes := newRecorded(t, nil)
	b.runFast("SET", "k", "first")
	changes()
	if !b.runFast("SET", "k", "second") {
		t.Error("the SET has not taken the fast path")
	}
	if got := changes(); strings.TrimSpace(got) != "SET k second" || b.Client.changed != b.Journal.End() {
		t.Errorf("the journal has %q, and WAIT would wait for offset %d of %d", got, b.Client.changed, b.Journal.End())
	}
	hint := store.Hint{Slot: b.Store.Count().Of([]byte("k")), Key: []byte("k"), FastPath: true}
	if _, ok := b.FastSet(b.Client, &hint, []byte("v"), []byte("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nvxx"), nil); ok {
		t.Error("a SET without its line ending has taken the fast path")
	}
}

// TestFastCommandsMindOnlyTheirSlot makes one slot busy in each way. Commands on
// other slots must keep the fast path.
func TestFastCommandsMindOnlyTheirSlot(t *testing.T) {
	b := newTestContext(t, nil)
	b.runFast("SET", "k", "v")
	busy := b.Store.Count().Of([]byte("busy"))
	check := func(when string) {
		t.Helper()
		hint := store.Hint{Slot: busy, Key: []byte("busy"), FastPath: true}
		if _, ok := b.FastSet(b.Client, &hint, []byte("v"), nil, nil); ok || !b.runFast("SET", "k", "v") {
			t.Errorf("%s: want the fast path for the other slot only", when)
		}
	}
	b.Flights.Begin([][]byte{[]byte("busy")})
	check("in flight")
	b.Flights.HoldSlots(b.Store.Count(), []slot.Slot{busy})
	b.Flights.End([][]byte{[]byte("busy")})
	check("held")
	b.Flights.FreeSlots([]slot.Slot{busy})
	b.occupy([]lockedSlot{{slot: busy}})
	check("occupied")
	b.vacate([]lockedSlot{{slot: busy}})
	if !b.runFast("SET", "busy", "v") {
		t.Error("the free slot has no fast path")
	}
}

// TestSendingAValueIsNotSlow sends a value to a socket that takes a second.
func TestSendingAValueIsNotSlow(t *testing.T) {
	b := newTestContext(t, nil)
	nanos := int64(0)
	b.Clock = func() int64 { return nanos }
	b.SetSlowLog(DefaultSlowMicros, DefaultSlowEntries)
	b.Client.SendValue = func(value, out []byte) ([]byte, int) {
		nanos += int64(time.Second)
		return out, len(value)
	}
	b.runFast("GET", "k")
	b.runFast("SET", "k", strings.Repeat("v", LargeValueBytes))
	b.Mark()
	if !b.runFast("GET", "k") || nanos == 0 || len(b.Out) > 0 {
		t.Fatalf("the value was not sent: the reply has %d bytes", len(b.Out))
	}
	b.Check()
	b.expect("SLOWLOG LEN", ":0\r\n")
}
