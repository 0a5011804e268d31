package script

import (
	"context"
	"runtime"
	"runtime/metrics"
	"time"
)

const (
	// checkEvery is the number of Lua instructions after which budget.check reads the
	// clock.
	checkEvery = 64
	// A Redis command counts as callInstructions instructions.
	callInstructions = 16
	// grownBytes is the number of bytes of new strings that a script may create before
	// budget.measure checks the heap.
	grownBytes = 16 << 20
	// heapEveryNanos is the interval at which budget.measure checks the heap during a
	// long script.
	heapEveryNanos = int64(5 * time.Millisecond)
)

// reason is an error that ends a script.
type reason string

// The reasons for ending a script. The client receives the text after "ERR ".
const (
	errKilled   reason = "Script killed by user with SCRIPT KILL..."
	errMemory   reason = "Script uses too much memory"
	errShutdown reason = "Script ended since the server shuts down"
	errGivenUp  reason = "Script given up by its host"
)

func (r reason) Error() string { return string(r) }

// closed is a channel that is already closed.
var closed = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// budget ends scripts that must stop. It is the context of the Lua state:
// gopher-lua calls Done before every instruction. So budget can count the
// instructions, read the clock at intervals, and end the script by returning a
// closed channel.
type budget struct {
	context.Context
	left     int           // number of instructions until b.check is next called
	done     chan struct{} // closed when the script must stop; nil until then
	err      error         // the reason why the script must stop
	runner   *Runner
	start    int64 // clock time at which the script began
	heapAt   int64 // clock time of the last call to b.measure
	baseLive int64 // size of the live heap at the first call to b.measure
	baseAll  int64 // like baseLive, but including garbage; 0: b.measure has not been called yet
	checks   int   // number of calls to b.check
	grown    int   // total size of new strings since the last call to b.measure
}

// Done returns a closed channel if the script must stop. gopher-lua calls it
// before every instruction.
func (b *budget) Done() <-chan struct{} {
	b.left--
	if b.left < 0 {
		b.check()
	}
	return b.done
}

// Err returns the reason why the script must stop, or nil.
func (b *budget) Err() error { return b.err }

// begin prepares the budget for a script that begins at the given clock time.
func (b *budget) begin(now int64) {
	b.left, b.done, b.err = checkEvery, nil, nil
	b.start, b.heapAt, b.baseAll, b.grown, b.checks = now, now, 0, 0, 0
}

// check reads the clock. If the script has run for a long time, check moves it to
// another goroutine, so that the event loop can continue. If the script was
// killed, check ends it.
func (b *budget) check() {
	b.left = checkEvery
	b.checks++
	r := b.runner
	now := r.engine.config.Clock()
	if !r.detached {
		if now-b.start > r.engine.config.LoopNanos {
			r.Detach()
		}
	} else if r.killed.Load() {
		b.stop(errKilled)
	} else {
		select {
		case <-r.engine.config.Done:
			b.stop(errShutdown)
		default:
		}
	}
	if now-b.heapAt > heapEveryNanos || b.grown > grownBytes {
		b.heapAt = now
		b.measure()
	}
}

// stop ends the script before its next instruction.
func (b *budget) stop(why error) {
	if b.done == nil {
		b.done, b.err = closed, why
	}
}

// spend counts work outside of Lua instructions, in units of one instruction.
// It also ends the script if it must stop.
func (b *budget) spend(instructions int) {
	b.left -= instructions
	if b.left < 0 {
		b.check()
	}
}

// grow counts the bytes of a string or table that the script is about to
// create.
func (b *budget) grow(bytes int) {
	b.grown += bytes
	if b.grown > grownBytes {
		b.measure()
	}
}

// measure ends the script if the live heap of the process has grown too much
// since the script began. Go measures the live heap in each garbage collection.
// If no collection has run although the heap has grown a lot, measure runs one.
func (b *budget) measure() {
	if b.grown > grownBytes {
		b.runner.discard = true
	}
	b.grown = 0
	limit := b.runner.engine.config.MemoryBytes
	live, all := heapBytes()
	if b.baseAll == 0 {
		b.baseLive, b.baseAll = live, max(1, all)
		return
	}
	if live-b.baseLive > limit {
		b.stop(errMemory)
		return
	}
	if all-b.baseAll < garbageFactor*limit {
		return
	}
	b.runner.Detach() // a garbage collection is slow, so the event loop must not wait for it
	runtime.GC()
	live, b.baseAll = heapBytes()
	if live-b.baseLive > limit {
		b.stop(errMemory)
	}
}

// garbageFactor determines when budget.measure runs a garbage collection: when
// the heap, including garbage, has grown by this multiple of the limit for live
// memory.
const garbageFactor = 4

// heapBytes returns the size of the live objects at the last garbage
// collection. The second result is the current size of the heap, including garbage.
func heapBytes() (live, all int64) {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64()), int64(sample[1].Value.Uint64())
}
