package command

import (
	"context"
	"strings"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/store"
)

// newRecorded returns a test context that records changes. The function it
// returns yields the changes recorded since the previous call, one command per
// line.
func newRecorded(t *testing.T, router Router) (*testContext, func() string) {
	t.Helper()
	log := journal.New(0, 0)
	b := newTestContext(t, router)
	b.Dispatcher.Journal = log
	if err := b.Moment(context.Background(), func() { b.RecordChanges(true); b.ReadJournal(true) }); err != nil {
		t.Fatal(err)
	}
	reader := log.ReadOn()
	return b, func() string {
		var all []byte
		for p := reader.Next(); len(p) > 0; p = reader.Next() {
			all = append(all, p...)
		}
		return recorded(t, all)
	}
}

// recorded formats a stream of commands, with one command on each line.
func recorded(t testing.TB, stream []byte) string {
	t.Helper()
	var text strings.Builder
	var r resp.CommandReader
	for len(stream) > 0 {
		args, size, err := r.Next(stream, nil)
		if err != nil || size == 0 {
			t.Fatalf("the journal contains %q, which is not a command (%v)", stream, err)
		}
		for i, arg := range args {
			if i > 0 {
				text.WriteByte(' ')
			}
			text.Write(arg)
		}
		text.WriteByte('\n')
		stream = stream[size:]
	}
	return text.String()
}

func TestChangesAreRecorded(t *testing.T) {
	b, changes := newRecorded(t, nil)
	for _, step := range []struct{ line, want string }{
		{"SET k 1", "SET k 1\n"},
		{"GET k", ""},
		{"DEL none", ""},
		{"MULTI", ""}, {"incr k", ""}, {"GET k", ""}, {"EXEC", "incr k\n"},
		{"MULTI", ""}, {"INCR k", ""}, {"SET j 1", ""}, {"EXEC", "MULTI\nINCR k\nSET j 1\nEXEC\n"},
		{"EVAL \"redis.call('set', 'a', 1); redis.call('get', 'k'); return redis.call('incr', 'a')\" 0", "MULTI\nset a 1\nincr a\nEXEC\n"},
	} {
		b.runToEnd(step.line)
		if got := changes(); got != step.want {
			t.Errorf("%s is recorded as\n%swant\n%s", step.line, got, step.want)
		}
	}
	b.run("SET k 1 PXAT 1000005")
	changes()
	b.NowMillis += 10
	b.run("GET k")
	if got := changes(); got != "DEL k\n" {
		t.Errorf("a key that expired is recorded as %q", got)
	}
}

func TestApplierRepeatsStream(t *testing.T) {
	b := newTestContext(t, nil)
	b.Config.NowMillis = func() int64 { return b.NowMillis }
	b.SetStanding(Standing{Replica: true})
	a := b.NewApplier()
	apply := func(line, want string) {
		t.Helper()
		if got := a.Apply(words(line), len(line)); string(got) != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
	apply("SET k 1 PXAT 1000005", "+OK\r\n")
	apply("HSETEX h KEEPTTL FIELDS 1 f 1.5", ":1\r\n") // Redis 8 sends this for HINCRBYFLOAT
	b.expect("HGET h f", "$3\r\n1.5\r\n")
	apply("DEL h", ":1\r\n")
	apply("MULTI", "+OK\r\n")
	apply("SET a 1", "+QUEUED\r\n")
	apply("SET b 2", "+QUEUED\r\n")
	b.expect("GET a", "$-1\r\n")
	apply("EXEC", "*2\r\n+OK\r\n+OK\r\n")
	b.expect("MGET a b", "*2\r\n$1\r\n1\r\n$1\r\n2\r\n")
	b.expect("SET a 2", "-READONLY You can't write against a read only replica.\r\n")

	b.NowMillis += 10
	b.expect("GET k", "$-1\r\n") // k has expired, so clients do not see it
	b.expect("DBSIZE", ":3\r\n")
	apply("PERSIST k", ":1\r\n") // k still exists for the Applier, since PERSIST ran on the primary before k expired
	b.expect("GET k", "$1\r\n1\r\n")

	apply("SET k 1 PXAT 1000015", "+OK\r\n")
	b.expect("WATCH k", "+OK\r\n")
	b.NowMillis += 10
	b.expect("MULTI", "+OK\r\n")
	b.expect("GET a", "+QUEUED\r\n")
	b.expect("EXEC", "*-1\r\n") // EXEC fails, since a watched key has expired

	apply("FLUSHALL", "+OK\r\n")
	b.expect("DBSIZE", ":0\r\n")
}

// TestReplicaCountsReadEntries checks how many entries a consumer group has
// read. The effects do not contain this number, so the replica must count too.
func TestReplicaCountsReadEntries(t *testing.T) {
	b, changes := newRecorded(t, nil)
	replica := newTestContext(t, nil)
	a := replica.NewApplier()
	for _, line := range []string{
		"XADD s 1-1 f v", "XADD s 2-1 f v", "XADD s 3-1 f v", "XADD s 4-1 f v", "XGROUP CREATE s g 0", "XGROUP CREATE s h 2-1",
		"XREADGROUP GROUP g c COUNT 2 STREAMS s >", "XREADGROUP GROUP h c COUNT 1 STREAMS s >", "XDEL s 4-1", "XREADGROUP GROUP g c STREAMS s >",
		"XADD s 5-1 f v", "XREADGROUP GROUP g c STREAMS s >", "XADD s 6-1 f v", "XREADGROUP GROUP g d NOACK STREAMS s >",
		"XADD s 7-1 f v", "XADD s 8-1 f v", "XCLAIM s g c 0 7-1 FORCE LASTID 7-1",
	} {
		b.run(line)
		for effect := range strings.Lines(changes()) {
			a.Apply(words(strings.TrimSpace(effect)), len(effect))
		}
		b.run("XINFO GROUPS s")
		replica.expect("XINFO GROUPS s", string(b.Out))
	}
}

// countingPreserver is a Preserver that only counts the keys of each slot.
type countingPreserver map[slot.Slot]int

func (w countingPreserver) Preserve(s slot.Slot, t store.Table) { w[s] = t.Len() }

func TestSlotsArePreservedBeforeTheyChange(t *testing.T) {
	b := newTestContext(t, nil)
	b.run("SET {x}1 1")
	w := make(countingPreserver)
	if err := b.Moment(context.Background(), func() { b.SetPreserver(w) }); err != nil {
		t.Fatal(err)
	}
	b.run("GET {y}1")
	b.run("SET {x}2 1")
	b.run("SET {x}3 1")
	b.run("MSET {y}2 1 {z}3 1")
	for tag, want := range map[string]int{"x": 1, "y": 0, "z": 0} {
		if got, preserved := w[slot.Of([]byte(tag))]; !preserved || got != want {
			t.Errorf("slot of %s: preserved %v with %d keys, want %d", tag, preserved, got, want)
		}
	}
	if len(w) != 3 {
		t.Errorf("%d slots were preserved, want 3", len(w))
	}
}

// countingJournal is a Journal that only counts bytes.
type countingJournal struct{ bytes int64 }

func (c *countingJournal) Append(changes []byte) int64 {
	c.bytes += int64(len(changes))
	return c.bytes
}
func (c *countingJournal) AppendIn(_ int, changes []byte) int64 { return c.Append(changes) }
func (c *countingJournal) End() int64                           { return c.bytes }

func TestRecordingAllocatesNothing(t *testing.T) {
	b := newTestContext(t, nil)
	log := new(countingJournal)
	b.Dispatcher.Journal = log
	b.RecordChanges(true)
	b.ReadJournal(true)
	text := resp.AppendCommand(nil, "SET", "key", strings.Repeat("v", 100))
	var r resp.CommandReader
	args, _, _ := r.Next(text, nil)
	for name, known := range map[string][]byte{"as received": text, "formatted again": nil} {
		before := log.bytes
		set := func() {
			b.Args, b.Text, b.Out = args, known, b.Out[:0]
			p := b.Prepare(args)
			b.Run(p, len(text))
		}
		set()
		if got := log.bytes - before; got != int64(len(text)) {
			t.Errorf("%s: %d bytes are recorded, want %d", name, got, len(text))
		}
		if b.Client.changed != log.bytes {
			t.Errorf("%s: WAIT would wait for offset %d, want %d", name, b.Client.changed, log.bytes)
		}
		if n := testing.AllocsPerRun(1000, set); n != 0 {
			t.Errorf("%s: %v allocations, want 0", name, n)
		}
	}
}

// TestRestartedScriptLeavesNothingBehind runs a script that reads an expired
// key, and then needs the locks of all slots. The script must therefore
// restart. The deletion of the expired key must be recorded only once.
func TestRestartedScriptLeavesNothingBehind(t *testing.T) {
	b, changes := newRecorded(t, nil)
	b.run("SET e 1 PXAT 1000005")
	changes()
	b.NowMillis += 10
	b.runToEnd(`EVAL "redis.call('GET', KEYS[1]); return #redis.call('KE' .. 'YS', '*')" 1 e`)
	if got := changes(); got != "DEL e\n" {
		t.Errorf("the script is recorded as %q", got)
	}
	b.run("SET e 2")
	b.runToEnd(`EVAL "return redis.call('SET', KEYS[1], 1)" 1 k`)
	if got, want := changes(), "SET e 2\nSET k 1\n"; got != want {
		t.Errorf("the next command is recorded as %q, want %q", got, want)
	}
}

func TestWaitCoversWritesOfLongScripts(t *testing.T) {
	b, changes := newRecorded(t, nil)
	b.Dispatcher.Node = nil // without a Node, a script never counts as busy
	if outcome := b.run(`EVAL "for i = 1, 3000000 do end; return redis.call('SET', KEYS[1], 1)" 1 k`); outcome != Detached || b.Client.script == nil {
		t.Fatalf("outcome %d, want the script to detach from the event loop", outcome)
	}
	b.RunDetached()
	if got := changes(); got != "SET k 1\n" {
		t.Errorf("the script is recorded as %q", got)
	}
	if got, want := b.Client.changed, b.Journal.End(); got != want {
		t.Errorf("WAIT would wait for offset %d, want %d", got, want)
	}
}
