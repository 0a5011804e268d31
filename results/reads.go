package results

// reads counts the reads that found their key, and those that did not.
type reads struct{ hits, misses int64 }

func (r *reads) merge(from reads) {
	r.hits += from.hits
	r.misses += from.misses
}

// ratio returns the share of hits, or nil if there were no reads.
func (r *reads) ratio() *float64 {
	if r.hits+r.misses == 0 {
		return nil
	}
	return new(float64(r.hits) / float64(r.hits+r.misses))
}
