package results

// Evictions counts the keys that the primaries evicted in a run.
type Evictions struct {
	Before   int64 `json:"before"` // in the preload, the search for the peak and the warm-up
	Measured int64 `json:"measured"`
}
