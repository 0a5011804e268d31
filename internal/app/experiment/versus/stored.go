package versus

import (
	"path/filepath"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

var foldersLeftOut = notice.Define("folders_left_out", notice.Warning)

// CompareStored compares the runs that the arguments of a command name, test by test, and applies
// the gates. readSides describes words and dash. names replaces the names of the first sides.
func CompareStored(words []string, dash int, names []string, primary *compare.Metric, gates []compare.Gate) (*Report, error) {
	tests, warnings, err := readTests(words, dash)
	if err != nil {
		return nil, err
	}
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
	c.Warnings = slices.Insert(c.Warnings, 0, warnings.Texts()...)
	return &Report{Comparison: c, Sides: tests[0].Sides}, nil
}

func compareTests(tests []compare.Test, primary *compare.Metric, gates []compare.Gate) (*compare.Comparison, error) {
	if len(tests) > 1 {
		return compare.Suite(tests, compare.Options{Primary: primary, Gates: gates})
	}
	c, err := compare.Compare(tests[0].Sides, compare.Options{Primary: primary})
	if err == nil {
		c.Gates = c.Judge(gates)
	}
	return c, err
}

// readTests returns at least one test, and warns of the runs that it has left out.
func readTests(words []string, dash int) (tests []compare.Test, warnings notice.List, err error) {
	oneFolder := len(words) == 1 && dash < 0
	if oneFolder && holdsOnlyComparisons(words[0]) {
		s, err := suiteIn(words[0])
		if err == nil {
			tests, err = s.read(words[0])
		}
		return tests, nil, err
	}
	sides, err := readSides(words, dash)
	if err != nil {
		return nil, nil, err
	}
	tests = []compare.Test{{Sides: sides}}
	if !oneFolder { // each side of one folder holds repetitions already
		tests, warnings = testsOf(sides)
	}
	if left := slices.Concat(lists.Map(words, unreadFolders)...); len(left) > 0 {
		warnings.Addf(foldersLeftOut, "folders of runs next to single runs are left out: %s; to include them, name the folders, as in A/*/ -- B/*/",
			tables.Distinct(left))
	}
	return tests, warnings, nil
}

func holdsOnlyComparisons(dir string) bool {
	return !isRun(dir) && len(rundir.Below(dir, isRun)) == 0 && len(rundir.Below(dir, Reader.Holds)) > 0
}

// unreadFolders returns the folders of runs that lie below an argument, but are no part of its side.
func unreadFolders(word string) (left []string) {
	dirs, _ := filepath.Glob(word) // a name that is no valid pattern stands for itself
	if len(dirs) == 0 {
		dirs = []string{word}
	}
	for _, dir := range dirs {
		_, unread := runsBelow(dir, suiteDepth)
		left = append(left, unread...)
	}
	return left
}
