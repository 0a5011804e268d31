package sent

import (
	"slotbench/internal/base/lists"
	"slotbench/results"
)

// The lengths in this file are those that a workload declares. So all runs of one workload have the
// same, however few their iterations were, and whatever the servers answered.

// Length is the mean number of requests in the lines of a workload, by their weights. A plain line has one.
type Length struct {
	Least float64 // without the steps that have `when`
	Most  float64 // with all of them
	// RoundTrips is Most with each pipeline counted as one request.
	RoundTrips float64
}

// LengthOf returns the length of a run's lines. It reports false if the record has none, as that of a replay.
func LengthOf(rec *results.Record) (length Length, known bool) {
	lines := linesOf(rec)
	weights := lists.SumOf(lines, plannedLine.weightOf)
	if weights == 0 {
		return Length{}, false
	}
	return Length{
		Least:      lists.SumOf(lines, plannedLine.countedRequests) / weights,
		Most:       lists.SumOf(lines, plannedLine.allRequests) / weights,
		RoundTrips: lists.SumOf(lines, plannedLine.allRoundTrips) / weights,
	}, true
}

// RequestsPerIteration returns how many requests of a target rate each iteration stands for, with the
// lines beside it. It returns 0 for a workload without iterations.
func RequestsPerIteration(rec *results.Record) float64 {
	lines := linesOf(rec)
	iterations := lists.SumOf(iterationsAmong(lines), plannedLine.weightOf)
	if iterations == 0 {
		return 0
	}
	return lists.SumOf(lines, plannedLine.countedRequests) / iterations
}

// IterationShares returns the share of each name among the iterations of a run.
func IterationShares(rec *results.Record) map[string]float64 {
	iterations := iterationsAmong(linesOf(rec))
	weights := lists.SumOf(iterations, plannedLine.weightOf)
	shares := map[string]float64{}
	for _, line := range iterations {
		shares[line.name] += line.weight / weights
	}
	return shares
}

func iterationsAmong(lines []plannedLine) []plannedLine {
	return lists.Where(lines, func(l plannedLine) bool { return l.isIteration && l.weight > 0 })
}

func (l plannedLine) weightOf() float64 { return l.weight }

// allRoundTrips returns the number of the line's round trips, times its weight.
func (l plannedLine) allRoundTrips() float64 { return l.weight * float64(l.roundTrips) }

// allRequests returns the number of the line's requests, times its weight.
func (l plannedLine) allRequests() float64 { return l.weight * float64(len(l.requests)) }

// countedRequests is allRequests without the conditional ones, which come on top of a rate.
func (l plannedLine) countedRequests() float64 {
	counted := lists.Where(l.requests, func(r plannedRequest) bool { return !r.conditional })
	return l.weight * float64(len(counted))
}
