package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/text/gist"
	"slotbench/internal/text/human"
)

// This file finds the results that the arguments of loadgen report stand for.

// reportedPaths replaces no path by the latest result, and each parent folder by the results in it.
// Collected rows must not gain those of an archive. So unless deep is set, it leaves out further
// subfolders, and a parent folder that is named beside a result.
func reportedPaths(p *program, args []string, deep bool) (paths []string, err error) {
	if len(args) == 0 {
		all := rundir.Below(rundir.Runs, holdsResult)
		if len(all) == 0 {
			return nil, app.Usagef("there is no run in ./%s: name the folders of runs, or make one with loadgen run", rundir.Runs)
		}
		latest := rundir.Latest(all)
		p.progress.Note("the latest result is " + human.Clean(latest))
		return []string{latest}, nil
	}
	args = versus.WithoutSuiteFiles(args)
	besideResults := slices.ContainsFunc(args, holdsResult) // as runs/* matches an archive
	for _, path := range args {
		found, err := resultsAt(path, nil)
		if err != nil {
			return nil, err
		}
		if !deep && besideResults && len(found) > 0 && found[0] != path {
			noteLeftOut(p, path)
			continue
		}
		if !deep {
			found = withoutNested(p, path, found)
		}
		if len(found) == 0 {
			if info, err := os.Stat(path); err == nil && info.IsDir() {
				return nil, app.Usagef("%s holds no result: name the folder of a run, of an experiment, or of analyze --out", path)
			}
			found = []string{path} // it is the file of a record, or else reading it says what is wrong
		}
		paths = append(paths, found...)
	}
	return paths, nil
}

// withoutNested returns the results that are a folder, or directly in it. It names the subfolders with the others.
func withoutNested(p *program, dir string, found []string) (near []string) {
	var nests []string
	for _, path := range found {
		if parent := filepath.Dir(path); path == dir || parent == filepath.Clean(dir) {
			near = append(near, path)
		} else if !slices.Contains(nests, parent) {
			nests = append(nests, parent)
			noteLeftOut(p, parent)
		}
	}
	return near
}

func noteLeftOut(p *program, dir string) {
	p.progress.Note(human.Clean(dir + " is a folder of runs, and is left out: add " + filepath.Join(dir, "*")))
}

// resultsAt returns the folders with results at and below a path. Those within a run or an experiment are
// parts of it. above holds the folders that have led to the path, since a link may lead back to one.
func resultsAt(path string, above []os.FileInfo) (found []string, err error) {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() || slices.ContainsFunc(above, func(other os.FileInfo) bool { return os.SameFile(info, other) }) {
		return nil, nil
	}
	if holdsResult(path) {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, app.Usagef("%w: make it readable, or name the other results", err)
	}
	if len(analysesIn(path)) > 0 {
		found = []string{path}
	}
	for _, entry := range entries {
		below, err := resultsAt(filepath.Join(path, entry.Name()), append(above, info))
		if err != nil {
			return nil, err
		}
		found = append(found, below...)
	}
	return found, nil
}

// holdsResult reports whether a folder holds a run or an experiment.
func holdsResult(dir string) bool { return rundir.HoldsRun(dir) || readerOf(dir) != nil }

// isRun reports whether one of the reportedPaths is to be read as a run.
func isRun(path string) bool {
	return readerOf(path) == nil && (rundir.HoldsRun(path) || len(analysesIn(path)) == 0)
}

// analysesIn returns the reports that analyze --out has written to a folder, each as its files' path without
// the extension.
func analysesIn(dir string) (stems []string) {
	for _, path := range rundir.Below(dir, func(path string) bool { return strings.HasPrefix(filepath.Base(path), "analyze-") }) {
		extension := filepath.Ext(path)
		stem := strings.TrimSuffix(path, extension)
		if extension == gist.Extension || isPageWithoutGist(path) {
			stems = append(stems, stem)
		}
	}
	return slices.Compact(stems)
}

// noteAnalyses says so if analyze has written to the folder of a run or an experiment. Named alone, such a
// folder stands for the whole report of the latter, which nothing else could print.
func noteAnalyses(p *program, dir string) {
	if !holdsResult(dir) {
		return
	}
	for _, stem := range analysesIn(dir) {
		p.progress.Note(human.Clean("the folder also holds a report of analyze: " + stem + ".html"))
	}
}

// testFolders replaces each suite among some paths by its comparisons. Collected rows have
// the same columns, whether or not they are of a suite.
func testFolders(p *program, paths []string) (folders []string, err error) {
	for _, path := range paths {
		if !versus.SuiteReader.Holds(path) {
			folders = append(folders, path)
			continue
		}
		tests, warnings, err := versus.TestFolders(path)
		if err != nil {
			return nil, err
		}
		for _, text := range warnings.Texts() {
			p.progress.Note(human.Clean(text))
		}
		folders = append(folders, tests...)
	}
	return folders, nil
}
