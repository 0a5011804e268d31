package versus

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"slotbench/internal/app"
	"slotbench/results"
	"slotbench/results/compare"
)

// nameSides gives each side a name. It tries the products, then the targets,
// then the names of the runs, and uses the first choice that gives every side a
// distinct name. Failing that, it uses letters.
func nameSides(sides []compare.Side) {
	for _, name := range []func(*results.Record) string{
		func(r *results.Record) string { return r.Target.Product + " " + r.Target.Version },
		func(r *results.Record) string { return r.Config.Target },
		func(r *results.Record) string { return r.Name },
	} {
		seen := map[string]bool{}
		for i := range sides {
			sides[i].Name = name(sides[i].Runs[0].Record)
			seen[sides[i].Name] = true
		}
		if len(seen) == len(sides) && !seen[""] {
			return
		}
	}
	for i := range sides {
		sides[i].Name = sideLetter(i)
	}
}

// sideLetter returns the letter of side i, from A to Z. Further sides get
// numbers.
func sideLetter(i int) string {
	if i < 26 {
		return string(rune('A' + i))
	}
	return fmt.Sprint(i + 1)
}

// NumberSameNames adds a number to the name of a side, if an earlier side has
// the same name.
func NumberSameNames(sides []compare.Side) []compare.Side {
	seen := namesakes{}
	for i := range sides {
		sides[i].Name = seen.numbered(sides[i].Name)
	}
	return sides
}

// namesakes counts how often each name was used.
type namesakes map[string]int

// numbered returns a name, with a number from its second use on.
func (seen namesakes) numbered(name string) string {
	seen[name]++
	if n := seen[name]; n > 1 {
		return fmt.Sprintf("%s (%d)", name, n)
	}
	return name
}

// maxSideName is the largest number of characters in the name of a side. Tables
// show the name as the heading of a column.
const maxSideName = 40

// RenameSides renames the first len(wanted) sides, in order.
func RenameSides(sides []compare.Side, wanted []string) error {
	if len(wanted) > len(sides) {
		return app.Usagef("--name %q is name %d, but there are only %d systems", wanted[len(sides)], len(sides)+1, len(sides))
	}
	for i, name := range wanted {
		name = strings.TrimSpace(name)
		switch {
		case name == "":
			return app.Usagef("--name %q: a name cannot be empty", wanted[i])
		case utf8.RuneCountInString(name) > maxSideName:
			return app.Usagef("--name %q: longer than %d characters", name, maxSideName)
		case !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }):
			return app.Usagef("--name %q: it has characters that cannot be printed", name)
		}
		sides[i].Name = name
	}
	seen := map[string]bool{}
	for _, side := range sides {
		if seen[side.Name] && len(wanted) > 0 {
			return app.Usagef("--name: two systems would be called %q", side.Name)
		}
		seen[side.Name] = true
	}
	return nil
}
