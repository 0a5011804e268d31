package results

// IOThreads says whether a server's I/O threads worked during a load, by the differences of its own
// counters. In a cluster it describes the busiest node, since the others may rightly let theirs sleep.
type IOThreads struct {
	Count      int     `json:"count"`       // io-threads, less the main thread
	WriteShare float64 `json:"write_share"` // of the writes to clients, the share that they took
	// Started is how many of them had ever worked when the load began; nil: unknown.
	Started *int `json:"started,omitempty"`
	// RampSeconds is for how long the run sent its load beforehand, besides any warm-up, so that they would start.
	RampSeconds float64 `json:"ramp_seconds,omitempty"`
}
