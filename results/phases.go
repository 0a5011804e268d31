package results

import "slotbench/internal/load/request"

// MeasuredPhase is a part of the measurement with its own offered load. It
// begins after all requests of the previous phase have ended. Requests that
// queued in one phase are therefore not counted in the next.
type MeasuredPhase struct {
	Name         string      `json:"name"`
	Kind         string      `json:"kind"`                      // steady, ramp, step, burst, sine; trace
	StartSeconds float64     `json:"start_seconds"`             // start of the phase, counted from the start of the measurement
	EndSeconds   float64     `json:"end_seconds"`               // when its last request was answered, or when its schedule ended if that was later
	TargetPerSec float64     `json:"target_per_sec"`            // mean of the offered rate
	LowPerSec    float64     `json:"low_per_sec"`               // lowest offered rate
	HighPerSec   float64     `json:"high_per_sec"`              // highest offered rate
	OfPeak       bool        `json:"of_peak,omitempty" csv:"-"` // its rate is a share of the peak throughput
	Offered      int64       `json:"offered"`                   // requests due in the phase
	Sent         int64       `json:"sent"`                      // requests of the phase that were written
	Lag          Latency     `json:"lag_us"`                    // delay from the due time until a worker began to send a request
	Totals       Totals      `json:"totals"`                    // with full histograms
	Operations   []Operation `json:"operations"`
	Steadiness   *Steadiness `json:"steadiness"` // null unless the kind is steady and there are enough intervals
}

// Steadiness tests whether the figures of a steady phase rose or fell over
// time. It leaves out the intervals with events.
type Steadiness struct {
	Intervals  int   `json:"intervals"` // number of intervals in the test
	Throughput Trend `json:"throughput"`
	P50        Trend `json:"p50"`
	P99        Trend `json:"p99"`
	Steady     bool  `json:"steady"`
	// SteadyFromSeconds is the time from which the figures were steady by
	// the MSER rule, counted from the start of the measurement. It is null
	// if less than half of the phase was steady.
	SteadyFromSeconds *float64 `json:"steady_from_seconds"`
}

// Trend is a straight line through a series, fitted so that outliers hardly
// affect it (Theil 1950, Sen 1968), with a test for whether there is a trend at
// all (Mann 1945, Kendall 1975, with a variance that accounts for the
// correlation between neighbouring points).
type Trend struct {
	First  float64 `json:"first"` // value of the line at the first interval, per second or in microseconds
	Last   float64 `json:"last"`  // value at the last interval
	Change float64 `json:"change"`
	Z      float64 `json:"z"` // distance from no trend, in standard deviations
}

// EndPhase returns the measurements since the last phase ended, or since the
// beginning. The start parameter is the instant at which the phase began; the
// tally's timestamps are relative to it. No worker may record during the call.
//
// The caller fills in the name, kind and rates, which the recorder does not know.
// Result returns all phases together.
func (r *Recorder) EndPhase(t request.Tally, start int64) MeasuredPhase {
	m := r.merge(r.shards)
	t.End += start - t.Origin
	t.Origin = start
	e := r.extent(m, t)
	totals := r.totals(m, e)
	phase := MeasuredPhase{
		StartSeconds: float64(start) / 1e9,
		EndSeconds:   float64(max(t.End, m.lastAnswer)) / 1e9,
		Totals:       totals,
		Operations:   r.operations(m, totals.RateSeconds()),
	}
	if m.pacing != nil {
		phase.Offered, phase.Sent, phase.Lag = m.pacing.offered, m.pacing.sent, m.pacing.lag.latency()
	}
	r.phases.seconds += e.seconds
	r.phases.windowSeconds += e.windowSeconds
	r.phases.late += e.late
	r.addToPast(m)
	return phase
}

// addToPast adds the records of a phase to those of earlier phases, and gives the
// workers empty shards.
func (r *Recorder) addToPast(m *shard) {
	if r.past != nil {
		m = r.merge([]*shard{r.past, m})
	}
	m.publish()
	old := r.shards
	r.series.mu.Lock() // Live may run at the same time
	defer r.series.mu.Unlock()
	r.past = m
	r.shards = make([]*shard, len(old))
	for w := range old {
		r.shards[w] = newShard(&r.options, w)
		r.shards[w].tags, r.shards[w].untilTag = old[w].tags, old[w].untilTag
	}
}

// parts returns all records: the current shards, and the sum of the earlier
// phases.
func (r *Recorder) parts() []*shard {
	if r.past == nil {
		return r.shards
	}
	return append(r.shards[:len(r.shards):len(r.shards)], r.past)
}
