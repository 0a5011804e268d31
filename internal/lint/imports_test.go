package lint

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// testKit is the package that owns the flag -rewrite.
const testKit = "internal/testkit"

// libraries are the trees in internal below the applications. Each may import only those
// after it. The test kit needs base, and the fixtures of the others need the kit.
var libraries = []string{"internal/keys", "internal/load", "internal/redis", "internal/text", "internal/base"}

// anyFlagLibrary stands for each of flagLibraries in the import graph.
const anyFlagLibrary = "a flag library"

var flagLibraries = []string{"flag", "github.com/spf13/pflag", "github.com/spf13/cobra"}

// arrow is an edge in the module's import graph. Both paths omit the module
// prefix.
type arrow struct{ from, to string }

// forbidden returns the reason why an import is forbidden, or "".
//
// A program in cmd may import anything except the packages of another program.
// Packages in scripts may import anything. The trees workloads, targets, results
// and server must not import each other. Their shared code lives in internal,
// which imports nothing from the other trees, except for the applications in
// internal/app. Within server, only server/node connects the parts.
func forbidden(a arrow) string {
	from, to := topDir(a.from), topDir(a.to)
	switch {
	case from == "scripts":
		return ""
	case from == "cmd" && strings.Count(a.from, "/") > 1:
		return "cmd holds flags and printing, and has no subpackages"
	case a.to == goRedis:
		if slices.Contains(goRedisUsers, a.from) {
			return ""
		}
		return "use internal/redis/redisclient: every package that reaches go-redis's types compiles slowly"
	case a.to == anyFlagLibrary:
		if from == "cmd" || from == "docs" || within(a.from, "internal/text") || a.from == "internal/app/connflags" || a.from == testKit {
			return ""
		}
		return "only cmd, scripts, docs, internal/text, connflags and the test kit know flags; take a plain struct"
	case from == "cmd":
		if to == "cmd" && program(a.from) != program(a.to) {
			return "a program must not import another program's packages"
		}
		return ""
	case to == "cmd" || to == "scripts":
		return "library code must not import cmd or scripts"
	case isApplication(a.from):
		return forbiddenInApplication(a)
	case isApplication(a.to):
		return "only programs and experiments may import " + a.to
	case from == "internal" && to != "internal":
		return "packages in internal may import only from internal"
	case from == "internal":
		return forbiddenInLibrary(a)
	case to != "internal" && from != to:
		return from + " and " + to + " share code only through internal"
	case from == "server":
		return forbiddenInServer(a)
	case a.from == "results" && a.to != "internal" && strings.HasPrefix(a.to, "results/"):
		return "results must not import its own subpackages"
	}
	return ""
}

// forbiddenInApplication returns the reason why an import by an application is forbidden, or "".
func forbiddenInApplication(a arrow) string {
	switch {
	case topDir(a.to) == "server" || topDir(a.to) == "docs":
		return "runs and experiments reach a server only through targets"
	case within(a.to, "internal/app/experiment") && !within(a.from, "internal/app/experiment"):
		return "experiments are made of the other applications, which do not know them"
	case within(a.from, "internal/app/engine") && within(a.to, "internal/app/run"):
		return "the engine gets a plan, and does not know the options from which package run made it"
	}
	return ""
}

// forbiddenInLibrary returns the reason why an import among the libraries is forbidden, or "".
func forbiddenInLibrary(a arrow) string {
	rank := func(path string) int {
		if path == testKit {
			return len(libraries) - 1
		}
		return slices.IndexFunc(libraries, func(tree string) bool { return within(path, tree) })
	}
	switch from, to := rank(a.from), rank(a.to); {
	case from < 0 || to < 0:
		return fmt.Sprintf("a package in internal belongs in internal/app or in one of %v", libraries)
	case to < from:
		return fmt.Sprintf("each of %v may import only those after it", libraries)
	}
	return ""
}

// forbiddenInServer returns the reason why an import by a part of the server is
// forbidden, or "". The parts that make decisions import no part that carries them
// out. Only server/node may import all parts.
func forbiddenInServer(a arrow) string {
	if topDir(a.to) == "internal" || within(a.from, "server/node") {
		return ""
	}
	// The parts are named without the folders "server" and "internal".
	may := map[string][]string{
		"server": {"command", "store", "topology", "script", "configfile", "journal"},
		"command": {"store", "topology", "script", "value",
			"command/datatypes", "command/handler"},
		"command/datatypes": {"command/handler", "store", "value"},
		"command/handler":   {"store", "value"},
		"bus":               nil,
		"configfile":        nil,
		"script":            nil,
		"store":             nil,
		"topology":          nil,
		"dflycluster":       {"topology", "store"},
		"gossip":            {"topology"},
		"gossip/plane":      {"bus", "gossip", "topology", "store"},
		"ancestry":          nil,
		"raft":              {"ancestry"},
		"raft/plane":        {"ancestry", "bus", "raft", "topology", "store"},
		"sim":               {"ancestry", "gossip", "raft", "topology"},
		"migrate":           {"command", "store"},
		"migrate/ranges":    {"command", "store", "topology", "value"},
		"replication":       {"ancestry", "command", "journal"},
		"value":             {"store"},
		"persist":           {"ancestry", "command", "store", "value", "journal"},
	}
	part := func(path string) string {
		return strings.TrimPrefix(strings.TrimPrefix(path, "server/"), "internal/")
	}
	targets, known := may[part(a.from)]
	if !known {
		return a.from + " is not in the list of the server's parts"
	}
	if slices.Contains(targets, part(a.to)) {
		return ""
	}
	return fmt.Sprintf("%s may import %v and internal", a.from, targets)
}

// isApplication reports whether a package lies above workloads, targets and
// results: it may import them, and they never import it.
func isApplication(path string) bool { return within(path, "internal/app") }

// within reports whether a package is the root of a tree, or lies below it.
func within(path, tree string) bool { return path == tree || strings.HasPrefix(path, tree+"/") }

// program returns the name of the program in cmd that contains the package.
func program(path string) string {
	parts := strings.SplitN(path, "/", 3)
	return parts[1]
}

// topDir returns the first element of a package's path.
func topDir(path string) string {
	first, _, _ := strings.Cut(path, "/")
	return first
}

func TestImportArrows(t *testing.T) {
	enterModule(t)
	for path, imports := range listPackages(t) {
		for _, to := range imports {
			if why := forbidden(arrow{path, to}); why != "" {
				t.Errorf("%s imports %s: %s", path, to, why)
			}
		}
	}
}

// TestForbiddenArrows checks that forbidden rejects imports that break the rules.
func TestForbiddenArrows(t *testing.T) {
	for _, a := range []arrow{
		{"internal/redis/slot", "server/internal/store"},
		{"workloads", "targets"},
		{"targets/reference", "server/node"},
		{"results", "workloads"},
		{"server/internal/topology", "server/internal/store"},
		{"server/internal/store", "server/internal/command"},
		{"server", "server/node"},
		{"server/internal/command/datatypes", "server/internal/command"},
		{"server/internal/command", "cmd/server"},
		{"cmd/analyze", "cmd/loadgen"},
		{"cmd/loadgen/engine", "results"},
		{"internal/app/experiment", anyFlagLibrary},
		{"targets/nodes", goRedis},
		{"targets/wire", "internal/app/engine"},
		{"internal/load/request", "internal/app/engine/consistency"},
		{"internal/app/engine", "internal/app/experiment"},
		{"internal/app/engine", "server/node"},
		{"internal/app/engine/events", "internal/app/run/system"},
		{"internal/app/run", "internal/app/experiment/sweep"},
		{"internal/keys/keyset", "internal/app/analyze/report"},
		{"internal/load/traffic", "internal/keys/keyset"},
		{"internal/redis/inspect", "internal/load/tap"},
		{"internal/text/cli", "internal/redis/endpoint"},
		{"internal/base/host", "internal/text/human"},
		{"internal/testkit", "internal/redis/peer"},
		{"internal/keys/keyset", "internal/other"},
		{"server/internal/raft/plane", "server/internal/gossip/plane"},
	} {
		if forbidden(a) == "" {
			t.Errorf("import from %s to %s was allowed; want it forbidden", a.from, a.to)
		}
	}
}
