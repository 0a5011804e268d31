package results

// TimeAccount splits a stretch of a node's time by the node's own counters. CommandSeconds,
// OutsideSeconds and NotRunningSeconds add up to Seconds. A figure is null if the node does
// not report it. A server without a main thread has no split, and its other times are sums
// over its threads.
type TimeAccount struct {
	Node    string  `json:"node,omitempty"` // "" in a Stall
	Seconds float64 `json:"seconds"`
	// CommandSeconds is elapsed time, so it includes what a command waited for a CPU or a disk.
	CommandSeconds    *float64 `json:"command_seconds"`
	OutsideSeconds    *float64 `json:"outside_seconds"`     // busy outside commands
	NotRunningSeconds *float64 `json:"not_running_seconds"` // idle, waiting or stopped, outside commands
	// BusySeconds is the CPU time of the main thread, or else of the process.
	BusySeconds *float64      `json:"busy_seconds"`
	Commands    []CommandTime `json:"commands,omitempty"` // the most time first
	// NestedSeconds is the time that Commands has twice: under EXEC or a script, and under the
	// commands that these have called. It includes what commands did in the background.
	NestedSeconds float64 `json:"nested_seconds,omitempty"`
	// Changes holds what else the node counted, such as "new_clients". Errors holds its error
	// replies by kind. Both leave out what is 0 or unknown.
	Changes map[string]int64 `json:"changes,omitempty"`
	Errors  map[string]int64 `json:"errors,omitempty"`
}

// CommandTime is the time that a node spent in one command.
type CommandTime struct {
	Command string  `json:"command"`
	Calls   int64   `json:"calls,omitempty"` // not in a Stall
	Seconds float64 `json:"seconds"`
}
