package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fittedWorkload draws other keys on a standalone server than on a cluster.
const fittedWorkload = `name: fitted
keys: 100000
value_size: "8"
families:
  - {name: fa, key: "fa:%d", preload: false}
operations:
  - {command: "MSET {pairs}", count: "3", any_slot: true}
original: {requests: 1, commands: -1, bytes_in: 98, bytes_out: 5, socket_reads: -1, nodes: 1}
`

func TestFittedRunDropsItsPrefixOnlyWithConsent(t *testing.T) {
	s, file := newSession(t), filepath.Join(t.TempDir(), "fitted.yaml")
	if err := os.WriteFile(file, []byte(fittedWorkload), 0o600); err != nil {
		t.Fatal(err)
	}
	leaves := func(want int64) {
		t.Helper()
		if keys, err := s.admin.DBSize(t.Context()).Result(); err != nil || keys != want {
			t.Fatalf("%d keys are left, want %d: %v", keys, want, err)
		}
	}
	line := "run --target redis://ADDR --requests 50 --rate 0 --connections 2 --warmup 0s -w " + file
	s.run(line+" --format json", 0, "each key has the run's prefix")
	leaves(0)

	if out := s.run(line+" --overwrite --format json", 0, `"imitation"`).stdout.String(); strings.Contains(out, "imitation_differs") {
		t.Errorf("the run differs on an empty server: %s", out)
	}
	leaves(0)

	s.admin.Set(t.Context(), "fa:1", "mine", 0)
	s.run(line, 2, "--allow-data")
	s.run(line+" --allow-data --format json", 0, "each key has the run's prefix")
	leaves(1)
}
