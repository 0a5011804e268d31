package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"slotbench/internal/app/compat"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/live"
	"slotbench/internal/text/output"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/workloads"
)

// lineSuite joins the comparisons of a line with several tests.
type lineSuite struct {
	versus.Suite
	folder     string
	printsEach bool // each test prints a report of its own, which replaces the table
	hasResult  bool // a test has a comparison
}

// testFolder returns the name of the folder for the line's run with an index.
func (o *compatCommand) testFolder(index int, spec *workloads.Spec) string {
	return fmt.Sprintf("%02d-%s", index+1, rundir.FileName(strings.TrimPrefix(spec.Name, o.line.Program+"-")))
}

// isSuite reports whether the line has a fixed list of several tests. The runs of memtier are repetitions of one test.
func (o *compatCommand) isSuite(specs []*workloads.Spec) bool {
	return len(specs) > 1 && !o.line.Forever && o.line.Program != compat.MemtierProgram
}

// sharesTable reports whether one table replaces the reports of a line that runs each test once.
func (o *compatCommand) sharesTable(specs []*workloads.Spec) bool {
	return o.isSuite(specs) && isForPeople(o.format) && !o.details
}

// printTests prints that table for the runs of the first tests, if there are any.
func (o *compatCommand) printTests(runs []compare.Run, specs []*workloads.Spec) error {
	if len(runs) == 0 {
		return nil
	}
	notRun := lists.Map(specs[len(runs):], func(spec *workloads.Spec) string { return spec.Name })
	found, err := versus.OfTests(runs, notRun)
	if err != nil { // the runs need their own reports
		return reportRuns(o.program, o.format, runs)
	}
	return o.write(found, o.format)
}

// newSuite returns the suite of a line that makes comparisons, or nil if the line is none.
func (o *compatCommand) newSuite(folder string, specs []*workloads.Spec) *lineSuite {
	if !o.isSuite(specs) {
		return nil
	}
	s := &lineSuite{
		Suite:      versus.Suite{Primary: o.primary, Gates: o.gateFlags.Texts},
		folder:     folder,
		printsEach: o.details || o.format == output.JSON,
	}
	for i, spec := range specs {
		s.Tests = append(s.Tests, versus.SuiteTest{Name: assess.TestName(spec.Name), Folder: o.testFolder(i, spec)})
	}
	return s
}

// printsTable reports whether one table replaces the reports of the tests. The suite may be nil.
func (s *lineSuite) printsTable() bool { return s != nil && !s.printsEach }

// noteResult stores the list of tests with the first result, so that a line which is
// refused leaves nothing, and one which is killed can still be read. The suite may be nil.
func (s *lineSuite) noteResult() error {
	if s == nil || s.hasResult {
		return nil
	}
	s.hasResult = true
	return s.Write(s.folder)
}

// concludeSuite stores and prints the table of the tests so far, and enforces the gates of all.
func (o *compatCommand) concludeSuite() error {
	found, err := versus.ReadSuite(o.suite.folder)
	if err != nil {
		return err
	}
	stored := experiment.Publish(found.Folder, found)
	if o.suite.printsEach {
		return errors.Join(stored, o.gateFlags.Check(found.Comparison.Gates))
	}
	return errors.Join(stored, o.presentComparison(found, cmp.Or(o.format, output.Table)))
}

// testProgress names the test in the progress of each of its runs.
type testProgress struct {
	run.Progress
	count string
}

// BeginRun implements run.Progress.
func (p testProgress) BeginRun(s live.Series) {
	s.Count = p.count + ", " + s.Count
	p.Progress.BeginRun(s)
}
