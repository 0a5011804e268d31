// The functions in this file predict when a server with Dragonfly's cache_mode evicts.

package serverinfo

import (
	"slotbench/internal/base/known"
)

// With cache_mode, Dragonfly evicts before it has reached maxmemory. These are
// its defaults, which no command reports.
const (
	// It evicts in the background if its used or its resident memory leaves less
	// than this share of maxmemory.
	cacheReserve = 0.1
	// With less than tableReserve left, a write evicts a key rather than let the
	// table grow, unless tableMargin of the table's free places could be filled
	// with values of average size.
	tableReserve = 0.3
	tableMargin  = 0.4
	// segmentPlaces is the number of places by which each thread's table grows.
	segmentPlaces = 840
)

// evictsFrom returns the used and the resident memory from which a server evicts
// keys although it is below its maxmemory. Both are 0 if it does not.
func evictsFrom(f Info) (usedBytes, rssBytes int64) {
	limit := float64(f.Int("maxmemory"))
	if !f.Traits().CacheMode || f["cache_mode"] == "store" || f["maxmemory_policy"] == "noeviction" || limit <= 0 {
		return 0, 0
	}
	reserve := tableReserve * limit
	if needed, err := bytesToGrow(f).Get(); err == nil {
		reserve = min(reserve, max(needed, cacheReserve*limit))
	}
	return int64(limit - reserve), int64((1 - cacheReserve) * limit)
}

// bytesToGrow returns the free memory that Dragonfly requires to let its table
// grow.
func bytesToGrow(f Info) known.Value[float64] {
	var figures [4]float64
	for i, name := range []string{"prime_capacity", "num_entries", "object_used_memory", "thread_count"} {
		n, err := f.Number(name).Get()
		if err != nil {
			return known.Not[float64](err)
		}
		figures[i] = float64(n)
	}
	places, keys, bytes, threads := figures[0], figures[1], figures[2], figures[3]
	return known.Is(tableMargin * (places - keys + threads*segmentPlaces) * bytes / max(keys, 1))
}
