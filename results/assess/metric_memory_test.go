package assess

import (
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/results"
)

func TestLongerKeysChangeOnlyMemory(t *testing.T) {
	const older = "slotbench:1:"
	today := slot.NeutralPrefix(older)
	for _, c := range []struct {
		a, b    string
		keySize any
		differ  bool
	}{
		{older, today, nil, true},
		{older, today, "48", true},
		{"just as long as..", today, "48", true},
		{"just as long as..", today, nil, false},
		{older, "slotbench:1000:", "48", false},
		{today, slot.NeutralPrefix("slotbench:1700000000000:"), "48", true},
		{today, slot.NeutralPrefix("slotbench:10:"), "48", false},
	} {
		workload := map[string]any{"families": []any{map[string]any{"key_size": c.keySize}}}
		a := &results.Record{Config: results.Config{KeyPrefix: c.a, Workload: workload}}
		b := &results.Record{Config: results.Config{KeyPrefix: c.b, Workload: workload}}
		for name, want := range map[string]bool{"memory": c.differ, "memory.key": c.differ, "p99": false, "cpu": false} {
			if why := Named(name).MethodsDiffer(a, b); (why != "") != want {
				t.Errorf("%+v: %s: got %q", c, name, why)
			}
		}
	}
}
