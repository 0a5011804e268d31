package sweep

import (
	"slices"

	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
)

// The values of Point.LimitedBy, beside the causes of an assess.Caveat: why a point
// says nothing about the server's speed.
const (
	ByCores   = "cores"   // the servers have more threads than this machine has CPUs for them
	ByFailure = "failure" // a run of the point failed, so it was left out
	ByHistory = "history" // an existing server keeps the memory of earlier points
)

// limitText has the words for a limit: a sentence with room for the points, and a note below a table.
type limitText struct{ limit, text, note string }

var limitTexts = []limitText{
	{ByFailure, "There is no result for %s, where a run failed", "a run failed"},
	{assess.ByErrors, "Requests failed or were disputed at %s", "requests failed or were disputed"},
	{assess.ByTurns, "The time slices were too short for %s", "the time slices were too short: leave out --turns"},
	{assess.ByShared, "The CPUs were shared at %s, so nothing follows from there", "shared: too few CPUs for the servers and loadgen, so nothing follows"},
	{assess.ByThreads, "The server had not started its I/O threads at %s", "the server's I/O threads did not work, or not from the start"},
	{assess.ByConnections, "The connections limited %s", "limited by the connections, not by the server"},
	{assess.ByNoise, "The machine was noisy at %s", "the machine was noisy: repeat on a quiet one"},
	{assess.ByLoadgen, "loadgen itself limited %s", "limited by loadgen, not by the server"},
	{ByHistory, "An existing server keeps the memory of earlier points, so use --primary memory.key for %s",
		"resident memory, which an existing server may keep from earlier points"},
	{ByCores, "This machine's cores limited %s", "limited by this machine's cores, not by the server"},
	{assess.ByBacklog, "The replies did not keep up with the rate at %s", "the replies did not keep up with the rate"},
	{assess.ByStall, "The closed loop stalled at %s", "the closed loop stalled, which hides latency: give a --rate"},
	{assess.ByMethod, "The runs could not measure it exactly at %s", "the runs could not measure it exactly"},
}

// setLimit says what limited a metric in the runs of a point.
func (p *Point) setLimit(m *assess.Metric, runs assess.Runs, launched bool) {
	often := func(has func(*assess.Assessment) bool) bool {
		return assess.Often(len(runs)-len(slices.DeleteFunc(slices.Clone(runs), has)), len(runs))
	}
	p.fewCores = often((*assess.Assessment).LacksCores)
	if doubt := runs.Figure(m.Name, 1).Doubt(); doubt != nil {
		p.doubt = doubt.Cause
	}
	timed := m.Unit != gate.Bytes && m.Unit != gate.Share && !m.Unit.IsCPUTime()
	switch {
	case p.doubt == "" && m.Name == "memory" && !launched:
		p.doubt = ByHistory
	case (p.doubt == "" || p.doubt == assess.ByBacklog) && timed && p.fewCores:
		p.doubt = ByCores
	}
	p.LimitedBy = p.doubt
	p.byServer = !often(func(a *assess.Assessment) bool { return a.LimitedBy() != results.LimitedByServer })
	byConnections := func(a *assess.Assessment) bool { return a.LimitedBy() == results.LimitedByConnections }
	if p.doubt == "" && m.Name == throughput && often(byConnections) {
		p.LimitedBy = assess.ByConnections
	}
}
