package report

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// trait words a property of a run. It returns "" if the run lacks it.
type trait func(*results.Record) string

// loadTraits describe the load. The line above the headline has those that all systems share.
var loadTraits = []trait{func(rec *results.Record) string { return rec.Name }, keysText, popularityText, clientsAndPipeline, givenRateText}

// systemNames names runs by product and nodes. Runs that this leaves alike get the traits
// in which they differ, as few as possible, then their folders, and in the end a number.
func systemNames(records []*results.Record, paths ...string) []string {
	names := lists.Map(records, productAndNodes)
	for _, describe := range append(namingTraits(records), folderTrait(records, paths)) {
		values := lists.Map(records, describe)
		for _, group := range namesakes(names) {
			differ := slices.ContainsFunc(group, func(i int) bool { return values[i] != values[group[0]] })
			for _, i := range group {
				if differ && values[i] != "" {
					names[i] += ", " + values[i]
				}
			}
		}
	}
	for _, group := range namesakes(names) {
		for _, i := range group {
			names[i] += fmt.Sprintf(", #%d", i+1)
		}
	}
	return names
}

// datedFolder matches the names that loadgen gives to the folders of runs.
var datedFolder = regexp.MustCompile(`^\d{8}-\d{6}`)

// folderTrait returns the names that the user gave to the folders of runs.
func folderTrait(records []*results.Record, paths []string) trait {
	names := map[*results.Record]string{}
	for i, path := range paths {
		if name := filepath.Base(strings.TrimSuffix(path, results.RunFile)); name != "." && !datedFolder.MatchString(name) {
			names[records[i]] = human.Clean(name)
		}
	}
	return func(rec *results.Record) string { return names[rec] }
}

// namesakes returns the indices of equal names, in groups of two or more.
func namesakes(names []string) [][]int {
	byName := map[string][]int{}
	for i, name := range names {
		byName[name] = append(byName[name], i)
	}
	return slices.DeleteFunc(slices.Collect(maps.Values(byName)), func(group []int) bool { return len(group) < 2 })
}

// namingTraits returns what may tell runs apart, the most telling first.
func namingTraits(records []*results.Record) []trait {
	traits := []trait{
		func(rec *results.Record) string { return tables.Labels(rec.Labels) },
		func(rec *results.Record) string { return strings.Join(rec.Config.ServerArgs, ", ") },
		addressText, eventsText, func(rec *results.Record) string { return rec.Name }, keysText, popularityText, givenRateText,
	}
	properties := map[*results.Record]map[string]string{}
	paths := map[string]string{}
	for _, rec := range records {
		load, others := compare.Properties(rec)
		maps.Copy(load, others)
		maps.Copy(paths, load)
		properties[rec] = load
	}
	shortFirst := func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }
	for _, path := range slices.SortedFunc(maps.Keys(paths), shortFirst) {
		traits = append(traits, func(rec *results.Record) string {
			text := strings.TrimPrefix(path[strings.LastIndex(path, ".")+1:], "setting ") + " " + properties[rec][path]
			if properties[rec][path] == "" || len(text) > maxTraitBytes {
				return ""
			}
			return text
		})
	}
	return traits
}

// maxTraitBytes keeps scripts and tables of a workload out of the names.
const maxTraitBytes = 32

func productAndNodes(rec *results.Record) string {
	name := cmp.Or(TargetName(rec.Target), rec.Config.Target)
	if rec.Target.Product == referenceProduct {
		name = "reference"
	}
	if n := rec.NodesAtStart(); n > 1 {
		name += ", " + human.Counted(n, "node")
	}
	return name
}

// isAutomaticName reports whether a side is named after its target or product, and not by the user.
func isAutomaticName(side *compare.Summary) bool {
	return side.Name == productOf(side) || strings.HasPrefix(side.Name+" ", side.Target+" ")
}

// addressText returns the address of an existing server, or the target that started a local one.
func addressText(rec *results.Record) string {
	return strings.TrimPrefix(rec.Config.Target, "redis://")
}

// eventsText names the kinds of a run's events.
func eventsText(rec *results.Record) string {
	return strings.Join(slices.Compact(lists.Map(rec.Events, func(e results.Event) string { return e.Kind })), " + ")
}

func keysText(rec *results.Record) string {
	if keys := *cmp.Or(rec.ReachableKeys, &rec.Config.Keys); keys > 0 && rec.Replay == nil { // a trace has its own keys
		return human.Counted(keys, "key")
	}
	return ""
}

func popularityText(rec *results.Record) string {
	popularity, _ := rec.Config.Workload["popularity"].(map[string]any)
	kind, _ := popularity["kind"].(string)
	if exponent, has := popularity["exponent"]; has {
		return fmt.Sprint(kind, " ", exponent)
	}
	if kind == rec.Name {
		return ""
	}
	return kind
}

func givenRateText(rec *results.Record) string {
	if !hasTargetRate(rec) || assess.RateIsChosen(rec) || len(rec.Phases) > 0 {
		return ""
	}
	return "at " + human.Ops(rec.Config.RatePerSec)
}

// clientsAndPipeline names the load for which the rate of a closed loop holds.
// Other clients or another pipeline get another rate from the same target.
func clientsAndPipeline(rec *results.Record) string {
	switch c := rec.Config; {
	case c.Connections == 0:
		return ""
	case c.Pipeline > 1:
		return fmt.Sprintf("%s, pipeline %d", human.Counted(c.Connections, "client"), c.Pipeline)
	default:
		return human.Counted(c.Connections, "client")
	}
}

// loadText describes the load, as far as all systems got the same.
func (h *headline) loadText() string {
	var shared []string
	for _, describe := range loadTraits {
		if text := h.shared(describe); text != "" {
			shared = append(shared, text)
		}
	}
	text := "Load: " + cmp.Or(strings.Join(shared, ", "), human.None)
	switch c := h.comparison; {
	case c == nil:
		return text
	case len(c.Sides) == 1:
		return clauses(text, human.Counted(c.Sides[0].Runs, "run"))
	default:
		return clauses(text, runsText(c))
	}
}

// shared returns a trait if all systems have the same, or else "".
func (h *headline) shared(describe trait) string {
	text := describe(h.columns[0].first())
	if h.all(func(rec *results.Record) bool { return describe(rec) == text }) {
		return text
	}
	return ""
}
