package causes

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

const clusterNodes = 3

// draw describes one measurement. The seed and the name decide all of it, so a draw
// is the same whichever others are selected.
type draw struct {
	name        string
	server      string
	nodes       int
	victim      int // the node with the plants
	plants      []*plant
	oldEntries  bool // the slow log and the counters hold stalls from before the measurement
	clockOffset time.Duration
}

// newDraw draws the given causes, which must be in the order of the table.
func newDraw(seed uint64, name, server string, planted ...*cause) *draw {
	hash := fnv.New64a()
	hash.Write([]byte(name))
	random := rand.New(rand.NewPCG(seed, hash.Sum64()))
	d := &draw{name: name, server: server, nodes: 1}
	if random.IntN(2) == 0 || slices.ContainsFunc(planted, func(c *cause) bool { return c.needsCluster }) {
		d.nodes = clusterNodes
	}
	d.victim = random.IntN(d.nodes)
	d.clockOffset = oneOf(random, 0, 0, 0, 0, 0, 0, time.Hour, -time.Hour)
	for _, c := range planted {
		p := c.draw(random)
		p.cause = c
		d.plants = append(d.plants, p)
	}
	return d
}

// singleDraws returns a draw of each cause on each server, or on one that the seed chooses.
func singleDraws(seed uint64, servers []string, chosen []*cause, everywhere bool) (all []*draw) {
	for i, server := range servers {
		for _, c := range chosen {
			if !everywhere && (seed+uint64(slices.Index(causes, c)))%uint64(len(servers)) != uint64(i) {
				continue
			}
			all = append(all, newDraw(seed, serverName(server)+"-"+c.name, server, c))
		}
	}
	return all
}

// pairDraws returns at most n different pairs of the chosen causes.
func pairDraws(seed uint64, server string, chosen []*cause, n int) (all []*draw) {
	for i, a := range chosen {
		for _, b := range chosen[i+1:] {
			if !a.alone && !b.alone && !slices.Contains(b.undoneBy, a.name) {
				all = append(all, newDraw(seed, serverName(server)+"-"+a.name+"+"+b.name, server, a, b))
			}
		}
	}
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:min(n, len(all))]
}

// emptyDraws returns n draws without a cause. They go through the servers, and through
// the combinations of old entries and a wrong clock.
func emptyDraws(seed uint64, servers []string, n int) (all []*draw) {
	offsets := []time.Duration{0, 0, time.Hour, 0, -time.Hour}
	for i := range n {
		server := servers[i%len(servers)]
		d := newDraw(seed, fmt.Sprintf("%s-empty-%d", serverName(server), i+1), server)
		d.oldEntries = i%2 == 1
		d.clockOffset = offsets[i%len(offsets)]
		all = append(all, d)
	}
	return all
}

// length returns for how long the programs measure.
func (d *draw) length() time.Duration {
	if len(d.plants) == 0 {
		return duration / 2
	}
	return duration
}

// libraries returns the libraries that the servers of a draw preload.
func (d *draw) libraries() (names []string) {
	if d.clockOffset != 0 {
		names = append(names, clockLibrary)
	}
	for _, p := range d.plants {
		if p.library != "" {
			names = append(names, p.library)
		}
	}
	return names
}

// String describes what is planted.
func (d *draw) String() string {
	parts := []string{"one server"}
	if d.nodes > 1 {
		parts[0] = fmt.Sprintf("node %d of %d", d.victim, d.nodes)
	}
	for _, p := range d.plants {
		parts = append(parts, p.String())
	}
	if d.oldEntries {
		parts = append(parts, "old entries")
	}
	if d.clockOffset != 0 {
		parts = append(parts, fmt.Sprintf("clock %+.0f h", d.clockOffset.Hours()))
	}
	return strings.Join(parts, "; ")
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// between returns a number from least to most.
func between(random *rand.Rand, least, most int) int { return least + random.IntN(most-least+1) }

// millisBetween returns a whole number of milliseconds from least to most.
func millisBetween(random *rand.Rand, least, most int) time.Duration {
	return time.Duration(between(random, least, most)) * time.Millisecond
}
