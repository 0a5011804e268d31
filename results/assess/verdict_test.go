package assess

import (
	"strings"
	"testing"
	"time"

	"slotbench/results"
)

// goodRecord returns the record of a valid run: 10 s at 10,000 requests a
// second.
func goodRecord() *results.Record {
	rec := &results.Record{
		Config:  results.Config{DurationSeconds: 10},
		Preload: &results.Phase{Requests: 1000},
		Totals: results.Totals{
			Requests: 100_000, Succeeded: 100_000, Seconds: 10, OpsPerSec: 10_000,
			Response: results.Latency{Count: 100_000, P99: 800},
		},
		Client: results.Client{BusyShare: []float64{0.5, 0.6}},
		Pacing: &results.Pacing{OfferedPerSec: 10_000, Offered: 100_000, Sent: 100_000, Error: results.Latency{P99: 50}},
	}
	for i := range 40 {
		rec.Intervals = append(rec.Intervals, results.Interval{AtSeconds: float64(i) / 4, Seconds: 0.25, Requests: 2500})
	}
	return rec
}

func closedRecord() *results.Record {
	rec := goodRecord()
	rec.Pacing, rec.Totals.AtSaturation = nil, true
	return rec
}

// distant gives a closed loop a long round trip, and busy neighbours.
func distant(pressure, ownCPUs float64) func(*results.Record) {
	return func(r *results.Record) {
		r.Totals.Response = results.Latency{P50: 60_000, P99: 61_000}
		r.Environment = results.Environment{NoWakers: results.NoWakersClosedLoop, OthersShare: 0.3, PressureShare: pressure, OwnCPUs: ownCPUs}
	}
}

// setIntervals sets the number of requests in each interval i with from ≤ i <
// to.
func setIntervals(rec *results.Record, from, to int, requests int64) {
	for i := from; i < to; i++ {
		rec.Intervals[i].Requests = requests
	}
}

// killed returns the event of a node that was killed for a second. The argument
// is the number of requests that failed.
func killed(errors int64) results.Event {
	return results.Event{
		AtSeconds: 4, Seconds: 1, Name: "node killed", Target: "a:1", Outcome: results.EventDone, ToBeExpected: true,
		During: &results.Window{AtSeconds: 4, Seconds: 1, Requests: 20_000, Errors: errors},
	}
}

// undisturbed returns results for the undisturbed share of the time. The last
// two arguments are the p99 of the response time and of the load generator's
// lag, both in µs.
func undisturbed(share, p99, lag float64) *results.Undisturbed {
	return &results.Undisturbed{Share: share, Response: results.Latency{Count: 50_000, P99: p99}, Lag: results.Latency{P99: lag}}
}

func calibratedRun(share, headroom float64) *results.Calibration {
	return &results.Calibration{
		File: "old.json", Measured: time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC),
		CeilingPerSec: 10_000 * headroom, FloorRate: 10_000, FloorP99US: 800 * share, HarnessShare: &share, Headroom: headroom,
	}
}

// TestNoClaim checks that no throughput is quoted if too many requests failed.
func TestNoClaim(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*results.Record)
		want   string
	}{
		"good":        {func(*results.Record) {}, ""},
		"one in 1000": {func(r *results.Record) { r.Totals.Errors, r.Totals.ErrorKinds = 100, map[string]int64{"ERR": 100} }, ""},
		"OOM":         {func(r *results.Record) { r.Totals.Errors, r.Totals.ErrorKinds = 9_000, map[string]int64{"OOM": 9_000} }, "9.0 % of the requests failed (OOM 9000)"},
		"unsent": {func(r *results.Record) {
			r.Totals.Errors, r.Totals.ErrorKinds = 9_000, map[string]int64{"unsent": 9_000}
		}, ""},
		"an event": {func(r *results.Record) { r.Totals.Errors, r.Events = 9_000, []results.Event{killed(9_000)} }, ""},
		"preload":  {func(r *results.Record) { r.Preload.Errors = 1 }, "the preload failed"},
		"nothing":  {func(r *results.Record) { r.Totals.Requests = 0 }, "nothing was measured"},
	} {
		rec := goodRecord()
		test.change(rec)
		if got := Run(rec).Verdict.NoClaim; got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

// judgeCase is a record and the verdict that it must get.
type judgeCase struct {
	rec    func() *results.Record
	change func(*results.Record)
	status string
	reason string // text that the first reason must contain
}

// judgedErrors holds records with failed requests, with lost keys, and with
// errors that an event explains.
var judgedErrors = map[string]judgeCase{
	"good":             {goodRecord, func(*results.Record) {}, results.Valid, ""},
	"good closed loop": {closedRecord, func(*results.Record) {}, results.Valid, ""},

	"one error": {goodRecord, func(r *results.Record) {
		r.Totals.Errors, r.Totals.ErrorKinds = 1, map[string]int64{"MOVED": 1}
	}, results.Errors, "1 of 100000 requests failed (MOVED 1)"},
	"nothing measured":  {goodRecord, func(r *results.Record) { r.Totals.Requests = 0 }, results.Errors, "nothing was measured"},
	"a preload error":   {goodRecord, func(r *results.Record) { r.Preload.Errors = 2 }, results.Errors, "2 of 1000 preloaded"},
	"no preload at all": {goodRecord, func(r *results.Record) { r.Preload = nil }, results.Valid, ""},
	"migration failed": {goodRecord, func(r *results.Record) {
		r.Migrations = []results.Migration{{Asked: 9, Slots: 3, Error: "no route"}}
	}, results.Errors, "3 of 9 slots moved: no route"},
	"migration cut short by a signal": {goodRecord, func(r *results.Record) {
		r.Partial = "interrupted"
		r.Migrations = []results.Migration{{Asked: 9, Slots: 3, Error: "slot 7: context canceled"}}
	}, results.Valid, "3 of 9 slots had moved when the run ended"},
	"lost":    {goodRecord, func(r *results.Record) { r.Integrity = &results.Integrity{Lost: 3} }, results.Errors, "3 keys lost"},
	"doubled": {goodRecord, func(r *results.Record) { r.Integrity = &results.Integrity{Doubled: 2} }, results.Errors, "2 keys are on two"},
	"unknown": {goodRecord, func(r *results.Record) { r.Integrity = &results.Integrity{Unknown: 5} }, results.Valid, ""},

	"OOM": {goodRecord, func(r *results.Record) {
		r.Totals.Errors, r.Totals.ErrorKinds, r.Totals.OpsPerSec = 10_000, map[string]int64{"OOM": 10_000}, 9000
	}, results.Errors, "10000 of 100000 requests failed (OOM 10000)"},
	"errors of an event": {goodRecord, func(r *results.Record) {
		r.Totals.Errors, r.Totals.ErrorKinds, r.Totals.OpsPerSec = 10_000, map[string]int64{"conn-refused": 10_000}, 9000
		r.Pacing.Sent = 90_000
		r.Events = []results.Event{killed(10_000)}
	}, results.Valid, "10000 of 20000 requests failed during an event: node killed"},
	"errors outside an event": {goodRecord, func(r *results.Record) {
		r.Totals.Errors, r.Totals.ErrorKinds = 10_001, map[string]int64{"conn-refused": 10_001}
		r.Events = []results.Event{killed(10_000)}
	}, results.Errors, "1 of them not explained by an event"},
	"an event that failed": {goodRecord, func(r *results.Record) {
		r.Events = []results.Event{{Name: "failover", Target: "a:1", Outcome: results.EventFailed, Error: "no replica"}}
	}, results.Errors, "failover a:1 failed: no replica"},
	"lost to an event":                  {goodRecord, func(r *results.Record) { r.Integrity = &results.Integrity{Lost: 3, LostToEvents: 3} }, results.Valid, "3 keys lost an acknowledged write to an event"},
	"lost outside an event":             {goodRecord, func(r *results.Record) { r.Integrity = &results.Integrity{Lost: 3, LostToEvents: 2} }, results.Errors, "1 key lost"},
	"calibrated, with headroom":         {goodRecord, func(r *results.Record) { r.Calibration = calibratedRun(0.5, 1.1) }, results.Valid, ""},
	"calibrated, harness dominates p99": {goodRecord, func(r *results.Record) { r.Calibration = calibratedRun(0.51, 5) }, results.ClientBound, "51 % of the p99 latency"},
	"calibrated, no headroom": {goodRecord, func(r *results.Record) {
		r.Calibration = calibratedRun(0.1, 1.09)
		r.Client.BusyShare = []float64{0.85}
	}, results.ClientBound, "about 10900 ops/s at most, and sent 10000 (calibration of 2026-03-04 in old.json)"},
	"calibrated without headroom, but idle": {goodRecord, func(r *results.Record) { r.Calibration = calibratedRun(0.1, 1.09) }, results.Valid, ""},
	"calibrated, but the p99 is service time": {goodRecord, func(r *results.Record) {
		r.Calibration = calibratedRun(0.9, 5)
		r.Totals.Service.P99 = 500
	}, results.Valid, ""},
	"calibration is contradicted": {goodRecord, func(r *results.Record) {
		r.Calibration = calibratedRun(0.9, 5)
		r.Calibration.Contradicted = "faster"
	}, results.Valid, ""},
	"late, but the p99 is service time": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99 = 200
		r.Totals.Service.P99 = 700
	}, results.Valid, "most of the p99 latency of 800 µs is service time"},
	"late, and the p99 is well above the service time": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99 = 300
		r.Totals.Service.P99 = 500
	}, results.Unsteady, "is service time (500 µs)"},
	"calibrated differently": {goodRecord, func(r *results.Record) { r.Calibration = calibratedRun(0.9, 1); r.Calibration.Differs = "threads" }, results.Valid, ""},
}

// judgedClients holds records of load generators that were late, or had to wait
// for a CPU.
var judgedClients = map[string]judgeCase{
	"library with a busy process": {goodRecord, func(r *results.Record) {
		r.Library = &results.Library{Version: "redis-py 7", BusyShare: []float64{0.2, 0.95}}
	}, results.ClientBound, "redis-py 7 was the limit: one of its processes used 95.0 %"},
	"library below the rate": {goodRecord, func(r *results.Record) {
		r.Totals.OpsPerSec = 0.9 * r.Pacing.OfferedPerSec
		r.Library = &results.Library{Version: "redis-py 7", Own: &results.LibraryCost{CeilingPerSec: r.Pacing.OfferedPerSec - 1}}
	}, results.ClientBound, "servers that do no work"},
	"library that holds the rate": {goodRecord, func(r *results.Record) {
		r.Library = &results.Library{Own: &results.LibraryCost{CeilingPerSec: 1}} // this cost was measured while the machine was busy
	}, results.Valid, ""},
	"library with headroom": {goodRecord, func(r *results.Record) {
		r.Library = &results.Library{BusyShare: []float64{0.5}, Own: &results.LibraryCost{CeilingPerSec: 1e6}}
	}, results.Valid, ""},
	"lag at the floor":    {goodRecord, func(r *results.Record) { r.Pacing.Error.P99 = 100 }, results.Valid, ""},
	"lag above the floor": {goodRecord, func(r *results.Record) { r.Pacing.Error.P99 = 100.1 }, results.ClientBound, "100 µs late"},
	"lag of Go's timers": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99, r.Config.Driver = 1100, results.DriverGoRedis
		r.Environment.OS = "darwin"
	}, results.ClientBound, "Go's timers"},
	"lag under pressure": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99, r.Environment.PressureShare = 1100, 0.8
	}, results.ClientBound, "this machine was overloaded"},
	"lag at the allowed share of p99": {goodRecord, func(r *results.Record) { r.Totals.Response.P99 = 5000; r.Pacing.Error.P99 = 500 }, results.Valid, ""},
	"lag caused by other processes": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99, r.Environment.OthersShare, r.Environment.LateShare = 2000, 0.6, 0.1
	}, results.ClientBound, "waiting for a CPU 10.0 % of the time"},
	"lag in disturbed moments": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99, r.Environment.StealShare, r.Undisturbed = 2000, 0.05, undisturbed(0.91, 350, 90)
	}, results.Unsteady, "noise from this machine, because the host"}, // and not the client's fault
	"lag in undisturbed moments too": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99, r.Undisturbed = 2000, undisturbed(0.91, 350, 101)
	}, results.ClientBound, "give it a free CPU"},
	"lag in undisturbed moments that hardly changed p99": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99, r.Undisturbed = 2000, undisturbed(0.91, 350, 101)
		r.Undisturbed.PromptP99US = 281
	}, results.Valid, "only 101 µs late"},
	"unsent requests on a disturbed machine": {goodRecord, func(r *results.Record) {
		r.Environment.OthersShare, r.Environment.LateShare, r.Undisturbed = 0.8, 0.1, undisturbed(0.1, 350, 90)
		r.Pacing.Sent--
	}, results.ShortOffered, "a machine with noise from other processes did not sustain the rate"},
	"mostly disturbed": {goodRecord, func(r *results.Record) {
		r.Environment.OthersShare, r.Environment.LateShare, r.Undisturbed = 0.8, 0.1, undisturbed(0.49, 350, 90)
	}, results.Unsteady, "because other processes"},
	"mostly disturbed, with a distant server": {goodRecord, func(r *results.Record) {
		r.Environment.OthersShare, r.Environment.LateShare, r.Environment.WaitShare = 0.8, 0.1, new(0.1)
		r.Totals.Response, r.Pacing.Error.P99 = results.Latency{Count: 1000, P50: 160e3, P99: 165e3}, 2000
		r.Undisturbed = &results.Undisturbed{Share: 0.3, Response: r.Totals.Response}
	}, results.Valid, ""},
	"the end of a backlog is cut off": {goodRecord, func(r *results.Record) {
		r.Totals.OpsPerSec, r.Totals.Late = 0.8*r.Pacing.OfferedPerSec, 500
		r.Totals.Errors, r.Totals.ErrorKinds = 3, map[string]int64{"cut-off": 3}
	}, results.ShortOffered, "did not keep up"},
	"a closed loop beside busy processes": {closedRecord, func(r *results.Record) {
		r.Environment = results.Environment{NoWakers: results.NoWakersClosedLoop, OthersShare: 0.3, PressureShare: 0.5}
	}, results.Unsteady, "waiting for a CPU 30.0 % of the time"},
	"a closed loop beside processes that had CPUs of their own": {closedRecord, func(r *results.Record) {
		r.Environment = results.Environment{NoWakers: results.NoWakersClosedLoop, OthersShare: 0.3, PressureShare: 0.01}
	}, results.Valid, ""},
	"a closed loop whose threads waited for each other": {closedRecord, func(r *results.Record) {
		r.Environment = results.Environment{NoWakers: results.NoWakersClosedLoop, OthersShare: 0.02, PressureShare: 0.5}
	}, results.Valid, ""},
	"a light closed loop to a distant server":    {closedRecord, distant(0.3, 0.05), results.Valid, ""},
	"the same on an overloaded machine":          {closedRecord, distant(0.9, 0.05), results.Unsteady, "because other processes"},
	"a closed loop that is slow for want of CPU": {closedRecord, distant(0.3, 1), results.Unsteady, "because other processes"},
	"a closed loop on a crowded host": {closedRecord, func(r *results.Record) {
		r.Environment = results.Environment{NoWakers: results.NoWakersClosedLoop, StealShare: 0.1}
	}, results.Unsteady, "because the host of this virtual machine took 10.0 %"},
	"mostly disturbed, cause unknown": {goodRecord, func(r *results.Record) {
		r.Undisturbed = undisturbed(0.49, 350, 90)
	}, results.Valid, ""},
	"lag caused by a quota": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99, r.Environment.CPUQuota, r.Environment.ThrottledSeconds = 2000, 1, 4.7
	}, results.ClientBound, "a CPU quota of 1 held threads back for 4.70 s"},
	"lag caused by the host":      {goodRecord, func(r *results.Record) { r.Pacing.Error.P99, r.Environment.StealShare = 2000, 0.05 }, results.ClientBound, "the host of this virtual machine took 5.0 %"},
	"lag above the allowed share": {goodRecord, func(r *results.Record) { r.Totals.Response.P99 = 5000; r.Pacing.Error.P99 = 501 }, results.ClientBound, "501 µs late"},
	"waiting is not lag":          {goodRecord, func(r *results.Record) { r.Pacing.Wait.P99 = 90_000 }, results.Valid, ""},
	"busy at the limit":           {goodRecord, func(r *results.Record) { r.Client.BusyShare[1] = 0.90 }, results.Valid, ""},
	"one worker busy":             {goodRecord, func(r *results.Record) { r.Client.BusyShare[1] = 0.91 }, results.ClientBound, "busy 91 %"},
	"busy in a closed loop":       {closedRecord, func(r *results.Record) { r.Client.BusyShare[0] = 0.99 }, results.ClientBound, "busy 99 %"},
	"busy time not recorded":      {goodRecord, func(r *results.Record) { r.Client.BusyShare = nil }, results.Valid, ""},

	"starved": {goodRecord, func(r *results.Record) {
		r.Client.WorkerCPUSeconds = []float64{4.9, 3.9} // CPU time in 10 s; the workers were busy for 50 % and 60 % of that time
	}, results.ClientBound, "wanted to run 60 % of the time and got a CPU for 39 %"},
	"nearly starved": {goodRecord, func(r *results.Record) { r.Client.WorkerCPUSeconds = []float64{4.9, 4.1} }, results.Valid, ""},
	"starved, and the server times out": {goodRecord, func(r *results.Record) {
		r.Client.WorkerCPUSeconds = []float64{1, 1}
		r.Totals.Errors, r.Totals.ErrorKinds = 30, map[string]int64{"timeout": 10, "unsent": 20}
	}, results.Errors, "timeout 10"},
	"starved and refused": {goodRecord, func(r *results.Record) {
		r.Client.WorkerCPUSeconds = []float64{1, 1}
		r.Totals.Errors, r.Totals.ErrorKinds = 30, map[string]int64{"timeout": 10, "OOM": 20}
	}, results.Errors, "30 of 100000"},
}

// judgedLoads holds records in which some requests were not sent, or the target
// did not keep up.
var judgedLoads = map[string]judgeCase{
	"one not sent": {goodRecord, func(r *results.Record) {
		r.Pacing.Sent, r.Totals.Errors, r.Totals.ErrorKinds = 99_999, 1, map[string]int64{"unsent": 1}
	}, results.ShortOffered, "99999 of 100000"},
	"some unsent, others in flight at the end": {goodRecord, func(r *results.Record) {
		r.Pacing.Sent, r.Totals.Errors, r.Totals.ErrorKinds = 60_050, 40_000, map[string]int64{"unsent": 39_950, "cut-off": 50}
		r.Totals.OpsPerSec = 6000
		for i := range r.Intervals { // the queue grows
			r.Intervals[i].P50US = float64(100_000 * (1 + i))
		}
	}, results.ShortOffered, "did not sustain the rate"},
	"all sent, some in flight at the end": {goodRecord, func(r *results.Record) {
		r.Totals.Errors, r.Totals.ErrorKinds = 50, map[string]int64{"cut-off": 50}
	}, results.Errors, "cut-off 50"},
	"one not sent, one failed": {goodRecord, func(r *results.Record) {
		r.Pacing.Sent, r.Totals.Errors, r.Totals.ErrorKinds = 99_999, 2, map[string]int64{"unsent": 1, "ERR": 1}
	}, results.Errors, "ERR 1, unsent 1"},
	"fewer due than planned": {goodRecord, func(r *results.Record) { r.Pacing.Offered, r.Pacing.Sent = 95_000, 95_000 }, results.ShortOffered, "95000 requests were scheduled"},
	"unsent":                 {goodRecord, func(r *results.Record) { r.Pacing.Sent-- }, results.ShortOffered, "99999 of 100000 scheduled"},
	"unsent at a signal":     {goodRecord, func(r *results.Record) { r.Pacing.Sent--; r.Partial = "interrupted" }, results.Valid, ""},
	"a backlog at a signal":  {goodRecord, func(r *results.Record) { r.Pacing.Sent /= 2; r.Partial = "interrupted" }, results.ShortOffered, "50000 of 100000 scheduled"},
	"cut off by a signal":    {goodRecord, func(r *results.Record) { r.Pacing.Offered, r.Pacing.Sent, r.Partial = 50_000, 50_000, "interrupted" }, results.Valid, ""},
	"ended by request count": {goodRecord, func(r *results.Record) { r.Pacing.Offered, r.Pacing.Sent, r.Config.Requests = 50_000, 50_000, 50_000 }, results.Valid, ""},
	"did not keep up":        {goodRecord, func(r *results.Record) { r.Totals.OpsPerSec = 9000 }, results.ShortOffered, "did not keep up"},
	"kept up within scatter": {goodRecord, func(r *results.Record) { r.Totals.OpsPerSec = 9600 }, results.Valid, ""},
}

// judgedDrifts holds records whose results changed during the run.
var judgedDrifts = map[string]judgeCase{
	"drift":               {goodRecord, func(r *results.Record) { setIntervals(r, 0, 20, 3000) }, results.Unsteady, "drifted from 12000 to 10000"},
	"drift of 9 %":        {goodRecord, func(r *results.Record) { setIntervals(r, 0, 20, 2725) }, results.Valid, ""},
	"drift within noise":  {goodRecord, func(r *results.Record) { setIntervals(r, 0, 40, 5); setIntervals(r, 0, 20, 6) }, results.Valid, ""},
	"cold first interval": {goodRecord, func(r *results.Record) { setIntervals(r, 0, 1, 0) }, results.Valid, ""},
	"a short run":         {goodRecord, func(r *results.Record) { setIntervals(r, 0, 5, 9000); r.Intervals = r.Intervals[:10] }, results.Valid, ""},
	"a dip in between":    {goodRecord, func(r *results.Record) { setIntervals(r, 18, 22, 0) }, results.Valid, ""},
	"an annotated event": {goodRecord, func(r *results.Record) {
		setIntervals(r, 27, 34, 500)
		r.Events = []results.Event{{AtSeconds: 6.8, Seconds: 1.6, Name: "migration"}}
	}, results.Valid, ""},
	"a dip without an annotated event": {goodRecord, func(r *results.Record) { setIntervals(r, 27, 34, 500) }, results.Unsteady, "drifted"},

	"the worst comes first": {goodRecord, func(r *results.Record) {
		setIntervals(r, 0, 20, 3000)
		r.Pacing.Error.P99, r.Pacing.Sent, r.Totals.Errors = 9000, 10, 7
	}, results.Errors, "7 of 100000"},
	"client-bound outranks short-offered": {goodRecord, func(r *results.Record) {
		r.Pacing.Error.P99, r.Pacing.Sent = 9000, 10
	}, results.ClientBound, "late"},
}

func TestJudge(t *testing.T) {
	for _, cases := range []map[string]judgeCase{judgedErrors, judgedClients, judgedLoads, judgedDrifts} {
		for name, test := range cases {
			rec := test.rec()
			test.change(rec)
			got := Run(rec).Verdict
			if got.Status != test.status || len(got.Codes) != len(got.Reasons) {
				t.Errorf("%s: %+v, want %s", name, got, test.status)
				continue
			}
			if (len(got.Reasons) == 0) != (test.reason == "") || len(got.Reasons) > 0 && !strings.Contains(got.Reasons[0], test.reason) {
				t.Errorf("%s: reasons %q, want %q first", name, got.Reasons, test.reason)
			}
		}
	}
}

func TestJudgeListsEveryReason(t *testing.T) {
	rec := goodRecord()
	setIntervals(rec, 0, 20, 3000)
	rec.Pacing.Error.P99, rec.Pacing.Sent, rec.Totals.Errors = 9000, 10, 7
	rec.Totals.ErrorKinds = map[string]int64{"a": 1, "b": 2, "c": 1, "d": 1, "e": 1, "f": 1}
	got := Run(rec).Verdict.Reasons
	for i, want := range []string{"(b 2, a 1, c 1, d 1, …)", "late", "were sent", "drifted"} {
		if i >= len(got) || !strings.Contains(got[i], want) {
			t.Fatalf("reasons %q, want %q at index %d", got, want, i)
		}
	}
}

func TestAnOldRecordKeepsItsVerdict(t *testing.T) {
	rec := goodRecord()
	rec.Totals.OpsPerSec = 6000
	rec.Totals.Response.Count = 1000
	rec.Verdict = results.Verdict{Status: results.Valid}
	if a := Run(rec); a.Verdict.Status != results.Valid || a.Figure("p99").Kind != AtLeast {
		t.Errorf("%+v, %+v; want the stored verdict, and the p99 of a backlog", a.Verdict, a.Figure("p99"))
	}
}
