package sweep

import (
	"path/filepath"
	"strings"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/results/compare"
)

// ReadTests returns a test for each combination of a sweep's values, with the systems as its
// sides. It returns none unless the folder holds a sweep of several systems.
func ReadTests(dir string) ([]compare.Test, error) {
	j, err := readJournal(dir)
	switch {
	case err != nil && Reader.Holds(dir) && rundir.HoldsRun(filepath.Join(dir, runFolder(0, 0))):
		return nil, err
	case err != nil || len(j.Systems) == 1: // next to other runs, a file of that name is the user's own
		return nil, nil
	}
	tests := make([]compare.Test, len(j.Runs)/len(j.Systems))
	for i, at := range j.places() {
		side := compare.Side{Name: j.Systems[at.system], Failure: j.LeftOut[i]}
		if side.Runs, err = rundir.ReadRuns(j.runPaths(dir, i), nil); err != nil {
			return nil, err
		}
		if len(side.Runs) == 0 && side.Failure == "" { // the test is not new, so relative gates apply
			side.Failure = versus.NoWholeRun
		}
		t := &tests[i%len(tests)]
		t.Name = strings.Join(j.settings(at), ", ")
		t.Sides = append(t.Sides, side)
	}
	return tests, nil
}

// runPaths returns the folders of a point's runs. A point that is left out has none.
func (j *journal) runPaths(dir string, point int) (paths []string) {
	if _, out := j.LeftOut[point]; out {
		return nil
	}
	for round := range j.Runs[point] {
		paths = append(paths, filepath.Join(dir, runFolder(round, point)))
	}
	return paths
}
