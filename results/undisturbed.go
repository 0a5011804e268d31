package results

// Moments reports which periods of a load were disturbed from outside. It uses
// the same clock as the requests. Workers call the methods concurrently.
type Moments interface {
	// Known returns the instant up to which the results of Disturbed are
	// final.
	Known() int64
	// Disturbed reports whether something other than the load and its
	// target took this machine's CPUs at the given instant. The result must
	// not depend on the target's latency. Otherwise a stall of the target
	// could count as a disturbance and be left out.
	Disturbed(at int64) bool
}

// Undisturbed holds the figures for the periods in which nothing outside the run
// competed for this machine's CPUs. They include every request that was due in
// those periods, however long it took.
type Undisturbed struct {
	Share       float64 `json:"share"`         // of the measured time
	Response    Latency `json:"response_us"`   // as in Totals, within 1 %
	Lag         Latency `json:"lag_us"`        // as Pacing.Error; empty in a closed loop
	PromptP99US float64 `json:"prompt_p99_us"` // p99 of the response time without the load generator's lag
	ResponseHDR string  `json:"response_hdr"`  // the whole histogram, with two significant digits
}

// The minimum undisturbed data needed to describe the target's latency up to
// p99.
const (
	leastUndisturbedShare    = 0.5
	leastUndisturbedRequests = 1000 // ten of them are slower than p99
)

// Suffices reports whether the undisturbed time is long enough to describe the
// target.
func (u *Undisturbed) Suffices() bool {
	return u != nil && u.Share >= leastUndisturbedShare && u.Response.Count >= leastUndisturbedRequests
}

// PromptRatio is the largest accepted ratio of two response times: the p99 with
// the load generator's lag, and the p99 without it. Up to this ratio, the p99
// with the lag still describes the target.
const PromptRatio = 1.25

// Prompt reports whether the load generator sent its requests on time, or with
// so little lag that p99 hardly changed.
func (u *Undisturbed) Prompt() bool {
	return u.Lag.P99 <= LagLimitMicros(u.Response.P99) || u.Response.P99 <= PromptRatio*u.PromptP99US
}

// The values of Environment.NoWakers.
const (
	NoWakersClosedLoop   = "closed loop"
	NoWakersUnseenServer = "unseen server"
	NoWakersHighRate     = "high rate"
	NoWakersAsked        = "asked"
	NoWakersSystem       = "operating system"
)

// WhyNoUndisturbed says why a run has no Undisturbed figures. It returns "" if
// the run has them.
func (r *Record) WhyNoUndisturbed() string {
	switch {
	case r.Undisturbed != nil:
		return ""
	case r.Environment.NoWakers == NoWakersClosedLoop:
		return "a closed loop has no noise-free latencies, since finding them would slow it down: set a --rate"
	case r.Environment.NoWakers == NoWakersUnseenServer:
		return "loadgen cannot see the process of a server that may share its machine, as in a container, " +
			"so it cannot tell that server's work from noise"
	case r.Environment.NoWakers == NoWakersHighRate:
		return "at this rate, the jitter probes would raise the latencies: lower --rate, or use more CPUs"
	case r.Environment.NoWakers == NoWakersAsked:
		return "the run had --no-wakers"
	}
	return "only an open loop that one Linux machine sends has noise-free latencies"
}

// maxUndecided limits how many request groups a worker buffers while it waits to
// learn whether they were disturbed. The wait is about two milliseconds. If the
// buffer is full, the worker classifies the oldest group without waiting.
const maxUndecided = 2048

// calmShard holds the response times of a worker's requests that were due in
// undisturbed time.
type calmShard struct {
	moments       Moments
	known         int64 // last result of moments.Known
	response, lag *coarseDist
	prompt        *coarseDist // response times without the lag
	undecided     []dueGroup  // ring with `held` elements, beginning at index `first`
	first, held   int
}

// dueGroup is a group of requests with the same due time, response time and lag.
type dueGroup struct {
	due, response, lag, n int64
	unanswered            bool
}

func newCalmShard(m Moments) *calmShard {
	if m == nil {
		return nil
	}
	return &calmShard{moments: m, response: newCoarseDist(), lag: newCoarseDist(), prompt: newCoarseDist(), undecided: make([]dueGroup, maxUndecided)}
}

// record adds a group of requests. Their lag is negative in a closed loop.
func (c *calmShard) record(g dueGroup) {
	if c.held == len(c.undecided) {
		c.decide()
	}
	c.undecided[(c.first+c.held)%len(c.undecided)] = g
	c.held++
	for c.held > 0 {
		if due := c.undecided[c.first].due; due >= c.known {
			c.known = c.moments.Known()
			if due >= c.known {
				return
			}
		}
		c.decide()
	}
}

// decide removes the oldest group from the ring. It counts the group if it was
// due in undisturbed time.
func (c *calmShard) decide() {
	g := &c.undecided[c.first]
	c.first, c.held = (c.first+1)%len(c.undecided), c.held-1
	if c.moments.Disturbed(g.due) {
		return
	}
	c.response.record(g.response, g.n)
	if g.unanswered {
		c.response.unanswered += g.n
	}
	c.prompt.record(g.response-max(0, g.lag), g.n)
	if g.lag >= 0 {
		c.lag.record(g.lag, g.n)
	}
}

// finish classifies all remaining groups. The worker must have ended.
func (c *calmShard) finish() {
	for c != nil && c.held > 0 {
		c.decide()
	}
}

func (c *calmShard) merge(from *calmShard) {
	if c != nil && from != nil {
		c.response.merge(from.response)
		c.lag.merge(from.lag)
		c.prompt.merge(from.prompt)
	}
}

// result returns the figures without Share, or nil if no Moments were given.
func (c *calmShard) result() *Undisturbed {
	if c == nil {
		return nil
	}
	u := &Undisturbed{Response: c.response.latency(), Lag: c.lag.latency(), PromptP99US: c.prompt.latency().P99}
	u.ResponseHDR = c.response.hdr()
	return u
}
