package diff

import (
	"math"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/prefixtree"
	"slotbench/internal/redis/rdb"
)

// MEMORY USAGE of some servers miscounts collections: by up to 45 % of what it reports, or by 5 kB for
// each stream. Between a dump and such a server, a change of size within that error proves nothing, and
// is left out of the growth. The change of used_memory then serves as a witness. It allows the keys a
// range of growth, since other memory changes too: 1 % of the dump and 10 % of the change to either
// side, and for each server 400 kB less (the reader's own buffers) or 64 kB more.
//
//   - If the difference of the sizes is further from that range than a miscount explains, the dump may be
//     of another server. There is no witness, and what was left out stays in doubt.
//   - If the growth is within the range, it stands. A further gain of used_memory stays in doubt,
//     as far as the sizes hint at it too or the reader's buffers do not explain it.
//   - Otherwise the growth gets back what was left out, if the range has room for that. If it still
//     differs from the change of used_memory by over 10 %, that change takes its place.
//
// A gate passes only if it also would with the growth that is in doubt. hearWitness has the cases in which
// used_memory may have changed for another reason: freed buffers, a replica's packing, and tracking tables.
//
// For example, a dump has 500 hashes of 4 kB, or 2 MB. The server reports 6 kB for each, or 3 MB. It may
// be wrong by 1.35 MB, so the difference of 1 MB is left out, and the growth is 0 at first:
//
//	used_memory  range
//	    +1 kB    -419 … +85 kB       no growth: the sizes were miscounted
//	  +390 kB    -69 … +513 kB       no growth, but 390 kB stay in doubt
//	+1,020 kB    +498 … +1,206 kB    the growth of 1 MB is real
//	  -900 kB    -1,410 … -726 kB    1.73 MB away from the sizes: no witness, and 1 MB stays in doubt

// witness is the change of used_memory between a dump and a server that miscounts. It confirms the
// growth of the keys' sizes, or takes its place.
type witness struct {
	*miscount
	usedChange
}

// witnessOf returns nil if the sizes need no witness, or if used_memory is unknown. It also does if
// used_memory has changed by more than a miscount explains, as it may if the dump is of another server.
func (r *Report) witnessOf(a, b *keyset.Summary) *witness {
	m := miscountOf(a, b)
	if m == nil || !r.comparesUsedMemory(a, b) || size.DoubtPending(m.server) != nil {
		return nil
	}
	possible := possibleErrorOf(m.server)
	if possible <= driftShare*float64(m.dump.Bytes) {
		return nil
	}
	w := &witness{miscount: m, usedChange: r.usedChangeOf(a, b, m.dump)}
	if w.distance(float64(b.Bytes)-float64(a.Bytes)) > possible {
		return nil
	}
	return w
}

// hearWitness sets the growth that remains in doubt, and reports whether the witness refutes the growth
// of the kinds. If it shows that their doubted growth is real, they get it back.
func (r *Report) hearWitness(pairs []prefixtree.Pair, a, b *keyset.Summary) (refuted bool) {
	if r.miscount == nil {
		return false
	}
	leftOut := 0.0
	for i := range pairs {
		leftOut += max(r.doubted(&pairs[i]), 0)
	}
	undercounted := max(possibleErrorOf(b)-possibleErrorOf(a), 0)
	w := r.witness
	if w == nil {
		r.doubtedGrowth = max(leftOut, undercounted)
		return false
	}
	missing := w.growth - r.Growth
	switch {
	case w.distance(r.Growth) == 0:
		// What the sizes hint at too is not taken for noise.
		r.doubtedGrowth = max(min(missing, leftOut+undercounted), missing-w.noiseBytes, 0)
		return false
	case r.Growth-w.high > r.possibleExcess(pairs): // other memory was freed, which may hide any growth
		r.doubtedGrowth = max(leftOut, undercounted-max(r.Growth, 0))
		return false
	case missing < 0:
		r.doubtedGrowth = -missing // that may be freed buffers too
		return true
	case !r.explainsWitness(pairs, a, b): // a replica packs the same data more tightly
		r.doubtedGrowth = missing
		return false
	case w.trackingBytes > max(w.noiseBytes, growthShare*w.growth): // the witness is too rough to give a figure
		r.doubtedGrowth = missing
		return false
	case leftOut > 0 && r.Growth+leftOut <= w.high:
		r.miscount = nil
		r.addKinds(pairs, a, b)
		missing = w.growth - r.Growth
	}
	if math.Abs(missing) > growthShare*math.Abs(w.growth) {
		return true
	}
	r.doubtedGrowth = max(missing, 0)
	return false
}

// explainsWitness reports whether the known growth, new elements and longer strings explain the gain of used_memory.
func (r *Report) explainsWitness(pairs []prefixtree.Pair, a, b *keyset.Summary) bool {
	explained := max(r.Growth, 0) + countsFactor*growthByCounts(a, b)
	if longer := r.leftOutOfStrings(pairs, a, b); longer > driftBytes {
		return r.witness.low <= explained+longer
	}
	return r.witness.growth <= explained
}

// leftOutOfStrings returns the growth of strings that the tolerance hides. MEMORY USAGE does not miscount them.
func (r *Report) leftOutOfStrings(pairs []prefixtree.Pair, a, b *keyset.Summary) float64 {
	bytes := float64(totalOf(b, rdb.String).Bytes) - float64(totalOf(a, rdb.String).Bytes)
	if len(pairs) == 0 {
		return bytes - max(r.Growth, 0)
	}
	for i := range pairs {
		if p := &pairs[i]; p.Old.Type() == rdb.String || p.New.Type() == rdb.String {
			k, _ := r.kind(p)
			bytes -= k.Growth
		}
	}
	return bytes
}

// countsFactor is how many times the memory of old elements new ones may take, since a table
// that doubles also keeps its predecessor for a while.
const countsFactor = 3

// growthByCounts returns the bytes that the new collections and elements would take at their old
// sizes. For a type without such sizes, it counts the most that MEMORY USAGE can miss.
func growthByCounts(a, b *keyset.Summary) (bytes float64) {
	for i := range a.Values.Kinds {
		kind := rdb.Kind(i)
		was, is := totalOf(a, kind), totalOf(b, kind)
		if kind == rdb.String || was.Elements == 0 || is.Elements == 0 {
			bytes += possibleError(kind, is.Keys, is.Bytes)
			continue
		}
		factor := max(float64(is.Keys)/float64(was.Keys), float64(is.Elements)/float64(was.Elements), 1)
		bytes += float64(was.Bytes) * (factor - 1)
		if kind == rdb.Stream && is.Elements > was.Elements { // an entry may begin a node, which is allocated whole
			bytes += missedStreamBytes * float64(min(is.Keys, is.Elements-was.Elements))
		}
	}
	return bytes
}

// totalOf adds up the keys of a type in all its encodings.
func totalOf(s *keyset.Summary, kind rdb.Kind) (sum keyset.Total) {
	for _, t := range s.Values.Kinds[kind] {
		sum.Keys += t.Keys
		sum.Bytes += t.Bytes
		sum.Elements += t.Elements
	}
	return sum
}

// possibleExcess returns by how much a miscount may have raised the growth of the kinds.
func (r *Report) possibleExcess(pairs []prefixtree.Pair) (bytes float64) {
	if len(pairs) == 0 || r.miscount.serverIsOld {
		return possibleErrorOf(r.miscount.server)
	}
	for i := range pairs {
		server := &pairs[i].New
		if _, changed := r.kind(&pairs[i]); changed && server.Type() != rdb.Stream {
			bytes += possibleError(server.Type(), server.Keys, server.Bytes)
		}
	}
	return bytes
}

// followWitness replaces the growth of the sizes with that of used_memory. What they have missed is
// taken to go on.
func (r *Report) followWitness() {
	missing := r.witness.growth - r.Growth
	r.Growth += missing
	r.Unplaced += missing
	r.LeftOut -= missing
	r.Changed = true
	r.Overstated = &Overstated{
		OldUsedBytes: sumOf(r.Old.Usages).UsedBytes,
		NewUsedBytes: sumOf(r.New.Usages).UsedBytes,
		Growth:       r.Growth,
	}
	t := r.Trend
	if t == nil {
		return
	}
	if missing < 0 {
		t.reduce(-missing)
	} else {
		t.Lasting.Bytes += min(missing, max(r.Growth, 0))
	}
	t.OneTimeBytes = r.Growth - t.Lasting.Bytes - t.endingBytes()
}

// holdAgainstUsedMemory adds what used_memory shows beyond the sizes of the keys.
func (r *Report) holdAgainstUsedMemory(refuted, upgraded bool) {
	switch {
	case r.witness == nil:
		r.addOutside(upgraded)
		r.addOverstated()
	case refuted:
		r.followWitness()
	case !isMiscounted(r.witness.server): // else the error of the sizes would pass for other memory
		r.addOutside(upgraded)
		if r.Outside != nil && r.Outside.Growth > 0 {
			r.doubtedGrowth = max(r.doubtedGrowth-r.Outside.Growth, 0)
		}
	}
}

// leastNotableDoubt returns the bytes above which a growth that remains in doubt matters.
func (r *Report) leastNotableDoubt() float64 {
	return max(driftBytes, driftShare*float64(r.Old.Bytes), math.Abs(r.Growth)/2)
}

// isGrowthOpen reports whether too much growth remains in doubt for a forecast.
func (r *Report) isGrowthOpen() bool {
	least := r.leastNotableDoubt()
	if r.witness != nil {
		least = max(least, r.witness.noiseBytes)
	}
	return r.Overstated == nil && r.doubtedGrowth > least
}

// isGrowthLikely reports whether the sizes and the witness both hint at a growth that remains in doubt,
// even if that is too small to prevent a forecast.
func (r *Report) isGrowthLikely() bool {
	if r.witness == nil || r.Overstated != nil {
		return false
	}
	exceedsNoise := r.witness.growth-r.Growth > r.witness.noiseBytes
	return exceedsNoise && r.doubtedGrowth > r.leastNotableDoubt()
}
