package workloads

import (
	"regexp"
	"slices"

	"slotbench/internal/base/lists"
)

// A family whose name has no placeholder, such as "leaderboard", is one key.

// foreignPlaceholder matches names that stand for many keys in other notations, such as
// user:* and user:{id}. To take these for one key would measure something else than meant.
var foreignPlaceholder = regexp.MustCompile(`(?i)^$|\*|<\w+>|\$\{|:$|::?id$|\{(|n|i|key|\w*id)\}`)

// isOneKey reports whether the family's template names a single key.
func (f *Family) isOneKey() bool {
	parts, err := parseTemplate(f.Key)
	numbered := hasField(parts, idField) || f.Tags != nil || f.Slots != "" || len(f.Ranges) > 0
	return err == nil && !numbered && !foreignPlaceholder.MatchString(f.Key)
}

// hasFixedKeys reports whether every family is one key, so that the number of keys is no choice.
func (s *Spec) hasFixedKeys() bool {
	return len(s.Families) > 0 && !slices.ContainsFunc(s.Families, func(f Family) bool { return !f.isOneKey() })
}

// familyKeys returns the number of keys of each family.
func (s *Spec) familyKeys() []int64 {
	apart := s.keysApart()
	var shares []float64
	left := s.Keys
	for i := range s.Families {
		if apart[i] {
			left--
		} else {
			shares = append(shares, lists.ValueOr(s.Families[i].Share, 1))
		}
	}
	counts := slices.Repeat([]int64{1}, len(s.Families))
	if len(shares) == 0 {
		return counts
	}
	divided := apportion(left, shares)
	for i := range counts {
		if !apart[i] {
			counts[i], divided = divided[0], divided[1:]
		}
	}
	return counts
}

// keysApart reports for each family whether it is one key that stands apart from the
// shares. If the shares themselves give each such family one key, none does: these
// files have always been valid, and must send the same requests in every version.
func (s *Spec) keysApart() []bool {
	apart := lists.Map(s.Families, func(f Family) bool { return f.isOneKey() })
	byShare := apportion(s.Keys, lists.Map(s.Families, func(f Family) float64 { return lists.ValueOr(f.Share, 1) }))
	for i, keys := range byShare {
		if apart[i] && keys != 1 {
			return apart
		}
	}
	return make([]bool, len(s.Families))
}

// leader returns the family in which an operation draws its key, if its first step has
// the family first and its steps have the given ones. A single key cannot lead: the other
// steps would always use the key with its number, 0.
func (w *Workload) leader(first int, steps []int) int {
	for _, n := range steps {
		if w.families[first].apart && n != ownFamily && !w.families[n].apart {
			return n
		}
	}
	return first
}
