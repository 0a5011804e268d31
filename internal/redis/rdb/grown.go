package rdb

// This file estimates the extra memory that values use because they grew: spare
// capacity in strings, and hash tables that are still being rehashed.

// growth describes how values grow in one version of a server.
type growth struct {
	// trims is true if the server trims long strings; see trimmedFrom.
	// MEMORY USAGE then only counts the memory that such a string needs
	// (7.2).
	trims bool
	logs  logGrowth
	// A server rehashes a growing hash table incrementally. These fields hold the
	// number of rehash steps per insertion. 0 means that the server allocates the
	// final size when it adds many elements.
	setSteps, hashSteps, sortedSetSteps uint64
	// smallHashes is true if only hashes with up to packedFields fields grow in
	// steps. Larger ones have their final size from the start.
	smallHashes bool
}

func newGrowth(info *Info, version int, tables bool) growth {
	switch {
	case version < version72:
		return growth{logs: logDoubles, setSteps: 1, hashSteps: 2, sortedSetSteps: 2}
	case tables:
		return growth{trims: true, logs: logGrowsAll, setSteps: 2}
	case info.Valkey(version):
		return growth{trims: true, logs: logGrowsAll, hashSteps: 2, smallHashes: true}
	}
	return growth{trims: true, logs: logGrows, hashSteps: 2, smallHashes: true}
}

// filled is the fraction of non-empty buckets in a full table. Only those
// buckets cost a rehash step.
const filled = 0.632 // 1 - 1/e

// packedFields is the largest number of fields in a packed hash. A hash that
// exceeds it gets a table for twice this number.
const packedFields = 512

// stepsOfHash returns the number of rehash steps per insertion for a hash with
// n fields.
func (g *growth) stepsOfHash(n uint64) uint64 {
	smaller := tablePlaces(n) / 2
	if smaller == packedFields || g.smallHashes && smaller > packedFields {
		return 0
	}
	return g.hashSteps
}

// trimmedFrom is the minimum length at which a server takes a string directly
// from its network buffer. The server then trims the buffer if at least a tenth
// would remain unused.
const trimmedFrom = 32 << 10

// raw returns the memory of a string that is stored outside its object.
func (g *growth) raw(length uint64) uint64 {
	needs := sdsBytes(length)
	given := allocated(needs)
	if g.trims && length >= trimmedFrom && given-needs > length/10 {
		return needs
	}
	return given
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
