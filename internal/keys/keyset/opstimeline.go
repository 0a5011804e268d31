package keyset

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// opsBySlot counts RequestParts for the largest number of slots, from which the
// counts for every other number follow.
type opsBySlot [slot.MaxCount]uint64

// maxStretches limits the stretches of time in a timeline, and so its memory: 8 MB.
const maxStretches = 32

// timeline counts the operations of one log by stretch of time and by slot. The
// length of a log is not known in advance, so the stretches double in length whenever
// there are too many. The result does not depend on the order of the lines.
type timeline struct {
	shift     int                  // a stretch lasts 1<<shift microseconds
	stretches map[int64]*opsBySlot // by their start, in stretches since 1970
}

// add counts parts of requests at a time.
func (t *timeline) add(micros int64, crc uint16, parts uint64) {
	t.stretch(micros >> t.shift)[slot.MaxCount.FromCRC(crc)] += parts
	t.limit()
}

func (t *timeline) stretch(start int64) *opsBySlot {
	counts := t.stretches[start]
	if counts == nil {
		if t.stretches == nil {
			t.stretches = map[int64]*opsBySlot{}
		}
		counts = new(opsBySlot)
		t.stretches[start] = counts
	}
	return counts
}

// absorb adds counts to a stretch. The caller must not use them afterwards.
func (t *timeline) absorb(start int64, counts *opsBySlot) {
	sums := t.stretches[start]
	if sums == nil {
		t.stretches[start] = counts
		return
	}
	for s, n := range counts {
		sums[s] += n
	}
}

// lengthen makes the stretches last 1<<shift microseconds, unless they are longer.
func (t *timeline) lengthen(shift int) {
	shorter := *t
	*t = timeline{max(shift, t.shift), map[int64]*opsBySlot{}}
	for start, counts := range shorter.stretches {
		t.absorb(start>>(t.shift-shorter.shift), counts)
	}
}

func (t *timeline) limit() {
	for len(t.stretches) > maxStretches {
		t.lengthen(t.shift + 1)
	}
}

// join moves the counts of another timeline to t.
func (t *timeline) join(other *timeline) {
	t.lengthen(other.shift)
	for start, counts := range other.stretches {
		t.absorb(start>>(t.shift-other.shift), counts)
	}
	*other = timeline{}
	t.limit()
}

// minThird is the smallest share of a log that may count as a third of it.
const minThird = 0.2

// addThirds adds the first, second and last third of a log's operations to the
// summary. It adds nothing if the log's times are too coarse to divide it.
func (s *Summary) addThirds(workers []*worker) {
	var log timeline
	for _, w := range workers {
		log.join(&w.timeline)
	}
	starts := slices.Sorted(maps.Keys(log.stretches))
	sizes := lists.Map(starts, func(start int64) float64 {
		return float64(lists.Sum(log.stretches[start][:]))
	})
	total := lists.Sum(sizes)
	var shares [3]float64
	var thirds []int // of each stretch
	for _, size := range sizes {
		third := int(3 * (lists.Sum(shares[:]) + size/total/2))
		shares[third] += size / total
		thirds = append(thirds, third)
	}
	if slices.Min(shares[:]) < minThird {
		return
	}
	if s.thirds == nil {
		s.thirds = new([3][slot.MaxCount]float64)
	}
	for i, start := range starts {
		for at, n := range log.stretches[start] {
			s.thirds[thirds[i]][at] += float64(n) / RequestParts
		}
	}
}

// OpsInThirds divides the operations of each slot into three parts. With
// Options.SplitOps, MONITOR logs are divided by time, so that a burst of requests for
// one key stays in one part. So are the requests of Options.CountFor. All other operations
// are divided at random, with a fixed seed. byTime reports whether there were none.
func (s *Summary) OpsInThirds(n slot.Count) (thirds [3][]float64, byTime bool) {
	rest := lists.Map(s.Bins.BySlot(Ops, n), func(ops uint64) float64 { return float64(ops) })
	for i := range thirds {
		thirds[i] = make([]float64, n)
		if s.thirds == nil {
			continue
		}
		for crc, ops := range &s.thirds[i] {
			at := n.FromCRC(uint16(crc))
			thirds[i][at] += ops
			rest[at] -= ops
		}
	}
	if nearest(lists.Sum(rest)) == 0 { // the bins differ from the thirds by their rounding
		return thirds, true
	}
	random := rand.New(rand.NewPCG(1, 1))
	for at, ops := range rest {
		left := float64(nearest(ops))
		for i := range thirds {
			part := binomial(random, left, 1/float64(len(thirds)-i))
			thirds[i][at] += part
			left -= part
		}
	}
	return thirds, false
}

// binomial returns the number of successes in n trials of probability p. For many
// trials, it uses the normal approximation.
func binomial(random *rand.Rand, n, p float64) (successes float64) {
	const manyTrials = 100
	if n > manyTrials {
		return min(n, max(0, math.Round(n*p+random.NormFloat64()*math.Sqrt(n*p*(1-p)))))
	}
	for range int(n) {
		if random.Float64() < p {
			successes++
		}
	}
	return successes
}

// KeysAreLogged reports whether the inputs name only keys that were requested, and
// so miss most keys of the keyspace.
func (s *Summary) KeysAreLogged() bool {
	return !slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Format != Monitor && in.Format != Twitter })
}
