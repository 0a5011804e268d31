package preflight

import (
	"testing"

	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
)

func TestAFastPreloadIsNoReasonToStop(t *testing.T) {
	using := func(megabytes int64) serverinfo.Stats {
		return serverinfo.Stats{Addr: "a:1", LimitBytes: 200e6, UsedBytes: megabytes * 1e6, Policy: "noeviction"}
	}
	m := &Memory{
		run: &Run{}, shared: true, estimate: &estimate{before: []serverinfo.Stats{using(5)}},
		budget: make([]memoryfit.Budget, 1), planned: []need{{preload: 65e6}},
	}
	for _, c := range []struct {
		last, now int64
		stops     bool
	}{{5, 70, false}, {70, 80, false}, {70, 110, true}, {5, 110, true}} {
		if why := m.crowding(using(5), using(c.last), using(c.now)); (why != "") != c.stops {
			t.Errorf("from %d to %d MB: %q", c.last, c.now, why)
		}
	}
}
