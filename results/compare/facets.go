package compare

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"slotbench/results"
	"slotbench/results/facets"
)

// Properties returns how a run was set up, by the names that a comparison gives its
// differences. load holds what decides the work that the target had to do. others
// describes the target, the load generator and its machine.
func Properties(rec *results.Record) (load, others map[string]string) {
	return facets.Properties(rec)
}

// facetValues holds, for each side, the distinct values of a property in sorted
// order.
type facetValues struct {
	kind   facets.Kind
	values [][]string // by side
}

// collectFacets collects the facets of all sides.
func collectFacets(sides []Summary) map[string]*facetValues {
	all := map[string]*facetValues{}
	for i, side := range sides {
		for _, run := range side.runs {
			for _, f := range facets.Of(run.Record) {
				s := all[f.Path]
				if s == nil {
					s = &facetValues{kind: f.Kind, values: make([][]string, len(sides))}
					all[f.Path] = s
				}
				if at, found := slices.BinarySearch(s.values[i], f.Value); !found {
					s.values[i] = slices.Insert(s.values[i], at, f.Value)
				}
			}
		}
	}
	if model := all["CPU model"]; model != nil && slices.Contains(slices.Concat(model.values...), "") {
		delete(all, "CPU model") // an unknown model is no difference
	}
	return all
}

// rank returns the position of a facet in the list of differences. Facts that
// identify the sides come first, then the work, the client and the machine, and
// last the target's many settings. Settings that one side lacks come at the
// very end.
func (s *facetValues) rank(path string) int {
	switch {
	case !strings.HasPrefix(path, facets.SettingPrefix):
		return [...]int{facets.Target: 0, facets.Priority: 0, facets.Load: 1, facets.Client: 2, facets.Machine: 3}[s.kind]
	case slices.ContainsFunc(s.values, func(values []string) bool { return len(values) == 0 }):
		return 5
	}
	return 4
}

// differs reports whether the facet differs between the sides.
func (s *facetValues) differs() bool {
	return slices.ContainsFunc(s.values[1:], func(values []string) bool { return !slices.Equal(values, s.values[0]) })
}

// maxFacetText is the largest number of characters shown of a value.
const maxFacetText = 40

func (s *facetValues) text(side int) string {
	values := make([]string, len(s.values[side]))
	for i, v := range s.values[side] {
		if runes := []rune(v); len(runes) > maxFacetText {
			v = string(runes[:maxFacetText]) + "…"
		}
		values[i] = cmp.Or(v, NoValue)
	}
	if len(values) > 3 {
		values = append(values[:3], "…")
	}
	return cmp.Or(strings.Join(values, " or "), NoValue)
}

// Key returns a string that is the same for all runs with the same configuration
// and target, regardless of their seeds and machines.
func Key(rec *results.Record) string {
	var parts []string
	for _, f := range facets.Of(rec) {
		if f.Kind != facets.Machine && f.Kind != facets.Priority && f.Path != facets.PeakConnections {
			parts = append(parts, strconv.Quote(f.Path)+"="+strconv.Quote(f.Value))
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, "\n")
}
