package command

import (
	"runtime"
	"sync/atomic"

	"slotbench/server/internal/script"
	"slotbench/server/internal/store"
)

const errOOM = "OOM command not allowed when used memory > 'maxmemory'."

// memoryLimit enforces the setting maxmemory. If the server uses more memory,
// it evicts keys. If no key can be evicted, it refuses commands that may need
// memory.
//
// Garbage does not count as used memory, since the Go runtime collects it when
// it needs memory. As in Redis, neither do the changes that wait for a replica or
// the disk, or the copies that a snapshot or a slot migration makes. Each eviction
// would add to them. Nor do spare buffers count, or the memory of a running script.
type memoryLimit struct {
	bytes   atomic.Int64 // maxmemory; 0: no limit
	replies ReplyAccount
	// others is the memory in use besides the store and those replies, as garbage
	// collections have measured it.
	others  atomic.Int64
	found   atomic.Int64 // others plus exempt memory and spare buffers, as of the last collection
	rise    atomic.Int64 // the higher value of others that awaits confirmRise; 0: none
	exempt  atomic.Int64 // further memory outside the store, which does not count for the limit
	host    atomic.Int64 // memory that the server needs only because the host is large
	copied  atomic.Bool  // a snapshot, a migration or a long script has run since measureMemory last did
	copying atomic.Int64 // collections before this one may have counted their copies
	cycles  atomic.Int64 // number of garbage collections when the others field was last set
	dropped atomic.Int64 // Footprint.Dropped when measureMemory last ran
	excess  atomic.Int64 // bytes above maxmemory when enforceLimit last ran
	sparing atomic.Int64 // number of imports for which evictions wait (importroom.go)
}

// noiseBytes is the smallest change of memoryLimit.others that counts. A garbage
// collection takes for live whatever was allocated while it ran, so its results
// differ even if nothing has changed. Each difference would evict keys.
const noiseBytes = 512 << 10

// SetMaxMemory sets the value of maxmemory. 0 means no limit.
func (d *Dispatcher) SetMaxMemory(bytes int64) {
	d.measureMemory(d.readMemory(), d.footprint())
	d.maxmemory.bytes.Store(bytes)
	// The event loops evict keys only if the excess grows. The existing excess is
	// left to a goroutine.
	d.maxmemory.excess.Store(d.excess())
	d.enforceLimit(nil, d.NowMillis())
}

// tickMemory measures the memory and enforces the limit. Memory use can change
// even when no client sends commands.
func (d *Dispatcher) tickMemory(nowMillis int64) {
	if d.maxmemory.bytes.Load() != 0 {
		d.measureMemory(d.readMemory(), d.footprint())
	}
	d.enforceLimit(nil, nowMillis)
}

// measureMemory returns the memory in use, without garbage, which INFO shows as
// used_memory. Call it several times a second, even if there is no limit.
//
// The last garbage collection has counted all live objects, and perhaps also
// objects that the store has dropped since. measureMemory subtracts the dropped
// objects. Otherwise, the server would evict keys because of memory that is no
// longer needed.
func (d *Dispatcher) measureMemory(m memoryFigures, f store.Footprint) int64 {
	l := &d.maxmemory
	dropped := f.Dropped - l.dropped.Swap(f.Dropped)
	if l.copied.Swap(d.alert.Load()&alertPreserved != 0 || d.departing.Load() != nil || d.scripting.anyLong.Load()) {
		l.copying.Store(m.cycles + 2) // the next collection may have begun
	}
	if m.cycles == 0 || m.cycles != l.cycles.Load() {
		// Only bounds of the part that counts are known. It stays the same as
		// long as it lies between them.
		most := max(0, m.live-f.Objects-dropped-l.host.Load())
		l.found.Store(most)
		spare := l.replies.spare.Load()
		least := most - m.waiting - spare
		if m.cycles < l.copying.Load() {
			least = 0
		}
		before := l.others.Load()
		// The collection may not have counted the dropped objects, but a server never uses nothing.
		others := max(noiseBytes, min(max(before, least), most))
		l.rise.Store(0)
		if others >= before+noiseBytes && l.bytes.Load() != 0 {
			l.rise.Store(others)
			others = before
		} else if max(others-before, before-others) >= noiseBytes {
			l.others.Store(others)
		}
		exempt := most - others - spare
		if exempt < noiseBytes {
			exempt = 0
		}
		l.exempt.Store(exempt)
		l.cycles.Store(m.cycles)
	}
	l.discountSpares()
	return d.countedBytes() + l.exempt.Load()
}

// discountSpares stops counting the buffers that a collection has found in use, and that have
// become spare since. They are no garbage, so no further collection would correct that. The
// spares may also be newer than the collection, so the memory of an empty server stays.
func (l *memoryLimit) discountSpares() {
	spare := l.replies.spare.Load()
	if spare < noiseBytes {
		return
	}
	most := max(emptyBytes, l.found.Load()-spare)
	if l.others.Load() >= most+noiseBytes {
		l.others.Store(most)
	}
	l.exempt.Store(min(l.exempt.Load(), max(0, most-l.others.Load())))
}

// confirmRise lets the rise that the last collection has found count, up to a value. Until
// then it evicts nothing, since a collection also finds what a large command needs for a moment.
func (l *memoryLimit) confirmRise(upTo int64) {
	if added := min(l.rise.Load(), upTo) - l.others.Load(); added > 0 {
		if l.rise.Load() < upTo+noiseBytes {
			l.rise.Store(0)
		}
		l.others.Add(added)
		l.exempt.Store(max(0, l.exempt.Load()-added))
	}
}

// countedBytes returns the memory that counts for maxmemory.
func (d *Dispatcher) countedBytes() int64 {
	return d.storeBytes() + d.Replies().Waiting() + d.maxmemory.others.Load()
}

// emptyBytes is the most that an empty server counts as used memory. It is about
// what one event loop needs on a small host.
const emptyBytes = 5_000_000

// MeasureEmpty must be called when the event loops exist, and before keys are
// loaded. What the server uses beyond emptyBytes then never counts, so the number
// of keys within maxmemory does not depend on the number of processors.
func (d *Dispatcher) MeasureEmpty() {
	runtime.GC()
	m := d.readMemory()
	d.maxmemory.host.Store(max(0, m.live-emptyBytes))
	d.vitals.startup = d.measureMemory(m, d.footprint())
	d.maxmemory.confirmRise(emptyBytes)
}

// storeBytes returns the memory that the store uses.
func (d *Dispatcher) storeBytes() int64 {
	if d.arena == nil {
		return 0
	}
	return d.arena.Held()
}

// excess returns by how many bytes the memory in use exceeds maxmemory. A
// result of 0 or less means that the limit is not exceeded. As in Redis, the
// limit does not apply while the keys must not change: on a replica, while data
// are being loaded, and during CLIENT PAUSE.
func (d *Dispatcher) excess() int64 {
	limit := d.maxmemory.bytes.Load()
	if limit == 0 || d.arena != nil && d.arena.Retains() {
		return 0
	}
	return d.countedBytes() - limit
}

// KeepMaxMemory evicts keys if the memory in use exceeds maxmemory. Each event
// loop calls it once per iteration, after running the clients' commands.
func (c *Context) KeepMaxMemory() {
	if c.maxmemory.bytes.Load() == 0 {
		return
	}
	if c.evictor == nil {
		c.evictor = c.newEvictor()
	}
	c.enforceLimit(c.evictor, c.NowMillis)
}

// enforceLimit evicts keys if the memory in use exceeds maxmemory. If this is not
// enough, it sets an alert, which makes outOfMemory refuse commands. by is as
// in evict.
func (d *Dispatcher) enforceLimit(by *store.Evictor, nowMillis int64) {
	full := false
	excess := d.excess()
	if excess > 0 && d.maxmemory.defersEviction(excess) {
		full = d.alert.Load()&alertFull != 0
	} else if excess > 0 {
		full = !d.evict(by, nowMillis)
		excess = d.excess()
		full = full && excess > 0
	}
	if excess > 0 || d.maxmemory.excess.Load() > 0 {
		d.maxmemory.excess.Store(excess)
		d.eviction.noteExcess(excess > 0, nowMillis)
	}
	if full != (d.alert.Load()&alertFull != 0) {
		d.setAlert(alertFull, full)
	}
}

// outOfMemory reports whether a client's command must be refused because of
// maxmemory. After MULTI, this also holds for commands without DenyOOM, since
// queueing a command needs memory.
func (c *Context) outOfMemory(cmd *Command) bool {
	flags := c.flagsFor(cmd, c.Args)
	if tx := c.Client.tx; tx != nil {
		if cmd == c.execCommand {
			flags |= tx.flags
		} else if cmd.Flags&AtOnce == 0 {
			flags |= DenyOOM
		}
	}
	return flags&DenyOOM != 0 && c.overMaxMemory()
}

// overMaxMemory reports whether the memory in use exceeds maxmemory and no key
// can be evicted.
func (c *Context) overMaxMemory() bool {
	if c.alert.Load()&alertFull == 0 {
		return false
	}
	c.enforceLimit(nil, c.NowMillis) // try again, since keys may have been deleted or may now have an expiry
	return c.alert.Load()&alertFull != 0
}

// outOfMemory reports whether a command of a script must be refused because of
// maxmemory. If the script has already changed keys, it may continue, since an
// error would leave its changes partly applied.
func (r *scriptRun) outOfMemory(cmd *Command) bool {
	return cmd.Flags&DenyOOM != 0 && r.script.Flags&script.AllowOOM == 0 && !r.runner.Wrote() && r.inner.overMaxMemory()
}

// LongestValue returns the length in bytes that a value or an argument may have.
func (d *Dispatcher) LongestValue() int { return d.longestValue }

// LongestValueReply returns the length of a reply that holds one such value.
func (d *Dispatcher) LongestValueReply() int {
	const aroundBytes = 1 << 10 // for its length, the arrays around it, and what DUMP adds
	return d.longestValue + aroundBytes
}
