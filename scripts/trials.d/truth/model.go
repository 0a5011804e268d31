package truth

import (
	"container/heap"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// The model is an ideal instrument: clients that are never late, on a simulated
// clock, with every latency kept and sorted. It shares no code with loadgen.

// load is what the clients offer.
type load struct {
	clients int     // each has one request under way at most
	rate    float64 // requests a second; 0: a closed loop
	poisson bool    // false: requests are due at even distances
}

// The names of the figures.
const (
	throughput  = "throughput"
	p50         = "p50"
	p99         = "p99"
	hitRatio    = "hit ratio"
	unavailable = "unavailable"
	capacity    = "capacity"

	// These are 1 for yes, and 0 for no.
	errorsNamed  = "quotes errors"
	clientsNamed = "blames clients"
	gateHolds    = "gate holds"
)

// figures holds values by the name of their figure. Times are in seconds.
type figures map[string]float64

// window is the part of a simulated load that is measured.
type window struct {
	warmup, length time.Duration
	blur           time.Duration // each answer is late by a random time up to this, as on a real machine
}

// longRun is long enough that neither chance nor the phase of a stall matters.
var longRun = window{warmup: 10 * time.Second, length: 5 * time.Minute}

// simulate sends a load to a planted server, and returns the latencies of the
// requests that were due in the window, and the rate of the replies in it.
// It leaves an outage out.
func simulate(b behaviour, l load, w window, random *rand.Rand) figures {
	b.outage = 0
	server := plant{behaviour: b}
	free := make(moments, l.clients) // when each client has its last answer
	var latencies []time.Duration
	var due time.Duration
	replies := 0 // within the window
	for {
		switch {
		case l.rate == 0:
			due = free[0]
		case l.poisson:
			due += seconds(random.ExpFloat64() / l.rate)
		default:
			due += seconds(1 / l.rate)
		}
		if due >= w.warmup+w.length {
			break
		}
		sent := max(due, free[0])
		answered, _ := server.serve(sent, false)
		answered += time.Duration(random.Float64() * float64(w.blur))
		if due >= w.warmup {
			latencies = append(latencies, answered-due)
		}
		if answered >= w.warmup && answered < w.warmup+w.length {
			replies++
		}
		free[0] = answered
		heap.Fix(&free, 0)
	}
	slices.Sort(latencies)
	return figures{
		throughput: float64(replies) / w.length.Seconds(),
		p50:        percentile(latencies, 0.50),
		p99:        percentile(latencies, 0.99),
	}
}

// percentile returns the smallest of the sorted times that a share of them does
// not exceed.
func percentile(sorted []time.Duration, share float64) float64 {
	return sorted[int(math.Ceil(share*float64(len(sorted))))-1].Seconds()
}

// The range of a search for the capacity.
const (
	lowestRate = 50 // if the objective is missed at this rate, the capacity is 0
	bisections = 10
)

// highestRate returns the highest rate of random arrivals at which p99 stays
// below the objective in the long run.
func highestRate(b behaviour, clients int, objective time.Duration, random *rand.Rand) float64 {
	meets := func(rate float64) bool {
		return simulate(b, load{clients, rate, true}, longRun, random)[p99] < objective.Seconds()
	}
	if !meets(lowestRate) {
		return 0
	}
	low, high := float64(lowestRate), saturation(b, clients, random)
	for range bisections {
		if middle := math.Sqrt(low * high); meets(middle) {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// saturation returns the rate above which the clients' queue grows without end.
func saturation(b behaviour, clients int, random *rand.Rand) float64 {
	return simulate(b, load{clients: clients}, longRun, random)[throughput]
}

// moments is a heap of times, the earliest first. Its size never changes.
type moments []time.Duration

func (m moments) Len() int           { return len(m) }
func (m moments) Less(i, j int) bool { return m[i] < m[j] }
func (m moments) Swap(i, j int)      { m[i], m[j] = m[j], m[i] }
func (moments) Push(any)             { panic("the number of clients is fixed") }
func (moments) Pop() any             { panic("the number of clients is fixed") }
