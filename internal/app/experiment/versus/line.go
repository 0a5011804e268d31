package versus

import (
	"errors"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// OfTests returns the report of a suite that has run each of its tests once, on one system. notRun names
// the workloads that it has not reached, so that no gate passes on them. The gates of the others have
// the outcomes that their records hold. It returns an error if no run is whole, or if a run had an
// event or a migration, whose figures one row cannot hold.
func OfTests(runs []compare.Run, notRun []string) (*Report, error) {
	if slices.ContainsFunc(runs, func(r compare.Run) bool { return len(r.Record.Events)+len(r.Record.Migrations) > 0 }) {
		return nil, errors.New("a test had an event or a migration")
	}
	system := runs[0].Record.Config.Target
	var tests []compare.Test
	var gates []string
	for _, run := range runs {
		side := compare.Side{Name: system, Runs: []compare.Run{run}}
		tests = append(tests, compare.Test{Name: assess.TestName(run.Record.Name), Sides: []compare.Side{side}})
		for _, g := range run.Record.Gates {
			if !slices.Contains(gates, g.Gate) {
				gates = append(gates, g.Gate)
			}
		}
	}
	for _, workload := range notRun {
		tests = append(tests, compare.Test{Name: assess.TestName(workload), Sides: []compare.Side{{Name: system}}})
	}
	var options compare.Options
	options.Gates, _ = compare.ParseGates(gates) // one that this release cannot parse only has its stored outcome
	c, err := compare.Suite(numberSameTests(tests), options)
	if err != nil {
		return nil, err
	}
	c.Gates = nil
	for i, test := range c.Tests {
		if i < len(runs) {
			test.Gates = lists.Map(runs[i].Record.Gates, func(g gate.Result) gate.Result {
				g.Side = system
				g.Test = test.Test
				return g
			})
		}
		c.Gates = append(c.Gates, test.Gates...)
	}
	return &Report{Comparison: c}, nil
}
