package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// Objective is an upper limit for one metric of the response time, or of the iterations' duration.
type Objective struct {
	Metric    string // one of assess.Quantiles, perhaps after iterationPrefix
	Limit     time.Duration
	Inclusive bool // the limit itself meets the objective
}

const iterationPrefix = "iteration."

// metricNames returns the sorted names of the metrics that an objective may limit.
func metricNames() []string {
	ofRequests := slices.Sorted(slices.Values(assess.Quantiles))
	return append(ofRequests, lists.Map(ofRequests, func(name string) string { return iterationPrefix + name })...)
}

// gateMetrics describes the metrics to the parser.
var gateMetrics = gate.Table(lists.Map(metricNames(), func(name string) gate.Metric {
	return gate.Metric{Name: name, Unit: gate.Micros, OneSided: true}
}))

// maxObjective is the largest limit that an objective may set.
const maxObjective = time.Minute

// ParseObjectives parses objectives such as "p99<2ms" and "outcome.aborted<5%", separated by commas.
func ParseObjectives(text string) (latencies []Objective, outcomes []OutcomeLimit, err error) {
	for part := range strings.SplitSeq(text, ",") {
		if isOfOutcome(part) {
			limit, err := parseOutcomeLimit(part)
			if err != nil {
				return nil, nil, err
			}
			outcomes = append(outcomes, limit)
			continue
		}
		objective, err := parseObjective(part)
		if err != nil {
			return nil, nil, err
		}
		latencies = append(latencies, objective)
	}
	return latencies, outcomes, nil
}

func parseObjective(text string) (Objective, error) {
	g, err := gateMetrics.Parse(text)
	if err != nil {
		return Objective{}, err
	}
	nanos := math.Round(g.Limit * 1e3)
	if nanos <= 0 || nanos > float64(maxObjective) {
		return Objective{}, fmt.Errorf("%q: want a limit above 0 and at most %s", text, maxObjective)
	}
	return Objective{g.Metric, time.Duration(nanos), !g.Strict}, nil
}

// objectiveText returns all objectives in the form that ParseObjectives accepts.
func (p *Plan) objectiveText() string {
	return strings.Join(append(lists.Map(p.Objectives, Objective.String), lists.Map(p.Outcomes, OutcomeLimit.String)...), ",")
}

// IsOfIterations reports whether the objective limits the duration of iterations.
func (o Objective) IsOfIterations() bool { return strings.HasPrefix(o.Metric, iterationPrefix) }

// Times returns those times of a trial that the objective limits.
func (o Objective) Times(t results.CapacityTrial) results.Latency {
	if o.IsOfIterations() {
		return lists.ValueOr(t.Iterations, results.Latency{})
	}
	return t.Response
}

// durationsOf returns the value of CapacityTrial.Iterations.
func durationsOf(t *results.Totals) *results.Latency {
	if t.Iterations == nil {
		return nil
	}
	return &t.Iterations.All.Duration
}

// Of returns the metric that the objective limits, in microseconds.
func (o Objective) Of(l results.Latency) float64 { return assess.Named(o.Metric).Of(l) }

// String returns the objective in the form that ParseObjectives accepts.
func (o Objective) String() string {
	if o.Inclusive {
		return fmt.Sprintf("%s<=%s", o.Metric, o.Limit)
	}
	return fmt.Sprintf("%s<%s", o.Metric, o.Limit)
}

// judge returns the outcome of the objective for the response times of a trial.
func (o Objective) judge(l results.Latency) gate.Result {
	reading := gate.Reading{Value: new(o.Of(l))}
	if l.LowerBounds.Include(o.Of(l)) || (strings.HasSuffix(o.Metric, "mean") && l.LowerBounds > 0) {
		reading.Add(gate.AtLeast("requests got no reply"))
	}
	g := gate.Gate{Text: o.String(), Metric: o.Metric, Less: true, Strict: !o.Inclusive, Unit: gate.Micros, Limit: float64(o.Limit) / 1e3}
	return g.Judge(reading)
}

// gatesAt returns the outcomes of the objectives in the passed trial that is nearest to a
// capacity. If that is 0, it takes the failed trial with the lowest rate.
func (p *Plan) gatesAt(perSec float64, trials []results.CapacityTrial, during bool) []gate.Result {
	trials = slices.DeleteFunc(slices.Clone(trials), func(t results.CapacityTrial) bool {
		return t.During != during || t.Passed != (perSec > 0)
	})
	if len(trials) == 0 {
		return nil
	}
	nearest := slices.MinFunc(trials, func(a, b results.CapacityTrial) int {
		return cmp.Compare(math.Abs(a.RatePerSec-perSec), math.Abs(b.RatePerSec-perSec))
	})
	all := lists.Map(p.Objectives, func(o Objective) gate.Result { return o.judge(o.Times(nearest)) })
	all = append(all, lists.Map(p.Outcomes, func(l OutcomeLimit) gate.Result { return l.judge(nearest.Outcomes) })...)
	if !nearest.Passed && gate.Worst(all) == gate.Held { // the trial failed for another reason
		return lists.Map(all, func(r gate.Result) gate.Result { return gate.Overrule(r, nearest.Why) })
	}
	return all
}

// errorDeviations is the number of standard deviations by which a trial's errors may
// exceed their allowed share. A short trial holds too few requests to show a share.
const errorDeviations = 3

// judge returns the reason why a trial fails, or "" if it meets the objectives for its latency. A
// trial also fails because of requests that were not sent, because of a queue that
// keeps growing, and because of errors, which the second result reports.
func (p *Plan) judge(r *results.Result) (why string, byErrors bool) {
	t := &r.Totals
	// A reply that is still missing at the end of a short trial is only known to be slow.
	failed := t.Errors - t.ErrorKinds[request.CutOff.String()] - t.ErrorKinds[request.Unsent.String()]
	allowed := p.MaxErrorShare * float64(t.Requests)
	if allowed > 0 {
		allowed += 1 + errorDeviations*math.Sqrt(allowed)
	}
	switch {
	case t.Requests == 0:
		return "no request ended", false
	case float64(failed) > allowed:
		return fmt.Sprintf("%d of %d requests failed (%s)", t.Errors, t.Requests, assess.ErrorKinds(t.ErrorKinds)), true
	case r.Pacing != nil && r.Pacing.Sent < r.Pacing.Offered:
		return fmt.Sprintf("%d of %d scheduled requests were sent", r.Pacing.Sent, r.Pacing.Offered), false
	case assess.FellBehind(&results.Record{Totals: r.Totals, Pacing: r.Pacing, Intervals: r.Intervals}):
		return "a backlog grew", false
	}
	for _, o := range p.Objectives {
		times := o.Times(results.CapacityTrial{Response: t.Response, Iterations: durationsOf(t)})
		micros := o.Of(times)
		switch outcome := o.judge(times); {
		case o.IsOfIterations() && times.Count == 0:
			return "no iteration was completed", false
		case outcome.LowerBound:
			return fmt.Sprintf("%s is at least %s: %s got no reply", o.Metric, human.Micros(micros), human.Counted(t.AtLeast, "request")), false
		case outcome.Outcome != gate.Held:
			return fmt.Sprintf("%s of %s misses the limit of %s", o.Metric, human.Micros(micros), o.Limit), false
		}
	}
	return "", false
}
