package keyset

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/rdb"
)

// scanner adds the keys of a running server. It reads the types and lengths of
// all keys, but measures the memory of only some. It estimates the memory of
// the others from similar keys that it has measured.
type scanner struct {
	w      *worker
	client *redis.Client
	db     int
	kind   rdb.Kind // the type of all keys; None: the types differ, and must be read
	whole  uint64   // the largest number of elements that the server may visit to measure a key
	strata *strata
	seen   int     // the number of keys so far
	sum    float64 // the total size of those keys, in bytes
	spread float64 // the variance added by keys that were measured from a sample of their elements

	largest, longest topWeights // the weights of the largest and the longest keys so far; such keys are always measured
	lfu              bool       // the server counts how often keys are used (an LFU policy)
	entryBytes       uint64     // the memory of each key that MEMORY USAGE leaves out

	chosen []keyLength // the keys to measure in the current group; the slice is reused
}

func newScanner(w *worker, client *redis.Client, db int, kind rdb.Kind) *scanner {
	whole := uint64(maxVisitedElements)
	if w.o.Sample == 1 {
		whole = ExactElements
	}
	ranked := max(w.o.Ranked, heavyKeys)
	return &scanner{w: w, client: client, db: db, kind: kind, whole: whole, strata: newStrata(), largest: topWeights{most: ranked}, longest: topWeights{most: ranked}}
}

// topWeights holds the largest weights so far, in ascending order.
type topWeights struct {
	weights []float64
	most    int
}

// To replace the smallest of the top weights, a weight must exceed it by the
// fraction replaceMargin. Estimates for keys of equal size differ by less than
// that, so they do not keep replacing each other.
const replaceMargin = 0.02

// add stores a weight if it is one of the largest so far, and reports whether
// it is.
func (t *topWeights) add(weight float64) bool {
	if len(t.weights) == t.most {
		if weight <= t.weights[0]*(1+replaceMargin) {
			return false
		}
		t.weights = t.weights[1:]
	}
	at, _ := slices.BinarySearch(t.weights, weight)
	t.weights = slices.Insert(t.weights, at, weight)
	return true
}

// variance returns the variance of the estimated sum of bytes.
func (s *scanner) variance() float64 {
	sum := s.spread
	for _, st := range s.strata.all {
		for _, c := range st.classes {
			sum += c.sizes.variance(c.keys)
		}
	}
	return sum
}

// firstKeys is the number of keys in the first group. It is small because the
// sizes measured in one group guide the sampling of later groups.
const firstKeys = 100

// add adds a group of keys, and measures some of them.
func (s *scanner) add(ctx context.Context, keys []string) error {
	for len(keys) > 0 {
		part := keys[:min(len(keys), max(firstKeys, s.seen))]
		if err := s.addPart(ctx, part); err != nil {
			return err
		}
		s.seen, keys = s.seen+len(part), keys[len(part):]
	}
	return nil
}

func (s *scanner) addPart(ctx context.Context, keys []string) error {
	all, err := s.lengthsOf(ctx, keys)
	if err == nil && s.lfu {
		err = s.usesOf(ctx, all)
	}
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(k keyLength) bool { return k.gone })
	s.chosen = s.chosen[:0]
	for i := range all {
		k := &all[i]
		k.class = k.stratum.class(k.kind, k.length)
		units := unitsOf(k.kind, k.length)
		sampled := k.class.next(s.w.o.Sample, units, s.sum)
		large := s.largest.add(k.class.sizes.mean() * units)
		long := k.kind != rdb.String && s.longest.add(units)
		k.chosen = sampled || large || long
		if k.chosen {
			s.chosen = append(s.chosen, *k)
		}
	}
	measured, spread, err := measure(ctx, s.client, s.chosen, s.whole, s.w.o.Now)
	if err != nil {
		return err
	}
	for i := range measured {
		if measured[i].HasBytes {
			measured[i].Bytes += s.entryBytes
		}
	}
	s.byLength(measured)
	s.spread += spread
	s.w.sums.Sampled = s.w.sums.Sampled || spread > 0
	for i := range all {
		k, e := &all[i], &s.w.current
		if k.chosen {
			*e, measured = measured[0], measured[1:]
			k.class.learn(e, unitsOf(k.kind, k.length))
			s.w.sums.Measured++
		} else {
			*e = k.class.guess(unitsOf(k.kind, k.length))
			e.Elements = k.elements()
			s.w.sums.Sampled = s.w.sums.Sampled || e.HasBytes
		}
		e.Text, e.DB, e.HasDB = []byte(k.key), s.db, true
		if s.lfu {
			e.Ops, e.HasOps = k.uses, true
		}
		if !e.HasBytes {
			e.Bytes = uint64(len(k.key))
		}
		s.sum += float64(e.Bytes)
		s.w.addKey(e)
	}
	return nil
}

// lengthOnlyBytes is the assumed size of an element if sizes are estimated from
// lengths alone.
const lengthOnlyBytes = 64

// byLength estimates the sizes of keys from their lengths. It is used if the
// server refuses to report sizes.
func (s *scanner) byLength(measured []Key) {
	if !s.w.o.ByLength {
		return
	}
	for i := range measured {
		e, k := &measured[i], &s.chosen[i]
		if e.HasBytes || k.refused == "" {
			continue
		}
		s.w.sums.NoSizes = k.refused
		e.HasBytes, e.Bytes = true, uint64(len(k.key))+uint64(unitsOf(k.kind, k.length))
		if k.kind != rdb.String {
			e.Bytes = uint64(len(k.key)) + lengthOnlyBytes*uint64(unitsOf(k.kind, k.length))
		}
	}
}

// usesOf reads how often each key was accessed. With an LFU policy, the server
// keeps a counter per key that grows with the logarithm of the access count.
// With the default lfu-log-factor, an access raises the counter from n to n+1
// with a probability of 1 in 10(n-5)+1.
func (s *scanner) usesOf(ctx context.Context, keys []keyLength) error {
	pipe, asked := s.client.Pipeline(), make([]*redis.IntCmd, len(keys))
	for i := range keys {
		asked[i] = pipe.ObjectFreq(ctx, keys[i].key)
	}
	if _, err := pipe.Exec(ctx); err != nil && !isErrorReply(err) {
		return err
	}
	for i := range keys {
		if above := asked[i].Val() - 5; above > 0 {
			keys[i].uses = uint64(above + 5*above*(above-1))
		}
	}
	return nil
}
