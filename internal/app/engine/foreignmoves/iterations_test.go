package foreignmoves

import (
	"math"
	"testing"
	"time"

	"slotbench/internal/load/request"
)

func TestOnlyWholeIterationsAreTimed(t *testing.T) {
	var earlier, later period
	record := func(p *period, it request.Iteration) {
		var r request.Request
		r.Iteration = &it
		p.timeIteration(&r)
	}
	ended := func(took time.Duration) request.Iteration { return request.Iteration{Ended: true, Nanos: int64(took)} }
	for range 9 {
		record(&earlier, ended(20*time.Millisecond))
	}
	record(&earlier, request.Iteration{Nanos: int64(time.Hour)}) // more steps follow
	record(&earlier, request.Iteration{Ended: true, Nanos: int64(time.Hour), Failed: true, Refused: true})
	record(&later, request.Iteration{Ended: true, Nanos: int64(3 * time.Second), Failed: true})

	earlier.iterations.absorb(&later.iterations)
	got := earlier.iterations.latency()
	near := func(micros, want float64) bool { return math.Abs(micros/want-1) < 0.01 }
	if got.Count != 10 || !near(got.P50, 20e3) || !near(got.Max, 3e6) {
		t.Errorf("got %+v, want nine iterations of 20 ms and one of 3 s", got)
	}
	if got.LowerBounds.Include(got.P50) || !got.LowerBounds.Include(got.Max) {
		t.Errorf("the lower bounds begin at %v µs, want at the iteration that timed out", got.LowerBounds)
	}
	if left := later.iterations.latency(); left != nil {
		t.Errorf("the absorbed period still has %+v", left)
	}
}
