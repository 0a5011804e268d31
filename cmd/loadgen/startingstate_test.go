package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// recordOfLine returns the record of a run that must succeed.
func recordOfLine(t *testing.T, format string, args ...any) *results.Record {
	t.Helper()
	p := start(t, strings.Fields(fmt.Sprintf("run --files=false --format json --out run "+format, args...))...)
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	return p.record()
}

// A tenth of the keys get nine in ten reads. The preload writes them first, so it evicts most of them.
const (
	cacheKeys = 20_000
	cacheLoad = "-w uniform --ratio 0:1 --keys 20k --value-size 1000 --popularity hotspot:data=0.1,requests=0.9,in_order=true -c 4 --fill-misses"
)

// startCache starts a server whose evictions, unlike those of LRU, do not depend on the clock.
func startCache(t *testing.T) (addr string) {
	return peer.Start(t, "--maxmemory", "8mb", "--maxmemory-policy", "allkeys-random")
}

// lastingHitRatio returns the hit ratio of such a cache after 30 requests for each key.
func lastingHitRatio(capacity int) float64 {
	const hot, counted = cacheKeys / 10, 100_000
	random := rand.New(rand.NewPCG(1, 2))
	places, held := make([]int, capacity), map[int]bool{}
	hits := 0.0
	for left := 30 * cacheKeys; left > 0; left-- {
		key := 1 + random.IntN(hot)
		if random.IntN(10) == 0 {
			key = 1 + hot + random.IntN(cacheKeys-hot)
		}
		if !held[key] {
			place := &places[random.IntN(capacity)]
			held[*place], held[key] = false, true
			*place = key
		} else if left <= counted {
			hits++
		}
	}
	return hits / counted
}

func TestAFullCacheIsMeasuredWarm(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for warmup, warms := range map[string]bool{"1ms": true, "0s": false} {
		addr := startCache(t)
		line := fmt.Sprintf("redis://%s %s --rate 2000 -n 2000 --keep --warmup %s", addr, cacheLoad, warmup)
		plan, err := outputOf(t.Context(), "run --dry-run "+line)
		if err != nil || strings.Contains(strings.Join(strings.Fields(plan), " "), "cache warm-up unlimited 60,000") != warms {
			t.Errorf("--warmup %s: %v\n%s", warmup, err, plan)
		}
		rec := recordOfLine(t, "%s", line)
		if slices.Contains(rec.Notices.Codes(), "cache_not_warmed") == warms {
			t.Errorf("--warmup %s: notices %v", warmup, rec.Notices.Codes())
		}
		got := *rec.Totals.HitRatio
		lasting := lastingHitRatio(int(clientOf(t, addr).DBSize(t.Context()).Val()))
		if (math.Abs(got-lasting) < 0.04) != warms {
			t.Errorf("--warmup %s: hit ratio %.3f, under a lasting load %.3f", warmup, got, lasting)
		}
	}
}

// Pages fill the cache. A price is written every 250 s and lives for 60 s, so at most 21 % of them exist.
const pagesAndPrices = `name: cache
keys: 12k
families:
  - {name: page, key: "page:%d", share: 5, value_size: 920, popularity: zipf}
  - {name: price, key: "price:%d", share: 1, value_size: 20}
operations:
  - {command: GET, weight: 48, families: [price]}
  - {command: SET, weight: 2, families: [price], ttl: 60s}
  - {command: SET, weight: 50, families: [page]}
`

func TestWarmingACacheRevivesNoExpiredKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "w.yaml")
	if err := os.WriteFile(file, []byte(pagesAndPrices), 0o600); err != nil {
		t.Fatal(err)
	}
	url, _ := startAgents(t, "a", "b")
	for _, flags := range []string{"", "--agents 2 --join " + url} {
		rec := recordOfLine(t, "redis://%s -w %s --rate 400 -n 800 -c 4 --warmup 1ms %s", startCache(t), file, flags)
		if got := *rec.Totals.HitRatio; got < 0.10 || got > 0.28 {
			t.Errorf("%q: hit ratio %.3f, want about 0.2", flags, got)
		}
	}
}

// Of 20,000 keys, about 6,000 are alive, and 3,000 fit. A simulated LRU cache has 73 % hits. A real one
// has a few points less, since its clock counts whole seconds.
func TestACacheWithExpiredKeysIsStillWarmed(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Start(t, "--maxmemory", "5mb", "--maxmemory-policy", "allkeys-lru")
	const load = "-w uniform --popularity 0.99 --keys 20k --ttl 5m --fill-misses --rate 100"
	rec := recordOfLine(t, "redis://%s %s --value-size 920 -n 400 -c 4 --warmup 1ms", addr, load)
	if got := *rec.Totals.HitRatio; got < 0.62 || got > 0.80 || slices.Contains(rec.Notices.Codes(), "cache_cold") {
		t.Errorf("hit ratio %.3f, notices %v", got, rec.Notices.Codes())
	}
}

func TestACacheOfOthersIsNeitherWarmedNorReset(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := startCache(t)
	clientOf(t, addr).Set(t.Context(), "theirs", "v", 0)
	codes := recordOfLine(t, "redis://%s %s --ttl 1h -n 500 --warmup 1ms --allow-data --allow-eviction", addr, cacheLoad).Notices.Codes()
	if !slices.Contains(codes, "cache_cold") || !slices.Contains(codes, "keys_not_reset") {
		t.Errorf("notices: %v", codes)
	}
}

func TestACacheOfHashesFailsNoGateWhileCold(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	rec := recordOfLine(t, "redis://%s -w ycsb-b --keys 10k -c 4 --rate 1000 -n 300 --warmup 1ms --gate hits>99%% --cannot-tell-exit 0", startCache(t))
	if !slices.Contains(rec.Notices.Codes(), "cache_cold") {
		t.Errorf("notices: %v", rec.Notices.Codes())
	}
}

func TestKeptKeysNeedNoRightToRemoveThem(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, denied := range []string{"-scan", "-del -unlink"} {
		addr := peer.Start(t)
		peer.Dial(t, addr).Do(strings.Fields("ACL SETUSER default " + denied)...)
		rec := recordOfLine(t, "redis://%s -w twitter-22 --keys 200 --fill-misses -c 2 -n 100 --warmup 0s --keep", addr)
		if !slices.Contains(rec.Notices.Codes(), "keys_not_reset") {
			t.Errorf("%s: notices %v", denied, rec.Notices.Codes())
		}
	}
}

func TestAgentsReadBackAfterAReset(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, _ := startAgents(t, "a", "b")
	_, up := bringUp(t, "--nodes", "2")
	rec := recordOfLine(t, "redis://%s --join %s --agents 2 -w ycsb-d --keys 2000 -c 4 --duration 1s --warmup 100ms --migrate 200", up.Addrs[0], url)
	if i := rec.Integrity; i == nil || i.Keys == 0 || i.Lost+i.Doubled+i.Unknown != 0 {
		t.Errorf("integrity = %+v; want keys checked, and none lost", i)
	}
	for _, addr := range up.Addrs {
		if keys := clientOf(t, addr).DBSize(t.Context()).Val(); keys != 0 {
			t.Errorf("%d keys are left on %s", keys, addr)
		}
	}
}
