package rehearse

import (
	"cmp"
	"math"
	"slices"

	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/workloads/profile"
)

// Volume is an amount of slots with their keys.
type Volume struct {
	Slots float64 `json:"slots"`
	Keys  float64 `json:"keys"`
	Bytes float64 `json:"bytes"`
}

// keyPriceBytes is how many bytes could move in the time that a key takes by itself.
const keyPriceBytes = 256

// work returns one measure of the effort to move a volume. Its weights matter little,
// since a sample has the proportions of the plan.
func (v Volume) work() float64 { return v.Slots*balance.SlotPriceBytes + v.payload() }

// payload returns the part of the work that is due to the keys.
func (v Volume) payload() float64 { return v.Keys*keyPriceBytes + v.Bytes }

func (v Volume) rounded() Volume {
	return Volume{Slots: v.Slots, Keys: math.Round(v.Keys), Bytes: math.Round(v.Bytes)}
}

func (v *Volume) add(other Volume) {
	v.Slots += other.Slots
	v.Keys += other.Keys
	v.Bytes += other.Bytes
}

// sample is what a rehearsal builds and moves in place of a plan.
type sample struct {
	big      []BigKey
	bigMoves []rebalance.SlotMove // one for each big key
	rest     Volume               // all that the plan moves, without the big keys
	moves    []rebalance.SlotMove // stand for rest
	volumes  map[slot.Slot]Volume // of each slot that moves
	excerpts []profile.Excerpt
	hot      *HotSlot
}

// HotSlot is the moving slot with the most requests.
type HotSlot struct {
	Slot  slot.Slot `json:"slot"`
	Share float64   `json:"share_of_requests"`
}

// How a sample uses its memory. What is left over is for the servers' tables.
const (
	movingShare     = 0.7
	stayingShare    = 0.1
	minSampledSlots = 8 // if fewer would fit, each gets fewer keys
	maxStayingKeys  = 100_000
	maxStayingSlots = 2048
	hotShare        = 0.02 // of all requests, from which a slot is rehearsed with its own load
)

// newSample returns a sample of a plan's moves. Its big keys take at most bigBytes, and
// all others at most bytes.
func newSample(from *source, moves []rebalance.SlotMove, bytes, bigBytes float64) *sample {
	moving := make([]bool, slot.DefaultCount)
	s := &sample{volumes: map[slot.Slot]Volume{}}
	for _, m := range moves {
		moving[m.Slot] = true
		s.rest.add(from.volumeOf(m.Slot))
	}
	classes := smallKeysIn(from.templates, moving, s.rest.Keys/float64(from.Keys))
	placed := placedIn(from.templates, moving)
	s.setApart(chooseBigKeys(placed, from.summary.Heavy.ByBytes, bigBytes), moves, from.summary.Estimator())
	for _, c := range placed {
		if slices.ContainsFunc(s.big, func(k BigKey) bool { return k.class == c }) {
			classes.add(c, 1-1/float64(c.Keys))
		} else {
			classes.add(c, 1)
		}
	}
	s.chooseSlots(from, moves, bytes*movingShare)
	requests := from.requestShares()
	meanBytes := classes.modelShare(from.templates) * s.rest.Bytes / max(s.rest.Keys, 1)
	left := 1 - s.addMoving(classes.classes(meanBytes), moves, requests, from.summary.HasOps)
	s.addStaying(from, moving, bytes*stayingShare, left)
	return s
}

func (s *source) volumeOf(at slot.Slot) Volume {
	return Volume{Slots: 1, Keys: s.loads[plan.Keys][at], Bytes: s.loads[plan.Bytes][at]}
}

// requestShares returns each slot's share of the requests. If they are unknown, all keys get the same.
func (s *source) requestShares() []float64 {
	loads := s.loads[plan.Keys]
	if s.summary.Ops > 0 {
		loads = s.loads[plan.Ops]
	}
	all := lists.Sum(loads)
	return lists.Map(loads, func(load float64) float64 { return load / all })
}

// setApart gives each big key its slot for itself. The other keys of that slot count with the rest.
func (s *sample) setApart(big []BigKey, moves []rebalance.SlotMove, model *rdb.Estimator) {
	s.big = big
	for _, k := range big {
		s.bigMoves = append(s.bigMoves, *lists.Find(moves, func(m *rebalance.SlotMove) bool { return m.Slot == k.Slot }))
		s.volumes[k.Slot] = Volume{Slots: 1, Keys: 1, Bytes: k.Bytes * k.BuiltShare}
		s.rest.add(Volume{Slots: -1, Keys: -1, Bytes: -s.volumes[k.Slot].Bytes})
		s.excerpts = append(s.excerpts, profile.Excerpt{Classes: []*template.Class{k.built(model)}, Keys: map[slot.Slot]float64{k.Slot: 1}})
	}
	s.rest.Bytes = max(0, s.rest.Bytes)
}

// chooseSlots gives some slots of the rest the sizes of evenly spaced ones, in the order of
// their keys. It scales these sizes to have the rest's mean.
func (s *sample) chooseSlots(from *source, moves []rebalance.SlotMove, bytes float64) {
	isBig := func(m rebalance.SlotMove) bool { return slices.Contains(s.bigMoves, m) }
	all := slices.DeleteFunc(slices.Clone(moves), isBig)
	if len(all) == 0 { // the keys next to the big ones need some slot
		spare := moves[0]
		for spare.Slot = 0; s.volumes[spare.Slot].Slots > 0; spare.Slot++ {
		}
		all = append(all, spare)
	}
	keysOf := func(m rebalance.SlotMove) float64 { return from.volumeOf(m.Slot).Keys }
	fitting := min(1, bytes/max(s.rest.Bytes, 1))
	count := min(len(all), max(minSampledSlots, int(fitting*float64(len(all)))))
	s.moves = inRuns(all, count)
	slices.SortStableFunc(all, func(a, b rebalance.SlotMove) int { return cmp.Compare(keysOf(a), keysOf(b)) })
	models := make([]rebalance.SlotMove, count)
	for i := range models {
		models[i] = all[(2*i+1)*len(all)/(2*count)]
	}
	slices.SortFunc(models, func(a, b rebalance.SlotMove) int { return cmp.Compare(a.Slot, b.Slot) })
	share := min(fitting, float64(count)/float64(len(all)))
	sampled := lists.SumOf(models, keysOf)
	for i, m := range s.moves {
		own := share / float64(count)
		if sampled > 0 {
			own = share * keysOf(models[i]) / sampled
		}
		s.volumes[m.Slot] = Volume{Slots: 1, Keys: own * s.rest.Keys, Bytes: own * s.rest.Bytes}
	}
}

// inRuns returns count of the moves, in a few runs of neighbours. Scattered slots would
// lengthen the nodes' lists of ranges, which are read and saved for every slot that moves.
func inRuns(moves []rebalance.SlotMove, count int) (chosen []rebalance.SlotMove) {
	const runs = 8
	for i := range runs {
		from, to := i*len(moves)/runs, (i+1)*len(moves)/runs
		chosen = append(chosen, moves[from:from+to*count/len(moves)-len(chosen)]...)
	}
	return chosen
}

// addMoving adds the keys of the sampled slots, and returns their share of the requests.
// Each slot gets as many requests as a moving slot does on average. If the requests are
// recorded, one stands for the hottest slot.
func (s *sample) addMoving(classes []*template.Class, moves []rebalance.SlotMove, requests []float64, recorded bool) (share float64) {
	if len(classes) == 0 || s.rest.Keys < 1 {
		return 0
	}
	requestsOf := func(m rebalance.SlotMove) float64 { return requests[m.Slot] }
	all := lists.SumOf(moves, requestsOf)
	usual := profile.Excerpt{Classes: classes, Keys: map[slot.Slot]float64{}}
	for _, m := range s.moves {
		if keys := s.volumes[m.Slot].Keys; keys > 0 {
			usual.Keys[m.Slot] = keys
		}
	}
	hottest := slices.MaxFunc(moves, func(a, b rebalance.SlotMove) int { return cmp.Compare(requestsOf(a), requestsOf(b)) })
	if hot := requestsOf(hottest); recorded && hot >= hotShare && len(usual.Keys) > 1 {
		s.hot = &HotSlot{Slot: hottest.Slot, Share: hot}
		at := lists.Find(s.moves, func(m *rebalance.SlotMove) bool { return usual.Keys[m.Slot] > 0 }).Slot
		s.excerpts = append(s.excerpts, profile.Excerpt{Classes: classes, Keys: map[slot.Slot]float64{at: usual.Keys[at]}, Weight: hot})
		delete(usual.Keys, at)
		all -= hot
		share = hot
	}
	usual.Weight = max(all*float64(len(s.moves))/float64(len(moves)), leastWeight)
	s.excerpts = append(s.excerpts, usual)
	return share + usual.Weight
}

// leastWeight is the smallest share of the requests for keys that get any.
const leastWeight = 0.001

// addStaying adds small keys in slots that stay, which get the given share of the requests.
// They show what the moves do to all other clients.
func (s *sample) addStaying(from *source, moving []bool, bytes, requests float64) {
	staying := make([]bool, len(moving))
	var slots []slot.Slot
	keys := 0.0
	for at := range slot.Slot(len(moving)) {
		if staying[at] = !moving[at] && s.volumes[at].Slots == 0; staying[at] {
			slots = append(slots, at)
			keys += from.volumeOf(at).Keys
		}
	}
	classes := smallKeysIn(from.templates, staying, keys/float64(from.Keys)).classes(0)
	if len(classes) == 0 { // the load needs keys even if the source has only big ones
		classes = []*template.Class{{Keys: 1}}
	}
	keys = max(minSampledSlots, min(keys, maxStayingKeys, bytes/max(meanOf(classes), 1)))
	count := min(len(slots), maxStayingSlots)
	e := profile.Excerpt{Classes: classes, Keys: map[slot.Slot]float64{}, Weight: max(requests, leastWeight)}
	for i := range count {
		e.Keys[slots[i*len(slots)/count]] = keys / float64(count)
	}
	if count > 0 {
		s.excerpts = append(s.excerpts, e)
	}
}

// built returns the volume of the sampled slots.
func (s *sample) built() (v Volume) {
	for _, m := range s.moves {
		v.add(s.volumes[m.Slot])
	}
	return v
}
