package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/targets/nodes/scripted"
)

// tailedHash is a hash of small fields, of which a few are huge.
type tailedHash struct {
	fields int
	huge   map[int]int // the extra bytes, by the position of the field
}

// usage returns what MEMORY USAGE extrapolates from the first fields.
func (h *tailedHash) usage(samples int) int64 {
	const fieldBytes = 60
	samples = min(samples, h.fields)
	bytes := samples * fieldBytes
	for at, extra := range h.huge {
		if at < samples {
			bytes += extra
		}
	}
	return int64(float64(bytes) * float64(h.fields) / float64(samples))
}

// tailedHashes returns many short hashes and some very long ones. The sizes of
// the huge fields follow Pareto's law with an infinite variance.
func tailedHashes(seed uint64) (all []tailedHash) {
	random := rand.New(rand.NewPCG(seed, 42))
	for i := range 150 {
		h := tailedHash{fields: 4 + random.IntN(300), huge: map[int]int{}}
		count := random.IntN(20) / 19
		if i < 1+int(seed%4) {
			h.fields, count = 300_000+random.IntN(2_000_000), random.IntN(30)
		}
		for range count {
			h.huge[random.IntN(h.fields)] = int(min(100_000*math.Pow(1-random.Float64(), -1/1.1), 500e6))
		}
		all = append(all, h)
	}
	return all
}

// serveHashes starts a simulated server. Its INFO is wrong by the factor bias.
func serveHashes(t *testing.T, hashes []tailedHash, bias float64) (url string, truth float64) {
	var names []string
	for i := range hashes {
		names = append(names, strconv.Itoa(i))
		truth += float64(hashes[i].usage(math.MaxInt))
	}
	named := func(name string) *tailedHash {
		i, _ := strconv.Atoi(name)
		return &hashes[i]
	}
	c := scripted.Start(t, 1, func(_ int, words []string) []byte {
		switch words[0] {
		case "INFO":
			return resp.AppendBulk(nil, fmt.Sprintf("used_memory:%.0f\r\nused_memory_startup:1000000\r\nused_memory_dataset:1\r\n"+
				"# Keyspace\r\ndb0:keys=%d,expires=0\r\n", truth*bias+1e6, len(hashes)))
		case "CLIENT":
			return resp.AppendSimple(nil, "OK")
		case "SCAN":
			return scripted.List(resp.AppendBulk(nil, "0"), scripted.Fields(names...))
		case "MEMORY":
			samples, _ := strconv.Atoi(words[4])
			return resp.AppendInt(nil, named(words[2]).usage(samples))
		case "TYPE":
			return resp.AppendSimple(nil, "hash")
		case "HLEN":
			return resp.AppendInt(nil, int64(named(words[1]).fields))
		}
		return scripted.Unknown(words)
	})
	return "redis://" + c.Nodes[0].Addr(), truth
}

// TestIntervalsCoverHeavyTails reads servers whose memory lies mostly in a few
// fields that no length betrays. The interval must cover the truth 95 times in 100.
func TestIntervalsCoverHeavyTails(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const seeds = 100
	covered, narrow := 0, 0
	for seed := range uint64(seeds) {
		url, truth := serveHashes(t, tailedHashes(seed), 0.98+0.01*float64(seed%7))
		s, err := keyset.Read(t.Context(), []string{url}, keyset.Options{Threads: 1})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		margin := report.BytesError(s)
		if off := math.Abs(float64(s.Bytes) - truth); off <= margin {
			covered++
		} else {
			t.Logf("seed %d: %d ± %.0f bytes, and the truth is %.0f", seed, s.Bytes, margin, truth)
		}
		if margin < truth/4 {
			narrow++
		}
	}
	t.Logf("%d of %d intervals cover the truth; %d are narrower than a quarter of it", covered, seeds, narrow)
	if covered < seeds*95/100 || narrow < seeds/2 {
		t.Fail()
	}
}
