package diagnosis

import (
	"maps"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// account returns the account of a tally of the node.
func (n *node) account(t *tally) *results.TimeAccount {
	seconds := func(d time.Duration) *float64 { return new(d.Seconds()) }
	a := &results.TimeAccount{
		Seconds: (t.time(elapsed) + t.time(resetTime)).Seconds(),
		Changes: map[string]int64{"blocked_clients": t.blocked, "monitor_clients": t.monitors},
		Errors:  map[string]int64{},
	}
	for c, row := range counters {
		a.Changes[row.change] = t.grown[c] / int64(max(1, row.unit))
	}
	maps.DeleteFunc(a.Changes, func(name string, count int64) bool { return name == "" || count == 0 })
	for _, u := range t.errors {
		a.Errors[u.name] = u.calls
	}
	if n.has(processCPU) {
		a.BusySeconds = seconds(t.time(busyTime) + t.time(resetCPU))
	}
	if n.total.grown[commandTime] == 0 { // it would at least have counted INFO
		return a
	}
	for _, u := range t.commands {
		a.Commands = append(a.Commands, results.CommandTime{Command: u.name, Calls: u.calls, Seconds: u.took.Seconds()})
	}
	if t.grown[resets] > 0 { // it has erased the time of some commands
		return a
	}
	a.CommandSeconds = seconds(t.time(commandTime))
	a.NestedSeconds = (lists.SumOf(t.commands, func(u use) time.Duration { return u.took }) - t.time(commandTime)).Seconds()
	if n.splits() {
		outside, notRunning := t.rest()
		a.OutsideSeconds = seconds(outside)
		a.NotRunningSeconds = seconds(notRunning)
	}
	return a
}

// LargeItems names the work that takes a large part of an account.
func LargeItems(a results.TimeAccount) (items []string) {
	add := func(seconds float64, what string) {
		if seconds > 0 && seconds >= largeShare*a.Seconds {
			items = append(items, human.Seconds(seconds)+" "+what)
		}
	}
	for _, c := range a.Commands {
		add(c.Seconds, "in "+c.Command)
	}
	if len(items) == 0 && a.CommandSeconds != nil {
		add(*a.CommandSeconds, "in commands")
	}
	if a.OutsideSeconds != nil {
		add(*a.OutsideSeconds, "busy outside commands")
	}
	add(float64(a.Changes[counters[defragTime].change])/1e3, "defragmenting (with breaks)")
	return items
}

// account returns the stall's own account, or nil if the readings are too coarse for it.
func (s *stall) account() *results.TimeAccount {
	if s.Length() < notableStall || !s.isCounted() {
		return nil
	}
	t := *s.around
	t.commands = nil
	var inCommands time.Duration
	for _, u := range addUses(nil, s.commands...) {
		if took := min(u.took, s.Length()-inCommands); took > 0 {
			t.commands = append(t.commands, use{name: u.name, took: took})
			inCommands += took
		}
	}
	busy := scale(s.Length(), s.busyShare)
	outside := max(0, busy-inCommands)
	if s.node.splits() { // no estimate may exceed what the node has counted around the stall
		mostOutside, mostIdle := s.around.rest()
		outside = min(mostOutside, max(outside, s.Length()-inCommands-mostIdle))
		left := s.Length() - inCommands - outside - mostIdle
		all := lists.SumOf(s.around.commands, func(u use) time.Duration { return u.took })
		for _, u := range s.around.commands {
			if took := scale(left, float64(u.took)/float64(max(1, all))); took > 0 {
				t.commands = addUses(t.commands, use{name: u.name, took: took})
				inCommands += took
			}
		}
		busy = min(s.around.time(busyTime), max(busy, outside, s.Length()-s.around.offCPU()))
	}
	t.grown[elapsed] = int64(s.Length())
	t.grown[commandTime] = int64(inCommands)
	t.grown[busyTime] = int64(busy)
	t.grown[outsideTime] = int64(outside)
	return s.node.account(&t)
}
