package results

// Lag is how far the load generator runs behind schedule. A lag below these
// limits does not distort the results.
const (
	lagFloorMicros = 100  // too small to affect any measured latency
	lagShareOfP99  = 0.10 // of the response p99
)

// LagLimitMicros returns the largest lag (p99, in µs) at which a response p99
// (in µs) still describes the target. With a larger lag, the response p99
// partly measures the load generator.
func LagLimitMicros(responseP99 float64) float64 {
	return max(lagFloorMicros, lagShareOfP99*responseP99)
}

// MaxBusyShare is the share of its time above which a thread of the load generator
// has no headroom, and may be the bottleneck.
const MaxBusyShare = 0.9

// CPUWaitsPerRequest is how often a request can wait for a CPU: when it is sent,
// served and received.
const CPUWaitsPerRequest = 3

// Lag returns how late the load generator began to send its requests. It returns nil for a closed
// loop without a wait time, in which no clock makes a request due.
func (r *Record) Lag() *Latency {
	if r.Pacing != nil {
		return &r.Pacing.Error
	}
	return r.Totals.WakeLag
}
