package report

import (
	"strings"
	"testing"

	"slotbench/results"
)

func TestTheSummaryCountsTheKeysThatWereNotChecked(t *testing.T) {
	for checked, want := range map[int64]string{5: "0 of 5 moved keys lost or duplicated; 22 keys not checked", 0: "requests; 22 keys not checked"} {
		rec := &results.Record{
			Totals: results.Totals{Requests: 100}, Migrations: []results.Migration{{Slots: 1}},
			Integrity: &results.Integrity{Keys: checked, LeftOut: 22},
		}
		if got := errorsLine(rec); !strings.Contains(got, want) {
			t.Errorf("got %q, want it to contain %q", got, want)
		}
	}
}

func TestAnOutageCountsItsLostIncrements(t *testing.T) {
	for want, outage := range map[string]results.Outage{
		"248 acknowledged writes of 20 keys lost": {LostWrites: new(int64(20)), FurtherLost: 228},
		"at least 248 acknowledged writes lost":   {LostWrites: new(int64(20)), FurtherLost: 228, LostWritesAtLeast: true},
		"0 to 10 acknowledged writes lost":        {LostWrites: new(int64(0)), UnsureIncrements: 10},
	} {
		if got := writesText(&results.Event{Outage: &outage}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAFrozenPrimaryShowsTheTakeoverAndTheTimeout(t *testing.T) {
	for promoted, want := range map[float64]string{
		8:  "it served after 5.00 s, but the client waits for a silent node until --timeout (5.00 s) and --connect-timeout",
		12: "the client needed another 100 ms to switch",
	} {
		o := &results.Outage{Promoted: &promoted, Served: new(12.1), Late: new(12.1 - promoted), TimeoutSeconds: 5}
		if got := lateText(&results.Event{Unavailable: new(9.1), Outage: o}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLossesOutsideAnOutageAreNotDenied(t *testing.T) {
	rec := &results.Record{Events: []results.Event{{Outage: &results.Outage{LostWrites: new(int64(0))}}}, Integrity: &results.Integrity{Lost: 1769}}
	if got := lossRemark(rec, &rec.Events[0]); strings.HasPrefix(got, "no key") {
		t.Errorf("got %q beside 1,769 lost keys", got)
	}
}
