package workloads

import (
	"math"
	"math/bits"
)

// sizeCount is a histogram of sizes. It is exact below 16. Above, it has eight
// bins for each power of two.
type sizeCount struct {
	Count, Sum int64
	Low, High  int
	Bins       binCounts
}

// binCounts holds the count of each bin.
type binCounts [sizeBins]uint32

func (c *binCounts) merge(from *binCounts) {
	for i, n := range from {
		c[i] += n
	}
}

const (
	exactSizes = 16
	sizeSteps  = 8
	sizeBins   = exactSizes + 28*sizeSteps
)

// sizeBin returns the bin of a size. Each size below exactSizes has its own
// bin; above, there are sizeSteps bins for each power of two.
func sizeBin(size int) int {
	if size < exactSizes {
		return size
	}
	log := bits.Len(uint(size)) - 1 // 4 at least
	return min(exactSizes+(log-4)*sizeSteps+(size>>(log-3))&(sizeSteps-1), sizeBins-1)
}

// binTop returns the largest size of a bin.
func binTop(bin int) int {
	if bin < exactSizes {
		return bin
	}
	log, step := (bin-exactSizes)/sizeSteps+4, (bin-exactSizes)%sizeSteps
	return (sizeSteps+step+1)<<(log-3) - 1
}

func (c *sizeCount) add(size int) {
	if c.Count == 0 {
		c.Low = size
	}
	c.Count++
	c.Sum += int64(size)
	c.Low, c.High = min(c.Low, size), max(c.High, size)
	c.Bins[sizeBin(size)]++
}

func (c *sizeCount) merge(from *sizeCount) {
	if from.Count == 0 {
		return
	}
	if c.Count == 0 {
		c.Low = from.Low
	}
	c.Count, c.Sum = c.Count+from.Count, c.Sum+from.Sum
	c.Low, c.High = min(c.Low, from.Low), max(c.High, from.High)
	c.Bins.merge(&from.Bins)
}

// quantile returns the size that the given share of all sizes does not exceed.
// The result may be too high by up to an eighth.
func (c *sizeCount) quantile(share float64) int {
	want, seen := int64(math.Ceil(share*float64(c.Count))), int64(0)
	for bin, n := range c.Bins {
		seen += int64(n)
		if seen >= want && seen > 0 {
			return min(binTop(bin), c.High)
		}
	}
	return c.High
}
