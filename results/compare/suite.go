package compare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/results/facets"
	"slotbench/results/tables"
)

// Test holds the runs of one test of a suite. All tests have the same sides, in the same order.
// A side may have no runs.
type Test struct {
	Name  string
	Sides []Side
}

const whyNoRun = "it has no whole run of this test"

// Suite compares each test on its own, and applies the gates of the options to each. A gate on a phase, command or
// iteration applies to the tests that have it, and is an error if none has. Suite corrects the p values
// of all tests together. There is no mean over tests, since it would hide a regression.
//
// The result has the Tests, and the gates and notices of all of them. Its other fields are
// those of the worst test, so that a script which knows no suites sees a regression.
func Suite(tests []Test, o Options) (*Comparison, error) {
	if err := checkParts(tests, o.Gates); err != nil {
		return nil, err
	}
	var each []*Comparison
	gates := []gate.Result{}
	for _, t := range tests {
		c, err := compareTest(t, o)
		if err != nil {
			return nil, fmt.Errorf("test %s: %w", t.Name, err)
		}
		c.Gates = c.judgeTest(t, lists.Where(o.Gates, t.mayHave))
		gates = append(gates, c.Gates...)
		each = append(each, c)
	}
	correctTogether(lists.Map(each, func(c *Comparison) []Pair { return c.Against }))
	correctTogether(lists.Map(each, func(c *Comparison) []Pair { return c.Among }))
	measured := lists.Where(each, func(c *Comparison) bool { return len(c.Sides) > 0 })
	if len(measured) == 0 {
		return nil, errors.New("all runs of all tests are partial or measured nothing")
	}
	suite := *slices.MinFunc(measured, worseFirst)
	suite.Tests = each
	suite.Gates = gates
	suite.Notices = noticesOfTests(each)
	return &suite, nil
}

// compareTest is Compare for a test of which some sides, or all, may have no whole run.
func compareTest(t Test, o Options) (*Comparison, error) {
	sides := slices.Clone(t.Sides)
	var unmeasured []Unmeasured
	for i, side := range sides {
		if !slices.ContainsFunc(side.Runs, isWhole) {
			sides[i].Failure = cmp.Or(side.Failure, whyNoRun)
			sides[i].lacksTest = side.Failure == ""
			unmeasured = append(unmeasured, Unmeasured{Name: side.Name, Index: i, Reason: sides[i].Failure})
		}
	}
	if len(unmeasured) < len(sides) {
		if o.Primary == nil && t.hasProbedRates() {
			o.Primary = knownMetric("throughput")
		}
		return compareSides(t.Name, sides, o)
	}
	c := &Comparison{
		Schema: Schema, Confidence: Confidence, Power: Power, MinRuns: MinRuns, Test: t.Name, Unmeasured: unmeasured,
		Sides: []Summary{}, Differs: []string{}, Differences: []Difference{}, Against: []Pair{}, Among: []Pair{},
	}
	c.Notices = c.failureNotices(sides)
	return c, nil
}

// hasProbedRates reports whether each whole run has derived its rate from its own peak. Then the peaks
// can be compared, but the latencies only if the peaks are about equal.
func (t Test) hasProbedRates() bool {
	runs := slices.Concat(lists.Map(t.Sides, func(s Side) []Run { return s.Runs })...)
	return !slices.ContainsFunc(runs, func(run Run) bool { return isWhole(run) && !facets.Probed(run.Record) })
}

// isNew reports whether only candidates have tried the test.
func (t Test) isNew() bool {
	tried := func(s Side) bool { return len(s.Runs) > 0 || s.Failure != "" }
	return slices.IndexFunc(t.Sides, tried) > 0
}

// judgeTest is Judge for a test that a side may lack. A gate cannot tell without the runs
// that it needs, but a new test has only the absolute gates.
func (c *Comparison) judgeTest(t Test, gates []Gate) []gate.Result {
	if t.isNew() {
		gates = lists.Where(gates, func(g Gate) bool { return !g.Relative })
	}
	all := []gate.Result{}
	for _, g := range gates {
		for i, side := range t.Sides {
			if i == 0 && len(t.Sides) > 1 {
				continue
			}
			r := c.judgeInTest(g, c.Side(side.Name), c.Side(t.Sides[0].Name))
			r.Side = side.Name
			r.Test = t.Name
			all = append(all, r)
		}
	}
	return all
}

// judgeInTest applies a gate to a side. The side and the base are nil if they have no whole run.
func (c *Comparison) judgeInTest(g Gate, side, base *Summary) gate.Result {
	switch {
	case side == nil:
		return g.plain().Judge(gate.Missing(whyNoRun))
	case base == nil && g.Relative:
		return g.plain().Judge(gate.Missing("the baseline has no whole run of this test"))
	}
	r := c.judge(g, side, base)
	if g.Relative && r.Reason == gate.InDoubt && min(side.Runs, base.Runs) < MinRuns {
		r.Why += "; measure each test with --runs 10"
	}
	return r
}

// correctTogether corrects the p values of the pairs of several tests as one family, and concludes again.
//
// A change without scatter keeps the correction within its own test. Its p value is the least that
// the number of runs allows, however large the change, so no such change would be found in a long suite.
func correctTogether(byTest [][]Pair) {
	pairs := slices.Concat(byTest...) // the copies share their changes with the tests
	kept := map[*Change]*float64{}
	for _, p := range pairs {
		for i := range p.Changes {
			switch change := &p.Changes[i]; {
			case change.P == nil:
			case change.shift.half == 0:
				kept[change] = change.Corrected
			default:
				change.Outcome = ""
				change.Note = ""
			}
		}
	}
	correct(pairs)
	for change, corrected := range kept {
		change.Corrected = corrected
	}
	for _, p := range pairs {
		p.conclude()
	}
}

// WorstFirst returns the Tests of a suite. Those that break a gate come first, then those that are shown to be
// worse. The change of the primary metric decides the rest of the order, and tests without one come last.
func (c *Comparison) WorstFirst() []*Comparison {
	return slices.SortedStableFunc(slices.Values(c.Tests), worseFirst)
}

func worseFirst(a, b *Comparison) int { return slices.Compare(b.badness(), a.badness()) }

// badness returns the keys by which WorstFirst sorts.
func (c *Comparison) badness() []float64 {
	var broken, shown, factor float64
	if Worst(c.Gates) == gate.Broken {
		broken = 1
	}
	hasBase := len(c.Unmeasured) == 0 || c.Unmeasured[0].Index > 0
	for _, p := range c.Against {
		if change := p.Primary(); (change.Ratio > 0 || change.Interval != nil) && hasBase {
			factor = max(factor, worseBy(knownMetric(c.Primary), change.Ratio))
			if change.Outcome == Worse {
				shown = 1
			}
		}
	}
	return []float64{broken, shown, factor}
}

// noticesOfTests returns each notice once, in the words of the first test that has it, and names its tests.
func noticesOfTests(tests []*Comparison) notice.List {
	type ofTest struct {
		notice.Notice
		test string
	}
	var all []ofTest
	for _, c := range tests {
		for _, n := range c.Notices {
			all = append(all, ofTest{n, c.Test})
		}
	}
	groups := lists.GroupBy(all, func(n ofTest) [2]string { return [2]string{string(n.Code), n.Subject} })
	return lists.Map(groups, func(same []ofTest) notice.Notice {
		n := same[0].Notice
		n.Metrics = affectedByAny(lists.Map(same, func(n ofTest) []string { return n.Metrics }))
		names := slices.Compact(lists.Map(same, func(n ofTest) string { return n.test }))
		varies := slices.ContainsFunc(same, func(other ofTest) bool { return other.Text != n.Text })
		switch {
		case varies && len(names) > 1:
			n.Text = fmt.Sprintf("%d tests, such as %s: %s", len(names), names[0], n.Text)
		case len(names) < len(tests):
			n.Text = tables.Distinct(names) + ": " + n.Text
		}
		return n
	})
}

// affectedByAny joins the metrics of several notices. An empty list stands for all metrics.
func affectedByAny(each [][]string) []string {
	if slices.ContainsFunc(each, func(metrics []string) bool { return len(metrics) == 0 }) {
		return nil
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(each...))))
}
