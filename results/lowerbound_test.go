package results

import (
	"encoding/json"
	"testing"

	"slotbench/internal/load/request"
)

// TestPercentilesAmongTimeoutsAreLowerBounds also reads each result as an older record,
// which has only the number of requests without a reply.
func TestPercentilesAmongTimeoutsAreLowerBounds(t *testing.T) {
	for timeouts, want := range map[int64][4]bool{ // of 1000 requests: p50, p99, p99.9, max
		0:   {false, false, false, false},
		1:   {false, false, false, true},
		10:  {false, false, true, true},
		11:  {false, true, true, true},
		600: {true, true, true, true},
	} {
		r := NewRecorder(RecorderOptions{Ops: []string{"GET"}})
		for i := range int64(1000) {
			if i < timeouts {
				r.Record(0, ended(1+i, 0, 0, 1_000_000, request.TimedOut))
			} else {
				r.Record(0, ended(1+i, 0, 0, 100+i, request.OK))
			}
		}
		got := r.Result(request.Tally{}, 1000)
		old := Record{Schema: 1, Totals: got.Totals}
		old.Totals.Response.LowerBounds = 0
		old.Totals.Service.LowerBounds = 0
		text, _ := json.Marshal(old)
		read, err := Unmarshal(text)
		if err != nil {
			t.Fatal(err)
		}
		for i, l := range []Latency{got.Totals.Response, got.Totals.Service, got.Operations[0].Response, read.Totals.Response, read.Totals.Service} {
			b := l.LowerBounds
			if marked := [4]bool{b.Include(l.P50), b.Include(l.P99), b.Include(l.P999), b.Include(l.Max)}; marked != want {
				t.Errorf("%d timeouts, distribution %d: lower bounds are %v, want %v", timeouts, i, marked, want)
			}
		}
	}
}
