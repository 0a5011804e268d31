package results

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

// LiveCount holds the requests of one operation, or the iterations of one name, of a run in progress.
// It covers all complete intervals, and never decreases.
type LiveCount struct {
	Ended, Failed int64        // Ended includes Failed
	Times         LiveResponse // response times, or the durations of iterations
}

// LiveByName returns the operations and the iterations of which any have ended. As the totals
// do, it leaves out the writes after misses. It may be called at any time.
func (r *Recorder) LiveByName() (operations, iterations map[string]LiveCount) {
	r.series.mu.Lock()
	defer r.series.mu.Unlock()
	var sum liveNames
	sum.merge(&r.series.names)
	for _, p := range r.remote {
		sum.merge(&p.names)
	}
	ops := r.options.Ops
	if r.options.Fills {
		ops = ops[:len(ops)-1]
	}
	return sum.ops.byName(ops), sum.iterations.byName(r.options.Iterations)
}

// liveNames holds what LiveByName reads.
type liveNames struct{ ops, iterations liveTallies }

func (l *liveNames) merge(from *liveNames) {
	l.ops.merge(from.ops)
	l.iterations.merge(from.iterations)
}

// take adds a worker's records of an interval, and empties its iterations.
func (l *liveNames) take(p *workerSpan) {
	for op := range p.ops {
		if of := &p.ops[op]; of.requests > 0 {
			tally := l.ops.at(op)
			tally.ended += of.requests
			tally.failed += of.errors
			tally.addTimes(of.response)
		}
	}
	l.iterations.merge(p.iterations)
	for i := range p.iterations {
		p.iterations[i].reset()
	}
}

// liveTallies holds a tally for each operation or iteration, up to the last one that was used.
type liveTallies []liveTally

func (all *liveTallies) at(i int) *liveTally {
	for len(*all) <= i {
		*all = append(*all, newLiveTally())
	}
	return &(*all)[i]
}

func (all *liveTallies) merge(from liveTallies) {
	for i := range from {
		all.at(i).merge(&from[i])
	}
}

func (all liveTallies) byName(names []string) map[string]LiveCount {
	found := map[string]LiveCount{}
	for i := range min(len(all), len(names)) {
		if t := &all[i]; t.ended > 0 && names[i] != "" { // a replay learns its names only later
			found[names[i]] = LiveCount{Ended: t.ended, Failed: t.failed, Times: t.times()}
		}
	}
	return found
}

// liveTally is small, since agents send one for each name several times a second.
type liveTally struct {
	ended, failed int64
	seconds       float64  // the sum of the times
	buckets       []uint64 // one for each of LiveBounds, and one for longer times
}

// liveCells holds the coarse cell of each of LiveBounds, with which the next bucket begins.
var liveCells = lists.Map(LiveBounds, func(seconds float64) int { return coarseCell(int64(seconds * 1e9)) })

func newLiveTally() liveTally { return liveTally{buckets: make([]uint64, len(liveCells)+1)} }

func (t *liveTally) reset() {
	clear(t.buckets)
	*t = liveTally{buckets: t.buckets}
}

func (t *liveTally) merge(from *liveTally) {
	t.ended += from.ended
	t.failed += from.failed
	t.seconds += from.seconds
	for i, n := range from.buckets {
		t.buckets[i] += n
	}
}

func (t *liveTally) addTime(nanos int64) {
	bucket, _ := slices.BinarySearch(liveCells, coarseCell(max(0, nanos))+1)
	t.buckets[bucket]++
	t.seconds += float64(nanos) / 1e9
}

func (t *liveTally) addTimes(d *coarseDist) {
	t.seconds += d.sum.float() / 1e9
	first, last := coarseCell(min(d.min, MaxNanos)), coarseCell(min(d.max, MaxNanos))
	bucket := 0
	for cell := first; cell <= last; cell++ {
		for bucket < len(liveCells) && cell >= liveCells[bucket] {
			bucket++
		}
		t.buckets[bucket] += d.cells[cell]
	}
}

func (t *liveTally) times() LiveResponse {
	l := LiveResponse{SumSeconds: t.seconds}
	for i, n := range t.buckets {
		l.Count += n
		if i < len(liveCells) {
			l.Below = append(l.Below, l.Count)
		}
	}
	return l
}

func (c *codec) liveTallies(all *liveTallies) {
	for i := range c.size(len(*all), request.MaxOps) {
		t := all.at(i)
		c.int(&t.ended, &t.failed)
		c.float(&t.seconds)
		counts(c, t.buckets)
	}
}
