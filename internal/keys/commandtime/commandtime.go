// Package commandtime works out on which commands a running server spent its time
// between two replies to INFO. It asks no server.
//
// Counting operations by key cannot show this: CLUSTER SLOTS and PUBLISH have no
// key, and one HGETALL may cost as much as a thousand GETs.
package commandtime

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/serverinfo"
)

// Node holds what one server did during an interval.
type Node struct {
	Addr     string    `json:"addr"`
	Seconds  float64   `json:"seconds"`  // the length of the interval
	Commands []Command `json:"commands"` // the costliest first
}

// Command holds the calls of one command. The time of a script or of EXEC includes
// that of its commands, which count under their own names too.
type Command struct {
	Name   string `json:"name"`
	Calls  uint64 `json:"calls"`
	Micros uint64 `json:"microseconds"`
}

// Between compares two replies to INFO ALL. It leaves out the reader's own calls of
// each command. It returns nil if the server does not count
// its commands, or if the counters were reset.
func Between(addr, before, after string, interval time.Duration, own map[string]uint64) *Node {
	earlier, later := commands(serverinfo.Parse(before)), commands(serverinfo.Parse(after))
	if before == "" || len(later) == 0 {
		return nil
	}
	for name, was := range earlier {
		if later[name].Calls < was.Calls || later[name].Micros < was.Micros {
			return nil
		}
	}
	n := &Node{Addr: addr, Seconds: interval.Seconds(), Commands: []Command{}}
	for name, c := range later {
		c.Calls -= earlier[name].Calls
		c.Micros -= earlier[name].Micros
		if c.Calls > own[name] {
			c.Micros -= c.Micros / c.Calls * own[name]
			c.Calls -= own[name]
			n.Commands = append(n.Commands, c)
		}
	}
	slices.SortFunc(n.Commands, costliestFirst)
	return n
}

// Totals returns the commands that a server has run since its counters began, the
// costliest first.
func Totals(info serverinfo.Info) []Command {
	return slices.SortedFunc(maps.Values(commands(info)), costliestFirst)
}

func costliestFirst(a, b Command) int {
	return cmp.Or(cmp.Compare(b.Micros, a.Micros), cmp.Compare(a.Name, b.Name))
}

// commands returns the counters in a reply to INFO by the name of their command. It leaves
// out those whose time may be waiting, which is no work.
func commands(fields serverinfo.Info) map[string]Command {
	all := map[string]Command{}
	timesWaiting := fields.Traits().TimesWaiting
	for field := range fields {
		name, found := strings.CutPrefix(field, "cmdstat_")
		if !found {
			continue
		}
		c := Command{Name: strings.ToUpper(strings.ReplaceAll(name, "|", " "))}
		if timesWaiting && (keyspec.Of(c.Name).Is(keyspec.Waits|keyspec.WaitsIfAsked) || c.Name == product.MigrationStream) {
			continue
		}
		counters := fields.Subfields(field) // a number that cannot be read counts as 0
		c.Calls, _ = strconv.ParseUint(counters["calls"], 10, 64)
		c.Micros, _ = strconv.ParseUint(counters["usec"], 10, 64)
		all[c.Name] = c
	}
	return all
}

// Busy returns the share of the interval that the server spent in commands, at
// least. The counters do not say which commands ran inside others, so the truth
// may be up to twice as much.
func (n *Node) Busy() float64 {
	var outer, plain float64
	for _, c := range n.Commands {
		if c.Name == "EXEC" || keyspec.Of(c.Name).Script() { // they run other commands
			outer += float64(c.Micros)
		} else {
			plain += float64(c.Micros)
		}
	}
	return max(outer, plain) / 1e6 / n.Seconds
}

// A node stands out if it is hotFactor times as busy as the others are on average.
// Below minHotShare, a single pause of the process could make it seem so.
const (
	hotFactor   = 2
	minHotShare = 0.01
)

// Sort puts the busiest node first.
func Sort(nodes []Node) {
	slices.SortFunc(nodes, func(a, b Node) int { return cmp.Or(cmp.Compare(b.Busy(), a.Busy()), cmp.Compare(a.Addr, b.Addr)) })
}

// StandsOut reports whether the first of the sorted nodes is far busier than the
// others.
func StandsOut(nodes []Node) bool {
	if len(nodes) < 2 {
		return false
	}
	others := 0.0
	for i := range nodes[1:] {
		others += nodes[1+i].Busy()
	}
	return nodes[0].Busy() >= max(minHotShare, hotFactor*others/float64(len(nodes)-1))
}
