package facets

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/results/assess"
)

// The paths that only OfTest has.
const (
	// Commands is the path of the names of a workload's commands, without their arguments.
	Commands = "commands"
	// Binary is the path of the program that the user has named for local servers.
	Binary = "binary"
	// ServerFiles is the path of the server options that only name a file or a folder.
	ServerFiles = "server files"
)

var (
	placePaths = regexp.MustCompile(`^workload\.(commands|preload\.\d+)\.(seed|counters\.\d+)$`)
	// repetitionPaths matches the parts of a load in which the runs of one test may differ: their length,
	// and the workload's defaults, for which the configuration has the real values.
	repetitionPaths = regexp.MustCompile(`^(duration|warm-up|requests|rate from|workload\.(name|run\..*|(commands|preload\.\d+)\.requests))$`)
	commandPaths    = regexp.MustCompile(`^workload\.commands\..*\.command$`)
	// setupPaths lists what a suite may vary besides the load. An address is no test: in CI, it is often new in each run.
	setupPaths = []string{"product", "version", "cores", "nodes", "replicas", "mode", "total memory", "reads from", "driver", "--resp"}
	// incidentalSettings lists the recorded settings that tell only how the server was reached.
	incidentalSettings = []string{"tls-port", "CONFIG GET"}

	keyPaths    = regexp.MustCompile(`^workload\..*\.key$`)
	fileOption  = regexp.MustCompile(`(?i)^[\w-]*(dir|dirname|file|filename|unixsocket)[ =]`)
	keyTemplate = regexp.MustCompile(`\S*(\{key\}|__key__|__rand_int__)\S*`)
	digits      = regexp.MustCompile(`\d+`)
)

// IsName reports whether a path of OfTest only names keys or files. A script may choose new names for each run.
func IsName(path string) bool { return path == ServerFiles || keyPaths.MatchString(path) }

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
			values[f.Path], values[f.Path+".key"] = splitKeys(f.Value)
		}
	}
	maps.Copy(values, serverSettings(rec))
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

// splitKeys returns a command with a * for each number in its key templates, and those templates.
func splitKeys(command string) (general, keys string) {
	general = keyTemplate.ReplaceAllStringFunc(command, func(key string) string { return digits.ReplaceAllString(key, "*") })
	return general, strings.Join(keyTemplate.FindAllString(command, -1), " ")
}

// serverSettings returns how the user has configured the servers, by path.
func serverSettings(rec *results.Record) map[string]string {
	options := rec.Config.ServerArgs
	values := map[string]string{
		"server options": strings.Join(slices.DeleteFunc(slices.Clone(options), fileOption.MatchString), ", "),
		ServerFiles:      strings.Join(lists.Where(options, fileOption.MatchString), ", "),
	}
	if rec.Target.Launched { // loadgen has chosen the other settings
		return values
	}
	for name, value := range rec.Target.Settings {
		if !slices.Contains(incidentalSettings, name) {
			values[SettingPrefix+name] = value
		}
	}
	return values
}
