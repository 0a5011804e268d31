package hits

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/scripts/trials.d/trial"
)

func TestMain(m *testing.M) {
	trial.BeGuard()
	os.Exit(m.Run())
}

// TestHitsAsRedis compares the hit ratios of the reference server and
// redis-server under a short load. It leaves out the LRU policies: they record
// access times only in whole seconds, which is too coarse for a short load.
func TestHitsAsRedis(t *testing.T) {
	testkit.Long(t)
	redis, err := exec.LookPath("redis-server")
	if err != nil {
		t.Skipf("%v; install it with scripts/peers", err)
	}
	dir := t.TempDir()
	if err := trial.Build(t.Context(), dir, "slotbench/cmd/server"); err != nil {
		t.Fatal(err)
	}
	const tolerance = 0.02 // permitted shortfall in hit ratio, over 20,000 requests
	w, err := hitsWorkload("twitter-52", 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, policy := range []string{"allkeys-lfu", "allkeys-random"} {
		caches, stop, err := startCaches(t.Context(), []string{filepath.Join(dir, "server"), redis}, policy)
		if err != nil {
			t.Fatal(err)
		}
		err = compareHits(t.Context(), caches, w, 0.3, 20_000)
		stop()
		if err != nil {
			t.Fatal(err)
		}
		ours, theirs := caches[0], caches[1]
		if ours.ratio() < theirs.ratio()-tolerance || theirs.ratio() < 0.3 || theirs.keys > w.Keys()/2 {
			t.Errorf("%s: hit ratio is %.3f with %d keys, redis-server's is %.3f with %d keys; want ours at most 0.02 lower, and redis-server's at least 0.3 with at most half of the keys", policy, ours.ratio(), ours.keys, theirs.ratio(), theirs.keys)
		}
	}
}
