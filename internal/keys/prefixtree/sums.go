package prefixtree

import (
	"math"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
)

// The measures that add up. The first three are those of keyset.Measure.
const (
	keys = iota
	size // bytes
	ops
	nameBytes
	surveyed    // keys that a sample of a long list stands for
	guessed     // keys of a running server whose type or times are those of similar keys
	sureTTLs    // guessed keys whose time to live was read all the same
	timed       // keys whose last use is known
	idleSeconds // since those uses
	amounts

	loads = ops + 1
)

// sums holds what is known of the keys of a form.
type sums struct {
	amount   [amounts]uint64
	largest  uint64
	longest  uint64  // the longest time to live, in seconds; 0 if there is none or it is unknown
	squares  float64 // of the keys' bytes
	variance float64 // of the bytes, as far as they are guessed
}

func (s *sums) addKey(k *keyset.Key) {
	s.amount[keys] += k.Count
	s.amount[ops] = lists.AddUp(s.amount[ops], k.Ops)
	s.amount[nameBytes] += uint64(len(k.Text)) * k.Count
	if k.HasBytes {
		s.amount[size] = lists.AddUp(s.amount[size], k.Bytes)
		s.largest = max(s.largest, k.Bytes)
		s.squares += float64(k.Bytes) * float64(k.Bytes)
	}
	if k.HasTTL && k.TTL != keyset.NoTTL && k.LeftMillis > 0 {
		s.longest = max(s.longest, uint64(k.LeftMillis+999)/1000)
	}
	if k.Count > 1 {
		s.amount[surveyed] += k.Count
	}
	if k.Estimated {
		s.amount[guessed]++
		if !k.TTLGuessed {
			s.amount[sureTTLs]++
		}
	}
	s.variance += k.BytesVariance
	if idle, known := k.Idle(); known {
		s.amount[timed]++
		s.amount[idleSeconds] += uint64(idle / time.Second)
	}
}

func (s *sums) add(o *sums) {
	for m, n := range &o.amount {
		s.amount[m] = lists.AddUp(s.amount[m], n)
	}
	s.largest = max(s.largest, o.largest)
	s.longest = max(s.longest, o.longest)
	s.squares += o.squares
	s.variance += o.variance
}

// shareOf returns the largest share that s has of any load of a whole.
func (s *sums) shareOf(whole *sums) (share float64) {
	for m := range loads {
		if s.amount[m] > 0 {
			share = max(share, float64(s.amount[m])/float64(whole.amount[m]))
		}
	}
	return share
}

// meanSize returns the mean size of the keys, and their standard deviation.
func (s *sums) meanSize() (mean, deviation float64) {
	n := float64(max(s.amount[keys], 1))
	mean = float64(s.amount[size]) / n
	return mean, math.Sqrt(max(0, s.squares/n-mean*mean))
}

// traits holds what all keys of a form have in common besides their names.
type traits struct {
	kind rdb.Kind
	life life
	id   idClass
}

// number returns a different number for all different traits.
func (t traits) number() uint32 { return uint32(t.kind)<<16 | uint32(t.life)<<8 | uint32(t.id) }

// life says whether keys expire.
type life uint8

const (
	unknownLife life = iota
	expiring
	endless
)

func lifeOf(k *keyset.Key) life {
	switch {
	case !k.HasTTL:
		return unknownLife
	case k.TTL == keyset.NoTTL:
		return endless
	}
	return expiring
}

// Totals holds the sums over some keys.
type Totals struct {
	Keys, Bytes, Ops uint64
	KeyBytes         uint64 // the total length of the key names
	// Forever and ForeverBytes count the keys that never expire. Dated
	// counts the keys whose time to live is known.
	Forever, ForeverBytes, Dated uint64
	Largest                      uint64 // bytes of the largest key

	types   [rdb.Kinds]uint64 // number of keys
	sums    sums
	thinned [loads]uint64 // the load that a sample of the forms may have moved here from other rows
	unsure  bool          // a sample of the forms may have moved load to or from other rows
}

// addForm adds the keys of a form. Forms that shared the first length bytes with
// it belong to the same row.
func (t *Totals) addForm(f *form, length int) {
	n := &f.amount
	t.addSums(&f.sums)
	t.types[f.kind] += n[keys]
	if f.life != unknownLife {
		t.Dated += n[keys]
	}
	if f.life == endless {
		t.Forever += n[keys]
		t.ForeverBytes = lists.AddUp(t.ForeverBytes, n[size])
	}
	if int(f.sure) < length {
		t.unsure = true
		for m := range t.thinned {
			t.thinned[m] = lists.AddUp(t.thinned[m], n[m])
		}
	}
}

func (t *Totals) addSums(s *sums) {
	t.sums.add(s)
	t.Keys = t.sums.amount[keys]
	t.Bytes = t.sums.amount[size]
	t.Ops = t.sums.amount[ops]
	t.KeyBytes = t.sums.amount[nameBytes]
	t.Largest = t.sums.largest
}

// LongestTTLSeconds returns the longest remaining time to live, or 0 if none is known.
func (t *Totals) LongestTTLSeconds() uint64 { return t.sums.longest }

// Join adds the totals of other keys.
func (t *Totals) Join(o *Totals) {
	t.addSums(&o.sums)
	t.Forever += o.Forever
	t.ForeverBytes = lists.AddUp(t.ForeverBytes, o.ForeverBytes)
	t.Dated += o.Dated
	for kind, n := range o.types {
		t.types[kind] += n
	}
	for m, n := range o.thinned {
		t.thinned[m] = lists.AddUp(t.thinned[m], n)
	}
	t.unsure = t.unsure || o.unsure
}

// Type returns the type of the keys, or rdb.None if it is unknown or they differ.
func (t *Totals) Type() rdb.Kind {
	for kind, n := range t.types {
		if n == t.Keys && n > 0 {
			return rdb.Kind(kind)
		}
	}
	return rdb.None
}

// MeanIdle returns the mean number of seconds since the keys were last used, or 0
// if that is unknown. It also reports whether this is an estimate.
func (t *Totals) MeanIdle() (seconds uint64, estimated bool) {
	n := &t.sums.amount
	return n[idleSeconds] / max(n[timed], 1), n[guessed] > 0 || t.unsure
}

// Errors holds by how much the totals of a row may be wrong, in either
// direction. It is zero for exact totals.
type Errors struct {
	Keys, Bytes, Ops float64
	ForeverShare     float64 // of Forever / Dated
}

// deviations is the width of an error in standard deviations. A screen has many
// figures, and all of them should hold: this width misses once in 16,000.
const deviations = 4

// marginOf returns the error of a load that was estimated from a sample, in which
// no item stands for more than a quantum. The variance is then at most the
// quantum times the true load, which may exceed the estimate by this very error.
func marginOf(load, quantum float64) float64 {
	half := deviations * deviations * quantum / 2
	return half + math.Sqrt(half*half+2*half*load)
}

// Errors returns the errors of a row of the tree, or of the sum of several.
func (tree *Tree) Errors(t *Totals) Errors {
	var margin [loads]float64
	for m := range loads {
		if t.unsure {
			// What the sample gives this row too much, it gives the other thinned
			// rows too little.
			inside := float64(t.thinned[m])
			outside := max(0, float64(tree.thinned[m])-inside)
			margin[m] = marginOf(inside*outside/max(inside+outside, 1), tree.table.quantum[m])
		}
	}
	if n := t.sums.amount[surveyed]; n > 0 {
		margin[keys] = math.Hypot(margin[keys], marginOf(float64(n), keyset.SurveyStep))
	}
	e := Errors{Keys: margin[keys], Bytes: math.Hypot(margin[size], deviations*math.Sqrt(t.sums.variance)), Ops: margin[ops]}
	if unseen := t.sums.amount[guessed] - min(t.sums.amount[guessed], t.sums.amount[sureTTLs]); unseen > 0 && t.Dated > 0 {
		// Agresti and Coull's interval, which also holds if all measured keys agree.
		seen := float64(t.Keys - min(unseen, t.Keys))
		n := seen + deviations*deviations
		share := (seen*float64(t.Forever)/float64(t.Dated) + deviations*deviations/2) / n
		e.ForeverShare = deviations * math.Sqrt(2*share*(1-share)/n) // a guess repeats the last measurement, which doubles the variance
		e.ForeverShare = min(e.ForeverShare, float64(unseen)/float64(t.Dated))
	}
	if t.Forever > 0 && t.Forever < t.Dated {
		e.ForeverShare += e.Keys / float64(t.Keys)
	}
	e.ForeverShare = min(e.ForeverShare, 1)
	return e
}
