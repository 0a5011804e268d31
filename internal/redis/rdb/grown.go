package rdb

// This file estimates the extra memory that values use because they grew: spare
// capacity in strings, and hash tables that are still being rehashed.

// growth describes how values grow in one version of a server.
type growth struct {
	logs logGrowth
	// A server rehashes a growing hash table incrementally. steps is the number of
	// rehash steps per insertion into a hash or sorted set.
	steps uint64
}

func newGrowth(info *Info, version int) growth {
	switch {
	case version < version72:
		return growth{logs: logDoubles, steps: 2}
	case info.Valkey(version):
		return growth{logs: logGrowsAll, steps: 1}
	}
	return growth{logs: logGrows, steps: 1}
}

// filled is the fraction of non-empty buckets in a full table. Only those
// buckets cost a rehash step.
const filled = 0.632 // 1 - 1/e

// packedFields is the largest number of fields in a packed hash. A hash that
// exceeds it gets a table for twice this number.
const packedFields = 512

// stepsBeyond returns the number of rehash steps per insertion for a collection of n
// elements, which was packed up to a limit. Its first table needs none.
func (m *model) stepsBeyond(limit, n uint64) uint64 {
	room := 2 * limit
	if m.tables {
		room = room / 8 * bucketElements
	}
	if n > limit && n <= room {
		return 0
	}
	return m.steps
}

// logGrowth is the way in which a sparse HyperLogLog grows.
type logGrowth int

const (
	logDoubles  logGrowth = iota // to twice the necessary size, rounded up to the allocated size
	logGrowsAll                  // by up to 300 bytes, rounded up to the allocated size
	logGrows                     // by up to 300 bytes
)

// The lengths of a sparse HyperLogLog, in bytes.
const (
	emptyLog   = 18
	logNeeds   = 3 // free bytes required before an element is added
	logAdds    = 300
	longestLog = 3000 // hll-sparse-max-bytes; longer ones become dense
)

// sparseLog returns the allocated size of a sparse HyperLogLog with the given
// length. A server enlarges the HyperLogLog when fewer than logNeeds bytes are
// free. This estimate assumes the average case, in which one byte is free.
func (g *growth) sparseLog(length uint64) uint64 {
	room := uint64(2 * (emptyLog + logNeeds))
	for {
		given := allocated(sdsBytes(room))
		if g.logs != logGrows {
			room = given - (sdsBytes(room) - room)
		}
		if room >= min(length, longestLog) {
			return max(given, allocated(sdsBytes(length)))
		}
		needs := room - 1 + logNeeds
		room = 2 * needs
		if g.logs != logDoubles {
			room = needs + min(needs, logAdds)
		}
	}
}
