package main

import (
	"testing"

	"slotbench/internal/testkit"
	"slotbench/results"
)

// TestCacheAtItsLimit uses a cluster as a cache. Its memory holds only about
// half of the keys, and clients write each key that a read did not find.
// Meanwhile, slots move. The run must not count evicted keys as errors or
// losses.
func TestCacheAtItsLimit(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := start(t, "run", "--workload", "twitter-52", "--keys", "20000", "--value-size", "2000", "--fill-misses", "--nodes", "2", "--migrate", "200",
		"--server-arg", "maxmemory 18mb", "--server-arg", "maxmemory-policy allkeys-lru",
		"--rate", "1000", "--warmup", "100ms", "--duration", "2s", "--interval", "250ms", "--files=false", "--format", "json", "--out", "run")
	if exit := p.wait(); exit != exitOK {
		t.Fatalf("exit code %d\n%s", exit, p.stderr.String())
	}
	rec := p.record()
	if hits := rec.Totals.HitRatio; hits == nil || *hits < 0.2 || *hits > 0.999 || !rec.Config.FillMisses {
		t.Errorf("hit ratio = %v; want 0.2 to 0.999, with FillMisses set", hits)
	}
	var fills, all int64
	for _, op := range rec.Operations {
		if op.Name == results.FillName {
			fills = op.Requests
			continue
		}
		all += op.Requests
	}
	if fills == 0 || all != rec.Totals.Requests {
		t.Errorf("%d writes after misses; the other operations have %d requests, want %d", fills, all, rec.Totals.Requests)
	}
	if len(rec.Events) != 1 || rec.Events[0].Before == nil || rec.Events[0].Before.HitRatio == nil {
		t.Errorf("no hit ratio before slots moved: %+v", rec.Events)
	}
	if i := rec.Integrity; i == nil || i.Lost+i.Doubled > 0 || len(rec.Harm) > 0 || rec.Totals.ErrorKinds["OOM"] > 0 {
		t.Errorf("integrity %+v, harm %q, errors %v; want no losses, harm or OOM errors", i, rec.Harm, rec.Totals.ErrorKinds)
	}
}
