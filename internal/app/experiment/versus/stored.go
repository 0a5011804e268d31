package versus

import (
	"os"
	"path/filepath"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// CompareStored compares stored runs, test by test, and applies the gates. warnings are
// those of ReadTests. names replaces the names of the first sides.
func CompareStored(tests []compare.Test, warnings notice.List, names []string, primary *assess.Metric, gates []compare.Gate) (*Report, error) {
	for _, t := range tests {
		if err := RenameSides(t.Sides, names); err != nil {
			return nil, err
		}
	}
	c, err := compareTests(tests, primary, gates)
	if err != nil {
		return nil, app.Usage(err)
	}
	c.Notices = slices.Concat(warnings, c.Notices)
	return &Report{Comparison: c, Sides: tests[0].Sides}, nil
}

func compareTests(tests []compare.Test, primary *assess.Metric, gates []compare.Gate) (*compare.Comparison, error) {
	if len(tests) > 1 {
		return compare.Suite(tests, compare.Options{Primary: primary, Gates: gates})
	}
	c, err := compare.Compare(tests[0].Sides, compare.Options{Primary: primary, Gates: gates})
	if err == nil {
		c.Gates = c.Judge(gates)
	}
	return c, err
}

// ReadTests returns the tests that the arguments of a command name, which are at least one, and
// warns of the runs that it has left out. runReader.sides describes words and dash.
func ReadTests(words []string, dash int) (tests []compare.Test, warnings notice.List, err error) {
	if dir := WholeSuite(pathsOf(words)); dir != "" && dash < 0 && len(rundir.Below(dir, comparesSystems)) > 0 {
		return readComparisons(dir) // with each test as a side, its systems would be pooled
	}
	oneFolder := len(words) == 1 && dash < 0
	if oneFolder && !Reader.Holds(words[0]) && slices.ContainsFunc(pathsOf(words), hasOnlyDeeperRuns) {
		return readComparisons(words[0])
	}
	if err := refuseTooMany(words, dash); err != nil {
		return nil, nil, err
	}
	if tests, warnings, err = runReader(readWhole).tests(words, dash); err != nil {
		return nil, nil, err
	}
	var found contents
	for _, path := range pathsOf(words) {
		if err := found.search(path, suiteDepth); err != nil {
			return nil, nil, err
		}
	}
	return found.withGaps(tests), slices.Concat(warnings, found.warnings()), nil
}

// tests reads the sides that the arguments name, and divides their runs into tests.
func (read runReader) tests(words []string, dash int) ([]compare.Test, notice.List, error) {
	sides, err := read.sides(words, dash)
	if err != nil {
		return nil, nil, err
	}
	if len(words) == 1 && dash < 0 { // each side of one folder holds repetitions already
		return []compare.Test{{Sides: sides}}, nil, nil
	}
	tests, warnings := testsOf(sides)
	return tests, warnings, nil
}

// refuseTooMany returns an error if a side has too many runs of one test, before whole records
// take seconds and gigabytes to read. It leaves other errors to that reading.
func refuseTooMany(words []string, dash int) error {
	count := lists.SumOf(words, func(word string) int {
		paths, _ := runPaths(word)
		return len(paths)
	})
	if count <= compare.MaxRuns {
		return nil
	}
	tests, _, _ := runReader(readBriefly).tests(words, dash)
	if err := compare.CheckRunCounts(tests); err != nil {
		return app.Usage(err)
	}
	return nil
}

// readComparisons is ReadTests for one folder without runs of its own. Only comparisons
// say which of the runs further down are the baseline's, so it refuses anything else.
func readComparisons(dir string) ([]compare.Test, notice.List, error) {
	var found contents
	listed, err := found.comparisonsIn(dir, suiteDepth)
	if err != nil {
		return nil, nil, err
	}
	if !holdsSuite(dir) && !slices.ContainsFunc(listed, func(t SuiteTest) bool { return comparesSystems(filepath.Join(dir, t.Folder)) }) {
		return nil, nil, app.Usagef("%s: neither a run nor a folder of runs: name the subfolder of each system, with the baseline first", dir)
	}
	tests, err := Suite{Tests: listed}.read(dir)
	if err != nil {
		return nil, nil, err
	}
	return found.withGaps(tests), found.warnings(), nil
}

// comparesSystems reports whether a folder holds a comparison with more than one side.
func comparesSystems(dir string) bool {
	var o order
	return rundir.ReadJSON(filepath.Join(dir, OrderFile), &o) == nil && len(o.Sides) > 1
}

// pathsOf returns the paths that arguments name, directly or as patterns.
func pathsOf(words []string) (paths []string) {
	for _, word := range words {
		matches := []string{word}
		if _, err := os.Stat(word); err != nil {
			matches, _ = filepath.Glob(word) // runPaths reports a bad pattern
		}
		paths = append(paths, matches...)
	}
	return paths
}
