package compare

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"slotbench/internal/base/dist"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/combine"
	"slotbench/results/tables"
)

// The load generator can measure several systems in alternating turns of a few
// milliseconds, so that all of them are exposed to the same noise. The runs that
// were measured together form a group: one run of each side, all with the same
// seed.
//
// The bootstrap draws whole groups. It adds up their turns, and computes the
// sides' figures from the sums. The servers are restarted for each group, so
// that the interval includes the scatter between starts.

// turnReplicates is the number of bootstrap samples for runs measured in turns.
const turnReplicates = 2000

// inTurns returns the runs of two sides that were measured in turns with each
// other, in the same order. ok is false if the sides were not measured in turns.
func inTurns(base, other *Summary) (a, b []*results.Record, ok bool) {
	turned := func(run Run) bool { return run.Record.Turns != nil }
	for _, s := range []*Summary{base, other} {
		if !slices.ContainsFunc(s.runs, turned) {
			return nil, nil, false
		}
	}
	unpaired := slices.Clone(other.runs) // runs on kept keys all have one seed, and pair up in their order
	for _, run := range base.runs {
		i := slices.IndexFunc(unpaired, func(r Run) bool { return r.Record.Config.Seed == run.Record.Config.Seed })
		if i >= 0 && turned(run) && turned(unpaired[i]) {
			a, b = append(a, run.Record), append(b, unpaired[i].Record)
			unpaired = slices.Delete(unpaired, i, i+1)
		}
	}
	return a, b, true
}

// poolOf returns a function that computes the metric m from the sums of several
// runs.
func poolOf(m *assess.Metric, runs []*results.Record) (combine.Pool, error) {
	if share, histogram := m.Percentile(); histogram != nil {
		times := lists.Map(runs, func(r *results.Record) combine.Times {
			return combine.Times{Latency: m.Latency(r), Histogram: histogram(r)}
		})
		if share == 0 {
			return combine.MeanLatency(times), nil
		}
		all, err := combine.NewHistograms(times)
		if err != nil {
			return nil, err
		}
		return all.Quantile(share), nil
	}
	// The other metrics are quotients: divide the sum of all numerators by
	// the sum of all denominators.
	weights, values := make([]float64, len(runs)), make([]float64, len(runs))
	for i, r := range runs {
		values[i], _ = m.Value(r)
		switch m.Whole().Name {
		case "throughput", "achieved-rate", "iteration.rate":
			weights[i] = r.Totals.Seconds
		case "cpu":
			weights[i] = float64(r.Totals.Succeeded)
		case "iteration.cpu":
			weights[i] = float64(lists.ValueOr(r.Totals.Iterations, results.Iterations{}).All.Completed)
		default:
			weights[i] = 1
		}
	}
	return combine.Mean(values, weights), nil
}

// together returns the logarithm of b/a with its interval. Each bootstrap
// sample draws groups with replacement.
func together(a, b combine.Pool, groups int, seed uint64) shift {
	random := rand.New(rand.NewPCG(seed, 2))
	times, estimates := make([]int, groups), make([]float64, turnReplicates)
	for i := range estimates {
		draw(times, random)
		estimates[i] = math.Log(b(times) / a(times))
	}
	all := combine.Once(groups)
	return stretched(math.Log(b(all)/a(all)), estimates, groups)
}

// spentFreedom is the number of degrees of freedom that an interval in turns
// gives up: one for the estimate, the others for the early end. A comparison
// ends early just when its first starts happen to scatter little, so their
// scatter understates the true one. The correction fades as starts are added.
const spentFreedom = 3

// stretched computes the interval and p value from the bootstrap estimates for
// a few groups. It sorts the estimates.
//
// Percentiles alone cannot give the interval, because no estimate lies beyond
// the most extreme group. So stretched takes the plain percentile interval, and
// widens each of its arms by Student's t over the normal distribution.
func stretched(estimate float64, estimates []float64, groups int) shift {
	slices.Sort(estimates)
	n := float64(groups)
	s := shift{estimate: estimate, freedom: max(1, n-spentFreedom)}
	t := s.student().Quantile((1 + Confidence) / 2)
	factor := math.Sqrt(n/(n-1)) * t / dist.NormalQuantile((1+Confidence)/2)
	at := int((1 - Confidence) / 2 * float64(len(estimates)))
	below := factor * max(0, estimate-estimates[at])
	above := factor * max(0, estimates[len(estimates)-1-at]-estimate)
	s.interval = gate.Interval{Low: estimate - below, High: estimate + above}
	s.half = (below + above) / 2
	towardsZero := below
	if estimate < 0 {
		towardsZero = above
	}
	switch {
	case estimate == 0:
		s.p = 1
	case towardsZero == 0:
		s.p = leastP(groups, groups)
	default:
		s.p = 2 * s.student().CDF(-t*math.Abs(estimate)/towardsZero)
	}
	return s
}

// tooShort returns why the turns of a side were too short, or "".
func (s *Summary) tooShort() string {
	for _, run := range s.runs {
		if t := run.Record.Turns; t != nil && t.TooShort != "" {
			return t.TooShort
		}
	}
	return ""
}

// InTurns reports whether the side was loaded in turns with the others.
func (s *Summary) InTurns() bool { return len(s.runs) > 0 && s.runs[0].Record.Turns != nil }

// lengthWarnings returns a warning if turns were too short. The runs of all
// sides say the same about that.
func (c *Comparison) lengthWarnings() notice.List {
	base := &c.Sides[0]
	if why := base.tooShort(); why != "" {
		return notice.List{slicesTooShort.New(why + ": the results leave that out; without --turns, loadgen chooses longer time slices or whole runs")}
	}
	if t := base.runs[0].Record.Turns; t != nil && t.Lengthened != "" {
		return notice.List{slicesLengthened.New(t.Lengthened)}
	}
	return nil
}

// pooled sets f to the figure for the turns of all runs combined, provided that
// at least MinRuns runs were measured in turns.
func (s *Summary) pooled(m *assess.Metric, f *Figure, seed uint64) {
	runs, _, ok := inTurns(s, s)
	if !ok || len(runs) < MinRuns {
		return
	}
	p, err := poolOf(m, runs)
	if err != nil {
		return
	}
	where := together(func([]int) float64 { return 1 }, p, len(runs), seed)
	f.Center, f.Interval = exp(where.estimate), &gate.Interval{Low: exp(where.interval.Low), High: exp(where.interval.High)}
}

// turnWarnings returns warnings about systems that used CPU time in the turns
// of others, and about processes that were never restarted.
func (c *Comparison) turnWarnings() (warnings notice.List) {
	if text := c.disturbance(); text != "" {
		warnings.Add(tables.SlicesDisturbed.New(text))
	}
	var attached []string
	for _, side := range c.Sides {
		var away, runs float64
		var forks int64
		for _, run := range side.runs {
			if run.Record.Turns != nil {
				away, runs = away+run.Record.Turns.AwayCPUs, runs+1
				forks += run.Record.Turns.Forks
			}
		}
		if runs == 0 {
			return nil
		}
		away /= runs
		if away > awayLimit {
			warnings.Add(busyBetweenSlices.Newf("%s used %.0f %% of a CPU outside its time slices, while other systems were measured (for example for snapshots, expiry or replicas): "+
				"this slows the others down, not only itself; turn that off, or launch one system at a time with loadgen A B --runs 10", side.title(), 100*away).About(side.Name))
		} else if forks > 0 {
			warnings.Add(forkedInSlices.Newf("%s forked %s, for snapshots or the like: its child processes also work in the time slices of the other systems",
				side.title(), human.Counted(forks, "time")).About(side.Name))
		}
		if !side.runs[0].Record.Target.Launched {
			attached = append(attached, side.title())
		}
	}
	if len(attached) > 0 {
		warnings.Addf(neverRestarted, "existing servers, and therefore never restarted: %s. The result holds for these processes; "+
			"two processes of one program differ by some per cent for as long as they live", listed(attached))
	}
	return warnings
}

// disturbance returns a sentence about what else took the machine's CPUs during
// the turns, or "". Disturbed turns are not left out: they affect each side
// equally often, and leaving them out would favour the side that suffers more
// from them.
func (c *Comparison) disturbance() string {
	var runs []*results.Record
	for _, side := range c.Sides {
		runs = append(runs, records(side.runs)...)
	}
	noisy := slices.DeleteFunc(slices.Clone(runs), func(rec *results.Record) bool {
		if rec.Turns == nil {
			return true
		}
		doubt := assess.Run(rec).Figure(c.usualPrimary().Name).Doubt()
		return doubt == nil || doubt.Cause != assess.ByNoise
	})
	if !assess.Often(len(noisy), len(runs)) {
		return ""
	}
	worst := slices.MaxFunc(noisy, func(a, b *results.Record) int { return cmp.Compare(a.TakenShare(), b.TakenShare()) })
	return fmt.Sprintf("%s took CPUs from the runs in up to %.0f %% of the time: that widens the intervals, and may delay a busier system more",
		cmp.Or(worst.Disturber(), worst.Verdict.Cause), 100*worst.TakenShare())
}

// awayLimit is the number of CPUs that a system may use during other systems' turns
// without a warning.
const awayLimit = 0.05

// Thresholds for ending a comparison early. They are strict, because they are
// checked after every group of runs.
const (
	clearP       = 0.002 // a difference is clear if its p value is at most this
	fineEnough   = 0.01  // sides count as equal if even a difference of this size would be detected
	leastOutlook = 0.001 // stop if the probability of still detecting a difference is at most this
)

// Decided reports whether further runs are unlikely to change the conclusion
// about the primary metric: a difference is either clear already or unlikely to
// become clear. The argument is the maximum number of runs per side.
func (c *Comparison) Decided(most int) bool {
	return !slices.ContainsFunc(c.Against, func(p Pair) bool {
		change := p.Primary()
		if change.P == nil || change.Detectable == nil {
			return change.Outcome == TooFew
		}
		return *change.P > clearP && *change.Detectable > fineEnough && change.shift.outlook(c.Sides[0].Runs, most) > leastOutlook
	})
}

// outlook returns the probability that a difference will be detected after the
// last group. Its arguments are the number of groups so far and the maximum
// number of groups. It assumes that the remaining groups resemble those so far.
func (s shift) outlook(groups, most int) float64 {
	if groups >= most {
		return 0
	}
	one := s.half / s.student().Quantile((1+Confidence)/2) * math.Sqrt(float64(groups)) // the scatter of a group
	if one == 0 {
		return 0
	}
	all := float64(most)
	needed := dist.Student(all-1).Quantile((1+Confidence)/2) * one / math.Sqrt(all)
	coming := one * math.Sqrt(all-float64(groups)) / all // the scatter of the final estimate
	return 1 - dist.NormalCDF((needed-s.estimate)/coming) + dist.NormalCDF((-needed-s.estimate)/coming)
}
