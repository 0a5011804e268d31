package versus

import (
	"slices"

	"slotbench/internal/app/run"
	"slotbench/internal/app/run/client"
	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
)

// Side is one side of a comparison: the options of its runs, and its name.
type Side struct {
	Name    string
	Options run.Options
}

// Align changes the sides so that they can be compared: all of them migrate or
// none, and in turns each has the same CPUs.
func Align(all []*Side, inTurns bool) {
	dropDefaultMigration(all, inTurns)
	EqualThreads(all)
	if inTurns {
		separateCPUs(all, host.Actual())
	}
}

// EqualPriority keeps the servers of all sides at their usual priority, unless every
// side would lower it. Other work on the machine would otherwise delay only some
// sides. setups holds the prepared run of each side.
func EqualPriority(all []*Side, setups []*run.Setup) {
	if !slices.ContainsFunc(setups, func(s *run.Setup) bool { return !s.Yields() }) {
		return
	}
	for _, c := range all {
		c.Options.System.SamePriority = true
	}
}

// dropDefaultMigration turns the default migration off for all sides if drop is
// true or if any side can't migrate. A side can't migrate if it is attached or
// has only one node. If the user has set a migration, dropDefaultMigration
// changes nothing.
func dropDefaultMigration(all []*Side, drop bool) {
	given := slices.ContainsFunc(all, func(c *Side) bool { return c.Options.Migrate != nil })
	drop = drop || slices.ContainsFunc(all, func(c *Side) bool { return c.Options.System.Attached() || c.Options.System.NodeCount() == 1 })
	if given || !drop {
		return
	}
	for _, c := range all {
		c.Options.Migrate = new(int)
	}
}

// EqualThreads gives the loads of all systems the same default number of threads, also if only
// some of them are on other machines, or if they have different --cores.
func EqualThreads(all []*Side) {
	cores := lists.Map(all, func(c *Side) int { return c.Options.System.Cores })
	beside := slices.ContainsFunc(all, func(c *Side) bool { return !client.Remote(c.Options.System.Hosts()) })
	for _, c := range all {
		c.Options.Client.Beside = beside
		c.Options.System.OtherCores = cores
	}
}
