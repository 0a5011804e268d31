package assess

import (
	"strings"
	"testing"

	"slotbench/results"
)

// TestJudgeOutages judges three kinds of records: with outages, with changes
// that were not undone, and with a median latency that changes back and forth.
func TestJudgeOutages(t *testing.T) {
	away := 1.5
	p50 := func(r *results.Record, from, to int, high float64) {
		for i := range r.Intervals {
			r.Intervals[i].P50US = 150
			if i >= from && i < to {
				r.Intervals[i].P50US = high
			}
		}
	}
	stalls := func(at ...int) func(*results.Record) {
		return func(r *results.Record) {
			p50(r, 0, 0, 0)
			for _, i := range at {
				r.Intervals[i].P50US = 90_000
			}
		}
	}
	for name, test := range map[string]judgeCase{
		"regular stalls":              {goodRecord, stalls(4, 12, 20, 28, 36), results.Valid, "5 stalls are spread over the load"},
		"stalls that end":             {goodRecord, stalls(4, 8, 12, 16, 20), results.Unsteady, "swung"},
		"too few stalls":              {goodRecord, stalls(4, 20, 36), results.Unsteady, "swung"},
		"a long stall among the rest": {goodRecord, stalls(4, 12, 19, 20, 21, 28, 36), results.Unsteady, "swung"},
		"an unplanned outage without errors": {goodRecord, func(r *results.Record) {
			r.Events = []results.Event{{Kind: "outage", Name: "node away", Target: "a:1", AtSeconds: 4, Seconds: 2, Outage: &results.Outage{}}}
		}, results.Valid, "no event caused it"},
		"a failover that only delayed requests": {goodRecord, func(r *results.Record) {
			r.Events = []results.Event{{Kind: "failover", Name: "failover", Target: "a:1", AtSeconds: 4, ToBeExpected: true, Unavailable: &away, Outage: &results.Outage{}}}
		}, results.Valid, "unavailable for 1.5 s"},
		"a failover that ended earlier blocking commands": {goodRecord, func(r *results.Record) {
			r.Totals.Errors = 7
			r.Totals.ErrorKinds = map[string]int64{"UNBLOCKED": 7}
			r.Events = []results.Event{{
				Kind: "failover", Name: "failover", Target: "a:1", Successor: "b:1", ToBeExpected: true, Unavailable: &away, Outage: &results.Outage{},
			}}
		}, results.Valid, "unavailable for 1.5 s"},
		"changes not undone":        {goodRecord, func(r *results.Record) { r.LeftChanged = []string{"100 slots are on b:2"} }, results.Valid, "not as it was found: 100 slots"},
		"p50 swings 600-fold":       {goodRecord, func(r *results.Record) { p50(r, 18, 22, 90_000) }, results.Unsteady, "swung between 150 µs and 90.0 ms"},
		"p50 swings in an interval": {goodRecord, func(r *results.Record) { p50(r, 20, 21, 90_000) }, results.Unsteady, "swung"},
		"p50 swings in an event": {goodRecord, func(r *results.Record) {
			p50(r, 18, 22, 90_000)
			r.Events = []results.Event{{AtSeconds: 4.5, Seconds: 1, Name: "migration"}}
		}, results.Valid, "in an event"},
		"p50 doubles":         {goodRecord, func(r *results.Record) { p50(r, 18, 22, 300) }, results.Valid, ""},
		"p50 swing too small": {goodRecord, func(r *results.Record) { p50(r, 18, 22, 900) }, results.Valid, ""},
	} {
		rec := test.rec()
		test.change(rec)
		got := Run(rec).Verdict
		if got.Status != test.status || (len(got.Reasons) == 0) != (test.reason == "") || len(got.Reasons) > 0 && !strings.Contains(got.Reasons[0], test.reason) {
			t.Errorf("%s: %+v, want %s, %q", name, got, test.status, test.reason)
		}
	}
}
