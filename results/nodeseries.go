package results

// NodeSeries holds what each node did over time, by its own counters. All nodes share the same
// steps, of which there are at most MaxIntervals.
type NodeSeries struct {
	StepSeconds float64       `json:"step_seconds"`
	Seconds     float64       `json:"seconds"` // of the measurement; the last step ends here
	Nodes       []NodeHistory `json:"nodes"`
	Missing     string        `json:"missing,omitempty"` // why there are no Nodes
}

// NodeHistory holds the series of one node, with a value for each step. A nil value is unknown.
type NodeHistory struct {
	Addr    string `json:"addr"`
	Replica bool   `json:"replica,omitempty"` // when it was first read
	Joined  bool   `json:"joined,omitempty"`  // it became known during the measurement

	CPUs           []*float64 `json:"cpus"` // that its process kept busy, without child processes
	CommandsPerSec []*float64 `json:"commands_per_sec"`
	MemoryBytes    []*float64 `json:"memory_bytes"` // used_memory
	// Keys is nil if the node never told their number.
	Keys []*float64 `json:"keys,omitempty"`
}
