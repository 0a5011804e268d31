package aof

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

func TestScoreOrderKeepsItsRanksWhenItOutgrowsTheSlice(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 5))
	var order scoreOrder
	var want []scored
	for i := 0; len(want) < 2*maxInSlice; i++ {
		if len(want) > 0 && random.IntN(3) == 0 {
			rank := random.IntN(len(want))
			order.remove(want[rank])
			want = slices.Delete(want, rank, rank+1)
		} else {
			member := scored{float64(random.IntN(20)), strconv.Itoa(i)}
			order.add(member)
			want = append(want, member)
			slices.SortFunc(want, compareScored)
		}
		var got []scored
		for rank := range order.len() {
			got = append(got, order.at(rank))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("after step %d the order is %v, want %v", i, got, want)
		}
	}
	if order.tree == nil {
		t.Errorf("%d members are still in a slice", order.len())
	}
}
