package assess

import (
	"fmt"
	"strings"

	"slotbench/results"
)

// MethodsDiffer says why the metric of two runs does not compare because loadgen has measured
// them in different ways, or returns "".
func (m *Metric) MethodsDiffer(a, b *results.Record) string {
	if x, y := mover(a), mover(b); m.ofMover && x != "" && y != "" && a.Methods.Differ(b.Methods, results.MethodMover) {
		return fmt.Sprintf("different versions of loadgen's migration code (%s and %s)", x, y)
	}
	for _, method := range m.methods(migrated(a) && migrated(b)) {
		if why := a.Methods.WhyDiffer(b.Methods, method); why != "" {
			return why
		}
	}
	switch {
	case m.follows == "migration" && measuredBytes(a) != measuredBytes(b):
		return "loadgen measured the moved bytes of one run, and has only the target's own count for the other"
	case strings.HasPrefix(m.Name, "memory"):
		return keyLengthsDiffer(a, b)
	case m.skew != "" && a.Config.KeyShift() != b.Config.KeyShift():
		return fmt.Sprintf("key prefixes that put the keys into different slots (%q and %q)", a.Config.KeyPrefix, b.Config.KeyPrefix)
	}
	return ""
}

// methods returns the methods on which the metric rests, besides the mover.
func (m *Metric) methods(withMigration bool) []results.Method {
	switch {
	case m.skew != "":
		return []results.Method{m.skew}
	case !withMigration:
		return nil
	case m.during:
		return []results.Method{results.MethodMoveStart, results.MethodRedirects, results.MethodDuring}
	case m.outside, m.redirects:
		return []results.Method{results.MethodRedirects}
	case m.follows == "migration":
		return []results.Method{results.MethodBytes}
	}
	return nil
}
