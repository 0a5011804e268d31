package assess

import (
	"testing"

	"slotbench/internal/base/notice"
	"slotbench/results"
)

func TestDroppedRequestsMayHaveBeenTheSlowest(t *testing.T) {
	for dropped, want := range map[int64][2]string{
		0:      {Measured, Measured},
		500:    {Measured, Measured},
		2000:   {Measured, AtLeast},
		200000: {AtLeast, AtLeast},
	} {
		rec := goodRecord()
		rec.Totals.Response.P50 = 100
		rec.Replay = &results.Replay{Requests: 100_000, Departures: []results.Departure{
			{Command: "KEYS", Treatment: results.Dropped, Requests: dropped},
			{Command: "PING", Treatment: results.LeftOut, Requests: 50_000},
		}}
		rec.Notify(notice.Kind{Code: "trace_skipped", Severity: notice.Warning, Metrics: notice.Latency}.New("planted"))
		a := Run(rec)
		if got := [2]string{a.Figure("p50").Kind, a.Figure("p99").Kind}; got != want {
			t.Errorf("%d dropped: the p50 and the p99 are %q, want %q", dropped, got, want)
		}
	}
}
