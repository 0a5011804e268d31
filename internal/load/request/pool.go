package request

import (
	"encoding/binary"
	"math/rand/v2"
)

// A pool holds PoolBytes+ChunkBytes random bytes, so that a whole chunk can
// begin at each of the first PoolBytes positions. It fits into a core's
// second-level cache.
const (
	PoolBytes  = 256 << 10
	ChunkBytes = 4 << 10
)

// NewPool returns a pool of random bytes. Workloads copy their values from it.
func NewPool(random *rand.PCG) []byte {
	pool := make([]byte, 0, PoolBytes+ChunkBytes)
	for len(pool) < cap(pool) {
		pool = binary.LittleEndian.AppendUint64(pool, random.Uint64())
	}
	return pool
}
