package patterns

import (
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/templates"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/workloads"
	"slotbench/workloads/profile"
)

var (
	fitted    = flag.String("fitted", "bullmq,counters,encodings", "the keysets to which a workload is fitted, or all")
	keepDumps = flag.String("keep-dumps", "", "a folder in which their RDB files are kept")
)

// fitTolerance is the share by which the used_memory of a fitted workload may differ.
const fitTolerance = 0.10

// valueKeysets holds keysets whose values are hard to imitate. Each function returns
// the commands for the i-th key.
var valueKeysets = map[string]func(r *rand.Rand, i int) [][]string{
	"counters": func(r *rand.Rand, i int) [][]string {
		return expiring(r, 30, []string{"set", "c:" + strconv.Itoa(i), strconv.Itoa(zipf(r, 1e6))})
	},
	"tagged-flags": func(r *rand.Rand, i int) [][]string {
		return [][]string{{"set", fmt.Sprintf("{u%d}:%c", i/3, 'a'+i%3), "1"}}
	},
	"long-tail": func(r *rand.Rand, i int) [][]string {
		value := strings.Repeat("v", int(min(4e6, 60*math.Exp(2*r.NormFloat64()))))
		return expiring(r, 50, []string{"set", "page:" + words(r, "/", 1+r.IntN(6)) + ":" + strconv.Itoa(i), value})
	},
	"encodings": func(r *rand.Rand, i int) [][]string { // one key pattern has all types
		n := zipf(r, 20)
		if i%97 == 0 {
			n = 100 + r.IntN(600)
		}
		return expiring(r, 40, collection(r, "thing:"+strconv.Itoa(i), i, n+1, []int{0, 5, 30, 80}[r.IntN(4)])...)
	},
	"integers": func(r *rand.Rand, i int) [][]string {
		return collection(r, fmt.Sprintf("n%c:%d", 'a'+i%5, i), i%5, 1+r.IntN(60), 0)
	},
	"giants": func(r *rand.Rand, i int) [][]string {
		if i < 12 {
			return collection(r, "feed:"+strconv.Itoa(i), i, 5000+r.IntN(20000), []int{0, 24}[i/6])
		}
		return [][]string{{"set", "feed:" + strconv.Itoa(i), "a short value"}}
	},
	"streams": func(r *rand.Rand, i int) [][]string {
		if i%50 > 0 {
			return nil
		}
		return expiring(r, 20, collection(r, "events:"+strconv.Itoa(i), 4, 1+zipf(r, 3000), 10+r.IntN(100))...)
	},
}

// expiring adds a time to live to the commands for a key, in percent of all cases.
func expiring(r *rand.Rand, percent int, commands ...[]string) [][]string {
	if r.IntN(100) < percent {
		return append(commands, []string{"expire", commands[0][1], strconv.Itoa(600 + r.IntN(200_000))})
	}
	return commands
}

// collection returns the commands that add n elements of about the given length to
// a key. The length 0 stands for integers. kind selects the type.
func collection(r *rand.Rand, key string, kind, n, length int) (commands [][]string) {
	for i := range n {
		field, text := strconv.Itoa(i), strconv.Itoa(r.IntN(1e5))
		if length > 0 {
			field, text = "field:"+field, characters(r, "abcdefgh", length/2+r.IntN(length))
		}
		commands = append(commands, [][]string{
			{"hset", key, field, text}, {"sadd", key, text}, {"zadd", key, strconv.Itoa(r.IntN(1e9)), text},
			{"rpush", key, text}, {"xadd", key, "*", "kind", "click", "data", text}, {"set", key, text},
		}[kind%6])
	}
	return commands
}

// TestFittedMemory fits workloads to the keys of a running server and of its dump. After
// the preload, and after some requests, the server must use as much memory as before.
func TestFittedMemory(t *testing.T) {
	testkit.Long(t)
	addr := peer.Redis7.Start(t) // the tolerance holds for its allocations
	loaders := map[string]func(*testing.T, *peer.Conn){}
	for _, s := range readSchemes(t) {
		loaders[s.name] = func(t *testing.T, conn *peer.Conn) {
			load(t, conn, s.generate(rand.New(rand.NewPCG(3, 42)), *applicationKeys))
		}
	}
	for name, commands := range valueKeysets {
		loaders[name] = func(_ *testing.T, conn *peer.Conn) {
			r := rand.New(rand.NewPCG(4, 42))
			var all [][]string
			for i := range *applicationKeys {
				all = append(all, commands(r, i)...)
			}
			sendAll(conn, all)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(loaders)) {
		if *fitted == "all" || slices.Contains(strings.Split(*fitted, ","), name) {
			t.Run(name, func(t *testing.T) { checkFit(t, addr, name, loaders[name]) })
		}
	}
}

func checkFit(t *testing.T, addr, name string, load func(*testing.T, *peer.Conn)) {
	conn := peer.Dial(t, addr)
	flush(t, conn) // the first use of a command allocates its statistics
	load(t, conn)
	conn.Text("save")
	dump := filepath.Join(conn.Value("config", "get", "dir").Elems[1].Text, "dump.rdb")
	if *keepDumps != "" {
		data, err := os.ReadFile(dump)
		if err == nil {
			err = os.WriteFile(filepath.Join(*keepDumps, name+".rdb"), data, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	inputs := []string{"redis://" + addr, dump}
	all := lists.Map(inputs, func(input string) *workloads.Workload { return fitTo(t, input) })
	original := flush(t, conn)
	for i, w := range all {
		check := func(when string, requests int) {
			sendRequests(t, conn, w.PreloadFor(1, 0, 1), math.MaxInt)
			sendRequests(t, conn, w.Stream(0), requests)
			got := flush(t, conn)
			off := got.bytes/original.bytes - 1
			t.Logf("%.0f bytes; from the %s, %s: %+.1f %%", original.bytes, []string{"server", "dump"}[i], when, 100*off)
			if !(math.Abs(off) <= fitTolerance) || got.keys != original.keys || math.Abs(got.expiring-original.expiring) > 0.02*original.keys {
				t.Errorf("%s, %s: the workload has %+v, the original %+v", inputs[i], when, got, original)
			}
		}
		check("after the preload", 0)
		if inputs[i] == dump {
			check("after a load", *applicationKeys)
		}
	}
}

// held is what a server holds.
type held struct{ bytes, keys, expiring float64 }

// flush deletes the keys of a server, and returns what they took. A transaction keeps
// the buffers of other clients out of the difference. The long ECHO makes the server
// allocate room for the replies beforehand.
func flush(t *testing.T, conn *peer.Conn) held {
	const info = "info memory keyspace"
	for _, command := range []string{"multi", "echo " + strings.Repeat("x", 16<<10), info, "flushall sync", info} {
		conn.Text(strings.Fields(command)...)
	}
	replies := conn.Value("exec").Elems
	if len(replies) != 4 {
		t.Fatalf("EXEC replies %v", replies)
	}
	number := func(text string) float64 {
		n, _ := strconv.ParseFloat(text, 64) // an empty database has no fields
		return n
	}
	before, after := serverinfo.Parse(replies[1].Text), serverinfo.Parse(replies[3].Text)
	db := before.Subfields("db0")
	return held{number(before["used_memory"]) - number(after["used_memory"]), number(db["keys"]), number(db["expires"])}
}

func fitTo(t *testing.T, input string) *workloads.Workload {
	m := &templates.Miners{Configure: func(miner *template.Miner) { miner.Spread = true }}
	s, err := keyset.Read(t.Context(), []string{input}, keyset.Options{Visit: m.Visit, Lengths: true, Encodings: true})
	if err != nil {
		t.Fatal(err)
	}
	shape := profile.Shape{Name: "fitted", Templates: m.Templates(), BySlot: true, MemoryBytes: true, Model: s.Estimator()}
	f := profile.Fit(shape)
	w, err := f.Spec.Compile(workloads.Options{Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	// Streams may grow under a longer load than that of checkFit, which is a warning too.
	if first := profile.Divergences(f, w, s, shape)[0]; first.Code == profile.MemoryDiffers.Code {
		t.Errorf("%v: %v", input, first)
	}
	return w
}

// sendRequests sends at most n requests of a source. None may fail.
func sendRequests(t *testing.T, conn *peer.Conn, source request.Source, n int) {
	var commands [][]string
	for r := (request.Request{}); n > 0 && source.Next(&r); n-- {
		for _, words := range resp.SplitCommands(r.Frame) {
			commands = append(commands, lists.Map(words, func(word []byte) string { return string(word) }))
		}
	}
	if refusal := sendAll(conn, commands); refusal != "" {
		t.Errorf("the server replies %.200q", refusal)
	}
}

// sendAll sends commands in pipelines, and returns one of the error replies, or "".
func sendAll(conn *peer.Conn, commands [][]string) (refusal string) {
	for chunk := range slices.Chunk(commands, 100) {
		conn.Send(chunk...)
		for range chunk {
			if reply := conn.Receive(); reply[0] == '-' {
				refusal = string(reply)
			}
		}
	}
	return refusal
}
