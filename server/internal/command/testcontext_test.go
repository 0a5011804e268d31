package command

import (
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// scriptedRouter is a Router for tests. It maps some slots to other nodes. All
// other slots are on this node.
type scriptedRouter map[slot.Slot]topology.Route

func (r scriptedRouter) Route(s slot.Slot) topology.Route { return r[s] }

// quietNode is a Node without clients.
type quietNode struct {
	Node
	password string
}

func (n quietNode) Password() string { return n.password }

func (quietNode) Info() NodeInfo { return NodeInfo{} }

func (quietNode) Settings() Settings { return noSettings{} }

// defaultLimits holds the default limits of Redis.
var defaultLimits = Limits{HashEntries: 512, HashValueBytes: 64, ListSize: -2, SetIntsetEntries: 512, SetEntries: 128, SetValueBytes: 64,
	SortedSetEntries: 128, SortedSetValueBytes: 64, Names70: true}

func (quietNode) Limits() *Limits { return &defaultLimits }

// testContext is a Context without a connection.
type testContext struct {
	t testing.TB
	*Context
}

// newTestContext returns a testContext whose dispatcher also has the given
// commands. Its clock advances by 100 ns each time it is read.
func newTestContext(t testing.TB, router Router, commands ...Command) *testContext {
	t.Helper()
	var nanos atomic.Int64
	d := NewDispatcher(Config{
		Store: store.NewArena(slot.DefaultCount, 1), Router: router, Node: quietNode{}, Commands: commands,
		Clock: func() int64 { return nanos.Add(100) }, NowMillis: func() int64 { return 1_000_000 },
	})
	x := d.NewContext(d.NewStats())
	x.Client = &Client{Proto: 2, Authenticated: true, Resume: func() {}}
	x.NowMillis = 1_000_000
	return &testContext{t, x}
}

// words splits a line into the arguments of a command, as redis-cli does.
func words(line string) [][]byte {
	args, ok := resp.SplitWords([]byte(line), nil)
	if !ok {
		panic("unbalanced quotes: " + line)
	}
	return args
}

// run runs a command and returns its outcome. The reply is in b.Out.
func (b *testContext) run(line string) Outcome { return b.runArgs(words(line), len(line)) }

// runArgs runs a command and returns its outcome. It allocates no memory
// itself. size is the command's length on the wire.
func (b *testContext) runArgs(args [][]byte, size int) Outcome {
	b.Args, b.Out = args, b.Out[:0]
	prepared := b.Prepare(args)
	return b.Run(prepared, size)
}

// runToEnd runs a command, off the event loop if necessary.
func (b *testContext) runToEnd(line string) {
	if b.run(line) == Detached {
		b.RunDetached()
		b.detached = false
	}
}

func (b *testContext) expect(line, want string) {
	b.t.Helper()
	if outcome := b.run(line); outcome != Done || string(b.Out) != want {
		b.t.Errorf("%s: outcome %d, %q, want %q", line, outcome, b.Out, want)
	}
}

// repeated returns a function that runs the commands in lines. Since tests call
// it many times, the commands must leave the keys as they were.
func (b *testContext) repeated(lines []string) func() {
	var commands [][][]byte
	for _, line := range lines {
		commands = append(commands, words(line))
	}
	return func() {
		for i, args := range commands {
			if b.runArgs(args, len(lines[i])) != Done || b.Out[0] == '-' {
				b.t.Fatalf("%.60s: %q", lines[i], b.Out)
			}
		}
		b.Publish()
	}
}

// expectNoAllocations runs the commands in lines many times, and checks that
// they allocate no memory.
func (b *testContext) expectNoAllocations(lines ...string) {
	b.t.Helper()
	run := b.repeated(lines)
	for range 100 { // buffers may grow in the first rounds
		run()
	}
	if n := testing.AllocsPerRun(1000, run); n != 0 {
		b.t.Errorf("%.80q: %v allocations, want 0", lines, n)
	}
}

// benchmark measures how long the commands in lines take together.
func (x *testContext) benchmark(b *testing.B, lines ...string) {
	run := x.repeated(lines)
	b.ReportAllocs()
	for b.Loop() {
		run()
	}
}
