package workloads

func init() { implementations[Latest] = implementation{build: newLatest} }

// latest draws keys by Zipf's law, with the newest key at the first rank.
type latest struct {
	keys int64 // before any was inserted
	ages zipf
}

func newLatest(spec distributionSpec) distribution {
	return &latest{keys: spec.keys, ages: newZipf(spec.keys, spec.parameter("exponent"))}
}

func (l *latest) draw(r *random, at *cursor, i, n int64) int64 {
	// On average, the other streams have inserted as many keys as this one. But only its own
	// are known to exist, so they stand for those of the same turn.
	inserted := n*at.inserted - l.ages.draw(r)
	if inserted >= 0 {
		inserted += i - inserted%n
	}
	return l.keys + inserted
}

// weights returns nil, because each insert changes them.
func (l *latest) weights() []float64 { return nil }

func (p keyPopularity) isLatest() bool {
	_, is := p.distribution.(*latest)
	return is
}
