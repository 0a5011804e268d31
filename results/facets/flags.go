package facets

import (
	"slices"
	"strconv"

	"slotbench/internal/base/typed"
	"slotbench/results"
)

// flagFacets lists the options that a record has only among its given flags, each with its default,
// its Kind and its Division. One that changes the requests is Load, Series.
var flagFacets = []Facet{
	{"--amplify", "1", Load, Series},
	{"--limit", "0", Load, Series},
	{"--fill", "false", Load, Series},
	{"--resp", "2", Client, Nothing},
	{"--spin", "auto", Client, Nothing},
	{"--agents", "1", Client, Nothing},
	{"--pause-probes", "auto", Client, Nothing},
	{"--control", "auto", Target, Nothing},
}

// ofFlags returns flagFacets with the values of a run.
func ofFlags(rec *results.Record) []Facet {
	all := slices.Clone(flagFacets)
	for _, flag := range rec.GivenFlags() {
		i := slices.IndexFunc(all, func(f Facet) bool { return f.Path == "--"+flag.Name })
		if i < 0 {
			continue
		}
		all[i].Value = flag.Value
		if n, ok := typed.Number(flag.Value); ok { // 1k is 1000
			all[i].Value = strconv.FormatFloat(n, 'f', -1, 64)
		}
	}
	return all
}
