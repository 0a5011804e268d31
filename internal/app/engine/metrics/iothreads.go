package metrics

import (
	"time"

	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
)

// IOThreads returns what the I/O threads of the busiest node did between two readings. It returns nil
// if the servers have none, or do not count their work. ioThreads includes the main thread.
func IOThreads(before, after []serverinfo.Stats, ioThreads int, ramp time.Duration) (busiest *results.IOThreads) {
	if ioThreads < 2 {
		return nil
	}
	var most int64
	for i, end := range after[:min(len(before), len(after))] {
		start := before[i]
		writes, threaded := end.SocketWrites-start.SocketWrites, end.ThreadedWrites-start.ThreadedWrites
		counted := start.Addr != "" && start.SocketWrites >= 0 && start.ThreadedWrites >= 0 && threaded >= 0
		if !counted || end.RunID != start.RunID || writes <= most {
			continue
		}
		most = writes
		busiest = &results.IOThreads{
			Count: ioThreads - 1, WriteShare: min(1, float64(threaded)/float64(writes)), RampSeconds: ramp.Seconds(),
		}
		if start.StartedThreads >= 0 {
			busiest.Started = &start.StartedThreads
		}
	}
	return busiest
}
