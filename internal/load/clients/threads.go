// Package clients sizes the client side of a load: the threads that its work needs, the
// connections that saturate its target, and the pace at which to open them. Only Open waits
// or reads a clock.
//
// Each thread of a driver has its own connections, so that threads share no lock. In an
// open loop, a request therefore waits if its thread's connections are busy, even if
// those of another are idle. That is why threads follow from the work, and the machine
// only limits them.
//
// Connections open at the server's pace, since its other clients wait behind each handshake. Drivers
// and receivers share that rule (pace.go).
package clients

import "math"

// Work is what one machine sends in an open loop.
type Work struct {
	PerSec         float64 // the highest rate; 0: unknown
	Bytes          float64 // of a request and its reply
	Connections    int
	Pipeline       int
	ReconnectEvery int
	TLS            bool
}

// Round estimates of a client's CPU time, in seconds, on a slow core. They are not
// measured at run time, so that equal settings get equal threads on every night.
const (
	requestCost   = 10e-6 // a write and a read; twice that with TLS
	byteCost      = 1e-9
	connectCost   = 100e-6
	libraryCost   = 100e-6 // a request in an interpreted language
	promptShare   = 0.2    // a thread that is no busier than this seldom delays a request
	workableShare = 0.5    // beyond this, waiting for the thread is worse than a small pool
)

const (
	// leastPool is the number of requests that a thread should be able to have in flight.
	// At half load, 0.1 % of the requests wait in a pool of 25, and 2 % in one of 12 (Erlang C).
	leastPool = 25
	// mostConnections bounds the pause in which a thread checks all of its connections for timeouts.
	mostConnections = 1000
)

// Threads returns the number of threads for the work, given enough CPUs.
func (w Work) Threads() int {
	pools := w.Connections * w.Pipeline / leastPool
	threads := pools
	if w.PerSec > 0 {
		cpus := w.PerSec * w.cost()
		threads = max(min(pools, roundUp(cpus/promptShare)), roundUp(cpus/workableShare), w.Connections/mostConnections)
	}
	return max(1, min(threads, w.Connections))
}

func (w Work) cost() float64 {
	cost := requestCost + w.Bytes*byteCost
	if w.ReconnectEvery > 0 {
		cost += connectCost / float64(w.ReconnectEvery)
	}
	if w.TLS {
		cost *= 2
	}
	return cost
}

// Processes returns the number of processes of a client library for a rate, given enough
// CPUs. They form one pool, since each request goes to any process with a free client.
func Processes(perSec float64) int { return max(1, roundUp(perSec*libraryCost/promptShare)) }

func roundUp(x float64) int { return int(math.Ceil(min(x, math.MaxInt32))) }
