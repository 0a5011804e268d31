package search

import "math"

// The steps by which a search raises or lowers its rate before it bisects. Only a capacity that
// changes severalfold between searches needs more.
const (
	firstSteps = 23 // by firstFactor from 150,000 ops/s to minSearchRate, and busyShares
	laterSteps = 12 // by laterFactor to a third of the last result
	holdSteps  = 6  // by growing factors to a fifth of it
)

// TrialCounts returns the range of the short trials for one finding, and the most holds.
func (p *Plan) TrialCounts() (least, most, holds int) {
	bisections := func(factor float64) int {
		return int(max(0, math.Ceil(math.Log2(math.Log(factor)/math.Log1p(p.Resolution)))))
	}
	least = 2*p.Searches + max(0, p.CurvePoints-2) // one passes and one fails; holds may give two points
	most = firstSteps + bisections(firstFactor) + (p.Searches-1)*(laterSteps+bisections(laterFactor)) + p.CurvePoints
	if p.Hold > 0 {
		holds = holdSteps + bisections(firstFactor)
	}
	return least, most, holds
}
