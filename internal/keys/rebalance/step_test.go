package rebalance

import (
	"fmt"
	"math"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestNextStep checks that the first step holds the heaviest slot that fits,
// together with other slots that move between the same two nodes.
func TestNextStep(t *testing.T) {
	sizes := map[slot.Slot]float64{1: 5, 2: 40, 3: 30, 4: 20, 5: 10, 6: 100}
	left := []SlotMove{{1, 0, 1}, {2, 0, 1}, {3, 0, 2}, {4, 0, 1}, {5, 0, 1}, {6, 0, 2}}
	all := math.Inf(1)
	for _, test := range []struct {
		limits Limits
		want   string
	}{
		{Limits{Bytes: 60, Room: []float64{0, all, all}}, "[{6 0 2}]"},
		{Limits{Bytes: 200, Room: []float64{0, all, all}}, "[{3 0 2} {6 0 2}]"},
		{Limits{Bytes: 60, Room: []float64{0, all, 99}}, "[{2 0 1} {4 0 1}]"},
		{Limits{Bytes: 60, Room: []float64{0, 50, 20}}, "[{2 0 1} {5 0 1}]"},
		{Limits{Bytes: all, Slots: 2, Room: []float64{0, all, 0}}, "[{2 0 1} {4 0 1}]"},
		{Limits{Bytes: 60, Room: []float64{0, 4, 20}}, "[]"},
		{Limits{Bytes: 60, Light: 50, Room: []float64{0, all, 0}}, "[{1 0 1} {2 0 1} {5 0 1}]"},
	} {
		if got := fmt.Sprint(NextStep(left, func(s slot.Slot) float64 { return sizes[s] }, test.limits)); got != test.want {
			t.Errorf("%+v: %s, want %s", test.limits, got, test.want)
		}
	}
}

func TestStepHasOneDestination(t *testing.T) {
	left := []SlotMove{{1, 0, 3}, {2, 0, 3}, {3, 3, 1}, {4, 1, 3}, {5, 1, 0}, {6, 2, 3}}
	for _, test := range []struct {
		limits Limits
		want   string
	}{
		{Limits{Bytes: 1, Sources: 4, Room: []float64{9, 9, 9, 9}}, "[{1 0 3} {4 1 3} {6 2 3}]"},
		{Limits{Bytes: 1, Total: 2, Sources: 4, Room: []float64{9, 9, 9, 9}}, "[{1 0 3} {4 1 3}]"},
		{Limits{Bytes: 1, Total: 0.5, Sources: 4, Room: []float64{9, 9, 9, 9}}, "[{1 0 3}]"},
		{Limits{Bytes: 9, Sources: 2, Room: []float64{9, 9, 9, 9}}, "[{1 0 3} {2 0 3} {4 1 3}]"},
		{Limits{Bytes: 1, Sources: 4, Room: []float64{9, 9, 9, 2}}, "[{1 0 3} {4 1 3}]"},
	} {
		if got := fmt.Sprint(NextStep(left, func(slot.Slot) float64 { return 1 }, test.limits)); got != test.want {
			t.Errorf("%+v: %s, want %s", test.limits, got, test.want)
		}
	}
}
