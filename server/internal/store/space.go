package store

import "math/bits"

// space is the way in which an Arena uses the address space of the process.
//
// Usually there is more of it than anything needs. But ulimit -v, ulimit -d and
// strict overcommit count address space that is only reserved. If the shards
// took all of it, Go could not grow its heap, and would end the process.
type space struct {
	shards     int
	reachBytes uint64 // of each shard
	heapBytes  int64  // what is left for Go's heap; 0: plenty
}

// fewShards is the largest number of shards if address space is scarce. Each
// shard keeps a reserve, and a slot cannot grow beyond its shard.
const fewShards = 8

// leastSplitBytes is the smallest reach for which it is worth having several
// shards, since each keeps a reserve.
const leastSplitBytes = 2 * leastReserve

// A heap with little room needs these limits, given as parts of that room. A
// value is in the heap while it is received, copied and sent, in buffers that
// grow in steps. Objects leave as much garbage as they have bytes.
const (
	valuePart   = 8
	objectsPart = 3
)

// planSpace plans a shard for each processor, so that two of them rarely need
// the same allocator. The shards get at most half of the free address space. free
// returns the size of that, up to the number of bytes that it is asked for.
func planSpace(processors int, free func(most uint64) uint64) space {
	p := space{
		shards:     1 << bits.Len(uint(min(max(processors, 1), maxShards)-1)),
		reachBytes: min(maxReachBytes, uint64(^uintptr(0)/8+1)),
	}
	wanted := 2 * uint64(p.shards) * p.reachBytes
	found := free(wanted)
	if found >= wanted {
		return p
	}
	if p.shards > fewShards {
		return planSpace(fewShards, free)
	}
	half := found / 2
	for p.shards > 1 && half/uint64(p.shards) < leastSplitBytes {
		p.shards /= 2
	}
	p.reachBytes = min(p.reachBytes, max(minReachBytes, half/uint64(p.shards)/chunkBytes*chunkBytes))
	p.heapBytes = int64(max(half, minReachBytes))
	return p
}

// LongestValue returns the length in bytes that a value may have. It is
// MaxValueBytes, unless the process has little address space.
func (a *Arena) LongestValue() int {
	if a.heapBytes == 0 {
		return MaxValueBytes
	}
	return int(min(MaxValueBytes, a.heapBytes/valuePart))
}

// HeapBudget returns the bytes that Go's heap should not exceed, garbage included, or 0 if there is
// plenty of address space. It is half of the room, since large buffers leave gaps.
func (a *Arena) HeapBudget() int64 { return a.heapBytes / 2 }

// heapFull reports whether Objects may not grow by this many bytes, since the
// process has little address space.
func (a *Arena) heapFull(bytes int64) bool {
	return a.heapBytes != 0 && a.sum(func(s *shard) int64 { return s.objectBytes.Load() })+bytes > a.heapBytes/objectsPart
}
