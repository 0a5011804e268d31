package results

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/load/throughput"
	"slotbench/internal/redis/slot"
)

// codec writes the content of a recorder, or reads it. Each type has one
// function for both directions, so that writing and reading always agree.
type codec struct {
	text  []byte
	at    int // position of the next byte to read
	reads bool
	bad   bool // the input is invalid

}

// The largest sizes that a State may contain.
const (
	maxStateOps      = 256
	maxStateNodes    = math.MaxInt16
	maxStateSegments = 2*MaxWindows + 1
	maxKindBytes     = 256
)

func (c *codec) uint(v *uint64) {
	if !c.reads {
		c.text = binary.AppendUvarint(c.text, *v)
		return
	}
	value, size := binary.Uvarint(c.text[c.at:])
	if size <= 0 {
		c.bad, value, size = true, 0, 0
	}
	*v = value
	c.at += size
}

func (c *codec) int(values ...*int64) {
	for _, v := range values {
		u := uint64(*v)<<1 ^ uint64(*v>>63) // zigzag encoding: numbers near 0 are short, even if they are negative
		c.uint(&u)
		*v = int64(u>>1) ^ -int64(u&1)
	}
}

func (c *codec) float(v *float64) {
	bits := math.Float64bits(*v)
	c.uint(&bits)
	*v = math.Float64frombits(bits)
}

// size writes or reads a number, and fails if it exceeds the given maximum.
func (c *codec) size(n, most int) int {
	v := uint64(n)
	c.uint(&v)
	if v > uint64(most) {
		c.bad = true
		return 0
	}
	return int(v)
}

func (c *codec) bool(v *bool) {
	n := 0
	if *v {
		n = 1
	}
	*v = c.size(n, 1) == 1
}

func (c *codec) bytes(b []byte, most int) []byte {
	n := c.size(len(b), most)
	if !c.reads {
		c.text = append(c.text, b...)
		return b
	}
	if n > len(c.text)-c.at {
		c.bad = true
		return nil
	}
	c.at += n
	return c.text[c.at-n : c.at]
}

// counts writes or reads a list of numbers, most of which are 0. It stores only
// the nonzero values, each prefixed with the number of zeros skipped.
func counts[T uint16 | uint32 | uint64 | int64](c *codec, all []T) {
	if !c.reads {
		used, last := 0, -1
		for _, n := range all {
			if n != 0 {
				used++
			}
		}
		c.size(used, len(all))
		for i, n := range all {
			if n != 0 {
				c.size(i-last-1, len(all))
				v := uint64(n)
				c.uint(&v)
				last = i
			}
		}
		return
	}
	at := -1
	for range c.size(0, len(all)) {
		at += 1 + c.size(0, len(all))
		if c.bad || at >= len(all) {
			c.bad = true
			return
		}
		v := uint64(0)
		c.uint(&v)
		all[at] = T(v)
	}
}

func (c *codec) moments(m *moments) {
	c.int(&m.n, &m.max, &m.over, &m.negative, &m.unanswered)
	c.uint(&m.sum.high)
	c.uint(&m.sum.low)
	if m.n == 0 {
		m.min = math.MaxInt64
		return
	}
	c.int(&m.min)
	if m.n < 0 || m.min < 0 || m.max < m.min {
		c.bad = true
		m.n, m.min, m.max = 0, math.MaxInt64, 0
	}
}

func (c *codec) coarse(d *coarseDist) {
	c.moments(&d.moments)
	if d.n > 0 {
		counts(c, d.cells[:])
	}
}

func (c *codec) dist(d *dist) {
	c.moments(&d.moments)
	if d.n == 0 {
		return
	}
	snapshot := d.h.Export()
	counts(c, snapshot.Counts)
	if c.reads {
		d.h = hdrhistogram.Import(snapshot)
	}
}

func (c *codec) redirects(r *Redirects) { c.int(&r.Moved, &r.Ask, &r.TryAgain, &r.Requests) }

func (c *codec) kinds(kinds map[string]int64) {
	names := slices.Sorted(maps.Keys(kinds))
	for i := range c.size(len(names), MaxErrorKinds+1) {
		name, n := "", int64(0)
		if !c.reads {
			name, n = names[i], kinds[names[i]]
			name = name[:min(len(name), maxKindBytes)]
		}
		name = string(c.bytes([]byte(name), maxKindBytes))
		c.int(&n)
		if c.bad {
			return
		}
		kinds[name] = n
	}
}

func (c *codec) flow(f *throughput.Flow) {
	state := f.State()
	c.int(&state.FastestNanos)
	for _, list := range []*[]throughput.Point{&state.Due, &state.Succeeded, &state.Failed} {
		if n := c.size(len(*list), throughput.MaxPoints); c.reads {
			*list = make([]throughput.Point, n)
		}
		for i := range *list {
			c.int(&(*list)[i].At, &(*list)[i].Count)
		}
	}
	if c.reads {
		f.Merge(state)
	}
}

func (c *codec) shard(s *shard) {
	c.int(&s.requests, &s.errors, &s.sent, &s.bytesOut, &s.bytesIn, &s.atLeast, &s.reads.hits, &s.reads.misses, &s.reads.undecided, &s.lastAnswer)
	c.flow(&s.flow)
	c.kinds(s.kinds)
	if c.size(len(s.ops), maxStateOps) != len(s.ops) {
		c.bad = true
		return
	}
	for i := range s.ops {
		o := &s.ops[i]
		c.int(&o.requests, &o.errors, &o.misses, &o.bytesOut, &o.bytesIn)
		c.redirects(&o.redirects)
		c.dist(o.response)
		c.dist(o.service)
	}
	c.outcomes(s.outcomes)
	s.grow(c.size(len(s.nodes), maxStateNodes))
	for i := range s.nodes {
		n := &s.nodes[i]
		c.int(&n.ops)
		if n.service != nil {
			c.coarse(n.response)
			c.coarse(n.service)
		}
	}
	if segments := c.size(len(s.segments), maxStateSegments); segments > 0 {
		s.segment(segments - 1)
	}
	for _, segment := range s.segments {
		c.int(&segment.requests, &segment.errors, &segment.served, &segment.reads.hits, &segment.reads.misses, &segment.reads.undecided)
		c.dist(segment.response)
		c.dist(segment.redirected)
		c.redirects(&segment.redirects)
		c.outcomes(segment.outcomes)
		c.outcomes(segment.redirectedOutcomes)
	}
	c.iterations(s)
	c.redirects(&s.redirects)
	c.dist(s.redirect)
	c.slots(&s.slots)
	paced := s.pacing != nil
	c.bool(&paced)
	if paced != (s.pacing != nil) {
		c.bad = true
	} else if paced {
		c.int(&s.pacing.offered, &s.pacing.sent, &s.pacing.unsent)
		c.coarse(s.pacing.lag)
		c.coarse(s.pacing.wait)
	}
}

func (c *codec) slots(a *slotAccounts) {
	for i := range a.counts {
		ops, of, t := a.opsOf(i), &a.counts[i], &a.times[i]
		c.int(&ops)
		if ops == 0 {
			continue
		}
		if c.reads {
			a.setOps(i, ops)
		}
		longest, halved := uint64(of.longest), uint64(t.halved)
		c.int(&of.bytes, &t.timed, &t.nanos)
		c.uint(&longest)
		c.uint(&halved)
		if halved > 63 {
			c.bad = true
			return
		}
		of.longest, t.halved = uint32(longest), uint8(halved)
		counts(c, t.cells[:])
	}
}

func (c *codec) series(t *series) {
	c.int(&t.begin, &t.width)
	t.used = c.size(t.used, MaxIntervals)
	if t.width <= 0 {
		c.bad, t.used = true, 0
	}
	c.coarse(t.total)
	for i := range t.used {
		s := t.span(i)
		c.int(&s.succeeded, &s.errors, &s.redirected, &s.bytesOut, &s.bytesIn, &s.lag, &s.reads.hits, &s.reads.misses, &s.reads.undecided)
		c.coarse(s.response)
		for i := range c.size(len(s.ops), MaxSeriesOps) {
			has := i < len(s.ops) && s.ops[i] != nil
			c.bool(&has)
			if has {
				op := s.op(i)
				c.moments(&op.moments)
				counts(c, op.cells[:])
				c.int(&op.bytesOut, &op.bytesIn)
			}
		}
	}
}

func (c *codec) tags(t *tagSketch) {
	c.int(&t.samples)
	for set := range t.entries {
		for i := range t.entries[set] {
			e := &t.entries[set][i]
			c.int(&e.count)
			if e.count <= 0 {
				e.count = 0
				continue
			}
			hash, of := e.hash, uint64(e.slot)
			c.int(&e.error)
			c.uint(&hash)
			c.uint(&of)
			c.bool(&e.long)
			text := c.bytes(e.text[:e.size], MaxTagBytes)
			if c.reads {
				e.hash, e.slot, e.size = hash, slot.Slot(of%uint64(slot.DefaultCount)), uint8(copy(e.text[:], text))
				t.hashes[set][i] = hash
			}
		}
	}
}
