package sweep

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/sent"
)

// conditions holds the traits of the load, and the nodes, which the names of a sweep's systems lack.
var conditions = append(sent.Traits(sent.Load), func(rec *results.Record) string {
	return "on " + human.Counted(rec.NodesAtStart(), "node")
})

func runsOf(points []Point) []*results.Record {
	return slices.Concat(lists.Map(points, func(p Point) []*results.Record { return p.runs })...)
}

// sharedLoad says what all points were sent, and for how long.
func (r *Result) sharedLoad() string {
	runs := runsOf(r.points())
	text := fmt.Sprintf("Load: %s; %s of each point", sent.Shared(conditions, runs...), human.Counted(max(1, r.Rounds), "run"))
	if duration := sent.Duration(runs...); duration != "" {
		text += "; measured for " + duration + " per run"
	}
	return text
}

// ownLoads says what holds for all points of a system, but not for all systems.
func (r *Result) ownLoads() (texts []string) {
	differing := sent.Differing(conditions, runsOf(r.points())...)
	for _, points := range lists.GroupBy(r.points(), func(p Point) string { return p.curve.System }) {
		if own := sent.Shared(differing, runsOf(points)...); own != "" {
			texts = append(texts, "load of "+points[0].curve.System+": "+own)
		}
	}
	return texts
}

// load returns the record that describes the point's load. It is empty for a point without a run.
func (p *Point) load() *results.Record { return cmp.Or(p.sample, &results.Record{}) }
