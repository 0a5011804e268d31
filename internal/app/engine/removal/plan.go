package removal

import (
	"slotbench/internal/base/lists"
	"slotbench/workloads"
)

// Way is how a run finds the keys of its command lines.
type Way int

// The ways, and what their cost follows.
const (
	ByScan     Way = iota // all keys of the target
	ByNames               // the names that the workload may write
	ByRequests            // the requests that were sent
)

// maxNames limits the names that a removal holds in memory.
const maxNames = 1 << 20

// Cheapest returns the way that looks at the fewest keys, for a run that has sent a
// number of requests to a target that holds other keys.
func Cheapest(reach workloads.Reach, requests, otherKeys int64) Way {
	way, cost := ByScan, otherKeys
	if reach.Names != nil && reach.NameCount < min(cost, maxNames) {
		way = ByNames
		cost = reach.NameCount
	}
	if reach.Repeatable && requests < cost {
		return ByRequests
	}
	return way
}

// Requests returns the number of requests that the streams of the load have sent. w may be nil.
func (w *Written) Requests() int64 {
	if w == nil {
		return 0
	}
	_, streams := w.Sums()
	return int64(lists.Sum(streams))
}
