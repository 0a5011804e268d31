package compare

import (
	"slices"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/results"
)

// launchWarnings returns a warning for each side that loadgen launched in a way
// that differs from another side, although the user did not ask for it.
func (c *Comparison) launchWarnings() (warnings notice.List) {
	for _, side := range c.Sides {
		rec := side.runs[0].Record
		if !rec.Target.Launched {
			continue
		}
		var choices []string
		if oneThread(rec) && c.anySide(func(other *results.Record) bool { return !oneThread(other) }) {
			choices = append(choices, "with one thread, not its default of one for each CPU (--server-arg proactor_threads=N)")
		}
		standalone := func(other *results.Record) bool { return other.Target.Mode == "standalone" }
		if rec.Target.Mode == "cluster" && rec.NodesAtStart() == 1 && c.anySide(standalone) {
			choices = append(choices, "in cluster mode, which costs time and memory, while another system is standalone")
		}
		if len(choices) > 0 {
			warnings.Add(launchDiffers.Newf("loadgen started %s %s", side.Name, strings.Join(choices, ", and ")).About(side.Name))
		}
	}
	return warnings
}

// oneThread reports whether loadgen limited a server to one thread. It does that
// with Dragonfly, unless the user sets the number.
func oneThread(rec *results.Record) bool {
	chosen := slices.ContainsFunc(rec.Config.ServerArgs, func(arg string) bool { return strings.Contains(arg, "proactor_threads") })
	return rec.Target.Launched && rec.Target.Product == "dragonfly" && !chosen
}

// anySide reports whether the first run of any side has a property.
func (c *Comparison) anySide(has func(*results.Record) bool) bool {
	return slices.ContainsFunc(c.Sides, func(s Summary) bool { return has(s.runs[0].Record) })
}
