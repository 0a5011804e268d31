package glob

import (
	"fmt"
	"slices"
)

// Selection holds the values of --match and --exclude. Its zero value selects every name.
type Selection struct{ Match, Exclude []string }

// IsZero reports whether there are no patterns.
func (s *Selection) IsZero() bool { return len(s.Match)+len(s.Exclude) == 0 }

// Selects reports whether a name matches one of Match, if there are any, and none of Exclude.
func (s *Selection) Selects(name []byte) bool {
	matches := func(pattern string) bool { return Match([]byte(pattern), name) }
	return (len(s.Match) == 0 || slices.ContainsFunc(s.Match, matches)) && !slices.ContainsFunc(s.Exclude, matches)
}

// Validate returns an error if a pattern is too long.
func (s *Selection) Validate() error {
	if slices.ContainsFunc(slices.Concat(s.Match, s.Exclude), func(p string) bool { return len(p) > MaxPatternBytes }) {
		return fmt.Errorf("a pattern of --match or --exclude is longer than %d bytes", MaxPatternBytes)
	}
	return nil
}
