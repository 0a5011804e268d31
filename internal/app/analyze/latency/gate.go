package latency

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// GateMetrics holds what a gate can limit.
var GateMetrics = gate.Table{
	{Name: "p50", Unit: gate.Micros, OneSided: true},
	{Name: "p99", Unit: gate.Micros, OneSided: true},
	{Name: "max", Unit: gate.Micros, OneSided: true, Synonyms: []string{"pause"}},
	{Name: "stalls", Unit: gate.Count, OneSided: true},
	{Name: "causes", Unit: gate.Count, OneSided: true},
	{Name: "errors", Unit: gate.Count, OneSided: true, CountOrShare: true, Synonyms: []string{"failed"}},
	{Name: "downtime", Unit: gate.Seconds, OneSided: true, Synonyms: []string{"outage", "unavailable"}},
}

// judge returns the outcome of a gate. No gate holds on a measurement with gaps.
func (r *Report) judge(g gate.Gate) gate.Result {
	var reading gate.Reading
	switch g.Metric {
	case "stalls":
		reading.Value = new(float64(r.Diagnosis.StallCount))
		if s := r.longestStall(); s.Millis > 0 {
			reading.Detail = "the longest took " + human.Millis(s.Millis)
		}
	case "causes":
		reading.Value = new(float64(len(r.Diagnosis.TargetCauses())))
		if len(r.Diagnosis.NotRead) > 0 && r.Diagnosis.StallCount > 0 {
			reading.Add(gate.NoPass("some evidence could not be read"))
		}
		if r.failed() > 0 {
			reading.Add(gate.NoPass(human.Counted(r.failed(), "PING") + " failed"))
		}
	case "errors":
		reading.Value = new(float64(r.failed()))
		if g.Unit == gate.Share {
			*reading.Value /= float64(r.pings())
		}
	case "downtime":
		reading = r.longestOutage()
	default:
		reading = r.highestLatency(g.Metric)
	}
	reading.Doubts = slices.Insert(reading.Doubts, 0, gate.NoPass(r.gap()))
	if g.Metric == "downtime" || g.Metric == "max" {
		reading.Add(gate.AtLeast(r.openOutage()), r.unseenStart(g.Unit))
	}
	return g.Judge(reading)
}

// highestLatency returns a latency of the slowest node.
func (r *Report) highestLatency(metric string) gate.Reading {
	tooFew := fmt.Sprintf("%s needs %d PINGs to each node", metric, MinForP99)
	reading := gate.Missing(cmp.Or(r.gap(), tooFew))
	for _, n := range r.Nodes {
		switch value := map[string]*float64{"p50": n.P50US, "p99": n.P99US, "max": n.MaxUS}[metric]; {
		case value == nil:
			reading.Add(gate.NoPass(tooFew))
		case reading.Value == nil || *value > *reading.Value:
			reading.Value = value
			reading.Detail = "on " + n.Addr
		}
	}
	if s := r.longestStall(); metric == "max" && reading.Value != nil && 1e3*s.Millis > *reading.Value {
		reading.Value = new(1e3 * s.Millis) // a request at its start would have waited so long
		reading.Detail = "a stall of " + s.Node
	}
	return reading
}

// unseenStart returns how long a stall may have been, of which a PING met only the end.
// Shorter waits than assess.LeastStallMicros are ordinary ones for a CPU.
func (r *Report) unseenStart(unit gate.Unit) gate.Doubt {
	var millis float64
	for _, s := range r.Diagnosis.Stalls {
		if 1e3*s.Millis >= assess.LeastStallMicros && s.EarlierMillis > 0 {
			millis = max(millis, s.Millis+s.EarlierMillis)
		}
	}
	if millis <= r.longestStall().Millis {
		return gate.Doubt{}
	}
	text := fmt.Sprintf("a stall may have begun between two PINGs, and lasted %s: raise --rate", human.Millis(millis))
	return gate.UpTo(text, millis*map[gate.Unit]float64{gate.Micros: 1e3, gate.Seconds: 1e-3}[unit])
}

// longestStall returns the zero value if there was none.
func (r *Report) longestStall() (longest results.Stall) {
	for _, s := range r.Diagnosis.Stalls {
		if s.Millis > longest.Millis {
			longest = s
		}
	}
	return longest
}

func (r *Report) longestOutage() gate.Reading {
	reading := gate.Reading{Value: new(0.0)}
	if s := r.longestStall(); s.Millis > float64(assess.ShortestOutage.Milliseconds()) {
		reading = gate.Reading{Value: new(s.Millis / 1e3), Detail: "a stall of " + s.Node}
	}
	for _, n := range r.Nodes {
		for _, o := range n.Outages {
			if seconds := o.Millis / 1e3; seconds > *reading.Value {
				reading = gate.Reading{Value: &seconds, Detail: "on " + n.Addr}
			}
		}
	}
	return reading
}

// openOutage names a node whose outage the measurement saw only in part, or returns "".
func (r *Report) openOutage() string {
	for _, n := range r.Nodes {
		if len(n.pings) > 0 && (n.pings[0].failed || n.pings[len(n.pings)-1].failed) {
			return n.Addr + " was away at the start or the end of the measurement"
		}
	}
	return ""
}

// lateShare is the share of late PINGs above which a measurement has a gap.
const lateShare = 0.01

// gap says what the measurement has missed, or returns "".
func (r *Report) gap() string {
	if silent := lists.Find(r.Nodes, func(n *Node) bool { return !n.Answered() }); silent != nil {
		return silent.Addr + " answered no PING"
	}
	switch {
	case r.Interrupted:
		return "the measurement was interrupted"
	case r.Unlisted != "":
		return "only one node of the cluster was measured"
	case len(r.Notices.Of(threadsMissed)) > 0:
		return "some threads may not have been measured"
	case float64(r.LatePings) > lateShare*float64(r.pings()):
		return "analyze itself sent " + human.Counted(r.LatePings, "PING") + " late"
	}
	return ""
}
