package human

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// MaxTypos is the maximum edit distance between a typed name and a suggestion.
const MaxTypos = 2

// ClosestName returns the name with the smallest edit distance from text, or ""
// if none is within MaxTypos. In a tie, it prefers names with the same first
// letter as text, since people rarely mistype that letter, and then the first
// name in alphabetical order.
func ClosestName(text string, names []string) string {
	const longest = 64
	if len(text) > longest {
		return ""
	}
	best, distance := "", 2*MaxTypos+2
	for _, name := range names {
		d := 2 * editDistance(text, name)
		if text == "" || name == "" || name[0] != text[0] {
			d++
		}
		if d < distance || d == distance && best != "" && name < best {
			best, distance = name, d
		}
	}
	return best
}

// editDistance returns the Levenshtein distance: the number of insertions,
// deletions and replacements.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replaced := diagonal
			if a[i] != b[j] {
				replaced++
			}
			diagonal = row[j+1]
			row[j+1] = min(replaced, row[j]+1, diagonal+1)
		}
	}
	return row[len(b)]
}

// ownWords holds flags that mean something of their own, and so are never a mistyped
// other flag.
var ownWords = []string{"slo", "gate", "out", "output"}

// shortName is the length up to which MaxTypos changes turn a name into another word.
const shortName = 4

// isSlip reports whether two names differ in one letter, or only in the order of their letters.
func isSlip(a, b string) bool {
	sorted := func(name string) []byte { return slices.Sorted(slices.Values([]byte(name))) }
	return editDistance(a, b) <= 1 || slices.Equal(sorted(a), sorted(b))
}

// SuggestFlag rewrites an unknown-flag error to suggest the most similar flag in
// the set. It returns other errors unchanged.
func SuggestFlag(flags *pflag.FlagSet, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return err
	}
	typed, name := "--"+unknown.GetSpecifiedName(), unknown.GetSpecifiedName()
	if letters := unknown.GetSpecifiedShortnames(); letters != "" { // a long flag with one dash, such as -duration
		name, _, _ = strings.Cut(letters, "=")
		typed = "-" + name
	}
	var names []string
	flags.VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden {
			names = append(names, flag.Name)
		}
	})
	meant := ClosestName(name, names)
	isTypo := meant == name || !slices.Contains(ownWords, name) && (len(name) > shortName || isSlip(name, meant))
	if meant == "" || len(name) < 2 || !isTypo {
		return err
	}
	return fmt.Errorf("unknown flag %s: did you mean --%s?", typed, meant)
}

// SuggestCommand returns ": did you mean …?" with the given names, or "" if
// there are none.
func SuggestCommand(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return ": did you mean " + strings.Join(names, " or ") + "?"
}
