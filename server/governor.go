package server

// The governor's thresholds. An unnecessary loop costs throughput if other
// processes need the processors. So a loop is added only after several checks
// with the same result.
const (
	governMillis    = 100
	saturatedShare  = 0.90 // utilization of the active loops at which another one is needed
	relaxedShare    = 0.50 // a loop can be removed if the others would stay below this utilization
	saturatedChecks = 5    // consecutive saturated checks needed to add a loop
	relaxedChecks   = 50   // consecutive relaxed checks needed to remove a loop
)

// governor decides how many event loops are active.
type governor struct {
	saturated, relaxed int // how many checks in a row had this result
}

// decide returns the number of loops that should be active. utilization is
// the sum over the active loops since the last check, so it
// lies between 0 and the number of active loops.
func (g *governor) decide(utilization float64, active, limit int) int {
	if utilization >= saturatedShare*float64(active) && active < limit {
		g.saturated++
	} else {
		g.saturated = 0
	}
	if active > 1 && utilization < relaxedShare*float64(active-1) {
		g.relaxed++
	} else {
		g.relaxed = 0
	}
	switch {
	case g.saturated >= saturatedChecks:
		*g = governor{}
		return active + 1
	case g.relaxed >= relaxedChecks:
		*g = governor{}
		return active - 1
	}
	return active
}
