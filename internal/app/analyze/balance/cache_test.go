package balance

import (
	"testing"

	"slotbench/targets"
)

func TestOnlyAFullCacheMayEvictAtItsNewNode(t *testing.T) {
	for name, c := range map[string]struct {
		change func(source, added *targets.NodeStats)
		want   bool
	}{
		"full":             {func(_, _ *targets.NodeStats) {}, true},
		"never evicted":    {func(s, _ *targets.NodeStats) { s.Evicted = 0 }, false},
		"evicted long ago": {func(s, _ *targets.NodeStats) { s.UsedBytes = 80e6 }, false},
		"hidden memory":    {func(s, _ *targets.NodeStats) { s.UsedBytes = -1 }, false},
		"another policy":   {func(s, _ *targets.NodeStats) { s.Policy = "volatile-lru" }, false},
		"too small":        {func(_, a *targets.NodeStats) { a.LimitBytes = 50e6 }, false},
		"hidden limit":     {func(_, a *targets.NodeStats) { a.LimitBytes = -1 }, false},
		"killed first":     {func(_, a *targets.NodeStats) { a.OSLimitBytes, a.OSFreeBytes = 90e6, 80e6 }, false},
	} {
		source := targets.NodeStats{LimitBytes: 100e6, UsedBytes: 99e6, Evicted: 5, Policy: "allkeys-lru"}
		added := targets.NodeStats{LimitBytes: 100e6, UsedBytes: 1e6, Policy: "allkeys-lru"}
		c.change(&source, &added)
		if got := extendsFullCache(added, []targets.NodeStats{source}, 75e6); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
