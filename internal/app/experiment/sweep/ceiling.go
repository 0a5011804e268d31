package sweep

import (
	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/results/assess"
)

// Shards can be no faster than their busiest node. If it answers a share s of the requests with t
// threads, all nodes together keep at most t/s cores busy. This file turns that into a ceiling on the
// throughput, which begins at the first point as the ideal line does. So the skew of that point counts too.

// usableShare returns the share of their cores that the keys let the servers of a closed loop use. It
// counts the requests that each server answered, so replicas that take reads relieve their primary.
// It returns 0 if the run does not tell.
func usableShare(rec *results.Record) float64 {
	var busiest, total int64
	for _, node := range rec.Nodes {
		busiest = max(busiest, node.Ops)
		total += node.Ops
	}
	for _, replica := range rec.Replicas {
		busiest = max(busiest, replica.Ops)
		total += replica.Ops
	}
	if total == 0 || rec.Config.Cores == 0 || rec.Pacing != nil {
		return 0
	}
	threads := assess.ThreadsOfNode(rec)
	withEvenLoad := min(rec.Config.Cores, threads*rec.NodesAtStart())
	return min(1, float64(threads)*float64(total)/float64(busiest)/float64(withEvenLoad))
}

// meanUsableShare is usableShare for the runs of a point, whose seeds may choose other hot keys.
func meanUsableShare(runs []*results.Record) float64 {
	var sum float64
	for _, share := range lists.Map(runs, usableShare) {
		if share == 0 {
			return 0
		}
		sum += share
	}
	return sum / float64(len(runs))
}

// keysAllow returns the efficiency that perfect shards would have at a point, compared with an
// earlier one. It is 1 if that is unknown.
func (p *Point) keysAllow(earlier *Point) float64 {
	if p.usable == 0 || earlier.usable == 0 {
		return 1
	}
	return p.usable / earlier.usable
}

// hasIdeal reports whether the first point of a curve can stand for the speed of its cores.
func (c *Curve) hasIdeal() bool {
	return c.Points[0].primary != nil && c.Points[0].doubt != assess.ByShared
}

// setCeilings gives a ceiling to each point with several nodes. One node has none, since its threads
// share the keys or the connections in ways that the slots do not show.
func (c *Curve) setCeilings(cores []float64) {
	first := &c.Points[0]
	if !c.hasIdeal() || first.usable == 0 {
		return
	}
	for i := range c.Points {
		if p := &c.Points[i]; p.usable > 0 && p.sample.NodesAtStart() > 1 {
			p.CeilingEfficiency = new(p.keysAllow(first))
			p.Ceiling = new(first.primary.Value * cores[i] / cores[0] * p.keysAllow(first))
		}
	}
}
