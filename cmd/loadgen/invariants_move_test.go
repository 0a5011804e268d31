package main

import (
	"errors"
	"path/filepath"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/results/assess"
)

// sameMove lets migrate move ten slots back and forth, and run and sweep move them once under the
// same workload. It checks what has moved and the redirects of one move, and returns the times.
func sameMove(t *testing.T) (seconds []float64) {
	testkit.Long(t)
	onOneCPU(t)
	open := systems{sysA: {movesIn(40 * ms)}}.open
	const load = " --rate 1000 --pause-probes off --format csv-summary " + sysA
	migrated := simulate(t, open, "migrate --sizes 30 --slots 10"+load).exits(exitOK)
	migrated.checkCells("migration_median_of=3")
	same := " --duration 4s --warmup 0s -w " + filepath.Join(migrated.out, "reference-key-by-key-30", "workload.yaml") + load
	ran := simulate(t, open, "run"+same).exits(exitOK)
	swept := simulate(t, open, "sweep --nodes 3 --runs 1 --vary connections=40,50"+same).exits(exitOK)

	for _, s := range []*simulation{migrated, ran, swept} {
		s.checkCells("migration_bytes_per_s=250")
		seconds = append(seconds, number(s.columns()["migration_s"][0]))
		paths, _ := filepath.Glob(filepath.Join(s.out, "*", results.RunFile))
		if s == ran {
			paths = []string{filepath.Join(s.out, results.RunFile)}
		}
		for _, path := range paths {
			rec, err := results.ReadRun(filepath.Dir(path))
			if err != nil {
				t.Fatal(err)
			}
			if c := assess.Counts([]*results.Record{rec}); *c.MovedSlots != 10 || *c.MovedKeys != 30 || *c.MovedBytes != 100 {
				t.Errorf("%s: %d slots, %d keys and %d bytes have moved", path, *c.MovedSlots, *c.MovedKeys, *c.MovedBytes)
			}
			m := &rec.Migrations[0]
			m.Redirects = &results.Redirects{Moved: int64(7 * max(1, m.Legs))} // the fake redirects nothing
			m.MovedOnce = new(int64(7))
			text, err := results.Marshal(rec)
			if err := errors.Join(err, results.WriteFile(path, text)); err != nil {
				t.Fatal(err)
			}
		}
		s.printAgain("csv-summary")
		s.checkCells("redirects_moved=7")
	}
	migrated.checkCells("moved_slots=10 moved_keys=30 moved_bytes=100 moved_replies=7")
	ran.checkCells("moved_slots=10 moved_keys=30 moved_bytes=100")
	return seconds
}
