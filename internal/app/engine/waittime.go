package engine

import (
	"time"

	"slotbench/internal/load/clients"
	"slotbench/results"
)

// waitingRate returns the rate of clients with a wait time, if each reply takes a round trip.
// It returns 0 for other loads.
func (e *engine) waitingRate(roundTrip time.Duration) float64 {
	if !e.Wait.IsSet() {
		return 0
	}
	requests := e.workload.Grouping().PerOperation
	cycleSeconds := e.Wait.Mean().Seconds() + requests*roundTrip.Seconds()
	return float64(e.shape.connections) * requests / max(cycleSeconds, 1/MaxRate)
}

// limitOfWaiting returns what limited the throughput of clients with a wait time. It is where
// they spent most of their time: in the server's queue, on the way, or waiting. By Little's
// law, the throughput times the mean time in a place is the number of clients there.
func limitOfWaiting(step clients.Step, service results.Latency) string {
	pending := step.PerSec * service.Mean / 1e6
	queued := step.PerSec * (service.Mean - service.Min) / 1e6
	switch {
	case step.PerSec <= 0:
		return ""
	case step.ClientBusy:
		return results.LimitedByClient
	case queued > float64(step.Connections)/2:
		return results.LimitedByServer
	case pending > float64(step.Connections)/2:
		return results.LimitedByConnections
	}
	return results.LimitedByWaitTime
}
