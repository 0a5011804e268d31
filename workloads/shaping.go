package workloads

import (
	"slices"
	"sort"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keysize"
)

// shaping gives each key of a family one of its shapes. A key keeps its shape in
// the preload and in the load, so that writes leave its size and encoding as they are.
//
// Each key has a place from 0 to keys-1, and each shape a range of places. A
// permutation maps keys to places. It does not depend on the seed, so that all
// runs have the same big keys on the same nodes.
type shaping struct {
	shapes  []Shape // Keys and Expiring are scaled to the family; Keys may be 0
	ends    []int64 // of the shapes' ranges
	places  scatter
	moved   map[int64]int64 // places of the keys that were exchanged to put a shape into its slot
	holders map[int64]int64 // the inverse of moved
	claimed map[int64]bool  // the hot keys that have got their shape
	ttl     lifetime
	resized bool // the family's value_size replaces the lengths of values
}

// newShaping returns the shaping of a validated family whose keys are laid out.
func newShaping(f *family, in *Family, resized bool) *shaping {
	g := &shaping{places: newScatter(f.keys, 0, uint64(f.index)+MaxFamilies), moved: map[int64]int64{}, resized: resized}
	g.holders = map[int64]int64{}
	g.claimed = map[int64]bool{}
	g.shapes, _ = parseShapes(in.Shapes, in.kind())
	g.ttl, _ = parseTTL(in.TTL)
	total := lists.SumOf(g.shapes, func(s Shape) uint64 { return uint64(s.Keys) })
	before, from := uint64(0), int64(0)
	for i := range g.shapes {
		s := &g.shapes[i]
		before += uint64(s.Keys)
		end := portion(uint64(f.keys), before, total)
		s.Expiring = portion(uint64(end-from), uint64(s.Expiring), uint64(s.Keys))
		s.Keys = end - from
		g.ends = append(g.ends, end)
		from = end
	}
	if in.Slots != "" {
		g.pin(f.tags)
	}
	return g
}

// maxPinned is the largest number of a family's keys that get the slot of their shape.
const maxPinned = 1 << 16

// pin gives the places of each shape with a slot to keys in that slot, while any are
// left. A key that had such a place gets the other's.
func (g *shaping) pin(tags *tagging) {
	taken := map[int64]int64{} // number of pinned keys by slot
	room := int64(maxPinned)
	for i, s := range g.shapes {
		if s.Slot == NoSlot {
			continue
		}
		first := tags.first[tags.bySlot[s.Slot]] + taken[s.Slot]
		count := min(s.Keys, tags.first[tags.bySlot[s.Slot+1]]-first, room)
		taken[s.Slot] += count
		room -= count
		for n := range count {
			g.move(first+n, g.ends[i]-1-n)
		}
	}
}

// move gives a place to a key, and the key's own place to the key that had it.
func (g *shaping) move(key, wanted int64) {
	own, other := g.place(key), g.holder(wanted)
	g.moved[other] = own
	g.holders[own] = other
	g.moved[key] = wanted
	g.holders[wanted] = key
}

func (g *shaping) holder(place int64) int64 {
	if key, moved := g.holders[place]; moved {
		return key
	}
	return int64(g.places.inverse(uint64(place)))
}

// claim returns a key of a slot that has a shape and keeps it. If the slot has none, one of
// its keys gets the shape, while the shape has keys left. Otherwise it returns the fallback.
func (g *shaping) claim(fallback int64, shape int, inSlot keyRun) int64 {
	spare := int64(-1)
	for key := inSlot.first; key < inSlot.first+min(inSlot.count, maxHotRows); key++ {
		switch own, _ := g.of(key); {
		case g.claimed[key]:
		case own == &g.shapes[shape]:
			g.claimed[key] = true
			return key
		case own.Slot == NoSlot:
			spare = key
		}
	}
	for place := g.ends[shape] - g.shapes[shape].Keys; spare >= 0 && place < g.ends[shape]; place++ {
		if !g.claimed[g.holder(place)] {
			g.move(spare, place)
			g.claimed[spare] = true
			return spare
		}
	}
	return fallback
}

func (g *shaping) place(key int64) int64 {
	if place, moved := g.moved[key]; moved {
		return place
	}
	return int64(g.places.of(uint64(key) % g.places.n)) // inserted keys repeat the shapes
}

// of returns the shape of a key, and whether the preload gives it a time to live.
func (g *shaping) of(key int64) (s *Shape, expires bool) {
	place := g.place(key)
	i := sort.Search(len(g.ends), func(i int) bool { return place < g.ends[i] })
	s = &g.shapes[i]
	return s, g.ends[i]-place <= s.Expiring
}

func (g *shaping) expires() bool {
	return g != nil && slices.ContainsFunc(g.shapes, func(s Shape) bool { return s.Expiring > 0 })
}

// mean returns the mean over the keys of a function of their shapes.
func (g *shaping) mean(of func(*Shape) float64) float64 {
	return lists.SumOf(g.shapes, func(s Shape) float64 { return float64(s.Keys) * of(&s) }) / float64(g.places.n)
}

// setShapes compiles a family's shapes. The family's sizes become their means, for estimates.
func (f *family) setShapes(in *Family, resized bool) {
	g := newShaping(f, in, resized)
	constant := func(mean float64) sizes { return sizes{low: int(mean + 0.5), high: int(mean + 0.5)} }
	f.shaping = g
	f.elements.count = constant(g.mean(func(s *Shape) float64 { return float64(s.Elements) }))
	if !resized {
		f.sizes = constant(g.mean(func(s *Shape) float64 { return float64(s.length(f.elements.kind, s.Elements/2)) }))
	}
}

// hasShapedSizes reports whether the shapes determine the sizes of the family's values.
func (f *family) hasShapedSizes() bool { return f.shaping != nil && !f.shaping.resized }

// footprint returns the mean memory of a key.
func (g *shaping) footprint(kind Type, keyBytes int) float64 {
	return g.mean(func(s *Shape) float64 {
		return keysize.Built(keyBytes, float64(s.Expiring)/float64(max(s.Keys, 1)), s.Built(kind))
	})
}

// ShapeOf returns the shape of the i-th key, and whether the preload gives the key
// a time to live. The shape is nil if its family has none, and must not be changed.
func (w *Workload) ShapeOf(i int64) (s *Shape, expires bool) {
	f := w.familyOfKey(i)
	if f.shaping == nil {
		return nil, false
	}
	return f.shaping.of(i - f.first)
}

// shapedChunkBytes is the size that a request of the preload exceeds only for a single element.
const shapedChunkBytes = 64 << 10

// ChunkElements returns the most elements that one request of the preload adds to a key
// of this shape, unless it is a stream.
func (s *Shape) ChunkElements() int64 {
	return max(1, min(preloadElements, shapedChunkBytes/(1+s.Bytes/s.Elements)))
}

// beginShaped begins the preload of a key that has a shape.
func (p *preload) beginShaped(f *family) {
	s := p.stream
	shape, expires := f.shaping.of(s.drawnKey.n)
	p.elements = shape.Elements
	p.chunkElements = shape.ChunkElements()
	if f.elements.kind == Stream {
		p.chunkElements = 1 // XADD adds one entry
	}
	p.requests = (p.elements + p.chunkElements - 1) / p.chunkElements
	if expires {
		random := newRandom(s.program.seed, forLives, uint64(p.unit))
		s.chunk.lifeMillis = f.shaping.ttl.draw(&random, time.Millisecond)
		p.lastPick = &f.preload.expiring
	}
}

// position returns the number of an element of a shaped key. The elements of a
// group have consecutive numbers.
func (s *stream) position(shape *Shape) int64 {
	if s.call.inGroup {
		return (s.call.element + s.call.item) % shape.Elements
	}
	return int64(s.random.below(uint64(shape.Elements)))
}

// shapedPosition draws an element of a shaped key, and keeps it for the value that follows.
func (s *stream) shapedPosition(d *drawn) (shape *Shape, position int64) {
	shape, _ = d.family.shaping.of(d.n)
	s.call.position = s.position(shape)
	s.call.hasPosition = true
	return shape, s.call.position
}

// shapedElement appends the name of a field or member of a shaped key.
func (s *stream) shapedElement(d *drawn) {
	kind := d.family.elements.kind
	shape, position := s.shapedPosition(d)
	length := shape.fieldBytes(kind)
	switch {
	case shape.Digits > 0:
		s.number(powersOfTen[shape.Digits-1] + uint64(position))
		return
	case kind == Stream:
		position = 0
	case kind != Hash:
		length = shape.length(kind, position)
	}
	s.length(int(length))
	start := len(s.frame)
	s.frame = slices.Grow(s.frame, int(length))[:start+int(length)]
	for at := len(s.frame) - 1; at >= start; at-- {
		s.frame[at] = nameLetters[position%int64(len(nameLetters))]
		position /= int64(len(nameLetters))
	}
	s.frame = append(s.frame, '\r', '\n')
}

// shapedSize returns the size of the next value of a shaped key.
func (s *stream) shapedSize(kind Type, shape *Shape) int {
	position := int64(0)
	switch {
	case kind == String:
	case s.call.hasPosition:
		position = s.call.position
	default:
		position = s.position(shape)
	}
	return int(shape.length(kind, position))
}

// integer draws an integer with the given number of digits.
func (s *stream) integer(digits int64) uint64 {
	least := powersOfTen[digits-1]
	return least + s.random.below(9*least)
}
