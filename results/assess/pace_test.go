package assess

import (
	"slices"
	"testing"

	"slotbench/results"
)

func TestFellBehind(t *testing.T) {
	for name, c := range map[string]struct {
		p50Millis []float64 // of each quarter of a second, in a load of 2 s; 0: no reply
		want      bool
	}{
		"a fifth is missing":   {[]float64{25, 75, 125, 175, 225, 275, 325, 375, 425}, true},
		"and a stall":          {[]float64{25, 75, 0, 375, 425, 475, 525, 575, 625}, true},
		"from the middle on":   {[]float64{1, 1, 1, 1, 60, 180, 300, 420, 540, 660}, true},
		"a fiftieth":           {[]float64{5, 10, 15, 20, 25, 30, 35, 40}, false},
		"a long round trip":    {[]float64{0, 400, 400, 400, 400, 400, 400, 400, 400, 400}, false},
		"one distant node":     {[]float64{1, 1, 1, 1, 1, 1, 1, 1, 400, 400}, false},
		"a stall at the end":   {[]float64{1, 2, 3, 4, 5, 6, 0, 450, 400}, false},
		"a stall that is over": {[]float64{1, 0, 450, 400, 350, 300, 250, 200, 150}, false},
		"one in the middle":    {[]float64{1, 1, 1, 1, 0, 420, 380, 340, 300}, false},
		"too short to tell":    {[]float64{25, 75, 250}, false},
	} {
		rec := &results.Record{
			Totals: results.Totals{Requests: 200, OpsPerSec: 100, WindowSeconds: 2, Seconds: 2 + c.p50Millis[len(c.p50Millis)-1]/1e3},
			Pacing: &results.Pacing{OfferedPerSec: 100, Offered: 200, Sent: 200},
		}
		for _, millis := range c.p50Millis {
			rec.Intervals = append(rec.Intervals, results.Interval{P50US: 1e3 * millis})
		}
		if a := Run(rec); FellBehind(rec) != c.want || slices.Contains(a.Verdict.Codes, "fell_behind") != c.want {
			t.Errorf("%s: %+v, want behind: %t", name, a.Verdict, c.want)
		}
	}
}
