package memoryfit

import (
	"slices"

	"slotbench/internal/base/host"
	"slotbench/internal/redis/serverinfo"
)

// A part of each pool stays free for what no estimate covers: sockets, page tables and
// the server's own code. That is 4 MiB in a container of 128 MiB, about what an empty
// redis-server is charged with. It does not grow with a large machine.
const (
	poolReserveDivisor  = 32
	maxPoolReserveBytes = 64 << 20
)

// usable returns what can be taken from a pool before the kernel may kill a process.
func usable(p host.Pool) int64 {
	return p.FreeBytes + p.ReclaimableBytes - min(p.LimitBytes/poolReserveDivisor, maxPoolReserveBytes)
}

// ReadOS notes in a node's statistics which pool has the least left, among those of its
// process and of its replicas' processes.
func ReadOS(s host.System, pid int, n *serverinfo.Stats, replicas ...int) {
	var seen []string
	read := func(process, replica int) {
		pools, _ := s.Pools(process)
		for _, pool := range pools {
			if seen == nil || (usable(pool) < n.OSFreeBytes && !slices.Contains(seen, pool.Group)) {
				n.OSGroup = pool.Group
				n.OSLimitBytes = pool.LimitBytes
				n.OSFreeBytes = usable(pool)
				n.OSReplicaPID = replica
			}
			seen = append(seen, pool.Group)
		}
	}
	read(pid, 0)
	for _, replica := range replicas {
		read(replica, replica)
	}
}

// Sharers returns how many of all nodes, at least 1, take their memory from a node's pool.
func Sharers(n serverinfo.Stats, all []serverinfo.Stats) (count int) {
	for _, other := range all {
		if n.OSLimitBytes > 0 && other.OSLimitBytes > 0 && other.OSGroup == n.OSGroup {
			count++
		}
	}
	return max(1, count)
}

// Demand is memory that a server on this machine is going to take.
type Demand struct {
	PID   int // host.Self for a server that this process is going to start
	Bytes float64
	// Replicas each take as much. They are taken to share the server's pools, but only
	// the machine if the server has a container of its own.
	Replicas int64
}

// Shortage is a pool that is too small.
type Shortage struct {
	Pool       host.Pool
	Has, Needs float64
}

// Lacking returns the pool that falls furthest short of its demands, or nil. Unless reclaim is
// true, they must fit without swapping, and without dropping files that are in use.
func Lacking(s host.System, demands []Demand, reclaim bool) (worst *Shortage) {
	var all []Shortage
	for _, d := range demands {
		pools, _ := s.Pools(d.PID)
		for _, pool := range pools {
			i := slices.IndexFunc(all, func(other Shortage) bool { return other.Pool.Group == pool.Group })
			if i < 0 {
				i = len(all)
				all = append(all, Shortage{Pool: pool})
			}
			all[i].Needs += d.Bytes
			if pool.Group == "" || s.InnerPID(d.PID) == 0 {
				all[i].Needs += d.Bytes * float64(d.Replicas)
			}
		}
	}
	for _, one := range all {
		one.Has = float64(max(0, usable(one.Pool)))
		if !reclaim {
			one.Has = min(one.Has, float64(one.Pool.FreeBytes))
		}
		if one.Needs > one.Has && (worst == nil || one.Has/one.Needs < worst.Has/worst.Needs) {
			worst = &one
		}
	}
	return worst
}
