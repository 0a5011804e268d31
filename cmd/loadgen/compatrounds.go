package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"slotbench/internal/app"
	"slotbench/internal/app/compat"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/workloads"
)

// A line with --vs or --runs makes a comparison for each of its tests. On an existing server, a
// test meets the data that the earlier ones have left: SPOP pops what SADD has added. So there the
// tests take turns after each run, and a system gets the whole line, round after round.

// errLineEnded ends the other tests of a line after one has failed in a way that concerns all.
var errLineEnded = errors.New("the line has ended")

// lineTest is the comparison of one test. It runs as a coroutine, which yields before each run.
type lineTest struct {
	step  func() (_ struct{}, goesOn bool)
	stop  func()
	began bool // its checks have passed
	err   error
}

// compareAll makes the comparisons of the line, with their folders in base.
func (o *compatCommand) compareAll(cmd *cobra.Command, base string, specs []*workloads.Spec) (err error) {
	o.suite = o.newSuite(base, specs)
	o.seedStep = new(o.line.SeedStep())
	inRounds, err := o.runsInRounds()
	var gates error
	for pass := 0; err == nil && (pass == 0 || (o.line.Forever && !o.dryRun)); pass++ {
		tests := make([]*lineTest, len(specs))
		for i, spec := range specs {
			tests[i] = o.newTest(cmd, o.testCommand(base, pass, i, spec), inRounds)
		}
		var failed error
		failed, err = takeTurns(cmd.Context(), tests)
		gates = cmp.Or(gates, failed)
	}
	err = errors.Join(err, o.writeFiles())
	if o.suite != nil && o.suite.hasResult {
		return cmp.Or(err, o.concludeSuite())
	}
	return cmp.Or(err, gates)
}

// runsInRounds reports whether the tests take turns. The runs of memtier are repetitions of one test.
func (o *compatCommand) runsInRounds() (bool, error) {
	sides, err := o.parseSides()
	exists := slices.ContainsFunc(sides, func(side *versus.Side) bool { return side.Options.System.Attached() })
	return exists && o.line.Program != compat.MemtierProgram && o.turns == 0, err
}

// testCommand returns the command that makes the comparison of one test in a pass of the line.
func (o *compatCommand) testCommand(base string, pass, index int, spec *workloads.Spec) *runCommand {
	test := o.runCommand
	test.options.Given = o.line.InPass(spec, pass)
	test.only = o.partsOfTest(index)
	series := len(o.line.Runs) > 1 || o.line.Forever
	if series {
		test.out = filepath.Join(base, o.testFolder(pass*len(o.line.Runs)+index, spec))
		test.test = &versus.Test{Index: index, Count: len(o.line.Runs)}
	}
	test.compared = func(found *versus.Report) {
		if series && o.format == "" && !o.suite.printsTable() {
			fmt.Fprintf(o.stdout, "\n%s\n", o.heading(index).Name)
		}
		if o.line.Output.HasFiles() {
			for _, run := range found.Sides[0].Runs {
				o.keepRecord(run.Record)
			}
		}
	}
	return &test
}

// newTest returns a comparison that has not begun. Unless inRounds is set, its first step makes all its runs.
func (o *compatCommand) newTest(cmd *cobra.Command, command *runCommand, inRounds bool) *lineTest {
	t := &lineTest{}
	progress := o.runner.Progress
	t.step, t.stop = iter.Pull(func(yield func(struct{}) bool) {
		if test := command.test; test != nil {
			heading := o.heading(test.Index)
			o.progress.BeginRun(heading)
			o.runner.Progress = testProgress{progress, heading.Count} // the comparison keeps it
			defer func() { o.runner.Progress = progress }()
			test.Await = func() error {
				t.began = true
				if versus.Reader.Holds(command.out) {
					if err := o.suite.noteResult(); err != nil {
						return err
					}
				}
				if inRounds && !yield(struct{}{}) {
					return cmp.Or(context.Cause(cmd.Context()), errLineEnded)
				}
				return nil
			}
		}
		t.err = command.run(cmd)
	})
	return t
}

// takeTurns lets the tests make their steps in turn. A test that fails after its checks does not
// keep the others from going on. It returns the first failure of gates apart from the other errors.
func takeTurns(ctx context.Context, tests []*lineTest) (gates, err error) {
	var fatal error
	for going := slices.Clone(tests); len(going) > 0 && fatal == nil; {
		going = slices.DeleteFunc(going, func(t *lineTest) (ended bool) {
			if fatal != nil {
				return false
			}
			_, goesOn := t.step()
			if !goesOn && t.endsLine(ctx) {
				fatal = t.err
			}
			return !goesOn
		})
	}
	var failures []error
	for _, t := range tests {
		t.stop()
		if errors.As(t.err, new(gate.Failure)) {
			gates = cmp.Or(gates, t.err)
		} else if t.err != nil {
			failures = append(failures, t.err)
		}
	}
	unreported := lists.Where(failures, func(err error) bool { return !errors.Is(err, errReported) })
	return gates, cmp.Or(fatal, errors.Join(unreported...), cmp.Or(failures...))
}

// endsLine reports whether the test has ended in a way that the others would too.
func (t *lineTest) endsLine(ctx context.Context) bool {
	if t.err == nil || errors.As(t.err, new(gate.Failure)) {
		return false
	}
	return !t.began || ctx.Err() != nil || errors.As(t.err, new(app.UsageError))
}
