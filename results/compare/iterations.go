package compare

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/base/typed"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/sent"
)

// A change that adds cheap commands to a page makes the page dearer, and yet lowers the CPU time per
// request and raises the throughput. So figures per request compare only if the iterations are equally long.

// perIteration holds the metrics that count requests, each with what to compare in its place.
var perIteration = map[string]string{
	"cpu":                "iteration.cpu",
	"cpu.throughput":     "iteration.cpu",
	"throughput":         "iteration.rate",
	"achieved-rate":      "iteration.rate",
	"outside.throughput": "iteration.rate",
	"during.throughput":  "iteration.rate",
	"requests":           "iteration.rate",
	"capacity":           "iteration.rate at --rate 0",
}

// whyUnequalWork says why the requests or iterations that a metric counts are not the same work in
// two runs, and what to do. It returns "" if they are, and for other metrics.
func whyUnequalWork(m *assess.Metric, a, b *results.Record) string {
	if part, _ := assess.CutScope(m.Name); strings.Contains(m.Name, "iteration.") && !isIterationOf(a, part) {
		return unequalMix(a, b)
	}
	instead, countsRequests := perIteration[m.Whole().Name]
	if !countsRequests {
		return ""
	}
	return unequalLengths(a, b, instead)
}

func isIterationOf(rec *results.Record, part string) bool {
	return slices.ContainsFunc(assess.PartsOf(rec).Iterations, func(name string) bool { return strings.EqualFold(name, part) })
}

func differ(x, y float64) bool { return max(x, y) > LeastDifference*min(x, y) }

// unequalMix says that two runs have other iterations, or other shares of them. A frequent cheap one
// would then hide what has happened to the others. It returns "" if each has at most one, whatever its name.
func unequalMix(a, b *results.Record) string {
	x, y := sent.IterationShares(a), sent.IterationShares(b)
	if min(len(x), len(y)) == 0 || max(len(x), len(y)) == 1 {
		return ""
	}
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(x)), slices.Sorted(maps.Keys(y))) {
		if differ(x[name], y[name]) {
			return fmt.Sprintf("the mix of iterations differs (%q is %.3g %% of them against %.3g %%), so an iteration is not the same work; "+
				"give both workloads the same names and weights, or name one, as in %q", name, 100*y[name], 100*x[name], assess.Scoped(name, "iteration.p99"))
		}
	}
	return ""
}

// unequalLengths says that the iterations of two runs differ in length, and recommends some
// metrics. It returns "" if they do not differ, or if neither run has iterations.
func unequalLengths(a, b *results.Record, metrics string) string {
	if a.Totals.Iterations == nil && b.Totals.Iterations == nil {
		return ""
	}
	x, knowsA := sent.LengthOf(a)
	y, knowsB := sent.LengthOf(b)
	if !knowsA || !knowsB || (!differ(x.Least, y.Least) && !differ(x.Most, y.Most)) || haveSentAlike(a, b) {
		return ""
	}
	if why := unequalMix(a, b); why != "" {
		return why
	}
	remedy := "use " + metrics
	if a.Totals.Iterations == nil || b.Totals.Iterations == nil {
		remedy = "declare iterations in both workloads, and " + remedy
	}
	return fmt.Sprintf("the iterations differ in length (%s against %s requests), so a request is not the same work; %s",
		lengthText(y), lengthText(x), remedy)
}

// haveSentAlike reports whether two runs have sent equally many requests for each iteration. Their
// files may still differ, as by a step whose condition never holds.
func haveSentAlike(a, b *results.Record) bool {
	if a.Totals.Iterations == nil || b.Totals.Iterations == nil {
		return false
	}
	each := func(t *results.Totals) float64 {
		return float64(t.Succeeded) / float64(max(1, t.Iterations.All.Completed))
	}
	return !differ(each(&a.Totals), each(&b.Totals))
}

func lengthText(l sent.Length) string {
	if l.Least == l.Most {
		return fmt.Sprintf("%.3g", l.Least)
	}
	return fmt.Sprintf("%.3g to %.3g", l.Least, l.Most)
}

// iterationWarnings returns a warning for each side whose iterations have another length or mix than those of the base.
func (c *Comparison) iterationWarnings() (warnings notice.List) {
	for _, side := range c.Sides[1:] {
		a, b := c.Sides[0].runs[0].Record, side.runs[0].Record
		if why := cmp.Or(unequalMix(a, b), unequalLengths(a, b, "iteration.cpu and iteration.rate")); why != "" {
			warnings.Add(iterationsDiffer.Newf("%s: %s", side.title(), why).About(side.Name))
		}
	}
	return warnings
}

// comparesIterations reports whether all sides have iterations, and only these tell which side is faster.
// That is also so if only their round trips differ: a request in a pipeline waits for the others.
func (c *Comparison) comparesIterations() bool {
	lacksThem := func(s Summary) bool { return s.runs[0].Record.Totals.Iterations == nil }
	if slices.ContainsFunc(c.Sides, lacksThem) {
		return false
	}
	joined := lists.Map(c.Sides, func(s Summary) float64 {
		length, _ := sent.LengthOf(s.runs[0].Record)
		return length.Most - length.RoundTrips
	})
	return len(c.iterationWarnings()) > 0 || differ(slices.Min(joined), slices.Max(joined))
}

// idleMicrosPerSec is the CPU time that a node may take without any load. Redis takes about 3 ms a second in a cluster.
const idleMicrosPerSec = 4000

// doubtOfIdleWork returns the doubt about a rise of the CPU time per iteration. Both sides include the work of
// idle nodes, so the cost of the iteration itself has risen by more, and by much more at a low rate.
func (change *Change) doubtOfIdleWork(m *assess.Metric, base *Summary) gate.Doubt {
	if m.Name != "iteration.cpu" || change.Interval == nil || change.Interval.High <= 1 {
		return gate.Doubt{}
	}
	const why = "at this rate, the work of idle servers may hide a larger rise; raise --rate"
	rec := base.runs[0].Record
	each, _ := m.Value(rec)
	idleShare := idleMicrosPerSec * float64(rec.NodesAtStart()) / (each * rec.Totals.Iterations.All.PerSec)
	if idleShare >= 1 {
		return gate.NoPass(why)
	}
	return gate.MayBe(why, (change.Interval.High-1)/(1-idleShare))
}

// requestPaths matches the facets that count requests, although the user may have given iterations.
var requestPaths = regexp.MustCompile(`^(rate|requests|workload\.phases\.\d+\.(rate|from|to|peak|swing))$`)

// isAlikeInIterations reports whether the values of a facet stand for the same number of iterations on all sides.
func (c *Comparison) isAlikeInIterations(path string, facet *facetValues) bool {
	const rounding = 1.001 // a count is a whole number of requests
	if !requestPaths.MatchString(path) {
		return false
	}
	var iterations []float64
	for i, values := range facet.values {
		each := sent.RequestsPerIteration(c.Sides[i].runs[0].Record)
		if each == 0 || len(values) != 1 {
			return false
		}
		requests, isNumber := typed.Number(strings.TrimSuffix(values[0], "/s"))
		if !isNumber {
			return false
		}
		iterations = append(iterations, requests/each)
	}
	return slices.Max(iterations) <= rounding*slices.Min(iterations)
}
