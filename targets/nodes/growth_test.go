package nodes

import (
	"errors"
	"testing"

	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
)

func TestCheckRoom(t *testing.T) {
	const mb = 1 << 20
	tenfold := growth{}.with(mb, 10*mb)
	for name, c := range map[string]struct {
		limit  int64
		policy string
		growth growth
		fits   bool
	}{
		"not measured":     {10 * mb, "allkeys-lru", growth{}, true},
		"tenfold":          {10 * mb, "allkeys-lru", tenfold, false},
		"unknown policy":   {10 * mb, "", tenfold, false},
		"a new connection": {10 * mb, "allkeys-lru", growth{}.with(100, 40_000), true},
		"clients delete":   {5 * mb, "allkeys-lru", growth{}.with(mb, -mb), false},
		"noeviction":       {10 * mb, "noeviction", tenfold, true},
		"no limit":         {0, "allkeys-lru", tenfold, true},
	} {
		err := checkRoom(serverinfo.Stats{LimitBytes: c.limit, UsedBytes: 4 * mb, Policy: c.policy}, mb, c.growth)
		if errors.Is(err, errNoRoom) == c.fits {
			t.Errorf("%s: got %v, want fits = %v", name, err, c.fits)
		}
	}
}

func TestSurelyFitting(t *testing.T) {
	for left, want := range map[float64]int{-1: 1, 0: 1, 200 * worstGrowth: 2, 1000 * worstGrowth: 3, 1 << 30: 4} {
		in := intake{now: serverinfo.Stats{LimitBytes: 1 << 40}, budget: memoryfit.Budget{Growth: worstGrowth}}
		in.budget.Renew(memoryfit.Of(in.now), memoryfit.Of(in.now).Spendable()-left)
		if got := in.fitting([]int64{100, 100, 100, 0}); got != want {
			t.Errorf("room %v: got %d keys, want %d", left, got, want)
		}
	}
}
