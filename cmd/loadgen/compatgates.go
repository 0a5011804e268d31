package main

import (
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/run"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/workloads"
)

// partsOfTests returns the commands and phases of each of a line's tests, or nil if no gate needs them.
// A gate that names one holds for the tests that have it, and is refused if none has.
func (o *compatCommand) partsOfTests(specs []*workloads.Spec) ([]assess.Parts, error) {
	gates, _ := compare.ParseGates(o.gateFlags.Texts) // the first test reports a gate that is invalid
	if len(specs) < 2 || !slices.ContainsFunc(gates, run.IsScoped) {
		return nil, nil
	}
	options := o.options
	if o.comparing() {
		sides, err := o.parseSides()
		if err != nil {
			return nil, err
		}
		options = sides[len(sides)-1].Options // gates judge the candidates
	}
	var all assess.Parts
	tests := make([]assess.Parts, len(specs))
	for i, spec := range specs {
		options.Given = spec
		setup, err := o.runner.Prepare(options, time.Now())
		if err != nil {
			return nil, err
		}
		tests[i], _ = setup.Parts()
		all = all.Plus(tests[i])
	}
	for _, g := range gates {
		if m := g.Metric; !all.Has(m) {
			return nil, app.Usagef("--gate %q: in the tests of this line, %s", g.Text, all.WhyNot(m))
		}
	}
	return tests, nil
}

// partsOfTest returns gateOptions.only for the line's test with an index.
func (o *compatCommand) partsOfTest(index int) *assess.Parts {
	if o.testParts == nil {
		return nil
	}
	return &o.testParts[index]
}

// printGates prints the table of a test's gates, unless they were all left to other tests.
func (o *compatCommand) printGates(record *results.Record, path string) error {
	if len(record.Gates) == 0 {
		return nil
	}
	return o.print(record, path)
}
