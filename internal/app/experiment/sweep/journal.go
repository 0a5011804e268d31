package sweep

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/results/compare"
)

// journalFile is the file in a sweep's folder that says what is measured, and how
// far the sweep has got.
const journalFile = "sweep.json"

// schema is the version of the journal and of a Result.
const schema = 1

// journal is the content of journalFile.
type journal struct {
	Schema       int       `json:"schema"`
	Identity     string    `json:"identity"` // see Experiment.identity
	Systems      []string  `json:"systems"`
	Varied       []Setting `json:"varied"`
	Metric       string    `json:"metric"`
	Rounds       int       `json:"rounds"`                  // as planned
	TurnMillis   float64   `json:"turn_millis"`             // 0: whole runs
	Why          string    `json:"why,omitempty"`           // why the turns are longer than usual, or there are none
	Runs         []int     `json:"runs"`                    // for each point, the number of its complete runs
	WorkloadKeys int64     `json:"workload_keys,omitempty"` // of the first point, as in results.Config
	Defaults     defaults  `json:"defaults"`
	// Files holds digests of the files that the values or the traffic come from, by their paths.
	Files map[string]string `json:"files,omitempty"`
	// Common holds the connections of each point, if pilots have chosen them.
	Common []engine.Common `json:"pilots,omitempty"`
	// LeftOut holds why the points with these indexes have no more runs, and no results.
	LeftOut map[int]string `json:"left_out,omitempty"`
	// Stalls holds, by the index of a point, its longest stall in rounds that were dropped.
	Stalls map[int]time.Duration `json:"dropped_stall_nanos,omitempty"`
}

// place is the place of a point: the numbers of its system, of its first value, and of its curve
// within the system. There is a curve for each combination of the further settings.
type place struct{ system, first, curve int }

func pointCount(systems []string, varied []Setting) int {
	points := len(systems)
	for _, s := range varied {
		points *= len(s.Values)
	}
	return points
}

// places returns the places of all points. Those of one curve follow each other.
func (j *journal) places() []place {
	all := make([]place, pointCount(j.Systems, j.Varied))
	perCurve, perSystem := len(j.Varied[0].Values), len(all)/len(j.Systems)
	for i := range all {
		all[i] = place{system: i / perSystem, first: i % perCurve, curve: i % perSystem / perCurve}
	}
	return all
}

// values returns the value of each setting at a place.
func (j *journal) values(at place) []string {
	values := []string{j.Varied[0].Values[at.first]}
	rest := at.curve
	for _, s := range j.Varied[1:] {
		values = append(values, s.Values[rest%len(s.Values)])
		rest /= len(s.Values)
	}
	return values
}

// curveName returns the name of the curve on which a point lies.
func (j *journal) curveName(at place) string {
	if len(j.Varied) == 1 {
		return j.Systems[at.system]
	}
	return j.Systems[at.system] + " with " + strings.Join(j.settings(at)[1:], " and ")
}

// settings words each setting with its value at a place.
func (j *journal) settings(at place) (texts []string) {
	for i, value := range j.values(at) {
		texts = append(texts, j.Varied[i].at(value))
	}
	return texts
}

func (j *journal) name(at place) string {
	return j.curveName(at) + " at " + j.Varied[0].at(j.values(at)[0])
}

func (j *journal) turn() time.Duration { return time.Duration(j.TurnMillis * 1e6) }

func (j *journal) setTurn(length time.Duration, why string) {
	j.TurnMillis = float64(length) / 1e6
	j.Why = why
}

// noteStall remembers the stall of a point in a round that is dropped.
func (j *journal) noteStall(index int, stall time.Duration) {
	if j.Stalls == nil {
		j.Stalls = map[int]time.Duration{}
	}
	j.Stalls[index] = max(j.Stalls[index], stall)
}

// active returns the indexes of the points that are not left out.
func (j *journal) active() (indexes []int) {
	for i := range j.Runs {
		if _, out := j.LeftOut[i]; !out {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// activeRuns returns the number of runs of each point that is not left out.
func (j *journal) activeRuns() []int {
	return lists.Map(j.active(), func(i int) int { return j.Runs[i] })
}

// complete returns the number of rounds in which every active point has its run.
func (j *journal) complete() int { return slices.Min(j.activeRuns()) }

// begun returns the number of rounds in which any active point has its run.
func (j *journal) begun() int { return slices.Max(j.activeRuns()) }

// runFolder returns the folder of a point's run, within that of the sweep.
func runFolder(round, point int) string { return fmt.Sprintf("round%02d-point%03d", round+1, point+1) }

func (j *journal) write(dir string) error {
	return rundir.WriteJSON(filepath.Join(dir, journalFile), j)
}

func readJournal(dir string) (*journal, error) {
	path := filepath.Join(dir, journalFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, app.Usage(err)
	}
	j, err := parseJournal(text)
	if err != nil {
		return nil, app.Usagef("%s: %w", path, err)
	}
	return j, nil
}

func parseJournal(text []byte) (*journal, error) {
	var j journal
	if err := json.Unmarshal(text, &j); err != nil {
		return nil, err
	}
	unfit := func(s Setting) bool { return len(s.Values) < 2 || len(s.Values) > MaxPoints }
	switch {
	case j.Schema < 1 || j.Schema > schema:
		return nil, fmt.Errorf("schema %d: this program reads 1 to %d", j.Schema, schema)
	case len(j.Systems) == 0 || len(j.Varied) == 0 || len(j.Varied) > MaxSettings || slices.ContainsFunc(j.Varied, unfit):
		return nil, errors.New("it does not name the systems and the settings of a sweep")
	case len(j.Runs) != pointCount(j.Systems, j.Varied) || len(j.Runs) > MaxPoints:
		return nil, fmt.Errorf("it counts the runs of %d points, which do not match its systems and settings", len(j.Runs))
	case len(j.active()) == 0:
		return nil, errors.New("it leaves out every point")
	case slices.Min(j.Runs) < 0 || j.begun() > min(j.complete()+1, j.Rounds, MaxRounds):
		return nil, errors.New("its numbers of runs do not form rounds")
	}
	_, err := compare.MetricNamed(j.Metric)
	return &j, err
}
