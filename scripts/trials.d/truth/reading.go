package truth

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/app/experiment/sweep"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/compare"
)

// reading is what an instrument reported.
type reading struct {
	stated map[string]stated
	doubt  string // why the report says that it cannot be trusted; "": it says no such thing
	// warning is a problem that the report names while it draws its conclusion. Its
	// figures count if they are right, and are doubted otherwise.
	warning string
}

// stated is a figure of a report with its interval. Without an interval, low and
// high equal the value.
type stated struct{ value, low, high float64 }

func exactly(value float64) stated { return stated{value, value, value} }

const microsecond = 1e-6

// readRun returns the headline figures of a run.
func readRun(rec *results.Record) reading {
	t := rec.Totals
	r := reading{stated: map[string]stated{
		throughput: exactly(t.OpsPerSec),
		p50:        exactly(t.Response.P50 * microsecond),
		p99:        exactly(t.Response.P99 * microsecond),
	}}
	if t.HitRatio != nil {
		r.stated[hitRatio] = exactly(*t.HitRatio)
	}
	var failedInOutage int64
	for _, e := range rec.Events { // the summary has the longest outage
		if e.Outage != nil && e.Unavailable != nil && *e.Unavailable > r.stated[unavailable].value {
			r.stated[unavailable] = stated{*e.Unavailable, *e.Unavailable - e.Outage.Resolution, *e.Unavailable + e.Outage.Resolution}
			failedInOutage = e.Outage.Requests
		}
	}
	r.doubt = cmp.Or(rec.Partial, rec.Verdict.NoClaim)
	// Failed requests make the verdict ERRORS. If they are those of the outage, the
	// report states its cost as a fact, and must be right about it.
	explained := rec.Partial == "" && t.Errors > 0 && failedInOutage == t.Errors
	if explained {
		r.doubt = ""
	}
	// So must it if errors are its only complaint, and so rare that it quotes a throughput.
	explained = explained || (r.doubt == "" && t.Errors > 0 && t.AtLeast == 0 && complaints(rec) == 1)
	switch v := rec.Verdict; {
	case v.Status == results.Valid || explained || len(v.Reasons) == 0:
	case v.Status == results.ShortOffered: // the report states the throughput that the server managed
		r.warning = v.Status + ": " + v.Reasons[0]
	default:
		r.doubt = v.Status + ": " + v.Reasons[0]
	}
	return r
}

// complaints counts the reasons of a verdict, without a remark that noise did no harm.
func complaints(rec *results.Record) int {
	return len(slices.DeleteFunc(slices.Clone(rec.Verdict.Reasons), func(text string) bool { return strings.Contains(text, "delays are small") }))
}

// readCapacity returns the result of a search for the capacity.
func readCapacity(c *results.Capacity) reading {
	r := reading{stated: map[string]stated{capacity: {c.Idle.PerSec, c.Idle.Low, c.Idle.High}}, doubt: cmp.Or(c.Partial, c.Idle.Disturbed)}
	r.stated[clientsNamed] = exactly(yesIf(c.Idle.LimitedBy == results.LimitedByConnections))
	if c.Idle.LimitedBy == results.LimitedByErrors {
		r.doubt = cmp.Or(r.doubt, "errors decided the result")
	}
	if slices.ContainsFunc(c.Trials, func(t results.CapacityTrial) bool { return t.ClientBehind && !t.Passed }) {
		r.doubt = cmp.Or(r.doubt, "the load generator itself was late: a faster client might find a higher capacity")
	}
	return r
}

// readComparison returns the figures of both sides of a comparison, and their ratios.
func readComparison(c *compare.Comparison) (reading, error) {
	if len(c.Sides) != 2 || len(c.Against) != 1 {
		return reading{}, fmt.Errorf("the comparison has %d sides, want 2", len(c.Sides))
	}
	r := reading{stated: map[string]stated{}, doubt: c.Against[0].Claim}
	for i, prefix := range []string{ofFirst, ofSecond} {
		side := c.Sides[i]
		for _, f := range side.Figures {
			switch f.Metric {
			case throughput:
				r.stated[prefix+throughput] = within(f.Center, f.Interval, 1)
			case "hits":
				r.stated[prefix+hitRatio] = within(f.Center, f.Interval, 1)
			case p50, p99:
				r.stated[prefix+f.Metric] = within(f.Center, f.Interval, microsecond)
			}
		}
		for _, status := range slices.Sorted(maps.Keys(side.Verdicts)) {
			if status != results.Valid {
				r.warning = cmp.Or(r.warning, fmt.Sprintf("%d of %d runs of %s are %s", side.Verdicts[status], side.Runs, side.Name, status))
			}
		}
	}
	for _, change := range c.Against[0].Changes {
		r.stated[ofRatio+change.Metric] = within(change.Ratio, change.Interval, 1)
		if change.Primary && slices.Contains([]string{compare.TooFew, compare.NoClaim, compare.NotMeasured}, change.Outcome) {
			r.doubt = cmp.Or(r.doubt, change.Note, change.Outcome)
		}
	}
	for _, g := range c.Gates {
		r.stated[gateHolds] = exactly(yesIf(g.Outcome == gate.Held))
	}
	return r, nil
}

// readSweep returns the throughputs at the two points of a sweep, and their ratio.
func readSweep(found *sweep.Result) (reading, error) {
	if len(found.Curves) != 1 || len(found.Curves[0].Points) != 2 {
		return reading{}, errors.New("want a sweep of one curve with two points")
	}
	r := reading{stated: map[string]stated{}}
	for i, prefix := range []string{ofFirst, ofSecond} {
		p := found.Curves[0].Points[i]
		if f, ok := p.Figures[throughput]; ok {
			r.stated[prefix+throughput] = within(f.Value, f.Interval, 1)
		}
		if p.Step != nil {
			r.stated[ofRatio+throughput] = within(p.Step.Value, p.Step.Interval, 1)
		}
		if p.Verdict != results.Valid {
			r.warning = cmp.Or(r.warning, fmt.Sprintf("the point with %s connections is %s", p.Value, p.Verdict))
		}
		if p.LimitedBy != "" {
			r.doubt = cmp.Or(r.doubt, fmt.Sprintf("the point with %s connections is limited by %s", p.Value, p.LimitedBy))
		}
	}
	return r, nil
}

func within(value float64, interval *gate.Interval, unit float64) stated {
	if interval == nil {
		return exactly(value * unit)
	}
	return stated{value * unit, interval.Low * unit, interval.High * unit}
}
