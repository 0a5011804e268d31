package notice

import "slices"

// Groups of a run's metrics that notices affect together.
var (
	// Response holds the latencies that count from the scheduled send time.
	Response = slices.Concat(percentiles(""), percentiles("undisturbed."), []string{"outside.p50", "outside.p99"})
	// Latency holds all latencies of requests.
	Latency = slices.Concat(Response, percentiles("service."))
	// Delivery holds the latencies of messages.
	Delivery = percentiles("delivery.")
	// Memory holds the totals of the servers' memory.
	Memory = []string{"memory", "memory.used"}
)

func percentiles(prefix string) (names []string) {
	for _, name := range []string{"p50", "p90", "p95", "p99", "p99.9", "p99.99", "max", "mean"} {
		names = append(names, prefix+name)
	}
	return names
}
