package prefixtree

import (
	"math"
	"math/rand/v2"
	"slices"

	"slotbench/internal/keys/keytoken"
)

// The limits of the blocks in which forms are sampled.
const (
	prefixForms = 512 // a prefix with this many light forms is a block of its own
	leastForms  = 32  // a smaller block is left as it is, since its sample would be biased
	blockDepth  = 4   // the number of branchings at which prefixes are still told apart
)

// thin frees about half of the table. It keeps each light form with a
// probability in proportion to its load, and gives the load of the others to
// those that it keeps (Horvitz and Thompson, 1952). It does so separately for
// each large prefix, whose totals therefore stay exact.
func (t *table) thin() {
	if t.random == nil {
		t.random = rand.New(rand.NewPCG(1, 2))
		// The table was large so as to be exact. As a sample, a smaller one is faster.
		t.maxForms /= 2
		t.maxText /= 3
	}
	for depth := blockDepth; len(t.forms) > t.maxForms*3/4 || len(t.text) > t.maxText*3/4; depth /= 2 {
		all := t.total()
		s := sampler{table: t, shares: make([]float32, len(t.forms)), classes: make([]uint16, len(t.forms)), anySize: depth == 0}
		list := slices.Grow(t.cursors[:0], len(t.forms))[:len(t.forms)]
		t.cursors = list
		for i := range t.forms {
			f := &t.forms[i]
			list[i] = t.cursorOf(i)
			s.classes[i] = uint16(f.kind)<<8 | uint16(f.life)
			s.shares[i] = float32(f.shareOf(&all))
		}
		s.threshold = t.threshold(list, s.shares)
		for m := range loads {
			t.quantum[m] = max(t.quantum[m], s.threshold*float64(all.amount[m]))
		}
		light := slices.DeleteFunc(list, func(c cursor) bool { return float64(s.shares[c.form]) >= s.threshold })
		s.divide(light, depth)
		t.compact()
	}
	t.reindex()
}

// threshold returns the share from which a form is kept for certain, so that at
// most half of the forms and of their text are expected to stay.
func (t *table) threshold(all []cursor, shares []float32) float64 {
	threshold := 1 / float64(len(t.forms))
	for ; ; threshold *= 1.5 {
		forms, text := 0.0, 0.0
		for i := range t.forms {
			chance := min(1, float64(shares[i])/threshold)
			forms += chance
			text += chance * float64(all[i].length)
		}
		if forms <= float64(t.maxForms)/2 && text <= float64(t.maxText)/2 {
			return threshold
		}
	}
}

// sampler draws the sample of one round of thin.
type sampler struct {
	*table
	shares    []float32 // of each form
	classes   []uint16  // the kind and life of each form, which are slow to fetch from there
	kept      []*form   // reused by sample
	chances   []float64
	threshold float64
	anySize   bool // also sample blocks of fewer than leastForms
}

// divide samples forms that are equal up to their cursors.
func (s *sampler) divide(list []cursor, depth int) {
	if len(list) == 0 {
		return
	}
	s.skipCommon(list)
	common := list[0].at
	rest := list
	if depth > 0 {
		rest = list[:0]
		for group := range s.byWord(list, true) {
			if len(group) >= prefixForms && group[0].next != 0 {
				stepOver(group)
				s.divide(group, depth-1)
			} else {
				rest = append(rest, group...)
			}
		}
	}
	for i := range rest {
		rest[i].key = uint64(s.classes[rest[i].form])
	}
	for block := range s.runs(rest) {
		if len(block) >= leastForms || s.anySize {
			s.sample(block, common)
		}
	}
}

// skipCommon moves the cursors over the words that all their forms share.
func (t *table) skipCommon(list []cursor) {
	common := t.rest(list[0])
	for _, c := range list[1:] {
		other, n := t.rest(c), 0
		for n < len(common) && n < len(other) && common[n] == other[n] {
			n++
		}
		if common = common[:n]; n == 0 {
			return
		}
	}
	n := len(common)
	for n > 0 && !keytoken.IsDelimiter(common[n-1]) {
		n--
	}
	for i := range list {
		list[i].at += uint16(n)
	}
}

// sample drops some forms of a block, and gives their load to the others. All
// of them share a prefix of the given length.
func (s *sampler) sample(block []cursor, sure uint16) {
	var before sums
	var after [amounts]float64
	kept, chances := s.kept[:0], s.chances[:0]
	defer func() { s.kept, s.chances = kept, chances }()
	for i, c := range block {
		f := s.formAt(block, i)
		before.add(&f.sums)
		sure = min(sure, f.sure)
		chance := float64(s.shares[c.form]) / s.threshold
		if s.random.Float64() >= chance && (len(kept) > 0 || i < len(block)-1) {
			f.from = dropped
			continue
		}
		chance = max(chance, math.SmallestNonzeroFloat32)
		kept, chances = append(kept, f), append(chances, chance)
		for m, n := range &f.amount {
			if n > 0 {
				after[m] += float64(n) / chance
			}
		}
	}
	// Rounding the running sums keeps the totals exact.
	var sum [amounts]float64
	var given [amounts]uint64
	heaviest := kept[0]
	for i, f := range kept {
		f.sure = sure
		f.squares /= chances[i]
		f.variance /= chances[i]
		for m, total := range &before.amount {
			if total == 0 {
				continue
			}
			sum[m] += float64(f.amount[m]) / chances[i]
			upTo := total
			if part := sum[m] / after[m] * float64(total); i < len(kept)-1 && part < float64(total) {
				upTo = max(given[m], uint64(math.Round(part)))
			}
			f.amount[m], given[m] = upTo-given[m], upTo
		}
		if f.largest > heaviest.largest {
			heaviest = f
		}
	}
	heaviest.largest = before.largest
}

// dropped is the position of the text of a form that is not in the sample.
const dropped = math.MaxUint32

// compact removes the dropped forms and their texts.
func (t *table) compact() {
	forms, text := t.forms[:0], t.text[:0]
	for i := range t.forms {
		if f := &t.forms[i]; f.from != dropped {
			own := t.textOf(f)
			f.from = uint32(len(text))
			forms, text = append(forms, *f), append(text, own...)
		}
	}
	t.forms, t.text = forms, text
}
