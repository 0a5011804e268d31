package verdict

import "slotbench/results"

// judgeCounters reports the figures that the servers' own counters contradict.
// Requests that no server counted put every figure in doubt. The record holds no
// disputed hit ratio, so its other figures stand.
func judgeCounters(rec *results.Record) []reason {
	var reasons []reason
	if text := rec.Counters.Dispute(results.FigureRequests); text != "" {
		reasons = append(reasons, reason{results.Errors, text + ": something else answered, or INFO is not that of all servers"})
	}
	if text := rec.Counters.Dispute(results.FigureKeys); text != "" {
		reasons = append(reasons, reason{results.Unsteady, text})
	}
	return reasons
}
