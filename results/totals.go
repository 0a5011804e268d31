package results

import "cmp"

// Totals holds the figures of the whole measurement.
type Totals struct {
	Requests       int64            `json:"requests"`  // requests that ended during the measurement, with or without success
	Succeeded      int64            `json:"succeeded"` // answered without an error
	Errors         int64            `json:"errors"`    // all other requests
	ErrorKinds     map[string]int64 `json:"error_kinds"`
	Hits           int64            `json:"hits"`                // keys that were read and existed
	Misses         int64            `json:"misses"`              // keys that were read and did not exist
	Undecided      int64            `json:"undecided,omitempty"` // keys that were read, with an answer that fits a hit and a miss
	HitRatio       *float64         `json:"hit_ratio"`           // share of hits; null: no reads, too many undecided, or the servers disagree
	Unknown        int64            `json:"unknown"`
	Seconds        float64          `json:"seconds"`     // from the first request's due time to the last answer
	OpsPerSec      float64          `json:"ops_per_sec"` // (Succeeded - Late) / Window()
	AtLeast        int64            `json:"at_least"`    // requests in Response.Count that ended without a reply; their response times are lower bounds
	BytesOut       int64            `json:"bytes_out"`
	BytesIn        int64            `json:"bytes_in"`
	AtSaturation   bool             `json:"at_saturation"` // closed loop without a wait time: the latencies are those of a saturated system
	Response       Latency          `json:"response_us"`   // from the due time; in a closed loop, from when the client could send the request
	Service        Latency          `json:"service_us"`    // from when the request was written
	Redirects      *Redirects       `json:"redirects"`     // null: the driver does not report them
	Redirected     *Latency         `json:"redirected_us"` // response time of the requests that were redirected
	ResponseHDR    string           `json:"response_hdr"`  // the whole histogram in nanoseconds: HDR V2, compressed, base64
	ServiceHDR     string           `json:"service_hdr"`
	RedirectedHDR  string           `json:"redirected_hdr"`
	HistogramRange string           `json:"histogram_range"`

	// WindowSeconds is the time in which the load was offered, and Late the number of
	// successful requests that ended too long after it to count as throughput. Both
	// are 0 if unknown.
	WindowSeconds float64 `json:"window_seconds,omitempty"`
	Late          int64   `json:"late,omitempty"`
	// LimitedBy says what limited a closed loop: LimitedByServer, LimitedByClient, LimitedByEither,
	// LimitedByConnections or LimitedByWaitTime. It is "" in an open loop.
	LimitedBy string `json:"limited_by,omitempty"`
	// StallSeconds is the longest time without a successful reply in a closed loop, beyond a
	// round trip. It is nil in an open loop.
	StallSeconds *float64 `json:"stall_seconds,omitempty" csv:"-"`
	// WakeLag is how late the load generator ended the waits of its clients. It is nil without a wait time.
	WakeLag *Latency `json:"wake_lag_us,omitempty" csv:"-"`
	// Iterations is nil if the workload has none.
	Iterations *Iterations `json:"iterations,omitempty" csv:"-"`
	// Outcomes is empty if the workload names no replies.
	Outcomes []OutcomeCount `json:"outcomes,omitempty" csv:"-"`
}

// Window returns the seconds over which the throughput was measured.
func (t *Totals) Window() float64 { return cmp.Or(t.WindowSeconds, t.Seconds) }

// CompletedPerSec returns Succeeded / Seconds, the rate that memtier_benchmark and redis-benchmark
// print. Unlike OpsPerSec, it includes late answers and the wait for them.
func (t *Totals) CompletedPerSec() float64 { return perSecond(t.Succeeded, t.Seconds) }

// RateSeconds returns the time by which to divide a count that covers all requests,
// such as Hits, so that the rate agrees with OpsPerSec.
func (t *Totals) RateSeconds() float64 {
	if t.Late == 0 || t.Late >= t.Succeeded {
		return t.Window()
	}
	return t.Window() * float64(t.Succeeded) / float64(t.Succeeded-t.Late)
}

// Latency describes a distribution of durations in microseconds.
type Latency struct {
	Count int64   `json:"count"`
	Min   float64 `json:"min"`
	Mean  float64 `json:"mean"`
	P50   float64 `json:"p50"`
	P90   float64 `json:"p90"`
	P95   float64 `json:"p95"`
	P99   float64 `json:"p99"`
	P999  float64 `json:"p999"`
	P9999 float64 `json:"p9999"`
	Max   float64 `json:"max"`

	LowerBounds LowerBounds `json:"lower_bounds_from,omitempty" csv:"-"`
}

// Redirects counts redirect replies by kind.
type Redirects struct {
	Moved    int64 `json:"moved"`
	Ask      int64 `json:"ask"`
	TryAgain int64 `json:"tryagain"`
	Requests int64 `json:"requests"` // requests that were redirected at least once
}

// Operation is one of the workload's operations.
type Operation struct {
	Name      string  `json:"name"`
	Requests  int64   `json:"requests"`
	Errors    int64   `json:"errors"`
	Misses    int64   `json:"misses"`
	OpsPerSec float64 `json:"ops_per_sec"`
	Response  Latency `json:"response_us"`
	Service   Latency `json:"service_us"`
	// The whole histograms, in the format of Totals.ResponseHDR.
	ResponseHDR string `json:"response_hdr"`
	ServiceHDR  string `json:"service_hdr"`
	// Intervals is null for the operations of a phase, and for operations beyond
	// the first MaxSeriesOps.
	Intervals *OperationIntervals `json:"intervals"`
	// The bytes of the requests and of their answers; 0 if unknown.
	BytesOut int64 `json:"bytes_out,omitempty"`
	BytesIn  int64 `json:"bytes_in,omitempty"`
	// Redirects is nil if none of its requests was redirected or the driver does not
	// report redirects.
	Redirects *Redirects `json:"redirects,omitempty" csv:"-"`
}

// OperationIntervals holds the figures of an operation over time. Each list has
// one element for each of the record's intervals.
type OperationIntervals struct {
	Requests []int64   `json:"requests"` // successful requests
	MeanUS   []float64 `json:"mean_us"`  // mean response time; 0: no sample
	MinUS    []float64 `json:"min_us"`
	MaxUS    []float64 `json:"max_us"`
	// ResponseHDR holds the whole histogram of each interval, with 32 cells
	// per power of two; "" if it is empty.
	ResponseHDR []string `json:"response_hdr"`
	// The bytes of the requests and of their answers; empty if unknown.
	BytesOut []int64 `json:"bytes_out,omitempty"`
	BytesIn  []int64 `json:"bytes_in,omitempty"`
}

// RateToLastReply returns the throughput over all requests of a closed loop with a fixed
// number of them. It differs from Totals.OpsPerSec if some clients finished long after the
// others. For other loads, differs is false.
func (r *Record) RateToLastReply() (perSec float64, differs bool) {
	t := &r.Totals
	if r.Pacing != nil || r.Config.Requests == 0 || t.Late == 0 || t.Seconds <= t.Window() {
		return t.OpsPerSec, false
	}
	return float64(t.Succeeded) / t.Seconds, true
}
