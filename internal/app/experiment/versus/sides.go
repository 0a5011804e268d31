package versus

import (
	"slices"

	"slotbench/internal/app/experiment/client"
	"slotbench/internal/app/experiment/run"
	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/results/compare"
)

// Side is one side of a comparison: the options of its runs, and its name.
type Side struct {
	Name    string
	Options run.Options
}

// Align changes the sides so that they can be compared: all of them migrate or
// none, and in turns each has the same CPUs. It then gives them distinct names,
// the first ones those that the user has chosen.
func Align(all []*Side, inTurns bool, names []string) error {
	dropDefaultMigration(all, inTurns)
	equalThreads(all)
	if inTurns {
		separateCPUs(all, host.Actual())
	}
	named := NumberSameNames(lists.Map(all, func(c *Side) compare.Side { return compare.Side{Name: c.Name} }))
	if err := RenameSides(named, names); err != nil {
		return err
	}
	for i, c := range all {
		c.Name = named[i].Name
	}
	return nil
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
	drop = drop || slices.ContainsFunc(all, func(c *Side) bool { return c.Options.System.Attached() || c.Options.System.Nodes == 1 })
	if given || !drop {
		return
	}
	for _, c := range all {
		c.Options.Migrate = new(int)
	}
}

// equalThreads gives all systems the same default number of threads, also if only
// some of them are on other machines.
func equalThreads(all []*Side) {
	beside := slices.ContainsFunc(all, func(c *Side) bool { return !client.Remote(c.Options.System.Hosts()) })
	for _, c := range all {
		c.Options.Client.Beside = beside
	}
}
