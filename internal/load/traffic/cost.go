package traffic

// Cost is what some traffic caused on all its servers together, without MONITOR's own
// output. A count is -1 if it is unknown.
type Cost struct {
	// Requests counts what clients sent: single commands, and whole transactions.
	Requests int64 `yaml:"requests" json:"requests"`
	// Commands counts what the servers ran, also in scripts and transactions.
	Commands    int64 `yaml:"commands" json:"commands"`
	BytesIn     int64 `yaml:"bytes_in" json:"bytes_in"`   // of requests
	BytesOut    int64 `yaml:"bytes_out" json:"bytes_out"` // of replies
	SocketReads int64 `yaml:"socket_reads" json:"socket_reads"`
	Hits        int64 `yaml:"hits" json:"hits"`
	Misses      int64 `yaml:"misses" json:"misses"`
	Errors      int64 `yaml:"errors" json:"errors"`

	Nodes        int     `yaml:"nodes" json:"nodes"`                 // number of primaries
	BusiestShare float64 `yaml:"busiest_share" json:"busiest_share"` // the most requests of one node, as a share of all
}

// AddCost adds the counts of another server to a sum. A count that either lacks is unknown.
func AddCost(sum *Cost, more Cost) {
	add := func(total *int64, count int64) {
		if *total < 0 || count < 0 {
			*total = -1
		} else {
			*total += count
		}
	}
	add(&sum.Requests, more.Requests)
	add(&sum.Commands, more.Commands)
	add(&sum.BytesIn, more.BytesIn)
	add(&sum.BytesOut, more.BytesOut)
	add(&sum.SocketReads, more.SocketReads)
	add(&sum.Hits, more.Hits)
	add(&sum.Misses, more.Misses)
	add(&sum.Errors, more.Errors)
}
