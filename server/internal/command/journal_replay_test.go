package command_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	commands "slotbench/server/internal/command"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/store"
)

// This test checks that replaying the journal reproduces the primary's data on
// a replica. Several clients of a slotbench dispatcher run random commands. A
// second dispatcher and a real redis-server apply the changes in the journal.
// Then all three must have the same data.

// streamForms holds commands whose effects may differ from the command itself.
// The test uses them in addition to the forms of the differential test.
var streamForms = []form{
	{syntax: "SET <string> <value> (PX|EX) (1|5|20)", weight: 3},
	{syntax: "PEXPIRE <key> (1|5|20|50) [NX|XX|GT|LT]", weight: 6},
	{syntax: "GETEX <string> (PX|EX) (1|5|20)", weight: 2},
	{syntax: "PERSIST <key>", weight: 2},
	{syntax: "BLPOP <list> <list> 0", weight: 6},
	{syntax: "BRPOP <list> <list> 0", weight: 3},
	{syntax: "BLMOVE <list> <list> (LEFT|RIGHT) (LEFT|RIGHT) 0", weight: 6},
	{syntax: "BRPOPLPUSH <list> <list> 0"},
	{syntax: "BLMPOP 0 <lists> (LEFT|RIGHT) [COUNT (1|2|5)]", weight: 3},
	{syntax: "BZPOPMIN <zset> <zset> 0", weight: 2},
	{syntax: "BZPOPMAX <zset> <zset> 0"},
	{syntax: "BZMPOP 0 <zsets> (MIN|MAX) [COUNT (1|2|5)]", weight: 2},
	{syntax: "RPUSH <list> {<value>}", weight: 6},
	{syntax: "ZADD <zset> (1|2|3) <member>", weight: 3},
	{syntax: "MULTI", weight: 6},
	{syntax: "WATCH <key>"},
	{syntax: "FLUSHALL"},
	{syntax: "EVAL <script> 2 <key> <list>", weight: 20, strict: true},
	{syntax: "SORT <list> BY nosort STORE <list>"},
	{syntax: "SORT <set> ALPHA STORE <list>"},
}

// streamScripts holds scripts with two keys: one of any type, and a list.
var streamScripts = []string{
	"return redis.call('INCR', KEYS[1])",
	"redis.call('RPUSH', KEYS[2], 'a', 'b'); return redis.call('APPEND', KEYS[1], 'x')",
	"redis.call('GET', KEYS[1]); return redis.call('RPUSH', KEYS[2], 'c')",
	"redis.call('SET', KEYS[1], 1, 'PX', 5); return redis.call('SPOP', KEYS[2])",
	"return redis.pcall('SPOP', KEYS[1])",
	"redis.call('DEL', KEYS[1]); redis.call('SADD', KEYS[1], 'x', 'y', 'z'); return redis.call('SPOP', KEYS[1], 2)",
	"redis.call('DEL', KEYS[2]); return redis.call('RPUSH', KEYS[2], redis.call('TIME')[2])",
}

func init() {
	arguments["script"] = func(g *generator) []string { return []string{g.one(streamScripts...)} }
}

// testNode is a Node that has only settings and limits.
type testNode struct {
	commands.Node
	limits commands.Limits
}

func (s *testNode) Settings() commands.Settings { return permissive{} }
func (s *testNode) Limits() *commands.Limits    { return &s.limits }

// permissive is a Settings in which every setting is "yes".
type permissive struct{ commands.Settings }

func (permissive) Get(string) (value string, ok bool) { return "yes", true }
func (permissive) Rewrite() error                     { return nil }

// testDispatcher is a Dispatcher with several clients. Its clock advances only
// when the test says so.
type testDispatcher struct {
	t       testing.TB
	now     int64
	d       *commands.Dispatcher
	loop    *commands.Context
	clients []*commands.Client
}

func newTestDispatcher(t testing.TB, limits commands.Limits, log commands.Journal) *testDispatcher {
	// The clock starts far in the future. Otherwise, keys would expire on the
	// real server.
	w := &testDispatcher{t: t, now: 4_000_000_000_000}
	var nanos atomic.Int64
	w.d = commands.NewDispatcher(commands.Config{
		Store: store.NewArena(slot.DefaultCount, 1), Node: &testNode{limits: limits}, Journal: log,
		Clock: func() int64 { return nanos.Add(100) }, NowMillis: func() int64 { return w.now },
	})
	w.loop = w.d.NewContext(w.d.NewStats())
	for i := range 6 {
		client := &commands.Client{ID: int64(i + 1), Proto: 2, Authenticated: true, Resume: func() {}}
		client.Deliver = func([]byte) { client.Waiter = nil }
		w.clients = append(w.clients, client)
	}
	return w
}

// run runs a command for a client, off the event loop if necessary, and returns
// the reply.
func (w *testDispatcher) run(client *commands.Client, words ...string) (reply string) {
	args := byteWords(words...)
	x := w.loop
	x.Client, x.Args, x.Out, x.NowMillis = client, args, nil, w.now
	p := w.d.Prepare(args)
	switch outcome := x.Run(p, 100); outcome {
	case commands.Parked:
		w.t.Fatalf("%q was parked, want it to run", words)
	case commands.Detached:
		off := w.d.NewContext(w.d.NewStats())
		off.Client, off.Args, off.NowMillis = client, args, w.now
		off.RunDetached()
		return string(off.Out)
	}
	return string(x.Out)
}

func byteWords(words ...string) (args [][]byte) {
	for _, word := range words {
		args = append(args, []byte(word))
	}
	return args
}

// digest returns the reply to DEBUG DIGEST, which is the same for dispatchers
// that hold the same data.
func (w *testDispatcher) digest() string {
	return w.run(newClient(), "DEBUG", "DIGEST")
}

// dataDifference describes the keys that differ between two dispatchers.
func (w *testDispatcher) dataDifference(other *testDispatcher) string {
	var text strings.Builder
	seen := make(map[string]bool)
	for _, side := range []*testDispatcher{w, other} {
		all, _ := resp.Decode([]byte(side.run(newClient(), "KEYS", "*")))
		for _, key := range leaves(all) {
			ask := []string{"DEBUG", "DIGEST-VALUE", key}
			if seen[key] || w.run(newClient(), ask...) == other.run(newClient(), ask...) && w.run(newClient(), "PEXPIRETIME", key) == other.run(newClient(), "PEXPIRETIME", key) {
				continue
			}
			seen[key] = true
			for _, side := range []*testDispatcher{w, other} {
				fmt.Fprintf(&text, "\n%q: %.200q, expires at %q", key, side.run(newClient(), "DUMP", key), side.run(newClient(), "PEXPIRETIME", key))
			}
		}
	}
	return text.String()
}

// groupDifference compares the consumer groups of two dispatchers, which DEBUG
// DIGEST ignores. It describes the first difference, or returns "".
func (w *testDispatcher) groupDifference(other *testDispatcher) string {
	for _, key := range keysOfKind["stream"] {
		groups, _ := resp.Decode([]byte(w.run(newClient(), "XINFO", "GROUPS", key)))
		for _, g := range groups.Elems {
			for _, words := range [][]string{{"XINFO", "GROUPS", key}, {"XPENDING", key, g.Elems[1].Text, "-", "+", "1000"}} {
				if a, b := w.run(newClient(), words...), other.run(newClient(), words...); a != b {
					return fmt.Sprintf("%s: the primary replies %q, the slotbench replica %q", quote(words), a, b)
				}
			}
		}
	}
	return ""
}

func newClient() *commands.Client { return &commands.Client{Proto: 2, Authenticated: true} }

// streamLimits holds the same limits as redisLimits and smallLimits, for
// slotbench. All servers must use the same limits, since only a sorted set that
// is not a listpack distinguishes 0 from -0.
var streamLimits = []commands.Limits{
	{HashEntries: 128, HashValueBytes: 64, ListSize: -2, SetIntsetEntries: 512, SetEntries: 128, SetValueBytes: 64,
		SortedSetEntries: 128, SortedSetValueBytes: 64, SparseSketchBytes: 3000, Names70: true},
	{HashEntries: 8, HashValueBytes: 20, ListSize: 4, SetIntsetEntries: 8, SetEntries: 8, SetValueBytes: 20,
		SortedSetEntries: 8, SortedSetValueBytes: 20, SparseSketchBytes: 100, Names70: true},
}

const (
	streamSeeds   = 3
	streamSteps   = 4000
	streamCompare = 50 // number of steps after which the data are compared
)

func TestJournalLeadsToTheSameKeys(t *testing.T) {
	testkit.Long(t)
	var all []*form
	for _, f := range forms() {
		for range max(1, f.weight) {
			all = append(all, f)
		}
	}
	for i := range streamForms {
		f := &streamForms[i]
		f.parsed = parseForm(f.syntax)
		for range max(1, f.weight) * 3 {
			all = append(all, f)
		}
	}
	theirs := peer.Dial(t, peer.Redis7.Start(t, "--databases", "1", "--enable-debug-command", "yes"))
	for seed := range uint64(streamSeeds) {
		theirs.Text("FLUSHALL")
		for _, limit := range [][]string{redisLimits, smallLimits}[seed%2] {
			name, value, _ := strings.Cut(limit, " ")
			theirs.Value("CONFIG", "SET", name, value) // ignore errors, since Redis 7.0 does not have all these settings
		}
		if !followStream(t, seed, all, theirs) {
			return
		}
	}
}

// followStream runs random commands, and applies the journal to the other two
// servers. It returns false if their data differ.
func followStream(t *testing.T, seed uint64, all []*form, theirs *peer.Conn) bool {
	log := journal.New(0, 0)
	w := newTestDispatcher(t, streamLimits[seed%2], log)
	replica := newTestDispatcher(t, streamLimits[seed%2], nil)
	replica.d.SetStanding(commands.Standing{Replica: true})
	applier := replica.d.NewApplier()
	if err := w.d.Moment(context.Background(), func() { w.d.RecordChanges(true); w.d.ReadJournal(true) }); err != nil {
		t.Fatal(err)
	}
	reader := log.ReadOn()
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), startMillis: w.now}
	queuing := make(map[*commands.Client]bool)
	var sent strings.Builder // commands and replies since the last comparison, for the error message
	for step := 1; step <= streamSteps; step++ {
		w.now += int64(g.IntN(8))
		client := w.clients[g.IntN(len(w.clients))]
		switch f := all[g.IntN(len(all))]; {
		case client.Waiter != nil && g.chance(20):
			client.Waiter.TimeOut()
		case client.Waiter != nil:
		default:
			words := g.command(f)
			if queuing[client] && g.chance(25) {
				words = []string{"EXEC"}
			}
			fmt.Fprintf(&sent, "%d client %d: %s -> ", w.now, client.ID, quote(words))
			reply := w.run(client, words...)
			queuing[client] = reply == "+QUEUED\r\n" || reply == "+OK\r\n" && words[0] == "MULTI"
			fmt.Fprintf(&sent, "%.100q\n", reply)
		}
		if step%streamCompare != 0 {
			continue
		}
		for more := true; more; {
			_, more = w.d.Store.Expire(w.now, 1000)
		}
		stream := drain(reader)
		replica.now = w.now
		mismatch := applyStream(stream, applier, theirs)
		want := w.digest()
		if got := replica.digest(); mismatch == "" && got != want {
			mismatch = "the slotbench replica's data differ from the primary's: " + w.dataDifference(replica)
		}
		if mismatch == "" {
			mismatch = w.groupDifference(replica)
		}
		if got := string(theirs.Do("DEBUG", "DIGEST")); mismatch == "" && got != want {
			mismatch = "the real server's data differ from the primary's"
		}
		if mismatch != "" {
			t.Errorf("seed %d, step %d: %s\n%s\njournal:\n%q", seed, step, mismatch, sent.String(), stream)
			return false
		}
		sent.Reset()
	}
	return true
}

func drain(reader *journal.Reader) (stream []byte) {
	for p := reader.Next(); len(p) > 0; p = reader.Next() {
		stream = append(stream, p...)
	}
	return stream
}

// applyStream runs the commands of the journal on a slotbench replica and on a
// real server. It returns a description of the first error reply, or "".
func applyStream(stream []byte, applier *commands.Applier, theirs *peer.Conn) (mismatch string) {
	var r resp.CommandReader
	var sent [][]string
	for len(stream) > 0 {
		args, size, err := r.Next(stream, nil)
		if err != nil || size == 0 {
			return fmt.Sprintf("%.100q is not a command: %v", stream, err)
		}
		words := make([]string, len(args))
		for i, arg := range args {
			words[i] = string(arg)
		}
		sent = append(sent, words)
		if reply := applier.Apply(args, size); reply[0] == '-' && mismatch == "" {
			mismatch = fmt.Sprintf("a slotbench replica replies %q to %.200q", reply, words)
		}
		stream = stream[size:]
	}
	if len(sent) == 0 {
		return mismatch
	}
	theirs.Send(sent...)
	for _, words := range sent {
		if reply := theirs.Receive(); reply[0] == '-' && mismatch == "" {
			mismatch = fmt.Sprintf("a real server replies %q to %.200q", reply, words)
		}
	}
	return mismatch
}
