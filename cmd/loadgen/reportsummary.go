package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gist"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// This file prints results of any kinds as one document for people.

// isForPeople reports whether a format is one of those that can show results of different kinds together.
func isForPeople(format string) bool {
	return format == output.Table || format == output.Markdown || format == output.HTML
}

// runGroup holds runs that share a table.
type runGroup struct {
	runs  []compare.Run
	tests *versus.Report // nil unless the runs are the tests of one line
}

// groupRuns returns a group for each line of redis-benchmark with several tests. Of the other runs, those
// are alike that have the same workload, and of which either all have events or none.
func groupRuns(runs []compare.Run) (groups []runGroup) {
	var others []compare.Run
	for _, line := range lists.GroupBy(runs, lineOf) {
		if tests := testsOf(line); tests != nil {
			groups = append(groups, runGroup{runs: line, tests: tests})
		} else {
			others = append(others, line...)
		}
	}
	type kind struct {
		workload  string
		hasEvents bool
	}
	kindOf := func(r compare.Run) kind { return kind{r.Record.Name, len(r.Record.Events) > 0} }
	for _, alike := range lists.GroupBy(others, kindOf) {
		groups = append(groups, runGroup{runs: alike})
	}
	return groups
}

// lineOf returns what the tests of one line of redis-benchmark have in common: their parent folder and
// their command. Any other run gets a value of its own.
func lineOf(r compare.Run) [2]string {
	if assess.TestName(r.Record.Name) == r.Record.Name {
		return [2]string{r.Path}
	}
	return [2]string{filepath.Dir(filepath.Clean(r.Path)), tables.Commands(r.Record)}
}

// testsOf returns the table of a line's runs, or nil if they are all of one test, or need their own reports.
func testsOf(line []compare.Run) *versus.Report {
	if !slices.ContainsFunc(line, func(r compare.Run) bool { return r.Record.Name != line[0].Record.Name }) {
		return nil
	}
	tests, _ := versus.OfTests(line, nil) // each run's own report then says what happened
	return tests
}

// part returns the gist of the runs.
func (g runGroup) part(view output.View) gist.Part {
	paths := lists.Map(g.runs, func(r compare.Run) string { return filepath.Clean(r.Path) })
	switch {
	case g.tests != nil:
		return gist.Part{Gist: gist.Of(g.tests.Output().Document(view)), Source: filepath.Dir(paths[0])}
	case len(g.runs) == 1:
		return gist.Part{Gist: gist.Of(report.RunOutput(g.runs[0].Record).Document(view)), Source: paths[0]}
	}
	return gist.Part{Gist: gist.Of(report.Overview(recordsOf(g.runs), paths, view.Width)), Source: strings.Join(paths, ", ")}
}

func recordsOf(runs []compare.Run) []*results.Record {
	return lists.Map(runs, func(r compare.Run) *results.Record { return r.Record })
}

// reportSummary prints the gist of each result, in the order of the paths. A group stands in the place of
// its first run. A result that cannot be read gets a heading with the reason, and the command then fails.
func reportSummary(p *program, paths []string, groups []runGroup, format string) error {
	style := human.StyleOf(p.stdout)
	view := output.View{Medium: gist.Medium}
	if format == output.Table {
		view.Style = style
	}
	var parts []gist.Part
	var failures []error
	for _, path := range paths {
		if i := slices.IndexFunc(groups, func(g runGroup) bool { return g.runs[0].Path == path }); i >= 0 {
			parts = append(parts, groups[i].part(view))
			groups = slices.Delete(groups, i, i+1)
		}
		gists, err := gistsIn(path, view)
		if err != nil {
			failures = append(failures, err)
			gists = append(gists, gistOfReason("Cannot be shown", err.Error()))
		}
		for _, g := range gists {
			parts = append(parts, gist.Part{Gist: g, Source: filepath.Clean(path)})
		}
	}
	summary := output.Report{Document: func(output.View) *human.Document { return gist.Summary(parts) }}
	return errors.Join(summary.Write(p.stdout, format, style), errors.Join(failures...))
}

// gistOfReason stands in for a result, and says why.
func gistOfReason(title, reason string) gist.Gist {
	return gist.Gist{Title: title, Sections: []human.Section{{Lead: []human.Line{{Text: human.Clean(reason), Tone: human.Fair}}}}}
}

// gistsIn returns the gists of the experiment and of the analyses in a folder.
func gistsIn(dir string, view output.View) (gists []gist.Gist, err error) {
	if reader := readerOf(dir); reader != nil {
		found, err := readExperiment(reader, dir)
		if err != nil {
			return nil, err
		}
		gists = append(gists, gist.Of(found.Output().Document(view)))
	}
	for _, stem := range analysesIn(dir) {
		g, err := readAnalysis(stem)
		if err != nil {
			return nil, err
		}
		gists = append(gists, g)
	}
	return gists, nil
}

// readAnalysis returns the gist that analyze has stored for one of analysesIn, or else a pointer to its page.
func readAnalysis(stem string) (gist.Gist, error) {
	path := stem + gist.Extension
	command := strings.Replace(filepath.Base(stem), "-", " ", 1)
	remedy := "run " + command + " of this release again with --out " + filepath.Dir(stem)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return gistOfReason(command, "Its report is in "+stem+".html. To have its answer here, "+remedy+"."), nil
	}
	if err != nil {
		return gist.Gist{}, app.Usage(err)
	}
	g, err := gist.Decode(text)
	if err != nil {
		return gist.Gist{}, app.Usagef("%s: %w; %s", path, err, remedy)
	}
	return g, nil
}

// reportForPeople prints results as text, Markdown or HTML. If all are runs, they get one table, which
// their whole reports follow. So do the tests of a line if details is set; otherwise each is a row.
func reportForPeople(p *program, paths []string, format string, details bool) error {
	runs, err := rundir.ReadRuns(lists.Where(paths, isRun), p.progress.Watch)
	if err != nil {
		return err
	}
	groups := groupRuns(runs)
	hasTests := slices.ContainsFunc(groups, func(g runGroup) bool { return g.tests != nil })
	hasAnalyses := slices.ContainsFunc(paths, func(path string) bool { return len(analysesIn(path)) > 0 })
	onlyRuns := len(runs) == len(paths) && (len(paths) == 1 || !hasAnalyses)
	switch {
	case onlyRuns && (details || !hasTests):
		return reportRuns(p, format, runs)
	case onlyRuns && len(groups) == 1:
		return groups[0].tests.Output().Write(p.stdout, format, human.StyleOf(p.stdout))
	}
	return reportSummary(p, paths, groups, format)
}
