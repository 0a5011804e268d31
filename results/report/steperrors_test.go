package report

import (
	"testing"

	"slotbench/results"
)

func TestAStepCountsEachRequestOnce(t *testing.T) {
	// lost returns an outage of 3 s, in which 100 requests failed to each of some nodes.
	lost := func(at float64, windowErrors int64, nodes ...int) *results.Event {
		e := &results.Event{AtSeconds: at, Seconds: 3, Outage: &results.Outage{}}
		if windowErrors > 0 {
			e.During = &results.Window{AtSeconds: at, Seconds: 3.5, Errors: windowErrors}
		}
		for _, node := range nodes {
			e.Outage.Requests += 100
			e.Outage.Ranges = append(e.Outage.Ranges, results.OutageRange{
				Slots: []results.SlotRange{{10 * node, 10*node + 9}}, FirstFailed: new(at), LastFailed: new(at + 3), Failed: 100,
			})
		}
		return e
	}
	for name, c := range map[string]struct {
		effects []*results.Event
		want    int64
	}{
		"two nodes at once":           {[]*results.Event{lost(1, 300, 0, 2), lost(1, 300, 1, 2)}, 300},
		"the same without windows":    {[]*results.Event{lost(1, 0, 0, 2), lost(1, 0, 1, 2)}, 300},
		"errors of other kinds too":   {[]*results.Event{lost(1, 320, 0, 2), lost(1.1, 310, 1, 2)}, 320},
		"one after the other":         {[]*results.Event{lost(9, 200, 1, 2), lost(1, 210, 0, 2)}, 410},
		"the next begins in the tail": {[]*results.Event{lost(1, 200, 0, 2), lost(4.2, 200, 1, 2)}, 400},
	} {
		program := step{own: &results.Event{During: &results.Window{}}, effects: c.effects}
		if got := program.worstWindow().Errors; got != c.want {
			t.Errorf("%s: got %d errors, want %d", name, got, c.want)
		}
	}
}
