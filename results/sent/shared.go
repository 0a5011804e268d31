package sent

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// Trait words a property of a run. It returns "" if the record does not tell, or if the
// property has a default that goes without saying.
type Trait func(*results.Record) string

// Shared lists the traits that all runs have in common. For one run, these are all that it has.
func Shared(traits []Trait, runs ...*results.Record) string {
	var texts []string
	for _, describe := range traits {
		if all := slices.Compact(lists.Map(runs, describe)); len(all) == 1 && all[0] != "" {
			texts = append(texts, all[0])
		}
	}
	return strings.Join(texts, ", ")
}

// Differing returns the traits in which some runs differ.
func Differing(traits []Trait, runs ...*results.Record) []Trait {
	return lists.Where(traits, func(describe Trait) bool {
		return len(slices.Compact(lists.Map(runs, describe))) > 1
	})
}
