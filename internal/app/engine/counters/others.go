package counters

import (
	"slices"

	"slotbench/internal/load/traffic"
	"slotbench/results"
)

// MayIncludeOthers reports whether an existing system counted more commands than the imitation
// of some recorded traffic explains. A run cannot count what its scripts call, so its requests
// explain as many commands as they did in the original. No counter tells who sent the rest.
func MayIncludeOthers(counted *results.Counters, original, imitation traffic.Cost) bool {
	byOthers := func(f results.Finding) bool { return f.Figure == results.FigureRequests && f.Outcome == results.Others }
	if counted != nil && slices.ContainsFunc(counted.Findings, byOthers) {
		return true
	}
	perRequest := max(1, float64(original.Commands)/float64(max(1, original.Requests)))
	explained := int64(perRequest * float64(imitation.Requests))
	return exceeds(imitation.Commands, explained, explained)
}
