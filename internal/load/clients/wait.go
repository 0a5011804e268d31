package clients

import "math"

// WaitP99 estimates the p99 of the wait for one of a pool's places, as a multiple of the
// service time. Requests arrive at random, and occupy inFlight places on average. The result
// is +Inf if the pool cannot carry them.
//
// It takes half the wait of an M/M/c queue, the usual approximation for even service times.
func WaitP99(places int, inFlight float64) float64 {
	c := float64(places)
	if inFlight >= c {
		return math.Inf(1)
	}
	const negligible = 1e-12
	blocked := 1.0 // Erlang B
	for n := 1.0; n <= c && blocked > negligible; n++ {
		blocked = inFlight * blocked / (n + inFlight*blocked)
	}
	waits := c * blocked / (c - inFlight*(1-blocked)) // Erlang C
	return max(0, math.Log(100*waits)) / (c - inFlight) / 2
}
