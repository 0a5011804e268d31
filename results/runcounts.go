package results

// RunCounts holds the counts that stand next to the figures of a system's runs.
type RunCounts struct {
	Connections int      `json:"connections"`           // the most of any run
	Errors      int64    `json:"errors"`                // failed requests in all runs
	LostWrites  *float64 `json:"lost_writes"`           // in all runs; null: no key was read back
	MovedSlots  *int64   `json:"moved_slots"`           // in the median run; null: nothing migrated
	MovedKeys   *int64   `json:"moved_keys"`            // likewise; also null if somebody else moved them
	MovedBytes  *int64   `json:"moved_bytes,omitempty"` // likewise

	Nodes       int     `json:"nodes,omitempty"`        // at the start of the first run
	Requests    int64   `json:"requests,omitempty"`     // in all runs
	CheckedKeys int64   `json:"checked_keys,omitempty"` // read back, in all runs
	MaxUS       float64 `json:"max_us,omitempty"`       // the longest response time of any run
	Seconds     float64 `json:"duration_s,omitempty"`   // of the median measurement
	RatePerSec  float64 `json:"rate_per_sec,omitempty"` // the median target rate of open loops
	// MedianOfMoves is the largest number of moves, back and forth, whose median is a migration
	// time. It is 1 if all slots moved once, and 0 without a migration time.
	MedianOfMoves int `json:"migration_median_of,omitempty"`
	// BytesEstimated is set if MovedBytes was not counted in every run; see Migration.BytesMethod.
	BytesEstimated bool `json:"moved_bytes_estimated,omitempty"`
}
