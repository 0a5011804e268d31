package results

// RunCounts holds the counts that stand next to the figures of a system's runs.
type RunCounts struct {
	Connections int      `json:"connections"`           // the most of any run
	Errors      int64    `json:"errors"`                // failed requests in all runs
	LostWrites  *float64 `json:"lost_writes"`           // in all runs; null: no key was read back
	MovedSlots  *int64   `json:"moved_slots"`           // in the median run; null: nothing migrated
	MovedKeys   *int64   `json:"moved_keys"`            // likewise; also null if somebody else moved them
	MovedBytes  *int64   `json:"moved_bytes,omitempty"` // likewise
}
