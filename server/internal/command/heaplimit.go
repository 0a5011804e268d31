package command

import (
	systemdebug "runtime/debug"
	"slices"
	"sync"

	"slotbench/server/internal/store"
)

// By default, Go lets its heap grow to twice the live objects, and large collections are
// in that heap. So the server tells the runtime how much memory is left for it.
const (
	residentShare  = 1.3 // of maxmemory, for the whole process
	containerShare = 0.9 // of the limit at which the kernel ends the process
	programBytes   = 16 << 20
	// The limit always leaves room for so much garbage, or the collector would never rest.
	leastGarbageShare = 0.06 // of the live objects
	leastGarbageBytes = 12 << 20
	// limitStepBytes is the smallest change of the limit, since each stops all goroutines.
	limitStepBytes = 2 << 20
)

// givenHeapLimit returns GOMEMLIMIT as the process began.
var givenHeapLimit = sync.OnceValue(func() int64 { return systemdebug.SetMemoryLimit(-1) })

// heapLimit chooses the memory limit of the Go runtime.
type heapLimit struct {
	// holes has the free space between the heap's objects in the last samples. The lowest is
	// fragmentation; the rest is filled again after each collection.
	holes [samplesKept]int64
	next  int
	bytes int64 // as last set
}

// adjust sets the limit for the whole process. Each call is one sample.
func (h *heapLimit) adjust(maxmemory, container int64, m memoryFigures, f store.Footprint) {
	bytes := min(givenHeapLimit(), h.choose(maxmemory, container, m, f))
	if max(bytes-h.bytes, h.bytes-bytes) >= max(limitStepBytes, bytes/100) {
		h.bytes = bytes
		systemdebug.SetMemoryLimit(bytes)
	}
}

func (h *heapLimit) choose(maxmemory, container int64, m memoryFigures, f store.Footprint) int64 {
	resident := containerShare * float64(container)
	if maxmemory > 0 {
		resident = min(resident, residentShare*float64(maxmemory))
	}
	h.holes[h.next] = m.active - m.allocated
	h.next = (h.next + 1) % len(h.holes)
	needed := m.runtime + m.live + slices.Min(h.holes[:]) + max(leastGarbageBytes, int64(leastGarbageShare*float64(m.live)))
	left := int64(resident) - programBytes - f.Taken
	if f.HeapBudget > 0 {
		left = min(left, f.HeapBudget)
	}
	return max(needed, left)
}
