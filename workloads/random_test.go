package workloads

import "testing"

func TestALeapEndsWhereItsDrawsDo(t *testing.T) {
	for draws := range 40 {
		leapt := newRandom(1, forLives, uint64(draws))
		drawn := leapt
		leapt.skip(new(newLeap(draws)))
		for range draws {
			drawn.next()
		}
		if leapt != drawn {
			t.Errorf("a leap over %d draws ends in another state", draws)
		}
	}
}
