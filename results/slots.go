package results

import (
	"math"
	"math/bits"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/prefetch"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// BySlot holds additional per-slot figures. Each list is indexed by slot, like
// Skew.Slots. A list is empty if its figures are unknown.
type BySlot struct {
	Bytes   []int64   `json:"bytes"`   // RESP bytes of commands and replies during the measurement
	MeanUS  []float64 `json:"mean_us"` // mean response time with three significant digits; 0: no sample
	P99US   []float64 `json:"p99_us"`  // an estimate, accurate to within 20 %
	MaxUS   []float64 `json:"max_us"`
	Keys    []int64   `json:"keys"`    // number of keys at the end, as the nodes count them
	Keeping string    `json:"keeping"` // source of Keys
}

// SlotRange holds the first and last slot of a range.
type SlotRange [2]int

// Each slot has a distribution of response times. Its cells are powers of two,
// beginning at 1<<slotCellFloorBits nanoseconds. The first cell also counts all
// shorter durations, and the last all longer ones.
const (
	slotCells         = 15
	slotCellFloorBits = 14 // 16 µs
	slotLongestBits   = 7  // the longest time is stored in units of 128 ns
)

// Every request counts towards its slot's operations, bytes and maximum response
// time. The distribution and the mean use a sample: all of the worker's first
// slotAll requests, which covers a short run, and after that one in every
// slotOneIn. Without sampling, a worker that sends a million requests per second
// would take a cache miss on each of them.
const (
	slotAll   = 1 << 16
	slotOneIn = 32
)

// slotCell returns the cell of a response time.
func slotCell(nanos int64) int {
	return min(bits.Len64(uint64(nanos)>>slotCellFloorBits), slotCells-1)
}

// slotCellEdge returns the lower bound of a cell. It returns 0 for the first
// cell.
func slotCellEdge(cell int) int64 {
	if cell == 0 {
		return 0
	}
	return 1 << (cell - 1 + slotCellFloorBits)
}

// slotCount holds one worker's counts for one slot.
type slotCount struct {
	bytes   int64
	ops     uint32 // modulo 2^32; slotAccounts.overflows counts the overflows
	longest uint32 // longest response time in units of 128 ns, clamped to math.MaxUint32
}

// add counts a request, and reports whether c.ops has overflowed.
func (c *slotCount) add(bytes int64, longest uint32) (overflow bool) {
	c.bytes += bytes
	c.longest = max(c.longest, longest)
	c.ops++
	return c.ops == 0
}

// inLongestUnits converts a response time to the unit of slotCount.longest.
func inLongestUnits(nanos int64) uint32 { return uint32(min(nanos>>slotLongestBits, math.MaxUint32)) }

// slotTimes is the distribution of a slot's response times.
type slotTimes struct {
	timed, nanos int64
	cells        [slotCells]uint16
	halved       uint8 // number of times that the cells were halved to prevent overflow
}

// slotAccounts holds one worker's counts for all slots. They do not fit into a
// processor's cache. So a single request waits in a queue while the processor loads the
// memory of its slot, and is counted when it leaves the queue.
type slotAccounts struct {
	counts    []slotCount
	overflows map[slot.Slot]int64 // number of overflows of a slot's ops
	times     []slotTimes
	waiting   [slotQueue]slotEntry // a ring
	oldest    uint                 // index in waiting, modulo its length
	until     int64                // number of requests until the next one whose time is recorded
	kept      int64
	random    uint64
}

// slotQueue is the number of requests that wait to be counted.
const slotQueue = 64

// slotEntry is a request waiting to be counted.
type slotEntry struct {
	slot   slot.Slot
	used   bool  // the entry holds a request
	weight uint8 // number of requests for which its time stands in the distribution; 0: not in the sample
	bytes  int64
	nanos  int64 // 0 after an error, since errors are often fast
}

func newSlotAccounts(slots int, seed uint64) slotAccounts {
	a := slotAccounts{
		counts: make([]slotCount, slots), overflows: map[slot.Slot]int64{}, times: make([]slotTimes, slots),
		until: 1, random: seed*2 + 1,
	}
	// Writing makes the system provide the pages now, and not while requests wait.
	clear(a.counts)
	clear(a.times)
	return a
}

// count counts a written request.
func (a *slotAccounts) count(q *request.Request) {
	a.enqueue(q.Slot, int64(len(q.Frame))+int64(q.BytesIn), max(0, q.Done-q.Due), q.Status == request.Failed)
}

// slotMask keeps a slot within the accounts.
const slotMask = slot.Slot(slot.DefaultCount - 1)

// prefetchBatch begins to load the memory that countBatch will need.
func (a *slotAccounts) prefetchBatch(items []request.Item) {
	if a.until <= int64(len(items)) {
		prefetch.Value(&a.times[items[a.until-1].Slot&slotMask])
	}
	for i := range items {
		prefetch.Value(&a.counts[items[i].Slot&slotMask])
	}
}

// countBatch counts successful requests that have the same response time. They skip
// the queue, since the caller has other work to do after prefetchBatch.
func (a *slotAccounts) countBatch(items []request.Item, nanos int64) {
	counts, longest := a.counts[:slot.DefaultCount], inLongestUnits(nanos)
	for i := range items {
		e := &items[i]
		if counts[e.Slot&slotMask].add(int64(e.End-e.At)+int64(e.BytesIn), longest) {
			a.overflows[e.Slot&slotMask]++
		}
	}
	for a.until <= int64(len(items)) {
		sampled := &items[a.until-1]
		items = items[a.until:]
		a.times[sampled.Slot&slotMask].add(nanos, int64(a.sample()))
	}
	a.until -= int64(len(items))
}

// enqueue counts the oldest request of the queue, and puts a new one in its place.
func (a *slotAccounts) enqueue(s slot.Slot, bytes, nanos int64, failed bool) {
	e := &a.waiting[a.oldest%slotQueue]
	a.oldest++
	if e.used {
		a.add(e)
	}
	s &= slotMask
	prefetch.Value(&a.counts[s])
	e.slot = s
	e.used = true
	e.weight = 0
	e.bytes = bytes
	e.nanos = nanos
	a.until--
	if a.until == 0 {
		e.weight = a.sample()
		prefetch.Value(&a.times[s])
	}
	if failed {
		e.weight, e.nanos = 0, 0
	}
}

// settle counts all waiting requests.
func (a *slotAccounts) settle() {
	for i := range uint(slotQueue) {
		if e := &a.waiting[(a.oldest+i)%slotQueue]; e.used {
			a.add(e)
			e.used = false
		}
	}
}

// add adds a request to the accounts of its slot.
func (a *slotAccounts) add(e *slotEntry) {
	if a.counts[e.slot].add(e.bytes, inLongestUnits(e.nanos)) {
		a.overflows[e.slot]++
	}
	if e.weight > 0 {
		a.times[e.slot].add(e.nanos, int64(e.weight))
	}
}

// sample returns the weight of a request whose time is recorded. It also chooses
// the next such request.
func (a *slotAccounts) sample() (weight uint8) {
	a.kept++
	if a.kept <= slotAll {
		a.until = 1
		return 1
	}
	// The distance to the next sample is random, so that the sample
	// does not lock on to a periodic pattern in the load. Each distance
	// from 1 to 2·slotOneIn-1 is equally likely (Knuth's linear
	// congruential generator).
	a.random = a.random*6364136223846793005 + 1442695040888963407
	a.until = 1 + int64(a.random>>33%(2*slotOneIn-1))
	return slotOneIn
}

// goldenMultiplier is the constant for Knuth's multiplicative hashing: 2^64
// divided by the golden ratio.
const goldenMultiplier = 0x9E3779B97F4A7C15

func (t *slotTimes) add(nanos, weight int64) {
	t.timed += weight
	t.nanos += weight * nanos
	cell := &t.cells[slotCell(nanos)]
	for int64(*cell)+weight > math.MaxUint16 {
		t.halve()
	}
	// Once the cells have been halved, one sample counts as a fraction of 1.
	// Round the fraction up or down at random, in proportion to its size,
	// so that the rounding does not lock on to a periodic pattern in the load.
	step := weight >> t.halved
	if part := uint64(weight) & (1<<t.halved - 1); uint64(t.timed)*goldenMultiplier>>(64-t.halved) < part {
		step++
	}
	*cell += uint16(step)
}

// halve halves all cells to make room. Their proportions stay the same.
func (t *slotTimes) halve() {
	for i := range t.cells {
		t.cells[i] /= 2
	}
	t.halved++
}

// merge adds the counts of another slotAccounts. If the receiver has fewer
// slots, each of them gets the counts of a range of source slots.
func (a *slotAccounts) merge(from *slotAccounts) {
	a.settle()
	from.settle()
	width := len(from.counts) / len(a.counts)
	for i := range from.counts {
		if from.isEmpty(i) {
			continue
		}
		to := i / width
		c, f := &a.counts[to], &from.counts[i]
		a.setOps(to, a.opsOf(to)+from.opsOf(i))
		c.bytes += f.bytes
		c.longest = max(c.longest, f.longest)
		a.times[to].merge(&from.times[i])
	}
}

// isEmpty reports whether a slot has had no request. It leaves the slot's times, which take
// most of the memory, unread.
func (a *slotAccounts) isEmpty(i int) bool { return a.counts[i] == slotCount{} && a.opsOf(i) == 0 }

// opsOf returns the number of operations of a slot.
func (a *slotAccounts) opsOf(i int) int64 {
	return a.overflows[slot.Slot(i)]<<32 + int64(a.counts[i].ops)
}

func (a *slotAccounts) setOps(i int, ops int64) {
	a.counts[i].ops = uint32(ops)
	if overflows := ops >> 32; overflows > 0 {
		a.overflows[slot.Slot(i)] = overflows
	}
}

func (t *slotTimes) merge(from *slotTimes) {
	t.timed += from.timed
	t.nanos += from.nanos
	other := *from
	for t.halved < other.halved {
		t.halve()
	}
	for other.halved < t.halved {
		other.halve()
	}
	for i := range t.cells {
		for int(t.cells[i])+int(other.cells[i]) > math.MaxUint16 {
			t.halve()
			other.halve()
		}
		t.cells[i] += other.cells[i]
	}
}

// quantile estimates a quantile in nanoseconds, such as 0.99 for the p99. The
// longest parameter is an upper bound on all samples.
func (t *slotTimes) quantile(share, longest float64) float64 {
	total := lists.SumOf(t.cells[:], func(c uint16) float64 { return float64(c) })
	rank, seen := share*total, 0.0
	for i, c := range t.cells {
		n := float64(c)
		seen += n
		if n == 0 || seen < rank {
			continue
		}
		low, high := float64(slotCellEdge(i)), longest
		if i < slotCells-1 {
			high = min(high, float64(slotCellEdge(i+1)))
		}
		return low + max(0, high-low)*t.within(i, 1-(seen-rank)/n)
	}
	return longest
}

// within estimates where in a cell a quantile lies, from 0 to 1. The share
// parameter is the fraction of the cell's samples below the quantile. The
// estimate assumes that the density changes across the cell as it does between
// the neighbouring cells.
func (t *slotTimes) within(cell int, share float64) float64 {
	before, after := 0.5, 0.5 // add half a sample, so that neither is 0
	if cell > 0 {
		before += float64(t.cells[cell-1])
	}
	if cell < slotCells-1 {
		after += float64(t.cells[cell+1])
	}
	// A cell is twice as long as the one before, and half as long as the next.
	fall := math.Sqrt(after / before / 4)
	if math.Abs(fall-1) < 1e-3 {
		return share
	}
	return math.Log(1-share*(1-fall)) / math.Log(fall)
}

// results returns the operation counts of n slots and, separately, their other
// figures. If n is less than slot.DefaultCount, each entry covers a range of the
// slots that clients compute.
func (a *slotAccounts) results(n slot.Count) (ops []int64, rest *BySlot) {
	a.settle()
	folded := a
	if int(n) != len(a.counts) {
		folded = new(newSlotAccounts(int(n), 0))
		folded.merge(a)
	}
	ops = make([]int64, n)
	rest = &BySlot{
		Bytes: make([]int64, n), MeanUS: make([]float64, n), P99US: make([]float64, n), MaxUS: make([]float64, n),
	}
	for i := range folded.counts {
		if folded.isEmpty(i) {
			continue
		}
		c, t := &folded.counts[i], &folded.times[i]
		longest := float64(int64(c.longest) << slotLongestBits)
		ops[i], rest.Bytes[i], rest.MaxUS[i] = folded.opsOf(i), c.bytes, threeDigits(longest/1e3)
		if t.timed > 0 {
			rest.MeanUS[i] = threeDigits(float64(t.nanos) / float64(t.timed) / 1e3)
			rest.P99US[i] = threeDigits(t.quantile(0.99, longest) / 1e3)
		}
	}
	return ops, rest
}

// threeDigits rounds x to three significant digits. There are 16384 such
// figures, and at full precision they would make up most of a record.
func threeDigits(x float64) float64 {
	if x <= 0 {
		return 0
	}
	unit := math.Pow10(2 - int(math.Floor(math.Log10(x))))
	return math.Round(x*unit) / unit
}
