package command

import (
	"cmp"
	"runtime"
	systemdebug "runtime/debug"

	"slotbench/server/internal/store"
)

// tendGarbage starts a garbage collection if one is due, or must confirm a rise of the
// memory in use. Each call is one sample.
func (d *Dispatcher) tendGarbage(m memoryFigures, f store.Footprint) {
	g := &d.vitals.garbage
	if d.ProcessBytes != 0 {
		d.vitals.heapLimit.adjust(d.maxmemory.bytes.Load(), d.ProcessBytes, m, f)
	}
	rise := g.lastingRise(d.maxmemory.rise.Load())
	due := g.due(m.allocated, f.Dropped, m.cycles)
	switch {
	case due && g.left(m.allocated, f.Dropped) >= returnedBytes:
		systemdebug.FreeOSMemory()
	case due || rise > 0:
		runtime.GC()
	default:
		return
	}
	m = d.readMemory()
	d.measureMemory(m, d.footprint())
	d.maxmemory.confirmRise(rise)
	g.collected(m.allocated, f.Dropped, m.cycles)
}

// The Go runtime collects garbage only after the heap has grown. After UNLINK
// of a large set, or after a large command, an idle server would keep the
// memory for minutes. Therefore, the server itself starts a collection if these
// conditions hold.
const (
	// After idleSamples successive samples without a collection, the runtime is
	// unlikely to start one soon.
	idleSamples     = 4
	minGarbageBytes = 1 << 20 // less garbage is not worth a collection
	// The garbage must also be at least 1/garbagePart of the heap.
	garbagePart = 4
	// If there is at least this much garbage, the server also returns the
	// memory to the operating system. The runtime would return most of it only
	// after a further collection.
	returnedBytes = 16 << 20
)

// garbage decides when the server starts a garbage collection.
type garbage struct {
	heap       int64 // size of the heap after the last collection that the server has started
	dropped    int64 // value of Footprint.Dropped after that collection
	cycles     int64 // number of collections as of the last sample
	risen      int   // number of successive samples with a memoryLimit.rise
	lowestRise int64 // in those samples
	idle       int   // number of samples since the last collection
}

// due reports whether to start a collection now. Each call is one sample. heap
// is the heap size, including garbage. dropped is Footprint.Dropped. cycles is
// the number of collections so far.
func (g *garbage) due(heap, dropped, cycles int64) bool {
	if cycles != g.cycles {
		g.cycles, g.idle = cycles, 0
		return false
	}
	g.idle++
	return g.idle >= idleSamples && g.left(heap, dropped) >= max(minGarbageBytes, heap/garbagePart)
}

// left returns an upper bound on the bytes of garbage. The arguments are the
// same as for g.due.
func (g *garbage) left(heap, dropped int64) int64 { return max(0, heap-g.heap) + dropped - g.dropped }

// collected must be called after a collection that the server has started. The
// arguments are the same as for g.due.
func (g *garbage) collected(heap, dropped, cycles int64) {
	*g = garbage{heap: heap, dropped: dropped, cycles: cycles}
}

// lastingRise takes a sample of memoryLimit.rise. If there has been one for idleSamples, it
// returns the lowest, and otherwise 0.
func (g *garbage) lastingRise(rise int64) int64 {
	if rise == 0 {
		g.risen, g.lowestRise = 0, 0
		return 0
	}
	g.risen++
	g.lowestRise = min(rise, cmp.Or(g.lowestRise, rise))
	if g.risen < idleSamples {
		return 0
	}
	return g.lowestRise
}
