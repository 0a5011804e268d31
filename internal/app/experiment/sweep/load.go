package sweep

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/sent"
	"slotbench/results/tables"
)

// conditions holds the traits of the load, and the nodes and their slots, which the names of a sweep's systems lack.
var conditions = append(sent.Traits(sent.Load), func(rec *results.Record) string {
	return "on " + human.Counted(rec.NodesAtStart(), "node")
}, assess.SlotLayout)

func runsOf(points []Point) []*results.Record {
	return slices.Concat(lists.Map(points, func(p Point) []*results.Record { return p.runs })...)
}

// sharedLoad says what all points were sent, and for how long.
func (r *Result) sharedLoad() string {
	runs := runsOf(r.points())
	text := fmt.Sprintf("Load: %s%s; %s of each point", sent.Shared(conditions, runs...), r.keysOfWorkloads(), human.Counted(max(1, r.Rounds), "run"))
	if duration := sent.Duration(runs...); duration != "" {
		text += "; measured for " + duration + " per run"
	}
	return text
}

// keysOfWorkloads returns a clause on the numbers of keys, if the sweep varies workloads that differ in them.
func (r *Result) keysOfWorkloads() string {
	keys := lists.Map(runsOf(r.points()), tables.KeyCount)
	variesWorkload := slices.ContainsFunc(r.journal.Varied, func(s Setting) bool { return s.Name == "workload" })
	if !variesWorkload || len(keys) == 0 || slices.Min(keys) == 0 || slices.Min(keys) == slices.Max(keys) {
		return ""
	}
	return fmt.Sprintf("; the workloads have %s to %s keys (--keys makes them equal)", human.Count(slices.Min(keys)), human.Count(slices.Max(keys)))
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
