package profile

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"slotbench/internal/redis/slot"
	"slotbench/workloads"
)

const (
	// leastHotShare is the share of all requests from which a key or a slot is listed. Chance
	// places the others, which moves a node's share by at most √(leastHotShare/4), 1.1 points.
	leastHotShare = 0.0005
	// hotDeviations is by how many standard deviations its requests must exceed the mean.
	hotDeviations = 4
)

// demand holds the logged requests for a key, a slot, a shape or a family.
type demand struct {
	key      *loggedKey // nil unless it is one key's
	slot     slot.Slot
	shape    int // its row, from 1; 0 unless it is a shape's
	keys     float64
	requests [2]float64 // reads and writes
}

func (d *demand) total() float64 { return d.requests[0] + d.requests[1] }

func (d *demand) subtract(part *demand) {
	for i := range d.requests {
		d.requests[i] = max(0, d.requests[i]-part.requests[i])
	}
}

// exceeds reports whether chance does not explain the requests, if keys get as many as others do.
func (d *demand) exceeds(others *demand) bool {
	expected := others.total() * d.keys / max(others.keys, 1)
	return d.total() > expected+hotDeviations*(1+math.Sqrt(expected))
}

// takeHot sorts the parts of a demand, the hottest first. Of those that stand out and have at
// least some requests, it takes from d what exceeds the other parts, and returns that.
func (d *demand) takeHot(parts []*demand, least float64) (hot []demand) {
	slices.SortStableFunc(parts, func(a, b *demand) int { return cmp.Compare(b.total()/b.keys, a.total()/a.keys) })
	others := *d
	for _, p := range parts {
		if p.total() >= least && p.exceeds(&others) {
			hot = append(hot, *p)
			others.subtract(p)
			others.keys -= p.keys
		}
	}
	for i := range hot {
		share := hot[i].keys / max(others.keys, 1)
		hot[i].subtract(&demand{requests: [2]float64{share * others.requests[0], share * others.requests[1]}})
		d.subtract(&hot[i])
	}
	return hot
}

// fitPopularity lists a family's hot keys, the slots of its hot hash tags, and its hot shapes. The
// other requests follow Zipf's law, with the same share of the hottest key that is left.
func (f *Fitted) fitPopularity(u *usage, s Shape, scale float64) {
	in := &f.Spec.Families[u.family]
	whole, keys, slots := u.demands(*in.Share)
	rest, least := whole, leastHotShare*float64(len(s.Log.sample))
	if !s.BySlot {
		least = math.Inf(1)
	}
	hot := rest.takeHot(keys, least)
	in.Popularity = workloads.Popularity{}
	if next := len(hot); next < len(keys) && keys[next].exceeds(&rest) {
		in.Popularity = zipfWith(keys[next].total()/rest.total(), func(exponent float64) float64 { return 1 / zipfSum(*in.Share*scale, exponent) })
	}
	if bySlot := f.taggedKeys[u.family]; bySlot != nil {
		for i := range hot {
			slots[hot[i].slot].subtract(&hot[i])
		}
		for at, d := range slots {
			d.keys = float64(max(bySlot[at], 1))
		}
		inOrder := slices.SortedFunc(maps.Values(slots), func(a, b *demand) int { return cmp.Compare(a.slot, b.slot) })
		hot = append(hot, rest.takeHot(inOrder, least)...)
	}
	hot = append(hot, rest.takeHot(shapeDemands(f.shapes[u.family], keys, hot), least)...)
	if len(hot) == 0 {
		return
	}
	lines := []string{"slot keys shape reads writes"}
	for _, d := range hot {
		millionths := func(i int) int { return int(1e6 * d.requests[i] / max(whole.requests[i], 1)) }
		which := fmt.Sprint(int(d.slot), int64(d.keys), nearestShape(f.shapes[u.family], d.key))
		if d.shape > 0 {
			which = fmt.Sprint("- ", int64(math.Ceil(d.keys*scale)), d.shape)
		}
		lines = append(lines, fmt.Sprintf("%s %d %d", which, millionths(0), millionths(1)))
	}
	in.Hot = strings.Join(lines, "\n")
}

// demands adds up the requests for a family of so many keys. A request with several keys is
// divided among them.
func (u *usage) demands(familyKeys float64) (whole demand, keys []*demand, slots map[slot.Slot]*demand) {
	whole.keys = familyKeys
	slots = map[slot.Slot]*demand{}
	byText := map[string]*demand{}
	for _, r := range u.requests {
		column := 0
		if r.write {
			column = 1
		}
		for i, k := range r.keys {
			at := slot.Of([]byte(k.text))
			if byText[k.text] == nil {
				byText[k.text] = &demand{key: &r.keys[i], slot: at, keys: 1}
				keys = append(keys, byText[k.text])
			}
			if slots[at] == nil {
				slots[at] = &demand{slot: at}
			}
			for _, d := range []*demand{&whole, byText[k.text], slots[at]} {
				d.requests[column] += 1 / float64(len(r.keys))
			}
		}
	}
	return whole, keys, slots
}

// shapeDemands adds up the requests by shape, without those of hot keys and slots. Active
// users have the longer lists, although no single one of them may stand out.
func shapeDemands(rows []shapeRow, keys []*demand, hot []demand) (all []*demand) {
	taken := map[demand]bool{}
	for _, d := range hot {
		taken[demand{key: d.key, slot: d.slot}] = true
	}
	shapes, byShape := map[[2]uint64]int{}, map[int]*demand{}
	for _, d := range keys {
		size := [2]uint64{d.key.bytes, d.key.elements}
		shape, known := shapes[size]
		if !known {
			shape = nearestShape(rows, d.key)
			shapes[size] = shape
		}
		if shape == 0 || taken[demand{key: d.key, slot: d.slot}] || taken[demand{slot: d.slot}] {
			continue
		}
		if byShape[shape] == nil {
			byShape[shape] = &demand{shape: shape, keys: float64(rows[shape-1].class.Keys)}
			all = append(all, byShape[shape])
		}
		for i, requests := range d.requests {
			byShape[shape].requests[i] += requests
		}
	}
	return all
}

// nearestShape returns the row, from 1, whose keys are most like a key, or 0 if that is unknown.
func nearestShape(rows []shapeRow, key *loggedKey) (best int) {
	if key == nil || key.bytes == 0 || len(rows) < 2 {
		return 0
	}
	least := math.Inf(1)
	for i, row := range rows {
		if row.Slot != workloads.NoSlot && row.Slot != int64(slot.Of([]byte(key.text))) {
			continue
		}
		apart := func(own, sum uint64) float64 {
			return math.Abs(math.Log1p(float64(own)) - math.Log1p(float64(sum)/float64(row.class.Keys)))
		}
		distance := apart(key.bytes, row.class.Bytes) + apart(key.elements, row.class.Elements)
		if distance < least || (distance == least && row.Keys > rows[best-1].Keys) {
			least = distance
			best = i + 1
		}
	}
	return best
}
