package journal

import (
	"runtime"
	"sync/atomic"
	"time"
)

const (
	maxLanes       = 128 // larger numbers of lanes wrap around
	cacheLineBytes = 64
	// A goroutine that waits for a copy yields this often, and then sleeps. A
	// copy takes long only if it is large, or if its thread has lost the processor.
	maxYields = 100
	copyPause = 20 * time.Microsecond
)

// lanes tells readers which copies are under way. A goroutine enters a lane
// before it reserves a place in the log, and leaves it after its copy. So if a
// reader notes the log's end, and then sees each lane free or move on, all bytes
// before that end are there. Writers never wait for readers.
type lanes struct {
	used atomic.Int32 // no lane from this index up has ever been entered
	_    [cacheLineBytes]byte
	all  [maxLanes]lane
}

// lane has a cache line of its own.
type lane struct {
	steps atomic.Uint64 // number of entries and exits; odd: a copy is under way
	_     [cacheLineBytes - 8]byte
}

// enter enters the wanted lane or, if that is in use, the next free one.
func (ls *lanes) enter(wanted int) *lane {
	for tries := 0; ; tries++ {
		index := int32(uint(wanted+tries) % maxLanes)
		for used := ls.used.Load(); used <= index; used = ls.used.Load() {
			ls.used.CompareAndSwap(used, index+1)
		}
		l := &ls.all[index]
		if steps := l.steps.Load(); steps%2 == 0 && l.steps.CompareAndSwap(steps, steps+1) {
			return l
		}
		if tries >= maxLanes {
			backOff(tries - maxLanes)
		}
	}
}

func (l *lane) leave() { l.steps.Add(1) }

// await returns when all copies that are now under way have ended.
func (ls *lanes) await() {
	for i := range ls.used.Load() {
		l := &ls.all[i]
		steps := l.steps.Load()
		for tries := 0; steps%2 == 1 && l.steps.Load() == steps; tries++ {
			backOff(tries)
		}
	}
}

// backOff waits a moment. tries is the number of earlier waits.
func backOff(tries int) {
	if tries < maxYields {
		runtime.Gosched()
	} else {
		time.Sleep(copyPause)
	}
}
