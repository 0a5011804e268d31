package keyset

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/sketch"
)

// loggedCounters is the number of distinct keys from logs that each reading goroutine can
// count.
const loggedCounters = 1 << 16

// The sums for a name in a log.
const (
	sumNamed     = iota // how often requests have named it
	sumCeded            // of Key.Ceded
	sumAsChannel        // how often it was a channel
)

func (w *weights) addLogged(op *operation) {
	if len(op.key) > MaxTagBytes {
		w.longOps += op.times
		return
	}
	if w.logged == nil {
		w.logged = sketch.NewFrequent(loggedCounters)
	}
	sums := [sketch.Measures]uint64{sumNamed: op.times, sumCeded: uint64(op.ceded)}
	if op.channel {
		sums[sumAsChannel] = op.times
	}
	w.logged.Add(op.key, sums)
}

// keyOpsOf returns the operations on a key.
func keyOpsOf(k sketch.NamedItem) uint64 {
	return k.Sums[sumNamed] - min(k.Sums[sumNamed], k.Sums[sumAsChannel])
}

// requestsOf returns the sum of a key's or channel's shares of requests.
func requestsOf(k sketch.NamedItem) float64 {
	return max(0, float64(k.Sums[sumNamed])-float64(k.Sums[sumCeded])/RequestParts)
}

// Logged counts the operations on each key that occurs in logs.
type Logged struct {
	named   *sketch.Named           // nil if there are no logs
	tags    map[sketch.ID]sketch.ID // the hash tags of the heaviest keys whose names are unknown
	byKey   bool                    // see Summary.ByKey
	LongOps uint64                  // operations on keys longer than MaxTagBytes, which are not counted separately
}

func (l *Logged) join(w *weights) {
	l.LongOps = lists.AddUp(l.LongOps, w.longOps)
	if w.logged != nil {
		l.counters().Merge(w.logged, keyID)
	}
}

// counters returns the counters of all reading goroutines together. It creates
// them on first use, with room for the keys of two goroutines.
func (l *Logged) counters() *sketch.Named {
	if l.named == nil {
		l.named, l.tags = sketch.NewNamed(2*loggedCounters), map[sketch.ID]sketch.ID{}
	}
	return l.named
}

// Error returns the most by which a key's operations may be undercounted.
func (l *Logged) Error() uint64 {
	if l.named == nil {
		return 0
	}
	return l.named.Error()
}

func (l *Logged) all() []sketch.NamedItem {
	if l.named == nil {
		return nil
	}
	return l.named.Top(l.named.Len())
}

// Repeats returns what Summary.OpSquares lacks, since it counts each logged request as a key of its own.
func (l *Logged) Repeats() (squares float64) {
	for _, k := range l.all() {
		load := requestsOf(k)
		if l.byKey {
			load = float64(keyOpsOf(k))
		}
		squares += load * (load - 1)
	}
	return squares
}

// Top returns the k keys with the most operations.
func (l *Logged) Top(k int) []HeavyKey { return l.heaviest(l.all(), k, keyOpsOf) }

// heaviest sorts items by a load, and returns the first k that have any.
func (l *Logged) heaviest(items []sketch.NamedItem, k int, load func(sketch.NamedItem) uint64) (top []HeavyKey) {
	slices.SortStableFunc(items, func(a, b sketch.NamedItem) int { return cmp.Compare(load(b), load(a)) })
	for _, it := range items[:min(k, len(items))] {
		key := HeavyKey{ID: it.ID, Tag: l.tags[it.ID], Unnamed: true, Ops: load(it)}
		if it.Known {
			key = newHeavyKey(it.Text, 0, key.Ops)
		}
		key.Channel = keyOpsOf(it) < it.Sums[sumAsChannel]
		if key.Ops > 0 {
			top = append(top, key)
		}
	}
	return top
}
