package versus

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/facets"
	"slotbench/results/sent"
)

// labels words the value of a facet for each of the parts into which it has divided some runs.
func labels(path string, parts [][]member) []string {
	if !inPreload(path) && (facets.InWorkload(path) || path == "connections") {
		for _, trait := range sent.NamingTraits(sent.Workload | sent.Clients) {
			if texts := distinctTexts(trait, parts); texts != nil {
				return texts
			}
		}
	}
	return lists.Map(parts, func(part []member) string {
		value := shell.WithoutSecret(part[0].values[path])
		switch {
		case path == namePath:
			return assess.TestName(value)
		case inPreload(path): // such tests get numbers, as the second LPUSH of redis-benchmark does
			return ""
		case path == facets.Binary && value == "":
			return "default binary"
		case isSetting(path):
			return strings.TrimPrefix(path, facets.SettingPrefix) + " " + cmp.Or(value, compare.NoValue)
		case facets.IsName(path):
			return value
		case path == facets.Commands || path == "server options" || path == "product" || strings.HasSuffix(path, ".command"):
			return value
		}
		return strings.TrimPrefix(path, "workload.") + " " + cmp.Or(value, compare.NoValue)
	})
}

// distinctTexts returns a trait of each part, or nil unless each part has one text of its own.
func distinctTexts(trait sent.Trait, parts [][]member) (texts []string) {
	for _, part := range parts {
		text := trait(part[0].Record)
		if slices.Contains(texts, text) || slices.ContainsFunc(part, func(m member) bool { return trait(m.Record) != text }) {
			return nil
		}
		texts = append(texts, text)
	}
	return texts
}

// joinLabels returns the name of a test. If all labels are empty, it is that of a run's workload.
func joinLabels(labels []string, rec *results.Record) string {
	labels = lists.Where(labels, func(label string) bool { return label != "" })
	return cmp.Or(strings.Join(labels, ", "), assess.TestName(rec.Name))
}

// numberSameTests is NumberSameNames for tests.
func numberSameTests(tests []compare.Test) []compare.Test {
	seen := namesakes{}
	for i := range tests {
		tests[i].Name = seen.numbered(tests[i].Name)
	}
	return tests
}
