package messages

import (
	"testing"

	"slotbench/results"
	"slotbench/targets/receive"
)

// Of 100 entries, the consumers have delivered 60.
func TestABacklogIsNoLoss(t *testing.T) {
	for waiting, want := range map[backlog]int64{
		{lag: 40}:              0,
		{lag: 30, pending: 10}: 0,
		{lag: 30}:              10,
		{pending: 40}:          40,
	} {
		d := results.Delivery{Expected: 100, Delivered: 60, Group: &results.GroupDelivery{}}
		if fillGroup(&d, receive.Counts{}, &waiting); *d.Lost != want {
			t.Errorf("%+v: got %d lost, want %d", waiting, *d.Lost, want)
		}
	}
}
