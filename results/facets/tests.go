package facets

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"slotbench/results"
	"slotbench/results/assess"
)

// The paths that only OfTest has.
const (
	// Commands is the path of the names of a workload's commands, without their arguments.
	Commands = "commands"
	// Binary is the path of the program that the user has named for local servers.
	Binary = "binary"
)

var (
	placePaths = regexp.MustCompile(`^workload\.(commands|preload\.\d+)\.(seed|counters\.\d+)$`)
	// repetitionPaths matches the parts of a load in which the runs of one test may differ: their length,
	// and the workload's defaults, for which the configuration has the real values.
	repetitionPaths = regexp.MustCompile(`^(duration|warm-up|requests|rate from|workload\.(name|run\..*|(commands|preload\.\d+)\.requests))$`)
	commandPaths    = regexp.MustCompile(`^workload\.commands\..*\.command$`)
	// setupPaths lists what a suite may vary besides the load. An address is no test: in CI, it is often new in each run.
	setupPaths = []string{"product", "version", "cores", "nodes", "replicas", "server options", "mode", "total memory", "reads from", "driver", "--resp"}
)

// FollowsPlace reports whether a path only says where a workload's random numbers or counters begin.
// In a line of redis-benchmark, that follows from the test's place among the others.
func FollowsPlace(path string) bool { return placePaths.MatchString(path) }

// InWorkload reports whether a path is that of a value in the workload's YAML.
func InWorkload(path string) bool { return strings.HasPrefix(path, "workload.") }

// OfTest returns the values that can tell the tests of a suite apart, by their paths.
// A rate or connections that loadgen has chosen are results, and not among them.
func OfTest(rec *results.Record) map[string]string {
	values := map[string]string{}
	commands := map[string]bool{}
	for _, f := range Of(rec) {
		isWork := f.Kind == Load && !repetitionPaths.MatchString(f.Path) && !FollowsPlace(f.Path)
		if isWork || slices.Contains(setupPaths, f.Path) {
			values[f.Path] = f.Value
		}
		if commandPaths.MatchString(f.Path) {
			name, _, _ := strings.Cut(f.Value, " ")
			commands[strings.ToUpper(name)] = true
		}
	}
	values[Commands] = strings.Join(slices.Sorted(maps.Keys(commands)), " + ")
	for _, flag := range rec.GivenFlags() {
		if flag.Name == Binary {
			values[Binary] = flag.Value
		}
	}
	if assess.RateIsChosen(rec) {
		delete(values, "rate")
	}
	if !rec.Config.GivenConnections {
		delete(values, "connections")
	}
	if rec.Config.MigrateSlots > 0 && len(rec.Config.Events) == 1 { // that of --migrate, whose time follows from the run's length
		delete(values, "events")
	}
	return values
}
