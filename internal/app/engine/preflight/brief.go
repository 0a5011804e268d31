package preflight

import (
	"slices"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// Cores is what --cores has chosen.
type Cores struct {
	Shape         string // such as "4 nodes × 1 thread"
	Servers, Load []int  // their CPUs; nil: any
	LoadThreads   int
	Shared        string // why the servers do not have the CPUs to themselves, or ""
}

// String returns all of it in one line.
func (c *Cores) String() string { return c.Shape + onCPUs(c.Servers) + "; " + c.loadText() }

func (c *Cores) loadText() string {
	text := "loadgen has " + human.Counted(c.LoadThreads, "thread") + onCPUs(c.Load)
	if c.Shared != "" {
		text += "; shared: " + c.Shared
	}
	return text
}

func onCPUs(cpus []int) string {
	switch len(cpus) {
	case 0:
		return " on any CPU"
	case 1:
		return " on CPU " + host.CPURanges(cpus)
	}
	return " on CPUs " + host.CPURanges(cpus)
}

// Brief is the short form of a statement, for a table of several local systems. A cell that does
// not apply is "".
type Brief struct {
	Shape, CPUs string
	MostClients int    // that a search may choose; 0: the number is fixed, and one of the Facts
	Memory      string // what all nodes need together
	MaxMemory   string // of all primaries together
	Facts       []Fact
}

// Brief returns the short form. It returns false if the user should read the whole statement,
// because the target exists already, or the run would not begin.
func (s *Statement) Brief() (b Brief, enough bool) {
	if s.run.Target.Attached() || len(s.Needs) > 0 {
		return b, false
	}
	b.Shape = human.Counted(len(s.run.Target.Topology.Nodes), "node")
	if c := s.Cores; c != nil {
		b.Shape = c.Shape
		b.CPUs = host.CPURanges(c.Servers)
		b.Facts = []Fact{{"cores", c.loadText()}}
	}
	if s.run.RaisesConnections {
		b.MostClients = s.Connections()
	} else {
		b.Facts = append(b.Facts, Fact{"clients", human.Count(int64(s.Connections()))})
	}
	b.Memory = human.Bytes(lists.SumOf(s.Memory.planned, need.total))
	if limit := lists.SumOf(s.run.Target.Before, func(n serverinfo.Stats) int64 { return n.LimitBytes }); limit > 0 {
		b.MaxMemory = human.Bytes(limit)
	}
	b.Facts = append(b.Facts, s.facts()...)
	if !s.Memory.growthKnown() || s.Memory.grows() {
		b.Facts = append(b.Facts, Fact{"memory", "the keys may grow beyond that"})
	}
	unplanned := func(p Phase) bool { return p.saturates() && p.Seconds == 0 && p.Requests == 0 } // as the trials of a search
	if !slices.ContainsFunc(s.run.Phases, unplanned) {
		b.Facts = append(b.Facts, Fact{"each run", s.loadText(false)})
	}
	return b, true
}
