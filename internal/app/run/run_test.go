package run

import (
	"slices"
	"testing"
	"time"
)

// TestOwnPrefix checks the prefix of a run's keys. On an empty target it
// depends only on the seed. If the target holds other data, it is different for
// every run.
func TestOwnPrefix(t *testing.T) {
	noon := time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	if a, b := ownPrefix(7, false, noon), ownPrefix(7, false, noon.Add(time.Hour)); a != "slotbench:7:2lx0:" || a != b {
		t.Errorf("prefixes on an empty target: %q and %q; want slotbench:7:2lx0: both times", a, b)
	}
	if a, b := ownPrefix(7, true, noon), ownPrefix(7, true, noon.Add(time.Second)); a == b || a == ownPrefix(7, false, noon) {
		t.Errorf("prefixes on a target with other data: %q and %q; want each to be unique", a, b)
	}
}

func TestWords(t *testing.T) {
	for text, want := range map[string][]string{
		"local:redis --pipeline 2":         {"local:redis", "--pipeline", "2"},
		"--server-arg 'appendfsync no'":    {"--server-arg", "appendfsync no"},
		`--server-arg="appendfsync no" -x`: {"--server-arg=appendfsync no", "-x"},
		"-w it's.yaml":                     {"-w", "it's.yaml"},
	} {
		if got := Words(text); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
