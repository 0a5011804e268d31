package workloads

func init() { implementations[Gaussian] = implementation{build: newGaussian} }

// gaussian draws key numbers from a normal distribution that is truncated at
// the family's first and last keys, as memtier_benchmark does with
// --key-pattern=G:G. The hot keys are neighbours. A draw between n and n+1
// means key n.
type gaussian struct {
	mean, deviation float64 // in keys
	keys            int64
}

func newGaussian(spec distributionSpec) distribution {
	return &gaussian{
		mean:      spec.parameter("mean") * float64(spec.keys),
		deviation: spec.parameter("stddev") * float64(spec.keys),
		keys:      spec.keys,
	}
}

// draw returns the number of a key. It needs at most two tries on average,
// because the mean lies within the family.
func (g *gaussian) draw(r *random, _ *cursor, _, _ int64) int64 {
	for {
		if x := g.mean + r.normal()*g.deviation; x >= 0 && x < float64(g.keys) {
			return int64(x)
		}
	}
}

func (g *gaussian) weights() []float64 {
	weights := make([]float64, g.keys)
	for key := range g.keys {
		weights[key] = g.between(key, key)
	}
	return weights
}

func (g *gaussian) weightOfRanks(first, last uint64) float64 {
	return g.hottest(last) - g.hottest(first-1)
}

// between returns the probability that the normal distribution gives a key from
// first to last. The distribution also contains numbers outside the family, so
// the probabilities of all keys add up to less than 1.
func (g *gaussian) between(first, last int64) float64 {
	from, to := (float64(first)-g.mean)/g.deviation, (float64(last+1)-g.mean)/g.deviation
	if from > 0 { // use the lower tail: near 1, the probabilities would differ only in their last digits
		from, to = -to, -from
	}
	return normalBelow(to) - normalBelow(from)
}

// The hottest key is the key that contains the mean. The next keys by rank are
// alternately above and below it, beginning with the side that is nearer to the
// mean. When one side has no more keys, the remaining keys of the other side
// follow.

// middle returns the hottest key. up reports whether the second hottest key is
// above it. both is the number of keys on the shorter side, which is how many
// exist on both sides.
func (g *gaussian) middle() (at int64, up bool, both int64) {
	at = min(int64(g.mean), g.keys-1)
	return at, g.mean-float64(at) > 0.5, min(at, g.keys-1-at)
}

// rankOf returns the rank of a key, from 0.
func (g *gaussian) rankOf(n int64) uint64 {
	at, up, both := g.middle()
	away := n - at
	if away < 0 {
		away = -away
	}
	switch {
	case away == 0:
		return 0
	case away > both:
		return uint64(both + away)
	case n > at == up:
		return uint64(2*away - 1)
	}
	return uint64(2 * away)
}

// hottest returns the combined probability of the given number of hottest keys,
// which are neighbours.
func (g *gaussian) hottest(keys uint64) float64 {
	if keys == 0 {
		return 0
	}
	at, up, both := g.middle()
	rest := int64(keys) - 1
	above, below := min(rest/2, both), min(rest/2, both)
	rest -= above + below
	switch {
	case above < both && up: // the upper side has one more key
		above += rest
	case above < both:
		below += rest
	case at > both:
		below += rest
	default:
		above += rest
	}
	return g.between(at-below, at+above)
}
