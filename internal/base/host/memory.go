package host

import (
	"cmp"
	"runtime"

	"github.com/shirou/gopsutil/v3/mem"
)

// Pool is memory that processes share: that of a control group with a limit, or of the
// machine. When it runs out, the kernel kills one of them.
type Pool struct {
	Group      string // the control group's folder; "" for the machine
	LimitBytes int64
	FreeBytes  int64 // unused, or holding cached files that nobody reads
	// ReclaimableBytes is what the kernel can free beyond that, at the cost of speed.
	ReclaimableBytes int64
}

// Pools returns the present state of the pools from which a process takes its memory,
// the innermost first. complete is false if it may have a limit that cannot be read.
func (s System) Pools(pid int) (pools []Pool, complete bool) {
	dirs, hidden := s.groupDirs(pid, "memory")
	for _, dir := range dirs {
		limit := count(cmp.Or(s.read(dir, "memory.max"), s.read(dir, "memory.limit_in_bytes")))
		if limit < 0 {
			continue
		}
		used := count(cmp.Or(s.read(dir, "memory.current"), s.read(dir, "memory.usage_in_bytes")))
		if used < 0 {
			hidden = true
			continue
		}
		stat := s.read(dir, "memory.stat")
		cached := func(name string) int64 { // in version 1, only the totals include subgroups
			return max(0, count(cmp.Or(field(stat, "total_"+name), field(stat, name))))
		}
		pools = append(pools, Pool{
			Group:            dir,
			LimitBytes:       limit,
			FreeBytes:        max(0, limit-used+cached("inactive_file")),
			ReclaimableBytes: cached("active_file"),
		})
	}
	whole := s.Memory()
	if whole.LimitBytes <= 0 {
		return pools, false
	}
	return append(pools, whole), !hidden
}

// Memory returns the pool of the whole machine, or the zero Pool.
func (s System) Memory() Pool {
	m, err := mem.VirtualMemoryWithContext(s.rooted())
	if err != nil {
		return Pool{}
	}
	pool := Pool{LimitBytes: int64(m.Total), FreeBytes: int64(m.Available), ReclaimableBytes: int64(m.SwapFree)}
	if runtime.GOOS != "linux" { // macOS and Windows add swap space on demand
		pool.ReclaimableBytes = pool.LimitBytes - pool.FreeBytes
	}
	return pool
}

// FreeBytes returns the memory that this process and its children can still take without
// slowing anything down, or -1 if that is unknown.
func FreeBytes() int64 {
	free := int64(-1)
	pools, _ := Local().Pools(Self)
	for _, pool := range pools {
		if free < 0 || pool.FreeBytes < free {
			free = pool.FreeBytes
		}
	}
	return free
}
