package diagnosis

import (
	"maps"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// account returns the account of a tally of the node.
func (n *node) account(t *tally) *results.TimeAccount {
	seconds := func(d time.Duration) *float64 { return new(d.Seconds()) }
	a := &results.TimeAccount{
		Seconds: t.time(elapsed).Seconds(),
		Changes: map[string]int64{"blocked_clients": t.blocked, "monitor_clients": t.monitors},
		Errors:  map[string]int64{},
	}
	for c, row := range counters {
		a.Changes[row.change] = t.grown[c]
	}
	maps.DeleteFunc(a.Changes, func(name string, count int64) bool { return name == "" || count == 0 })
	for _, u := range t.errors {
		a.Errors[u.name] = u.calls
	}
	if n.has(processCPU) {
		a.BusySeconds = seconds(t.time(busyTime))
	}
	if n.total.grown[commandTime] == 0 { // it would at least have counted INFO
		return a
	}
	for _, u := range t.commands {
		a.Commands = append(a.Commands, results.CommandTime{Command: u.name, Calls: u.calls, Seconds: u.took.Seconds()})
	}
	a.CommandSeconds = seconds(t.time(commandTime))
	a.NestedSeconds = (lists.SumOf(t.commands, func(u use) time.Duration { return u.took }) - t.time(commandTime)).Seconds()
	if n.splits() {
		rest := max(0, t.time(elapsed)-t.time(commandTime))
		outside := min(rest, t.time(outsideTime))
		a.OutsideSeconds = seconds(outside)
		a.NotRunningSeconds = seconds(rest - outside)
	}
	return a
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
	t.grown[elapsed] = int64(s.Length())
	t.grown[commandTime] = int64(inCommands)
	t.grown[busyTime] = int64(busy)
	t.grown[outsideTime] = int64(max(0, busy-inCommands))
	return s.node.account(&t)
}
