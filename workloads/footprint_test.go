package workloads

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// TestFootprintsAgainstServers fills real servers, and compares the memory that
// they report with the estimate. The memory may exceed the estimate by a
// quarter, because callers add a quarter to the estimate. It must be at least a
// third of the estimate.
func TestFootprintsAgainstServers(t *testing.T) {
	for _, variable := range []string{"REDIS_SERVER", "VALKEY_SERVER"} {
		if variable == "VALKEY_SERVER" && os.Getenv(variable) == "" {
			continue
		}
		t.Run(variable, func(t *testing.T) {
			if variable == "VALKEY_SERVER" {
				t.Setenv("REDIS_SERVER", os.Getenv(variable))
			}
			server := peer.Dial(t, peer.Start(t))
			for _, name := range []string{"uniform", "session", "feed", "mixgraph", "twitter-12", "redis-spec-session-hash"} {
				compareFootprint(t, server, name)
			}
		})
	}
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
