package results

import (
	"cmp"
	"maps"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
)

// TopSlots and TopTags are the numbers of hottest slots and hash tags that a
// record lists.
const (
	TopSlots = 10
	TopTags  = 10
)

// Result holds the merged measurements of a Recorder's workers, in the types of
// the run record.
type Result struct {
	Totals     Totals
	Operations []Operation
	Pacing     *Pacing // nil in a closed loop
	// Undisturbed.Share is left unset because the recorder cannot compute it.
	// Undisturbed is nil without RecorderOptions.Moments.
	Undisturbed *Undisturbed
	Intervals   []Interval
	Nodes       []NodeResult // indexed by Outcome.Node
	// Slots holds the number of requests in each slot, sent or not. It has as
	// many slots as the target, but at most slot.DefaultCount, since
	// clients cannot distinguish more.
	Slots        []int64
	SlotsUsed    int
	BySlot       *BySlot   // covers the same requests as Slots; fields that only the servers know are empty
	HottestSlots []HotSlot // without owners, which the caller fills in
	HottestTags  []HotTag
	TagsOneIn    int
	TagSamples   int64
	Windows      []EventWindow // in the order in which they were opened
	Outside      *Latency      // see Record.Outside
	Throughputs  *Throughputs  // see Record.Throughputs
	Notices      notice.List
}

// NodeResult holds the figures of one node.
type NodeResult struct {
	Ops   int64   // replies, including errors
	Share float64 // share of all nodes' replies
	// The response and service times of successful requests, accurate to 1 %,
	// and their full histograms. An empty histogram is "".
	Response, Service       Latency
	ResponseHDR, ServiceHDR string
}

// Result returns the measurements of all workers together. t is the tally of
// the phase, and ratePerSec the configured rate, or 0 for a closed loop. Call
// Result once, after the workers have ended.
func (r *Recorder) Result(t request.Tally, ratePerSec float64) Result {
	m := r.merge(r.parts())
	e := r.phases // without the time between phases
	if e.seconds == 0 {
		e = r.extent(m, t)
	}
	totals := r.totals(m, e)
	r.windows.assignRedirected(m.segments)
	result := Result{
		Totals:      totals,
		Operations:  r.operations(m, totals.RateSeconds()),
		Intervals:   r.series.intervals(t.Origin, r.options.PlainSeries),
		Nodes:       nodeResults(m.nodes),
		Undisturbed: m.calm.result(),
		Windows:     r.windowResults(m, t.Origin, t.End, totals.Late),
		Outside:     r.windows.outside(m.segments),
		Throughputs: r.windows.throughputs(m.segments, t.Origin, t.End, totals.Late),
	}
	for i := range result.Operations {
		if !r.options.PlainSeries {
			result.Operations[i].Intervals = r.series.operation(i)
		}
	}
	result.Slots, result.BySlot = m.slots.results(r.options.Slots)
	if p := m.pacing; p != nil && ratePerSec > 0 {
		result.Pacing = &Pacing{
			OfferedPerSec: ratePerSec,
			Offered:       p.offered,
			Sent:          p.sent,
			Unsent:        p.unsent,
			Error:         p.lag.latency(),
			Wait:          p.wait.latency(),
			Spinning:      t.Spinning,
		}
	}
	result.SlotsUsed, result.HottestSlots = hottestSlots(result.Slots, TopSlots)
	if r.options.TagsOneIn > 0 {
		sketches := make([]*tagSketch, len(r.shards))
		for i, s := range r.shards {
			sketches[i] = s.tags
			result.TagSamples += s.tags.samples
		}
		result.TagsOneIn = r.options.TagsOneIn
		result.HottestTags = hottestTags(sketches, TopTags)
	}
	result.Notices = r.notices(m, result.Totals)
	return result
}

// extent is how long a load lasted, and which part of it counts as throughput.
type extent struct {
	seconds       float64 // until the last reply
	windowSeconds float64
	late          int64
	stallSeconds  *float64
}

// extent returns the extent of the load whose records are in m.
func (r *Recorder) extent(m *shard, t request.Tally) extent {
	m.flow.Dispersion = m.dispersion()
	w := m.flow.Window(t, r.options.Closed)
	var stall *float64
	switch {
	case m.wholeUntil > t.Origin:
		w = m.flow.Until(t.Origin, m.wholeUntil)
	case r.options.Closed:
		stall = new(float64(m.flow.LongestStall(t.Origin, t.Origin+w.Nanos)) / 1e9)
	}
	return extent{
		stallSeconds:  stall,
		seconds:       max(0, float64(max(t.End, m.lastAnswer)-t.Origin)/1e9),
		windowSeconds: float64(w.Nanos) / 1e9,
		late:          w.Late,
	}
}

// perSecond returns the throughput, given the number of successful requests.
func (e extent) perSecond(succeeded int64) float64 {
	return perSecond(succeeded-e.late, e.windowSeconds)
}

// merge returns the sum of the given shards in a new one.
func (r *Recorder) merge(parts []*shard) *shard {
	sum := newShard(&r.options, 0)
	for _, s := range parts {
		r.settle(s)
		s.calm.finish()
		if s.spanEnd > s.spanStart {
			s.countInterval()
			r.series.mu.Lock() // Live may run at the same time
			r.series.take(s.span, s.spanStart)
			r.series.mu.Unlock()
		}
		s.publish()
		sum.add(s)
	}
	return sum
}

// add adds the content of another shard. That shard must have no pending
// requests; see Recorder.settle.
func (s *shard) add(from *shard) {
	s.requests += from.requests
	s.errors += from.errors
	s.sent += from.sent
	s.bytesOut += from.bytesOut
	s.bytesIn += from.bytesIn
	s.atLeast += from.atLeast
	s.reads.merge(from.reads)
	s.lastAnswer = max(s.lastAnswer, from.lastAnswer)
	s.wholeUntil = earliest(s.wholeUntil, from.wholeUntil)
	s.flow.Merge(from.flow.State())
	for kind, n := range from.kinds {
		s.kinds[kind] += n
	}
	for i := range from.ops {
		s.ops[i].merge(&from.ops[i])
	}
	for i := range from.iterations {
		s.iterations[i].merge(&from.iterations[i])
	}
	s.outcomes.merge(from.outcomes)
	s.grow(len(from.nodes))
	for i := range from.nodes {
		s.nodes[i].merge(&from.nodes[i])
	}
	for i, segment := range from.segments {
		s.segment(i).merge(segment)
	}
	s.redirects.merge(from.redirects)
	s.redirect.merge(from.redirect)
	s.slots.merge(&from.slots)
	if s.pacing != nil {
		s.pacing.merge(from.pacing)
	}
	s.calm.merge(from.calm)
}

func (n *nodeShard) merge(from *nodeShard) {
	n.ops += from.ops
	if n.service != nil && from.service != nil {
		n.response.merge(from.response)
		n.service.merge(from.service)
	}
}

func (o *opShard) merge(from *opShard) {
	o.requests += from.requests
	o.errors += from.errors
	o.misses += from.misses
	o.bytesOut += from.bytesOut
	o.bytesIn += from.bytesIn
	o.redirects.merge(from.redirects)
	o.response.merge(from.response)
	o.service.merge(from.service)
}

func (p *pacingShard) merge(from *pacingShard) {
	p.offered += from.offered
	p.sent += from.sent
	p.unsent += from.unsent
	p.lag.merge(from.lag)
	p.wait.merge(from.wait)
}

func (r *Recorder) totals(m *shard, e extent) Totals {
	response, service := newDist(), newDist()
	for i := range m.ops {
		if r.isFill(request.Op(i)) {
			continue
		}
		response.merge(m.ops[i].response)
		service.merge(m.ops[i].service)
	}
	t := Totals{
		Requests:       m.requests,
		Succeeded:      m.requests - m.errors,
		Errors:         m.errors,
		ErrorKinds:     maps.Clone(m.kinds),
		Hits:           m.reads.hits,
		HitRatio:       m.reads.ratio(),
		Misses:         m.reads.misses,
		Undecided:      m.reads.undecided,
		Unknown:        m.kinds[request.Unknown.String()],
		AtLeast:        m.atLeast,
		Seconds:        e.seconds,
		WindowSeconds:  e.windowSeconds,
		Late:           e.late,
		StallSeconds:   e.stallSeconds,
		OpsPerSec:      e.perSecond(m.requests - m.errors),
		BytesOut:       m.bytesOut,
		BytesIn:        m.bytesIn,
		AtSaturation:   r.options.Closed && !r.options.Waits,
		Response:       response.latency(),
		Service:        service.latency(),
		ResponseHDR:    response.hdr(),
		ServiceHDR:     service.hdr(),
		HistogramRange: histogramRange,
	}
	t.Iterations = r.iterations(m, t.RateSeconds())
	t.Outcomes = r.outcomes(m.outcomes, t.RateSeconds())
	if r.options.Waits {
		t.WakeLag = new(m.pacing.lag.latency())
	}
	if !r.options.HideRedirects {
		t.Redirects, t.Redirected, t.RedirectedHDR = new(m.redirects), new(m.redirect.latency()), m.redirect.hdr()
	}
	return t
}

func perSecond(n int64, seconds float64) float64 {
	if seconds <= 0 {
		return 0
	}
	return float64(n) / seconds
}

func (r *Recorder) operations(m *shard, seconds float64) []Operation {
	all := make([]Operation, 0, len(m.ops))
	for i := range m.ops {
		op := &m.ops[i]
		all = append(all, Operation{
			Name:        r.options.Ops[i],
			Requests:    op.requests,
			Errors:      op.errors,
			Misses:      op.misses,
			BytesOut:    op.bytesOut,
			BytesIn:     op.bytesIn,
			OpsPerSec:   perSecond(op.requests-op.errors, seconds),
			Response:    op.response.latency(),
			Service:     op.service.latency(),
			ResponseHDR: op.response.hdr(),
			ServiceHDR:  op.service.hdr(),
		})
		if op.redirects.Requests > 0 {
			all[i].Redirects = new(op.redirects)
		}
	}
	return all
}

func nodeResults(nodes []nodeShard) []NodeResult {
	sum := lists.SumOf(nodes, func(n nodeShard) int64 { return n.ops })
	return lists.Map(nodes, func(n nodeShard) NodeResult {
		result := NodeResult{Ops: n.ops, Share: float64(n.ops) / float64(max(sum, 1))}
		if n.service != nil {
			result.Response, result.ResponseHDR = n.response.latency(), n.response.hdr()
			result.Service, result.ServiceHDR = n.service.latency(), n.service.hdr()
		}
		return result
	})
}

// hottestSlots returns the number of slots with operations, and the slots with
// the most operations.
func hottestSlots(counts []int64, top int) (used int, hottest []HotSlot) {
	total := lists.Sum(counts)
	hottest = []HotSlot{}
	for i, n := range counts {
		if n > 0 {
			hottest = append(hottest, HotSlot{Slot: i, Ops: n, Share: float64(n) / float64(total)})
		}
	}
	slices.SortFunc(hottest, func(a, b HotSlot) int {
		return cmp.Or(cmp.Compare(b.Ops, a.Ops), cmp.Compare(a.Slot, b.Slot))
	})
	return len(hottest), slices.Clone(hottest[:min(top, len(hottest))])
}

// notedOverrun is the factor by which a load's last reply must lengthen it for late
// replies to get a note.
const notedOverrun = 1.05

// notices returns what readers need to judge the numbers.
func (r *Recorder) notices(m *shard, t Totals) (found notice.List) {
	var over, negative int64
	for i := range m.ops {
		over += m.ops[i].response.over
		negative += m.ops[i].response.negative
	}
	if over > 0 {
		found.Addf(latencyCapped, "%d response times were longer than an hour; the percentiles count them as an hour", over)
	}
	if negative > 0 {
		found.Addf(latencyNegative, "%d requests ended before their scheduled send time; their latencies are counted as 0", negative)
	}
	if t.AtLeast > 0 {
		found.Addf(latencyLowerBounds, "%d of %d response times are lower bounds: these requests ended without an answer", t.AtLeast, t.Response.Count)
	}
	if t.Late > 0 && m.wholeUntil == 0 && t.Seconds > notedOverrun*t.WindowSeconds {
		found.Addf(lateReplies, "%d of the replies came up to %.3g s after the load had ended; they count for latency, but not for throughput",
			t.Late, t.Seconds-t.WindowSeconds)
	}
	if n := r.windows.refused; n > 0 {
		found.Addf(tooManyEvents, "%d events have no p99, because a record stores the p99 of at most %d events", n, MaxWindows)
	}
	for i := MaxSeriesOps; i < len(m.ops); i++ {
		if m.ops[i].requests > 0 {
			found.Addf(tooManyOperations, "only the first %d operations have a time series of their own", MaxSeriesOps)
			break
		}
	}
	if last := &m.ops[max(0, len(m.ops)-1)]; r.options.Fills && last.errors > 0 {
		found.Addf(fillsFailed, "%d of %d writes after misses failed", last.errors, last.requests)
	}
	if len(m.nodes) > MaxTimedNodes {
		found.Addf(tooManyNodes, "service times by node cover only the first %d of %d nodes", MaxTimedNodes, len(m.nodes))
	}
	return append(found, r.series.notices()...)
}
