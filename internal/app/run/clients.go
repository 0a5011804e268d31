package run

import (
	"cmp"
	"math"
	"slices"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/runconfig"
	"slotbench/internal/load/clients"
	"slotbench/results"
	"slotbench/workloads"
)

// setClients says which of threads and connections the run chooses itself.
func (s *Setup) setClients() error {
	p := &s.Plan
	switch {
	case s.Client.Threads != 0:
	case !s.Client.External():
		p.ChoosesThreads = true
	case p.RateLimit > 0: // a library's processes start before a probe could give the rate
		p.Threads = min(p.Threads, clients.Processes(p.RateLimit))
	}
	// The presets repeat the default. In the user's own workload, the number is a choice.
	suggested := cmp.Or(s.Spec.Run.Connections, s.clientsOfLines())
	usual := s.isPreset() && suggested == runconfig.DefaultConnections
	p.GivenConnections = s.Connections != 0 || (suggested != 0 && !usual)
	p.ChoosesConnections = !p.GivenConnections && !p.SelfTimed && s.Client.Driver == engine.DriverWire // a library's pool is part of what is measured
	// Agents have round trips of their own, but the same waits after a WATCH.
	p.FitsConnections = p.ChoosesConnections && (!s.Agents.Shared() || s.Spec.Branching().Watches)
	return nil
}

// clientsOfLines returns the number of all clients if each line has its own, and otherwise 0.
func (s *Setup) clientsOfLines() int {
	commands := s.Spec.Commands
	if commands == nil || slices.ContainsFunc(commands.Send, func(l workloads.Line) bool { return l.Clients == 0 }) {
		return 0
	}
	return commands.OwnClients()
}

// TakesConnections reports whether a pilot may choose the run's connections. The run must
// saturate its target anyway. A closed loop gets no pilot if the user counts its requests, or
// keeps what it writes.
func (s *Setup) TakesConnections() bool {
	p := &s.Plan
	plainLoop := p.Closed() && p.Requests == 0 && (!s.Keep || s.Reuse)
	return p.MayRaiseConnections() && (s.ProbesRate() || plainLoop)
}

// Follow gives a run the choices of pilots. Its options must have had their connections.
func (s *Setup) Follow(common engine.Common) {
	s.Plan.Common = common
	s.Plan.GivenConnections = s.Plan.GivenConnections && common.Connections == 0
}

// CommonConnections returns the connections for systems that are compared, from their searches
// for the peak: the most that one of them needs, as far as all have room for them.
func CommonConnections(searched []results.Config) int {
	needed := 0
	room := math.MaxInt
	for _, c := range searched {
		needed = max(needed, c.Connections)
		room = min(room, cmp.Or(c.MaxConnections, c.Connections))
	}
	return min(needed, room)
}
