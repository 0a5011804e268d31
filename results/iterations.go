package results

import "slotbench/internal/load/request"

// Iterations holds the figures of a workload's iterations: requests of which each was sent after
// the reply to the one before. Requests outside iterations are no part of them.
type Iterations struct {
	All    Iteration   `json:"all"` // of all names together
	ByName []Iteration `json:"by_name"`
	// Dispersion is the factor by which iterations raise the variance of the number of requests
	// in some time, since their requests arrive together.
	Dispersion float64 `json:"dispersion"`
}

// Iteration holds the figures of the iterations with one name.
type Iteration struct {
	Name      string  `json:"name,omitempty"`
	Completed int64   `json:"completed"`
	Failed    int64   `json:"failed"`        // by an error, a missing reply or an unexpected one
	Steps     int64   `json:"steps"`         // that were reached, with or without success
	Skipped   int64   `json:"skipped_steps"` // that came after a failed one
	PerSec    float64 `json:"per_sec"`       // of the completed ones
	// Duration lasts from when the first step was due to the last reply. As a response time
	// does, it leaves out errors, and is a lower bound if a reply was missing.
	Duration    Latency `json:"duration_us"`
	DurationHDR string  `json:"duration_hdr"` // in the format of Totals.ResponseHDR
}

// iterationShard holds the iterations of one name that a worker has ended.
type iterationShard struct {
	completed, failed int64
	steps, skipped    int64
	pairs             int64 // the sum of n·(n-1), for an iteration of n steps
	duration          *dist
}

func (s *iterationShard) merge(from *iterationShard) {
	s.completed += from.completed
	s.failed += from.failed
	s.steps += from.steps
	s.skipped += from.skipped
	s.pairs += from.pairs
	s.duration.merge(from.duration)
}

// recordIteration records the iteration of a request, if it ends with that request.
func (r *Recorder) recordIteration(s *shard, last *request.Request) {
	it := last.Iteration
	if it == nil || !it.Ended || len(s.iterations) == 0 {
		return
	}
	own := &s.iterations[it.Name]
	own.steps += int64(it.Reached)
	own.skipped += int64(it.Steps - it.Reached)
	own.pairs += int64(it.Steps * (it.Steps - 1))
	live := &s.span.iterations[it.Name]
	live.ended++
	if last.Status.Succeeded() {
		own.completed++
	} else {
		own.failed++
		live.failed++
	}
	if last.Status == request.Failed && !last.Unreached() {
		return
	}
	live.addTime(it.Nanos)
	for _, d := range [...]*dist{own.duration, r.windows.iterationsOf(s, last)} {
		if d == nil {
			continue
		}
		d.record(it.Nanos, 1)
		if !last.Status.Succeeded() {
			d.unanswered++
		}
	}
}

// iterationsOf returns the distribution in a segment for the iteration that ends with a request, or
// nil if it counts only for the whole run. An iteration counts where its slowest request does. By its
// beginning, an event would lack the iterations that it has held up half way.
func (w *windows) iterationsOf(s *shard, last *request.Request) *dist {
	due := last.Arrival() + last.Iteration.SlowestAt
	i := w.segment(due)
	redirected := last.Iteration.Redirected
	if redirected {
		i = w.redirectedIn(i, last.Done)
	}
	switch {
	case w.timed(s, i, due, redirected) == nil:
		return nil
	case redirected:
		return s.segment(i).redirectedIterations
	}
	return s.segment(i).iterations
}

// dispersion returns Iterations.Dispersion, which is 1 without iterations.
func (s *shard) dispersion() float64 {
	pairs, planned := int64(0), s.requests
	for i := range s.iterations {
		pairs += s.iterations[i].pairs
		planned += s.iterations[i].skipped
	}
	return 1 + float64(pairs)/float64(max(1, planned))
}

// iterations returns the iterations in a shard, or nil if the workload has none.
func (r *Recorder) iterations(m *shard, seconds float64) *Iterations {
	if len(m.iterations) == 0 {
		return nil
	}
	all := &Iterations{Dispersion: m.dispersion()}
	sum := iterationShard{duration: newDist()}
	for i, name := range r.options.Iterations {
		all.ByName = append(all.ByName, m.iterations[i].result(name, seconds))
		sum.merge(&m.iterations[i])
	}
	all.All = sum.result("", seconds)
	return all
}

func (s *iterationShard) result(name string, seconds float64) Iteration {
	return Iteration{
		Name:        name,
		Completed:   s.completed,
		Failed:      s.failed,
		Steps:       s.steps,
		Skipped:     s.skipped,
		PerSec:      perSecond(s.completed, seconds),
		Duration:    s.duration.latency(),
		DurationHDR: s.duration.hdr(),
	}
}

// iterations writes or reads the iterations of a shard. A workload without any adds nothing to a State.
func (c *codec) iterations(s *shard) {
	if len(s.iterations) == 0 {
		return
	}
	for i := range s.iterations {
		it := &s.iterations[i]
		c.int(&it.completed, &it.failed, &it.steps, &it.skipped, &it.pairs)
		c.dist(it.duration)
	}
	for _, segment := range s.segments {
		c.dist(segment.iterations)
		c.dist(segment.redirectedIterations)
	}
}
