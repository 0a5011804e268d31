package workloads

import (
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// TestFootprintsAgainstServers fills real servers, and compares the memory that
// they report with the estimate. The memory may exceed the estimate by a
// quarter, because callers add a quarter to the estimate. It must be at least a
// third of the estimate.
func TestFootprintsAgainstServers(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		server := peer.Dial(t, s.Start(t))
		for _, name := range []string{"uniform", "session", "feed", "mixgraph", "twitter-12", "redis-spec-session-hash"} {
			compareFootprint(t, server, name)
		}
	})
}

func compareFootprint(t *testing.T, server *peer.Conn, name string) {
	t.Helper()
	spec, err := Load(name)
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(Options{Seed: 1, Keys: 1000, Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	server.Do("FLUSHALL", "SYNC")
	before := usedMemory(t, server)
	source, reader := w.Preload(0, 1), resp.CommandReader{}
	for r := (request.Request{}); source.Next(&r); {
		words, _, err := reader.Next(r.Frame, nil)
		if err != nil {
			t.Fatal(err)
		}
		args := make([]string, len(words))
		for i, word := range words {
			args[i] = string(word)
		}
		server.Do(args...)
	}
	took, estimate := usedMemory(t, server)-before, 0.0
	for _, f := range w.Footprints() {
		estimate += f.Preload
	}
	t.Logf("%s: %.0f bytes, estimated %.0f (%.2f)", name, took, estimate, estimate/took)
	if took > 1.25*estimate || took < estimate/3 {
		t.Errorf("%s: used %.0f bytes, want 1/3 to 1.25 times the estimate of %.0f", name, took, estimate)
	}
}

func usedMemory(t *testing.T, server *peer.Conn) float64 {
	t.Helper()
	_, rest, _ := strings.Cut(string(server.Do("INFO", "memory")), "used_memory:")
	digits, _, _ := strings.Cut(rest, "\r\n")
	used, err := strconv.ParseFloat(digits, 64)
	if err != nil {
		t.Fatal(err)
	}
	return used
}

// TestFootprintsOfCommands sends commands to a real server, and compares the memory that
// they take with the estimate. An estimate that is too low lets a run evict keys.
func TestFootprintsOfCommands(t *testing.T) {
	const requests = 600
	server := peer.Dial(t, peer.Start(t))
	for _, command := range []string{
		"SET {key} {value:5kb}", "SET {unique} {value:1kb} EX 100", "MSET {key} {value:2kb} {key} {value:2kb}", "SETNX {unique} {value:1kb}",
		"LPUSH {key} {value:1kb} {value:1kb}", "RPUSH one {value:1kb}", "APPEND {key} {value:2kb}", "XADD {key} * f {value:1kb}",
		"SETBIT {key} {number:700000-800000} 1", "SETRANGE {key} 50000 x", "HSET {key} {number:1-1000000} {value:1kb}",
		"HSET {key} same {value:5kb}", "SADD one {value:300}", "ZADD one NX {number:1-9} {value:300}",
	} {
		w := compileCommands(t, command)
		server.Do("FLUSHALL", "SYNC")
		var r request.Request
		send := func(source request.Source) {
			source.Next(&r)
			server.Do(lists.Map(resp.SplitCommands(r.Frame)[0], func(word []byte) string { return string(word) })...)
		}
		send(w.Stream(0)) // the server allocates statistics for each new command
		server.Do("FLUSHALL", "SYNC")
		before := usedMemory(t, server)
		source := w.Stream(0)
		for range requests {
			send(source)
		}
		took, estimate := usedMemory(t, server)-before, 0.0
		for _, f := range w.Footprints() {
			for _, g := range f.Growth {
				estimate += min(g.PerRequest*requests, g.Most)
			}
		}
		if !w.GrowthKnown() || took > 1.25*estimate || took < estimate/3 {
			t.Errorf("%s: used %.0f bytes, want 1/3 to 1.25 times the estimate of %.0f (known: %v)", command, took, estimate, w.GrowthKnown())
		}
	}
}

func TestGrowthKnown(t *testing.T) {
	for commands, want := range map[string]bool{
		"GET {key};DEL {key};SET {key} {value}":            true,
		`EVAL "return redis.call('GET', KEYS[1])" 1 {key}`: true,
		`EVAL "return redis.call('INCR',KEYS[1])" 1 {key}`: false,
		"LPUSH jobs {value};RPOP jobs":                     false,
		"XADD {key} MAXLEN 10 * f v":                       false,
		"SUNIONSTORE {key} {key} {key}":                    false,
		"SETBIT {key} {seq} 1":                             false,
		"NEW.COMMAND {key}":                                false,
	} {
		if got := compileCommands(t, strings.Split(commands, ";")...).GrowthKnown(); got != want {
			t.Errorf("%s: known is %v", commands, got)
		}
	}
}

func compileCommands(t *testing.T, commands ...string) *Workload {
	t.Helper()
	spec := &Spec{Name: "commands", Keys: 100, Commands: &Commands{Send: lists.Map(commands, func(text string) Line { return Line{Command: text} })}}
	w, err := spec.Compile(Options{Seed: 1, Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	return w
}
