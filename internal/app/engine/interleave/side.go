package interleave

import (
	"context"
	"time"

	"slotbench/internal/app/engine/machine"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/results"
	"slotbench/targets"
)

// maxBacklog limits how far behind an open loop may begin a slice. Slices are too
// short for a system long before it gets there.
const maxBacklog = time.Second

// Side is the state of one side while it takes its slices.
type Side struct {
	participant *Participant
	cluster     targets.Cluster
	closed      bool
	unwatched   bool
	servers     []int // pids of the side's servers
	window      sliceWindow
	idle        idleUse
	taken       int // number of slices so far

	leftOut time.Duration // the cold beginning of a measured slice
	fastest time.Duration // shortest response time so far
	backlog time.Duration // how far an open loop was behind at the end of its last slice

	count          int             // number of measured slices so far
	elapsed        time.Duration   // the sum of their measured parts
	overhangs      []time.Duration // for each of them; see Side.seconds
	response       mean            // in the measured slices
	ended, counted int64           // number of requests in all slices, and of those that were passed on

	// These are known after the last slice of all sides.
	disturbed *float64      // share of the time in which the machine was disturbed
	tooShort  string        // why the slices were too short, or ""
	missed    time.Duration // see Summary.Missed
}

// sliceKind is the purpose of a slice.
type sliceKind int

const (
	coldSlice      sliceKind = iota // the whole system is still cold, so the slice shows nothing about later ones
	warmupSlice                     // shows the cold beginning of a slice
	measuredSlice                   // counts
	enduranceSlice                  // shows whether the system gains from its rests
)

// kind returns the purpose and the length of a side's slice number n.
func (t *Scheduler) kind(n int) (sliceKind, time.Duration) {
	warmups, length := t.plan.warmups()
	switch {
	case n < warmups && t.plan.Whole(): // a whole run is longer than these slices, which show nothing about it
		return coldSlice, length
	case n < warmups/2:
		return coldSlice, length
	case n < warmups:
		return warmupSlice, length
	case n < warmups+t.plan.count():
		return measuredSlice, t.plan.Length
	}
	return enduranceSlice, t.fit.enduranceLength()
}

// System describes the system that a side loads.
type System struct {
	Cluster targets.Cluster // tells how much CPU time the servers use while they wait
	Servers []int           // pids of the servers
	Closed  bool            // the load is a closed loop
	Sink    request.Sink    // receives the measured requests
	Workers int             // number of threads that call Sink
	// Unwatched is true if this machine cannot delay the load, as on a simulated clock.
	Unwatched bool
}

// Ready reports that a system is ready for its first slice. When all are, one
// of the calls starts the Watch of all sides by calling watch.
func (s *Participant) Ready(system System, watch func(servers []int) *machine.Watch) *Side {
	s.ready(system.Servers, watch)
	return &Side{
		participant: s, cluster: system.Cluster, closed: system.Closed, servers: system.Servers, unwatched: system.Unwatched,
		window: sliceWindow{sink: system.Sink, workers: make([]sliceCount, system.Workers)},
	}
}

// TimeSlice is one slice of a side. Its load is sent between Begin and End.
type TimeSlice struct {
	Number   int
	Length   time.Duration // of its load, which includes a backlog
	Measured bool          // it counts
	Shift    int64         // nanoseconds from the slice's clock to that of the measurement
	Sink     request.Sink  // must receive its requests

	kind      sliceKind
	planned   time.Duration // its length without a backlog
	asked     time.Duration // how long the servers took to tell their CPU time
	endHoldup func() time.Duration
	end       sliceEnd
}

// HasSlices reports whether the side has slices left.
func (s *Side) HasSlices() bool { return s.participant.left > 0 }

// Take waits until the side's next slice begins. It returns ErrTooShort if the
// slices have ended because they are too short for a system.
func (s *Side) Take(ctx context.Context) (*TimeSlice, error) {
	if err := s.participant.take(ctx); err != nil {
		return nil, err
	}
	slice := &TimeSlice{Number: s.taken, Sink: &s.window}
	s.taken++
	asking := time.Now()
	s.idle.resume(ctx, s.cluster)
	slice.asked = time.Since(asking)

	slice.kind, slice.planned = s.participant.scheduler.kind(slice.Number)
	s.open(slice.kind, slice.planned)
	slice.Length = time.Duration(s.window.length)
	slice.Measured = s.window.counts
	slice.Shift = s.window.shift
	return slice, nil
}

// Begin is called just before a slice's load is sent. It adapts the load to the slice.
func (s *Side) Begin(slice *TimeSlice, load *request.Load) {
	w := &s.window
	all := s.participant.scheduler
	if w.counts && all.noise != nil {
		moments := &s.participant.moments
		moments.watch = all.noise
		load.Began = func(origin time.Time) { moments.begin(s.elapsed, origin.Sub(all.began)+time.Duration(w.cold)) }
	}
	slice.endHoldup = func() time.Duration { return 0 }
	if all.plan.WatchHoldup != nil && !s.unwatched && !all.plan.Whole() {
		slice.endHoldup = all.plan.WatchHoldup(s.servers, slice.planned)
	}
	if w.backlog > 0 {
		load.Start = time.Now().Add(-time.Duration(w.backlog))
	}
}

// End is called as soon as the load has ended, also if it has failed.
// lastAnswer is the time of its last answer, in nanoseconds.
func (t *TimeSlice) End(lastAnswer int64) {
	t.end = sliceEnd{overrun: max(0, time.Duration(lastAnswer)-t.Length), holdup: t.endHoldup()}
}

// Pass evaluates a slice that has ended, and begins the next side's slice.
func (s *Side) Pass(ctx context.Context, slice *TimeSlice) {
	questionMetStall := slice.asked >= longStall+4*s.fastest
	if questionMetStall { // the slice would have met the stall otherwise
		slice.end.overrun += slice.asked
	}
	s.close(slice.kind, slice.end)
	if idleSlices := max(1, int(idleEvery/s.participant.scheduler.plan.Length)); s.taken%idleSlices == 0 {
		s.idle.rest(ctx, s.cluster)
	}
	s.participant.pass()
}

// Finish waits for the last slice of all sides. It returns the Watch that ran
// during the slices, or nil if there was none or the slices ended early.
func (s *Side) Finish(ctx context.Context) *machine.Watch {
	all := s.participant.scheduler
	noise, complete := s.participant.watched(ctx)
	if complete && all.tooShort != nil {
		s.tooShort = all.tooShort.Sentence(&all.plan)
	}
	if noise != nil {
		if share, ok := noise.Share(); ok {
			s.disturbed = new(1 - share)
		}
	}
	return noise
}

// open sets the window for the next slice. An open loop that overran its last
// slice keeps its backlog: this slice begins with the requests that fell due
// meanwhile, and their response times count from then.
func (s *Side) open(kind sliceKind, length time.Duration) {
	if kind == measuredSlice && s.count == 0 {
		s.leftOut = time.Duration(s.participant.scheduler.cold.nanos())
	}
	var backlog, cold time.Duration
	switch {
	case kind == enduranceSlice:
		cold = length / 2 // a system needs time to tire
	case kind != measuredSlice:
	case s.backlog > 0:
		backlog = s.backlog
	default:
		cold = s.leftOut
	}
	w := &s.window
	w.counts = kind == measuredSlice
	w.backlog = int64(backlog)
	w.cold = int64(cold)
	w.length = int64(backlog + length)
	w.shift = int64(s.elapsed - cold)
}

// close evaluates a slice that has ended.
func (s *Side) close(kind sliceKind, end sliceEnd) {
	sums, seen := s.window.take()
	s.ended += sums.ended
	s.counted += sums.counted
	s.fastest = time.Duration(shorter(int64(s.fastest), sums.fastest))
	end.fastest = s.fastest
	s.missed = max(s.missed, time.Duration(sums.missed)-end.holdup)
	cold := s.participant.scheduler.cold
	if s.closed && (kind == coldSlice || kind == warmupSlice) {
		cold.roundTrips[s.participant.side] = int64(s.fastest)
	}
	switch kind {
	case warmupSlice:
		cold.sides[s.participant.side].merge(&seen)
		s.participant.scheduler.fit.add(s.participant.side, s.closed, end)
	case measuredSlice:
		s.participant.scheduler.fit.add(s.participant.side, s.closed, end)
		s.count++
		s.elapsed += time.Duration(s.window.length - s.window.cold)
		s.response.merge(sums.warm)
		if s.closed {
			s.overhangs = append(s.overhangs, sums.pastEnd.value()-sums.pastCold.value())
		} else {
			s.backlog = s.behind(time.Duration(sums.lastDone-s.window.length) - end.holdup)
		}
	case enduranceSlice:
		side := &s.participant.scheduler.fit.sides[s.participant.side]
		side.fatigue = append(side.fatigue, fatigue(sums, s.response))
	}
}

// fatigue returns the mean response time in an endurance slice, divided by that
// in the measured slices.
func fatigue(endurance sliceSums, measured mean) float64 {
	long := endurance.warm.value()
	if endurance.warm.count == 0 { // all clients waited for the whole second half
		long = endurance.pastCold.value()
	}
	return float64(long) / float64(max(1, measured.value()))
}

// behind returns the backlog of an open loop whose last request was answered by
// the given time after the end of the slice. Other requests do not count, since
// one that is slow need not hold up those after it.
func (s *Side) behind(late time.Duration) time.Duration {
	backlog := late - s.fastest
	switch {
	case backlog < max(leastStall, s.fastest):
		return 0
	case s.participant.scheduler.plan.Whole():
		return backlog
	case s.participant.scheduler.tooShort != nil: // the backlog might grow without end, and the record says that it is no measurement
		return 0
	}
	return min(backlog, maxBacklog)
}

// seconds returns the time in which the system answered the measured requests.
//
// In an open loop, that includes the last backlog. In a closed loop, a client's
// measured requests reach from its first answer after the cold beginning to its
// first answer after the slice. That differs from the measured part by up to a
// response time. The median difference corrects for it, and ignores the slices
// that the machine held up.
func (s *Side) seconds() float64 {
	overhang := time.Duration(s.count) * lists.Median(s.overhangs)
	return max(s.elapsed+s.backlog+overhang, s.elapsed/2).Seconds()
}

// Summary describes the slices of a side.
type Summary struct {
	Slices  results.Turns
	Warmup  time.Duration // the sum of the slices before the measured ones
	Elapsed time.Duration // the sum of the measured parts
	Seconds float64       // in which the system answered the measured requests
	Missed  time.Duration // the longest response time outside the measured parts, without the machine's delays
}

// Summary returns what the side's slices have been, or nil if none was measured.
func (s *Side) Summary() *Summary {
	if s.count == 0 {
		return nil
	}
	plan := &s.participant.scheduler.plan
	warmups, length := plan.warmups()
	return &Summary{
		Slices: results.Turns{
			Millis:         millis(plan.Length),
			Count:          s.count,
			ColdMillis:     millis(s.leftOut),
			AwayCPUs:       s.idle.cpus(),
			CountedShare:   float64(s.counted) / float64(max(1, s.ended)),
			DisturbedShare: s.disturbed,
			Lengthened:     plan.Why,
			TooShort:       s.tooShort,
		},
		Warmup:  time.Duration(warmups) * length,
		Elapsed: s.elapsed,
		Seconds: s.seconds(),
		Missed:  s.missed,
	}
}

func millis(d time.Duration) float64 { return float64(d) / 1e6 }
