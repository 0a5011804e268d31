package versus

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/app/run/rundir"
	"slotbench/results"
	"slotbench/results/compare"
)

// maxRunFolders is the largest number of runs that one argument may name: 500 tests with ten runs each.
const maxRunFolders = 5000

// runReader reads the records of runs.
type runReader func(paths []string) ([]compare.Run, error)

func readWhole(paths []string) ([]compare.Run, error) { return rundir.ReadRuns(paths, nil) }

// readBriefly reads enough of each record to tell its test and its side.
func readBriefly(paths []string) ([]compare.Run, error) {
	runs := make([]compare.Run, len(paths))
	for i, path := range paths {
		record, err := results.ReadBrief(path)
		if err != nil {
			return nil, err
		}
		runs[i] = compare.Run{Path: path, Record: record}
	}
	return runs, nil
}

// sides reads the sides of a comparison from the command's arguments. If
// there is a "--" among them, each group between separators is a side.
//
// Without "--", each argument is a side, with two exceptions. A single folder
// is divided into the sides that it contains. Three or more arguments that each
// name a single run are grouped by configuration and target.
//
// dash is the number of arguments before the first "--". It is negative if
// there is none.
func (read runReader) sides(words []string, dash int) ([]compare.Side, error) {
	if dash >= 0 {
		return read.explicitSides(words, dash)
	}
	words = WithoutSuiteFiles(words)
	if len(words) == 1 {
		return read.folderSides(words[0])
	}
	each := make([]compare.Side, len(words))
	var all []compare.Run
	single := true
	for i, word := range words {
		runs, err := read.side(word)
		if err != nil {
			return nil, err
		}
		single = single && len(runs) == 1
		each[i] = compare.Side{Name: filepath.Base(filepath.Clean(word)), Runs: runs}
		all = append(all, runs...)
	}
	if single && len(words) > 2 {
		return grouped(all)
	}
	return NumberSameNames(each), nil
}

// explicitSides returns the sides if the arguments are separated by "--".
func (read runReader) explicitSides(words []string, dash int) ([]compare.Side, error) {
	groups := [][]string{words[:dash], nil}
	for _, word := range words[dash:] {
		if word == "--" {
			groups = append(groups, nil)
			continue
		}
		if len(word) > 2 && word[:2] == "--" {
			return nil, app.Usagef("%s: put flags before the first --", word)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], word)
	}
	sides := make([]compare.Side, len(groups))
	folders := !slices.ContainsFunc(groups, func(group []string) bool { return len(group) > 1 })
	for i, group := range groups {
		sides[i].Name = sideLetter(i)
		if len(group) == 0 {
			return nil, app.Usagef("system %s has no runs: want runs before and after --, as in A1 A2 -- B1 B2", sides[i].Name)
		}
		if folders {
			sides[i].Name = filepath.Base(filepath.Clean(group[0]))
		}
		for _, word := range WithoutSuiteFiles(group) {
			runs, err := read.side(word)
			if err != nil {
				return nil, err
			}
			sides[i].Runs = append(sides[i].Runs, runs...)
		}
	}
	return NumberSameNames(sides), nil
}

// folderSides returns the sides that a folder contains. If "run --vs" wrote the
// folder, they are the sides of that comparison. Otherwise, all runs in the
// folder are grouped by configuration and target.
func (read runReader) folderSides(word string) ([]compare.Side, error) {
	if Reader.Holds(word) {
		found, err := readOrder(word, "")
		if err != nil {
			return nil, err
		}
		return found.Sides, nil
	}
	runs, err := read.side(word)
	if err != nil {
		return nil, err
	}
	if len(runs) == 1 {
		return nil, app.Usagef("%s is one run: compare wants the runs of two systems, as in A B, or A1 A2 -- B1 B2", word)
	}
	return grouped(runs)
}

// side reads the runs named by one argument, which may be a run's folder,
// its run.json, a folder that contains runs, or a quoted pattern.
func (read runReader) side(word string) ([]compare.Run, error) {
	paths, err := runPaths(word)
	if err != nil {
		return nil, app.Usage(err)
	}
	if len(paths) > maxRunFolders {
		return nil, app.Usagef("%s: %d runs exceed the limit of %d", word, len(paths), maxRunFolders)
	}
	return read(paths)
}

func runPaths(word string) ([]string, error) {
	info, err := os.Stat(word)
	if err != nil {
		matches, bad := filepath.Glob(word)
		if bad != nil || len(matches) == 0 {
			return nil, fmt.Errorf("no run %s: %w", word, err)
		}
		var paths []string
		for _, match := range WithoutSuiteFiles(matches) {
			more, err := runPaths(match)
			if err != nil {
				return nil, err
			}
			paths = append(paths, more...)
		}
		return paths, nil
	}
	if !info.IsDir() || isRun(word) {
		return []string{word}, nil
	}
	var inside contents
	if err := inside.search(word, suiteDepth); err != nil {
		return nil, err
	}
	if len(inside.runs) == 0 {
		return nil, fmt.Errorf("%s: neither a run (no %s) nor a folder of runs", word, results.RunFile)
	}
	return inside.runs, nil
}

func isRun(dir string) bool { return rundir.IsFile(filepath.Join(dir, results.RunFile)) }

// grouped groups runs by configuration and target, and returns a side for each
// group.
func grouped(runs []compare.Run) ([]compare.Side, error) {
	var sides []compare.Side
	index := map[string]int{}
	for _, run := range runs {
		key := compare.Key(run.Record)
		i, known := index[key]
		if !known {
			i = len(sides)
			index[key] = i
			sides = append(sides, compare.Side{})
		}
		sides[i].Runs = append(sides[i].Runs, run)
	}
	if len(sides) == 1 {
		return nil, app.Usagef("all %d runs have the same configuration and system: say which belong together, as in A1 A2 -- B1 B2", len(runs))
	}
	nameSides(sides)
	return sides, nil
}
