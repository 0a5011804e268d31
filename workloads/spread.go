package workloads

import "math"

// SpreadSent shows how requests spread over bins of values. Values below 16
// have their own bin. For larger values, there are eight bins for each power of
// two. Tops holds the last value of each bin. Asked and Sent are the expected
// and the actual shares of the requests. Bins in which both are 0 are left out.
type SpreadSent struct {
	Tops    []int64
	Asked   []float64 // empty if unknown
	Sent    []float64
	Samples int64
}

// spread compares the counts in the bins with the expected shares. asked may be
// nil. last is the largest possible value. spread returns nil if nothing was
// counted.
func (c *binCounts) spread(asked []float64, last int64) *SpreadSent {
	s := &SpreadSent{}
	for _, n := range c {
		s.Samples += int64(n)
	}
	if s.Samples == 0 {
		return nil
	}
	for bin, n := range c {
		if n == 0 && (asked == nil || asked[bin] == 0) {
			continue
		}
		s.Tops = append(s.Tops, min(int64(binTop(bin)), last))
		s.Sent = append(s.Sent, float64(n)/float64(s.Samples))
		if asked != nil {
			s.Asked = append(s.Asked, asked[bin])
		}
	}
	return s
}

// spread compares the counted sizes with the expected shares by bin.
func (c *sizeCount) spread(asked []float64) *SpreadSent {
	return c.Bins.spread(asked, math.MaxInt64)
}

// spread compares the ranks of the requested keys with the popularity. It
// returns nil if the keys have no fixed ranks.
func (p keyPopularity) spread(seen *binCounts) *SpreadSent {
	ranked, hasRanks := p.distribution.(rankedDistribution)
	if !hasRanks {
		return nil
	}
	keys := uint64(p.keys)
	asked, sum := make([]float64, sizeBins), 0.0
	for bin := 1; bin < sizeBins; bin++ {
		first, last := uint64(binTop(bin-1)+1), min(uint64(binTop(bin)), keys)
		if bin == sizeBins-1 {
			last = keys // the last bin contains all remaining ranks
		}
		if first <= last {
			asked[bin] = ranked.weightOfRanks(first, last)
			sum += asked[bin]
		}
	}
	for bin := range asked {
		asked[bin] /= sum
	}
	return seen.spread(asked, p.keys)
}

// byBin returns the probability that a size falls into each bin.
func (s *sizes) byBin() []float64 {
	shares, before := make([]float64, sizeBins), 0.0
	for bin := range shares {
		upTo := s.upTo(binTop(bin))
		shares[bin], before = upTo-before, upTo
	}
	return shares
}

// upTo returns the probability that a drawn size is at most the given one.
func (s *sizes) upTo(size int) float64 {
	switch {
	case size < s.low:
		return 0
	case size >= s.high:
		return 1
	}
	share := 0.0
	switch s.kind {
	case sizeUniform:
		return float64(size-s.low+1) / float64(s.high-s.low+1)
	case sizeList:
		for i, probability := range s.choice.shares() {
			if s.list[i] <= size {
				share += probability
			}
		}
	case sizeLognormal: // sizes are rounded
		return normalBelow((math.Log(float64(size)+0.5) - math.Log(s.median)) / s.sigma)
	case sizeHeavy: // search for the probability whose quantile is this size
		return bisect(0, 1, 50, func(u float64) bool { return s.heavy.at(u) < float64(size)+0.5 })
	case sizeMixture:
		for i, probability := range s.choice.shares() {
			share += probability * s.parts[i].upTo(size)
		}
	}
	return share
}
