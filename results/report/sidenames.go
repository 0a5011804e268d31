package report

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/lists"
	"slotbench/results/compare"
)

// productNames holds the products' names in the makers' spelling.
var productNames = map[string]string{"redis": "Redis", "valkey": "Valkey", "dragonfly": "Dragonfly"}

// productName returns a product with its version.
func productName(product, version string) string {
	return strings.TrimSpace(cmp.Or(productNames[product], product) + " " + version)
}

// byProduct returns the comparison with sides that are named by product and
// version, such as "Redis 7.0.15". It does so only if the user did not name the
// sides and these names differ. Formats for scripts keep the names of the
// targets.
func byProduct(c *compare.Comparison) *compare.Comparison {
	var old, names []string
	for _, s := range c.Sides {
		product, _, _ := strings.Cut(s.Product, " (")
		product, version, _ := strings.Cut(product, " ")
		name := productName(product, version)
		if s.Name != s.Target || name == "" || slices.Contains(names, name) {
			return c
		}
		old, names = append(old, regexp.QuoteMeta(s.Name)), append(names, name)
	}
	word := regexp.MustCompile(`(^|[\s"(])(` + strings.Join(old, "|") + `)($|[\s",:;)])`)
	rename := func(text string) string {
		return word.ReplaceAllStringFunc(text, func(found string) string {
			parts := word.FindStringSubmatch(found)
			side := slices.IndexFunc(c.Sides, func(s compare.Summary) bool { return s.Name == parts[2] })
			return parts[1] + names[side] + parts[3]
		})
	}
	named := *c
	named.Sides = slices.Clone(c.Sides)
	for i := range named.Sides {
		_, nodes, _ := strings.Cut(c.Sides[i].Product, " (")
		named.Sides[i].Name, named.Sides[i].Product = names[i], strings.TrimSuffix(nodes, ")")
	}
	pairs := func(all []compare.Pair) []compare.Pair {
		all = slices.Clone(all)
		for i := range all {
			p := &all[i]
			p.Base, p.Other, p.Claim, p.Changes = rename(p.Base), rename(p.Other), rename(p.Claim), slices.Clone(p.Changes)
			for j := range p.Changes {
				p.Changes[j].Note = rename(p.Changes[j].Note)
			}
		}
		return all
	}
	named.Against, named.Among = pairs(c.Against), pairs(c.Among)
	named.Gates, named.Warnings = slices.Clone(c.Gates), lists.Map(c.Warnings, rename)
	for i := range named.Gates {
		named.Gates[i].Side, named.Gates[i].Why = rename(named.Gates[i].Side), rename(named.Gates[i].Why)
	}
	return &named
}
