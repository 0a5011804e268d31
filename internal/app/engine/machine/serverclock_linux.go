package machine

import (
	"slices"

	"slotbench/internal/base/host"
)

// serverClock measures the CPU time of the servers under test on this machine. If
// a jitter probe is late because a server used its CPU, that is not a disturbance.
type serverClock struct {
	servers []int
	before  int64 // the servers' CPU time at the last measurement
	skipped int   // number of calls to the note method since the last measurement
}

// notedAtOnce is the number of servers that serverClock.note can measure on every call
// without taking too long. With more servers, it skips some calls. A jitter probe
// calls it before each sleep, so the result of serverClock.ran may then include
// some time before the sleep.
const notedAtOnce = 16

func newServerClock(servers []int) *serverClock { return &serverClock{servers: servers} }

// note measures the CPU time that the servers have used so far.
func (o *serverClock) note() {
	o.skipped++
	if o.skipped > len(o.servers)/notedAtOnce {
		o.before, o.skipped = o.sum(), 0
	}
}

func (o *serverClock) sum() (nanos int64) {
	for _, pid := range o.servers {
		nanos += int64(host.CPUClock(pid))
	}
	return nanos
}

// ran returns the CPU time in nanoseconds that the servers have used since the
// last measurement by o.note. For child processes, such as those that write
// snapshots, it includes all of their CPU time, because o.note does not measure
// them.
func (o *serverClock) ran() int64 {
	nanos := o.sum() - o.before
	for _, pid := range o.servers {
		for _, child := range host.Local().Forks(pid) {
			if !slices.Contains(o.servers, child) {
				nanos += int64(host.CPUClock(child))
			}
		}
	}
	return nanos
}

// ranFor reports whether o.ran is at least the given time. It looks for child
// processes only if it must, because that takes long.
func (o *serverClock) ranFor(nanos int64) bool {
	return o.sum()-o.before >= nanos || o.ran() >= nanos
}
