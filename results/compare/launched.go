package compare

import (
	"slices"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/internal/redis/product"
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
		if threads := chosenThreads(rec); threads != "" && c.anySide(func(other *results.Record) bool { return chosenThreads(other) == "" }) {
			choices = append(choices, threads+" per node (--cores N or --server-arg proactor_threads=N changes that)")
		}
		standalone := func(other *results.Record) bool { return other.Target.Mode == "standalone" && !choseMode(other) }
		if rec.Target.Mode == "cluster" && rec.NodesAtStart() == 1 && !choseMode(rec) && c.anySide(standalone) {
			choices = append(choices, "in cluster mode, which costs time and memory, while another system is standalone")
		}
		if len(choices) > 0 {
			warnings.Add(launchDiffers.Newf("loadgen started %s %s", side.title(), strings.Join(choices, ", and ")).About(side.Name))
		}
	}
	return warnings
}

// choseMode reports whether the user has turned cluster mode on or off.
func choseMode(rec *results.Record) bool {
	return slices.ContainsFunc(rec.Config.ServerArgs, func(arg string) bool { return strings.Contains(strings.ToLower(arg), "cluster-enabled") })
}

// chosenThreads returns words such as "with 4 threads" if loadgen chose a server's threads, or "".
// It does that with Dragonfly, unless the user sets the number or --cores.
func chosenThreads(rec *results.Record) string {
	given := slices.ContainsFunc(rec.Config.ServerArgs, func(arg string) bool { return strings.Contains(arg, product.ThreadsSetting) })
	if given || rec.Config.Cores > 0 || !rec.Target.Launched || !product.Named(rec.Target.Product).KeysByThread {
		return ""
	}
	threads := product.ThreadsIn(rec.Target.Settings)
	if threads == nil {
		threads = product.Threads{1} // as in all releases that did not record them
	}
	return strings.TrimSpace(threads.Suffix())
}

// anySide reports whether the first run of any side has a property.
func (c *Comparison) anySide(has func(*results.Record) bool) bool {
	return slices.ContainsFunc(c.Sides, func(s Summary) bool { return has(s.runs[0].Record) })
}
