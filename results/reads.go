package results

import "slotbench/internal/load/request"

// maxUndecidedShare is the largest share of undecided keys at which a hit ratio
// is stated. The ratio is then wrong by at most this much.
const maxUndecidedShare = 0.005

// reads counts the keys that requests read: those that existed, those that did
// not, and those for which the answer fits both.
type reads struct{ hits, misses, undecided int64 }

// readsOf returns the reads of n equal requests that succeeded.
func readsOf(q *request.Request, n int64) reads {
	switch {
	case q.Lookups != 0:
		return lookedUp(q.Lookups, n)
	case q.Write:
		return reads{}
	case q.Status == request.Miss:
		return reads{misses: n}
	}
	return reads{hits: n}
}

// lookedUp returns the reads of n requests with the same lookups.
func lookedUp(l request.Lookups, n int64) reads {
	found := l.Found()
	return reads{hits: n * int64(found.Hits), misses: n * int64(found.Misses), undecided: n * int64(found.Undecided)}
}

func (r *reads) merge(from reads) {
	r.hits += from.hits
	r.misses += from.misses
	r.undecided += from.undecided
}

// ratio returns the share of hits, or nil if there were no reads or too many
// are undecided.
func (r *reads) ratio() *float64 {
	decided := r.hits + r.misses
	if decided == 0 || float64(r.undecided) > maxUndecidedShare*float64(decided+r.undecided) {
		return nil
	}
	return new(float64(r.hits) / float64(decided))
}
