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

func TestUsedMemoryCountsEachKeyOnce(t *testing.T) {
	primary := results.Node{SlotsStart: 9, Slots: 9, UsedBytes: new(int64(100)), RSSBytes: new(int64(9000))}
	demoted := results.Node{SlotsStart: 7, UsedBytes: new(int64(20))}
	promoted := results.Node{Joined: true, Slots: 7, UsedBytes: new(int64(23))}
	for name, c := range map[string]struct {
		nodes []results.Node
		want  float64
	}{
		"failover":       {[]results.Node{primary, demoted, promoted}, 123},
		"replaced":       {[]results.Node{primary, {SlotsStart: 7}, promoted}, 123},
		"silent primary": {[]results.Node{primary, {SlotsStart: 7, Slots: 7}}, 0},
	} {
		if got, known := Named("memory.used").Value(&results.Record{Nodes: c.nodes}); got != c.want || known != (c.want > 0) {
			t.Errorf("%s: got %g, %t; want %g", name, got, known, c.want)
		}
	}
}
