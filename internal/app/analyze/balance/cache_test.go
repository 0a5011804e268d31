package balance

import (
	"testing"

	"slotbench/internal/redis/serverinfo"
)

func TestOnlyAFullCacheMayEvictAtItsNewNode(t *testing.T) {
	for name, c := range map[string]struct {
		change func(source, added *serverinfo.Stats)
		want   bool
	}{
		"full":             {func(_, _ *serverinfo.Stats) {}, true},
		"never evicted":    {func(s, _ *serverinfo.Stats) { s.Evicted = 0 }, false},
		"evicted long ago": {func(s, _ *serverinfo.Stats) { s.UsedBytes = 80e6 }, false},
		"hidden memory":    {func(s, _ *serverinfo.Stats) { s.UsedBytes = -1 }, false},
		"another policy":   {func(s, _ *serverinfo.Stats) { s.Policy = "volatile-lru" }, false},
		"too small":        {func(_, a *serverinfo.Stats) { a.LimitBytes = 50e6 }, false},
		"hidden limit":     {func(_, a *serverinfo.Stats) { a.LimitBytes = -1 }, false},
		"killed first":     {func(_, a *serverinfo.Stats) { a.OSLimitBytes, a.OSFreeBytes = 90e6, 80e6 }, false},
	} {
		source := serverinfo.Stats{LimitBytes: 100e6, UsedBytes: 99e6, Evicted: 5, Policy: "allkeys-lru"}
		added := serverinfo.Stats{LimitBytes: 100e6, UsedBytes: 1e6, Policy: "allkeys-lru"}
		c.change(&source, &added)
		if got := extendsFullCache(added, []serverinfo.Stats{source}, 75e6); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
