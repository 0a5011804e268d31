package hitcurve

import (
	"cmp"
	"context"
	"math"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"slotbench/internal/base/lists"
)

// Misses holds shares of the counted reads, by why they miss.
type Misses struct {
	Evicted float64 `json:"evicted"`
	First   float64 `json:"first_read"`
	Expired float64 `json:"expired"`
	Deleted float64 `json:"deleted"`
	Absent  float64 `json:"never_written"`
}

// Point is the result of one simulation.
type Point struct {
	Bytes int64   `json:"maxmemory"` // of each node; 0: no limit
	Hits  float64 `json:"hit_ratio"`
	// KeyspaceHits also counts the reads that a library adds to a request, as INFO does.
	KeyspaceHits float64 `json:"keyspace_hit_ratio"`
	Error        float64 `json:"sampling_error"` // on either side, with 95 % confidence
	Misses       Misses  `json:"misses"`
	// Unknown is the share of the reads that count as misses, but may hit keys from
	// before the log.
	Unknown float64 `json:"unknown"`
	Drift   float64 `json:"drift"`          // the hit ratio in the second half of the counted reads, less that in the first
	Refused float64 `json:"refused_writes"` // a share of the writes

	Replay Replay `json:"-"`

	patternMisses []int64
	nodeEvicted   []float64 // Misses.Evicted by node
	nodePeaks     []int64   // the most memory that each node used
	groupMisses   [groups]int64
	groupBytes    [groups]float64
}

// Replay is what the counters of the simulated servers would show after the whole log,
// with its warm-up.
type Replay struct {
	// The ratio of keyspace_hits is between these, since a dump does not say which of its
	// keys a server evicts first.
	AtLeast, AtMost float64
	UsedBytes       int64 // of all nodes
}

// MaxUnknown is the largest Unknown of a point that the traffic supports.
const MaxUnknown = 0.01

// Supported reports whether the traffic is long enough for the point.
func (p *Point) Supported() bool { return p.Unknown <= MaxUnknown }

// NodeEvicted returns a node's part of Misses.Evicted.
func (p *Point) NodeEvicted(node int) float64 { return p.nodeEvicted[node] }

// NodePeak returns the most memory that a node used.
func (p *Point) NodePeak(node int) int64 { return p.nodePeaks[node] }

// PeakBytes returns the most memory that any node used.
func (p *Point) PeakBytes() int64 { return slices.Max(p.nodePeaks) }

// Nodes returns the number of nodes.
func (s *Sample) Nodes() int { return len(s.nodeReads) }

// NodeReads returns the share of all reads that a node gets.
func (s *Sample) NodeReads(node int) float64 { return float64(s.nodeReads[node]) / float64(s.Reads) }

// Trial is a simulation to be made.
type Trial struct {
	Policy Policy
	Bytes  int64 // maxmemory of each node; 0: no limit
	Pooled bool  // the nodes share their memory, as if they were one server
	// Refills takes the updates (Facts.Updates) for writes after a miss, as they are if
	// the recording server had evicted the key and the application computed a new value.
	Refills bool
}

// maxWorkers limits the simulations that run at once, since each needs memory.
const maxWorkers = 4

// Simulator runs simulations of a sample. Only one goroutine may use it at a time.
type Simulator struct {
	caches []cache
	// Done counts the simulations that have ended. Anyone may read it.
	Done atomic.Int64
}

// NewSimulator returns a Simulator for a sample.
func NewSimulator(s *Sample) *Simulator {
	m := &Simulator{caches: make([]cache, min(runtime.GOMAXPROCS(0), maxWorkers))}
	for i := range m.caches {
		m.caches[i].Sample = s
	}
	return m
}

// Run returns the point of each trial, without its Error. It fails only if ctx ends.
func (m *Simulator) Run(ctx context.Context, trials ...Trial) ([]Point, error) {
	points := make([]Point, len(trials))
	var next atomic.Int64
	var workers sync.WaitGroup
	for w := range m.caches {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(trials)) && ctx.Err() == nil; i = next.Add(1) - 1 {
				points[i] = m.caches[w].run(trials[i])
				m.Done.Add(1)
			}
		})
	}
	workers.Wait()
	return points, context.Cause(ctx)
}

func (c *cache) run(t Trial) Point {
	capacities := make([]int64, c.Nodes())
	for i := range capacities {
		capacities[i] = unlimited
		if t.Bytes > 0 {
			capacities[i] = round(float64(t.Bytes-c.baseBytes-c.hotBytes[i]) * c.Rate)
		}
	}
	if t.Pooled && t.Bytes > 0 {
		capacities = []int64{lists.Sum(capacities)}
	}
	c.refills = t.Refills
	c.simulate(t.Policy, capacities)
	return c.point(t.Bytes)
}

// point extrapolates the last simulation.
func (c *cache) point(bytes int64) Point {
	t := &c.tally
	share := func(sampled int64) float64 { return float64(sampled) / c.Rate / float64(c.CountedReads) }
	of := func(cause Cause) float64 { return share(t.misses[cause]) + c.hotMisses[cause]/float64(c.CountedReads) }
	m := Misses{Evicted: of(Evicted), First: of(First), Expired: of(Expired), Deleted: of(Deleted), Absent: of(Absent)}
	p := Point{
		Bytes: bytes, Hits: max(0, 1-m.Evicted-m.First-m.Expired-m.Deleted-m.Absent), Misses: m, Unknown: share(t.unknown),
		Refused: float64(t.refused) / float64(max(t.writes, 1)), groupMisses: t.groupMisses, groupBytes: t.groupBytes,
		patternMisses: t.patternMisses, Replay: c.replay(),
	}
	p.KeyspaceHits = c.keyspaceRatio(1-p.Hits, share(t.fills))
	if early, late := c.middle.requests()-c.from.requests(), c.Sample.now.requests()-c.middle.requests(); early > 0 && late > 0 {
		p.Drift = (float64(lists.Sum(t.misses[:])-t.lateMisses)/early - float64(t.lateMisses)/late) / c.Rate
	}
	for i := range c.nodes {
		p.nodeEvicted = append(p.nodeEvicted, share(c.nodes[i].evictions))
		p.nodePeaks = append(p.nodePeaks, c.baseBytes+c.hotPeaks[i]+round(float64(c.nodes[i].peak)/c.Rate))
	}
	return p
}

func (c *cache) replay() (r Replay) {
	requests := c.Sample.now.requests()
	share := func(early, late int64) float64 { return float64(early+late) / c.Rate / requests }
	misses := share(lists.Sum(c.warmUp.misses[:]), lists.Sum(c.tally.misses[:]))
	for _, h := range c.hot {
		misses += float64(c.missesOf(h)) / requests
	}
	fills := share(c.warmUp.fills, c.tally.fills)
	unordered := share(c.warmUp.unordered, c.tally.unordered)
	r.AtLeast = c.keyspaceRatio(misses, fills)
	r.AtMost = c.keyspaceRatio(misses-unordered, max(0, fills-unordered))
	for i := range c.nodes {
		r.UsedBytes += c.baseBytes + c.hotPeaks[i] + round(float64(c.nodes[i].used)/c.Rate)
	}
	return r
}

// minSampledKeys is the number of sampled keys that a simulated node must have room
// for. With fewer, the pool of candidates would be much of the cache.
const minSampledKeys = 200

// SmallestBytes returns the smallest maxmemory that the sample can simulate. Hot keys
// must take only a small part of it, or they would be evicted too.
func (s *Sample) SmallestBytes() int64 {
	if !s.sampling() {
		return s.baseBytes + 1
	}
	var bytes, keys float64
	for i := range s.keys {
		if k := &s.keys[i]; k.seen && s.exists(k) {
			bytes += float64(s.memory.bytesOf(k, k.first))
			keys++
		}
	}
	return s.baseBytes + max(round(minSampledKeys*bytes/max(keys, 1)/s.Rate), 10*slices.Max(s.hotBytes), 1)
}

const (
	sizeStep  = math.Sqrt2
	sizeSteps = 16 // so the smallest size is 1/256 of the largest
)

// Sizes returns round values of maxmemory in ascending order, up to one at which all
// keys fit.
func (s *Sample) Sizes(peakBytes int64) []int64 {
	smallest := s.SmallestBytes()
	sizes := []int64{s.RoundUp(max(peakBytes, smallest))}
	room := float64(sizes[0] - s.baseBytes)
	for range sizeSteps {
		room /= sizeStep
		if bytes := s.RoundUp(s.baseBytes + round(room)); bytes >= smallest {
			sizes = append(sizes, bytes)
		}
	}
	slices.Sort(sizes)
	return slices.Compact(sizes)
}

// RoundUp rounds a maxmemory up to two digits, or to three if two would add more than
// a tenth to the room for keys.
func (s *Sample) RoundUp(bytes int64) int64 {
	unit := int64(1)
	for bytes > 100*unit {
		unit *= 10
	}
	if 10*unit > bytes-s.baseBytes && unit > 1 {
		unit /= 10
	}
	return (bytes + unit - 1) / unit * unit
}

// student95 is the factor of a 95 % interval with groups − 1 degrees of freedom.
const student95 = 2.04

// Arrange sorts the points of one policy, and sets their errors.
//
// A sample errs in two ways: its keys miss more or less often than others, and they
// take more or less than their share of the memory, which moves the point along the
// curve. Both are known for each group of keys. The spread of their sum among the groups
// gives the error.
func (s *Sample) Arrange(points []Point) []Point {
	slices.SortFunc(points, func(a, b Point) int { return cmp.Compare(a.Bytes, b.Bytes) })
	points = slices.CompactFunc(points, func(a, b Point) bool { return a.Bytes == b.Bytes })
	if !s.sampling() {
		return points
	}
	for i := range points {
		p := &points[i]
		perByte := s.slope(points, i)
		var total, squares float64
		for g := range groups {
			effect := float64(p.groupMisses[g])/s.Rate/float64(s.CountedReads) + perByte*p.groupBytes[g]/s.Rate
			total += effect
			squares += effect * effect
		}
		variance := max(0, squares-total*total/groups) * groups / (groups - 1)
		p.Error = student95 * math.Sqrt((1-s.Rate)*variance)
	}
	return points
}

// slope returns how much the hit ratio grows around a point with each byte of the
// whole cache.
func (s *Sample) slope(points []Point, at int) float64 {
	const apart = 1.2 // closer points differ mostly by chance
	room := func(i int) float64 { return float64(points[i].Bytes - s.baseBytes) }
	low, high := at, at
	for low > 0 && room(low)*apart > room(at) {
		low--
	}
	for high < len(points)-1 && room(high) < apart*room(at) {
		high++
	}
	if low == high {
		return 0
	}
	return max(0, points[high].Hits-points[low].Hits) / (room(high) - room(low)) / float64(s.Nodes())
}
