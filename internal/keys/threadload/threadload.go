// Package threadload sums keys, bytes and operations by the threads of Dragonfly servers.
//
// Which mapping a server uses often shows only while its keys are read. So each key is counted
// under every mapping that was possible at first, and the evidence chooses one at the end.
// The package reads no input.
package threadload

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/slot"
)

// Source says how the threads of a server are known.
type Source string

// The sources.
const (
	Running  Source = "server"   // a running or recorded server
	Snapshot Source = "snapshot" // it has a file for each thread
	Supposed Source = "what-if"  // the user's choice
)

// Load holds keys, bytes and operations, in the order of keyset.Measure.
type Load [3]uint64

func (l *Load) add(more Load) {
	for m := range l {
		l[m] = lists.AddUp(l[m], more[m])
	}
}

// Server is a server whose keys are being counted.
type Server struct {
	// Evidence belongs to the one goroutine that reads the server.
	Evidence keythread.Evidence

	name    string
	source  Source
	counted []keythread.Mapping
	slots   [slot.DefaultCount]bool
}

// Holds notes a key of a snapshot, with its true thread.
func (s *Server) Holds(key []byte, thread int) {
	s.Evidence.Saw(key, thread)
	s.slots[slot.Of(key)] = true
}

// Counter holds the servers of one analysis. The zero value has none.
type Counter struct {
	mu      sync.Mutex // guards servers, since several are read at once
	servers []*Server
	owners  []*Server // by slot; nil where no server or several have the slot
	fixed   bool
	tallies []*Tally
	stored  []Node

	preferred keythread.Rule // guarded by mu
}

// Add adds a server with its slots, unless it is there already, and returns it.
func (c *Counter) Add(name string, source Source, slots []slot.Range, e keythread.Evidence) *Server {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.Find(name); known != nil {
		return known
	}
	s := &Server{Evidence: e, name: name, source: source, counted: slices.Clone(e.Possible)}
	for at := range slot.In(slots) {
		s.slots[at] = true
	}
	c.servers = append(c.servers, s)
	return s
}

// Find returns the server with a name, or nil. No server may be added meanwhile.
func (c *Counter) Find(name string) *Server {
	if i := slices.IndexFunc(c.servers, func(s *Server) bool { return s.name == name }); i >= 0 {
		return c.servers[i]
	}
	return nil
}

// Fix gives all keys to the servers so far, by their slots, whichever input they come from.
func (c *Counter) Fix() {
	c.Route()
	c.fixed = len(c.servers) > 0
}

// Prefer makes a rule the likeliest on the supposed servers that leave a choice.
func (c *Counter) Prefer(rule keythread.Rule) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.preferred = rule
}

// Fixed reports whether Fix has chosen the servers. c may be nil.
func (c *Counter) Fixed() bool { return c != nil && c.fixed }

// Open reports whether the inputs are to add their own servers. c may be nil.
func (c *Counter) Open() bool { return c != nil && !c.fixed }

// Route lets the servers so far get the requests of logs. Nothing may be counted meanwhile.
func (c *Counter) Route() {
	if !c.Open() || len(c.servers) == 0 {
		return
	}
	c.owners = make([]*Server, slot.DefaultCount)
	for at, i := range Owners(lists.Map(c.servers, (*Server).ranges)) {
		if i != slot.NoOwner {
			c.owners[at] = c.servers[i]
		}
	}
}

func (s *Server) ranges() []slot.Range {
	var held []slot.Slot
	for at, holds := range &s.slots {
		if holds {
			held = append(held, slot.Slot(at))
		}
	}
	return slot.Ranges(held)
}

// Owners returns for each slot the only server that has it, or slot.NoOwner. A single server
// has all slots, since its snapshot shows only those with keys.
func Owners(slots [][]slot.Range) []int {
	owners := make([]int, slot.DefaultCount)
	claims := make([]int, slot.DefaultCount)
	for i, ranges := range slots {
		for at := range slot.In(ranges) {
			owners[at] = i
			claims[at]++
		}
	}
	for at, n := range claims {
		if n != 1 && len(slots) != 1 {
			owners[at] = slot.NoOwner
		}
	}
	return owners
}

// Tally holds the sums of one goroutine.
type Tally struct {
	c    *Counter
	sums map[*Server]*sums
}

// sums holds loads by thread.
type sums struct {
	computed [][]Load // for each of Server.counted
	told     []Load   // of the keys whose thread a snapshot tells
}

// NewTally returns the sums for another goroutine, or nil if c is nil.
func (c *Counter) NewTally() *Tally {
	if c == nil {
		return nil
	}
	t := &Tally{c, map[*Server]*sums{}}
	c.tallies = append(c.tallies, t)
	return t
}

func (s *Server) newSums() *sums {
	all := &sums{computed: lists.Map(s.counted, func(m keythread.Mapping) []Load { return make([]Load, m.Threads) })}
	if s.source == Snapshot {
		all.told = make([]Load, s.counted[0].Threads)
	}
	return all
}

func (t *Tally) of(s *Server) *sums {
	if t.sums[s] == nil {
		t.sums[s] = s.newSums()
	}
	return t.sums[s]
}

// Home is where an input has found a key. The zero value means on no Dragonfly.
type Home struct {
	Server *Server
	Thread int // only in a snapshot
}

// AddKey adds a key. t may be nil.
func (t *Tally) AddKey(home Home, key []byte, bytes, ops uint64) {
	switch {
	case t == nil:
	case t.c.fixed:
		t.compute(t.c.owners[slot.Of(key)], key, Load{1, bytes, ops})
	case home.Server == nil:
	case home.Server.source == Snapshot:
		t.of(home.Server).told[home.Thread].add(Load{1, bytes, ops})
	default:
		t.compute(home.Server, key, Load{1, bytes, ops})
	}
}

// AddRequests adds the requests of a log for a key. t may be nil.
func (t *Tally) AddRequests(key []byte, requests uint64) {
	if t != nil && t.c.owners != nil {
		t.compute(t.c.owners[slot.Of(key)], key, Load{0, 0, requests})
	}
}

func (t *Tally) compute(s *Server, key []byte, load Load) {
	if s == nil {
		return
	}
	for i, loads := range t.of(s).computed {
		loads[s.counted[i].Of(key)].add(load)
	}
}

// Store adds the nodes of a summary file. After Fix, only those count that were made in the
// same way. c may be nil.
func (c *Counter) Store(nodes []Node) {
	if c != nil {
		c.stored = append(c.stored, nodes...)
	}
}

// Nodes returns the result so far, sorted by name. It is empty if every server has one
// thread. c may be nil.
func (c *Counter) Nodes() []Node {
	if c == nil {
		return nil
	}
	nodes := lists.Map(c.servers, c.node)
	for _, n := range c.stored {
		if same := lists.Find(nodes, n.isSame); same != nil {
			same.add(&n)
		} else if !c.fixed {
			n.Loads = slices.Clone(n.Loads)
			n.ByTag = slices.Clone(n.ByTag)
			nodes = append(nodes, n)
		}
	}
	if !slices.ContainsFunc(nodes, func(n Node) bool { return len(n.Loads) != 1 }) {
		return nil
	}
	slices.SortStableFunc(nodes, func(a, b Node) int { // node 9 comes before node 10
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	return nodes
}

// node adds up the tallies of a server, under the mapping that the evidence favours.
func (c *Counter) node(s *Server) Node {
	all := s.newSums()
	for _, t := range c.tallies {
		if own := t.sums[s]; own != nil {
			addLoads(all.told, own.told)
			for i := range own.computed {
				addLoads(all.computed[i], own.computed[i])
			}
		}
	}
	n := Node{Name: s.name, Source: s.source, Slots: strings.Join(lists.Map(s.ranges(), slot.Range.String), " "), Loads: all.told}
	best, known := s.Evidence.Best()
	if !known {
		return n
	}
	if m := (keythread.Mapping{Threads: best.Threads, Rule: c.preferred}); s.source == Supposed && slices.Contains(s.counted, m) {
		best = m
	}
	under := func(m keythread.Mapping) []Load { return all.computed[slices.Index(s.counted, m)] }
	differs := func(m keythread.Mapping) bool { return !slices.Equal(under(m), under(best)) }
	n.Rule = best.Rule
	n.Checked = s.Evidence.Keys > 0 && !slices.ContainsFunc(s.Evidence.Possible, differs)
	n.Loads = slices.Clone(under(best))
	addLoads(n.Loads, all.told)
	byTag := keythread.Mapping{Threads: best.Threads, Rule: keythread.ByTag}
	if s.source == Supposed && best.Rule == keythread.ByKey && slices.Contains(s.counted, byTag) {
		n.ByTag = under(byTag)
	}
	return n
}

func addLoads(to, more []Load) {
	for i := range more {
		to[i].add(more[i])
	}
}
