package replayprep

import (
	"context"
	"slices"
	"strings"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/slot"
	"slotbench/workloads/replay"
)

func callsFunctions(s *replay.Survey) bool {
	for id := range s.Scripts {
		if strings.HasPrefix(id, replay.FunctionID) {
			return true
		}
	}
	return false
}

// LoadScripts loads the scripts and the given function libraries on every primary. It returns the IDs
// of the called scripts and functions that all of them have afterwards. A node's refusal is no
// error, since the replay then sends what the script has called, and says so.
func LoadScripts(ctx context.Context, target targetstate.Target, s *replay.Survey, libraries []string) map[string]bool {
	lacking := make([][]string, len(target.Topology.Nodes))
	_ = fanout.Each(ctx, target.Topology.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) error {
		if node.Away {
			return nil
		}
		lacking[i] = loadOn(s, libraries, func(words ...string) string {
			reply, _ := target.Cluster.Command(ctx, i, words...)
			return strings.TrimSpace(reply)
		})
		return nil
	})
	loaded := map[string]bool{}
	for id, script := range s.Scripts {
		loaded[id] = script.Called
	}
	for _, id := range slices.Concat(lacking...) {
		delete(loaded, id)
	}
	return loaded
}

// loadOn loads the scripts on one node, and returns those that it still lacks.
func loadOn(s *replay.Survey, libraries []string, do func(words ...string) (reply string)) (lacking []string) {
	for _, source := range libraries {
		do("FUNCTION", "LOAD", source)
	}
	var listed string
	if callsFunctions(s) {
		listed = do("FUNCTION", "LIST")
	}
	for id, script := range s.Scripts {
		var has bool
		switch name, isFunction := strings.CutPrefix(id, replay.FunctionID); {
		case !script.Called:
		case isFunction:
			has = strings.Contains(listed, "\nname\n"+name+"\n")
		case script.Text != "":
			has = do("SCRIPT", "LOAD", script.Text) == id
		default:
			has = do("SCRIPT", "EXISTS", id) == "1"
		}
		if !has {
			lacking = append(lacking, id)
		}
	}
	return lacking
}
