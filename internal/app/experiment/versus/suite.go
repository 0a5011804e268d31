package versus

import (
	"cmp"
	"path/filepath"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/results/compare"
)

const (
	// suiteFile holds a Suite, in the folder above the comparisons of its tests.
	suiteFile = "tests.json"
	// suiteSchema is the version of its format.
	suiteSchema = 1
)

// Suite lists the comparisons of one command, which are of the same systems. It also has
// those that were never made, so that no gate passes on an interrupted suite.
type Suite struct {
	Schema  int         `json:"schema"`
	Tests   []SuiteTest `json:"tests"`
	Primary string      `json:"primary,omitempty"`
	Gates   []string    `json:"gates,omitempty"`
}

// SuiteTest is a test of a Suite.
type SuiteTest struct {
	Name   string `json:"name"`
	Folder string `json:"folder"` // within that of the suite
}

// Write stores the list in the suite's folder.
func (s Suite) Write(dir string) error {
	s.Schema = suiteSchema
	return rundir.WriteJSON(filepath.Join(dir, suiteFile), s)
}

// SuiteReader compares the tests in a suite's folder, by its primary metric and with its gates.
var SuiteReader = experiment.Reader{
	Holds: holdsSuite,
	Read:  func(dir string) (experiment.Report, error) { return ReadSuite(dir) },
}

// holdsSuite reports whether a folder has a Suite. A file of that name next to plain runs is the user's own.
func holdsSuite(dir string) bool {
	return rundir.IsFile(filepath.Join(dir, suiteFile)) && len(rundir.Below(dir, Reader.Holds)) > 0
}

// ReadSuite is SuiteReader.Read.
func ReadSuite(dir string) (*Report, error) {
	s, err := suiteIn(dir)
	if err != nil {
		return nil, err
	}
	options, err := s.options()
	if err != nil {
		return nil, app.Usagef("%s: %w", filepath.Join(dir, suiteFile), err)
	}
	tests, err := s.read(dir)
	if err != nil {
		return nil, err
	}
	c, err := compare.Suite(tests, options)
	if err != nil {
		return nil, app.Usagef("%s: %w", dir, err)
	}
	left := contents{foreign: s.unlisted(dir)}
	c.Notices = slices.Concat(left.warnings(), c.Notices)
	return &Report{Comparison: c, Folder: dir}, nil
}

// TestFolders returns the comparisons that the Suite in a folder lists, and warns of the others.
func TestFolders(dir string) ([]string, notice.List, error) {
	s, err := suiteIn(dir)
	if err != nil {
		return nil, nil, err
	}
	listed := lists.Where(s.folders(dir), Reader.Holds)
	if len(listed) == 0 {
		return nil, nil, app.Usagef("%s: no test has a run", dir)
	}
	left := contents{foreign: s.unlisted(dir)}
	return listed, left.warnings(), nil
}

// TestIn returns the name of the test whose comparison is in a folder, or "" if no suite lists that.
func TestIn(dir string) string {
	s, err := suiteIn(filepath.Dir(dir))
	if err != nil {
		return ""
	}
	tests := numberSameTests(lists.Map(s.Tests, func(t SuiteTest) compare.Test { return compare.Test{Name: cmp.Or(t.Name, t.Folder)} }))
	if i := slices.IndexFunc(s.Tests, func(t SuiteTest) bool { return t.Folder == filepath.Base(dir) }); i >= 0 {
		return tests[i].Name
	}
	return ""
}

func (s Suite) folders(dir string) []string {
	return lists.Map(s.Tests, func(t SuiteTest) string { return filepath.Join(dir, t.Folder) })
}

// unlisted returns the comparisons that other commands have left in the suite's folder.
func (s Suite) unlisted(dir string) []string {
	listed := s.folders(dir)
	return rundir.Below(dir, func(path string) bool { return Reader.Holds(path) && !slices.Contains(listed, path) })
}

// suiteIn returns the Suite of a folder.
func suiteIn(dir string) (s Suite, err error) {
	path := filepath.Join(dir, suiteFile)
	switch err := rundir.ReadJSON(path, &s); {
	case err != nil:
		return s, err
	case s.Schema != suiteSchema:
		return s, app.Usagef("%s has the schema %d, and this program reads %d", path, s.Schema, suiteSchema)
	case slices.ContainsFunc(s.Tests, func(t SuiteTest) bool { return !filepath.IsLocal(t.Folder) }):
		return s, app.Usagef("%s: a test lies outside of the folder", path)
	}
	return s, nil
}

func (s Suite) options() (o compare.Options, err error) {
	if o.Gates, err = compare.ParseGates(s.Gates); err == nil && s.Primary != "" {
		o.Primary, err = compare.MetricNamed(s.Primary)
	}
	return o, err
}

// read returns the runs of each test.
func (s Suite) read(dir string) ([]compare.Test, error) {
	tests := make([]compare.Test, len(s.Tests))
	var first *Report
	for i, t := range s.Tests {
		tests[i].Name = cmp.Or(t.Name, t.Folder)
		path := filepath.Join(dir, t.Folder)
		if !Reader.Holds(path) {
			continue
		}
		found, err := readOrder(path, "")
		if err != nil {
			return nil, err
		}
		first = cmp.Or(first, found)
		if !slices.EqualFunc(found.Sides, first.Sides, func(a, b compare.Side) bool { return a.Name == b.Name }) {
			return nil, app.Usagef("%s and %s compare different systems: name one of them", first.Folder, path)
		}
		tests[i].Sides = found.Sides
		if len(found.Sides) > 0 && !hasRuns(found.Sides[0]) { // the test is not new, so relative gates apply
			explainMissing(found.Sides[:1])
		}
	}
	if first == nil {
		return nil, app.Usagef("%s: no test has a run", dir)
	}
	for i := range tests {
		if tests[i].Sides == nil {
			tests[i].Sides = withoutRuns(first.Sides)
		}
	}
	return numberSameTests(tests), nil
}
