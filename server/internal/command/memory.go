package command

import (
	"runtime"
	systemdebug "runtime/debug"
	"runtime/metrics"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// memoryCommands returns MEMORY and its subcommands.
func memoryCommands() []Command {
	subs := []Command{
		{Name: "usage", Arity: -3, Flags: ReadOnly, First: 2, KeySpec: "RO", Run: memoryUsage},
		{Name: "stats", Arity: 2, Flags: OffLoop, Run: memoryStats},
		{Name: "doctor", Arity: 2, Flags: OffLoop, Run: memoryDoctor},
		{Name: "purge", Arity: 2, Flags: OffLoop, Run: memoryPurge},
	}
	return []Command{{Name: "memory", Arity: -2, Subcommands: subs, Absent: map[string]string{"malloc-stats": "memory is not jemalloc's; see MEMORY STATS"}}}
}

// memoryUsage handles MEMORY USAGE. It ignores the option SAMPLES, since the
// server knows the exact size.
func memoryUsage(c *Context) {
	switch {
	case len(c.Args) == 3:
	case len(c.Args) == 5 && handler.IsWord(c.Args[3], "samples"):
		if _, ok := c.IntBetween(4, 0, handler.NoLimit, handler.ErrSyntax); !ok {
			return
		}
	default:
		c.Error(handler.ErrSyntax)
		return
	}
	bytes, found := c.TableOf(c.Args[2]).Usage(c.Args[2])
	if !found {
		c.Null()
		return
	}
	c.Int(bytes)
}

// memoryFigures says how much memory the process uses, and for what. All sizes
// are in bytes.
type memoryFigures struct {
	used      int64 // all memory in use: keys, connections and everything else, but no garbage
	allocated int64 // the same with garbage
	active    int64 // memory that the allocator has reserved for `allocated`
	resident  int64 // memory obtained from the system and not yet released
	runtime   int64 // memory of the Go runtime itself, such as stacks
	dataset   int64 // memory of all keys and their tables
	rss       int64 // resident memory of the process, as the system reports it
	startup   int64 // value of `used` when the server started
	peak      int64 // highest value of `used` so far
	live      int64 // size of the live objects after the last garbage collection
	waiting   int64 // no less than the part of `live` that consists of changes for replicas or the disk
	heapGoal  int64
	cycles    int64 // number of garbage collections since the start
	keys      int64
	keysBytes int64 // mean size of a key: dataset / keys
}

// memoryNames lists the Go runtime metrics that readMemory
// reads. readMemory depends on their order.
var memoryNames = []string{
	"/memory/classes/heap/objects:bytes", "/memory/classes/heap/unused:bytes", "/memory/classes/heap/released:bytes",
	"/memory/classes/total:bytes", "/memory/classes/heap/free:bytes", "/gc/heap/goal:bytes",
	"/gc/cycles/total:gc-cycles", "/gc/heap/live:bytes",
}

// readMemory reads the figures that the Go runtime provides.
func readMemory() (m memoryFigures) {
	samples := make([]metrics.Sample, len(memoryNames))
	for i, name := range memoryNames {
		samples[i].Name = name
	}
	metrics.Read(samples)
	at := func(i int) int64 { return int64(samples[i].Value.Uint64()) }
	objects, unused, released, total, free := at(0), at(1), at(2), at(3), at(4)
	m.allocated, m.active, m.resident = objects, objects+unused, total-released
	m.runtime = total - objects - unused - released - free
	m.heapGoal, m.cycles, m.live = at(5), at(6), at(7)
	if m.cycles == 0 {
		m.live = m.allocated
	}
	return m
}

// readMemory adds the journal's part to the figures of the Go runtime.
func (d *Dispatcher) readMemory() memoryFigures {
	log, ok := d.Journal.(interface{ Surplus() int64 })
	if !ok {
		return readMemory()
	}
	before := log.Surplus() // a collection may end between any two of these readings
	m := readMemory()
	m.waiting = max(before, log.Surplus())
	return m
}

// footprint returns the memory of the store. The buffers of waiting replies count as
// its Objects, since they too are parts of Go's heap whose size is known at any time.
func (d *Dispatcher) footprint() (f store.Footprint) {
	if own, ok := d.Store.(interface{ Footprint() store.Footprint }); ok {
		f = own.Footprint()
	}
	f.Objects += d.Replies().heap.Load()
	f.Dropped += d.Replies().dropped.Load()
	return f
}

// memory returns the complete memoryFigures.
func (c *Context) memory(node NodeInfo) memoryFigures {
	m := c.readMemory()
	m.rss = node.RSSBytes
	m.dataset = c.storeBytes()
	m.keys, _ = c.Store.KeyCounts()
	f := c.footprint()
	m.used = c.measureMemory(m, f)
	m.allocated += f.Used
	m.active += f.Taken
	m.resident += f.Taken
	m.startup = min(c.vitals.startup, m.used)
	m.peak = c.vitals.notePeak(m.used)
	if m.keys > 0 {
		m.keysBytes = m.dataset / m.keys
	}
	return m
}

// overhead returns the memory in use for everything except keys.
func (m memoryFigures) overhead() int64 { return max(0, m.used-m.dataset) }

// share returns part/whole, or 0 if whole is 0.
func share(part, whole int64) float64 {
	if whole == 0 {
		return 0
	}
	return float64(part) / float64(whole)
}

func memoryStats(c *Context) {
	node := c.Node.Info()
	m := c.memory(node)
	replication := c.replicationState()
	_, scriptBytes := c.scripting.engine.Cached()
	c.Fields(
		"peak.allocated", m.peak, "total.allocated", m.used, "startup.allocated", m.startup,
		"replication.backlog", replication.keptBytes(), "clients.slaves", node.ReplicaBytes, "clients.normal", node.ClientBytes,
		"cluster.links", 0, "aof.buffer", c.appendOnlyState().BufferBytes, "lua.caches", scriptBytes, "functions.caches", 0,
		"overhead.total", m.overhead(), "keys.count", m.keys, "keys.bytes-per-key", m.keysBytes,
		"dataset.bytes", m.dataset, "dataset.percentage", 100*share(m.dataset, m.used-m.startup),
		"peak.percentage", 100*share(m.used, m.peak),
		"allocator.allocated", m.allocated, "allocator.active", m.active, "allocator.resident", m.resident,
		"runtime.overhead", m.runtime,
		"allocator-fragmentation.ratio", share(m.active, m.allocated), "allocator-fragmentation.bytes", m.active-m.allocated,
		"allocator-rss.ratio", share(m.resident, m.active), "allocator-rss.bytes", m.resident-m.active,
		"rss-overhead.ratio", share(m.rss, m.resident), "rss-overhead.bytes", m.rss-m.resident,
		"fragmentation", share(m.rss, m.used), "fragmentation.bytes", m.rss-m.used,
	)
}

// If none of these limits is exceeded, MEMORY DOCTOR reports no problem.
const (
	doctorMinBytes      = 5 << 20 // if the server uses less memory, MEMORY DOCTOR does not look further
	doctorPeakRatio     = 1.5     // maximum ratio of the peak to the memory in use
	doctorResidentRatio = 2.0     // maximum ratio of the resident memory to the memory in use
)

func memoryDoctor(c *Context) {
	m := c.memory(c.Node.Info())
	switch {
	case m.used < doctorMinBytes:
		c.Verbatim("Very little memory is in use, so that there is nothing to report.\n")
	case share(m.peak, m.used) > doctorPeakRatio:
		c.Verbatim("The peak was much higher than the memory in use now. MEMORY PURGE returns what is free to the system.\n")
	case share(m.rss, m.used) > doctorResidentRatio:
		c.Verbatim("The process has much more memory than is in use, because of garbage and fragmentation. MEMORY PURGE returns what is free to the system.\n")
	default:
		c.Verbatim("There are no problems with memory.\n")
	}
}

// maxPurgeSteps limits how many steps MEMORY PURGE takes. Each step
// tidies keysStep keys. Without this limit, the command might never end while
// clients write.
const maxPurgeSteps = 1 << 16

func memoryPurge(c *Context) {
	d, now := c.Dispatcher, c.NowMillis
	c.runUnlocked(func() {
		runtime.GC()
		systemdebug.FreeOSMemory()
		for step := 0; step < maxPurgeSteps && d.Config.Store.Tidy(now, keysStep); step++ {
			select {
			case <-d.Done:
				return
			default:
			}
		}
	})
	c.OK()
}
