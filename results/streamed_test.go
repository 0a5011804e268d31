package results

import (
	"bytes"
	"math"
	"testing"

	"slotbench/internal/load/request"
)

// TestLostProcessKeepsItsPast lets two processes send 500 requests a second each. One is lost
// after 10.5 s, and the other goes on until 15 s. A third recorder gets the known requests directly.
func TestLostProcessKeepsItsPast(t *testing.T) {
	for _, closed := range []bool{false, true} {
		options := RecorderOptions{Ops: []string{"GET", "SET"}, Closed: closed}
		all, lost, direct := NewRecorder(options), NewRecorder(options), NewRecorder(options)
		for _, r := range []*Recorder{all, lost, direct} {
			r.Align(0)
		}
		var lines bytes.Buffer
		log := lost.StreamIntervals(&lines)
		for i := range int64(7500) {
			q := request.Request{Due: i * 2e6, Frame: []byte("frame")}
			q.Outcome = request.Outcome{Status: request.OK, Written: q.Due + 1, Done: q.Due + 1e5}
			all.Record(0, &q)
			direct.Record(0, &q)
			q.Op = request.Op(i % 2)
			q.Status = []request.Status{request.OK, request.OK, request.OK, request.Miss, request.Failed}[i%5]
			q.Done += 100 * i
			if i < 5000 {
				direct.Record(0, &q)
			}
			if i < 5250 {
				lost.Record(0, &q)
			}
			if err := log.Flush(); err != nil {
				t.Fatal(err)
			}
		}
		past := all.NewStreamed()
		if err := past.Add(lines.Bytes()); err != nil {
			t.Fatal(err)
		}
		if load, err := past.Salvage(0); err != nil || load.Requests != 5000 || load.OpsPerSec != 400 {
			t.Errorf("the lost load is %+v: %v", load, err)
		}
		tally := request.Tally{End: 15e9}
		got, want := all.Result(tally, 1000), direct.Result(tally, 1000)
		if g, w := got.Totals, want.Totals; g.Requests != w.Requests || g.Errors != w.Errors || g.Hits != w.Hits || math.Abs(g.OpsPerSec-900) > 1 {
			t.Errorf("closed %t: %d requests, %d errors and %d hits at %g ops/s; want %d, %d and %d at 900",
				closed, g.Requests, g.Errors, g.Hits, g.OpsPerSec, w.Requests, w.Errors, w.Hits)
		}
		for i, w := range want.Operations {
			g := got.Operations[i]
			if g.Requests != w.Requests || g.Errors != w.Errors || g.Misses != w.Misses || g.BytesOut != w.BytesOut ||
				g.Response.Mean != w.Response.Mean || math.Abs(g.Response.P99/w.Response.P99-1) > 0.01 {
				t.Errorf("%s has %d requests with %+v; want %d with %+v", w.Name, g.Requests, g.Response, w.Requests, w.Response)
			}
		}
		for i, w := range want.Intervals {
			if g := got.Intervals[i]; g.Requests != w.Requests || g.P99US != w.P99US {
				t.Errorf("interval %d is %+v, want %+v", i, g, w)
			}
		}
	}
}
