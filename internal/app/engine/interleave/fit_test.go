package interleave

import (
	"math/rand/v2"
	"testing"
	"time"
)

// TestMachineMakesNoSliceTooShort has a machine that delays both sides by a scheduler's
// slices without reporting it, and now and then stands still.
func TestMachineMakesNoSliceTooShort(t *testing.T) {
	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 1))
		fit := sliceFit{length: 10 * time.Millisecond, sides: make([]sideFit, 2)}
		for slice := range 1000 {
			for side := range fit.sides {
				end := sliceEnd{overrun: 500 * time.Microsecond, fastest: 100 * time.Microsecond}
				switch chance := random.Float64(); {
				case chance < 0.002:
					end.holdup = 300 * time.Millisecond
					end.overrun += end.holdup
				case chance < 0.1:
					end.overrun += time.Duration(random.Int64N(int64(8 * time.Millisecond)))
				}
				fit.add(side, true, end)
			}
			if tooShort := fit.judge(false); tooShort != nil {
				t.Fatalf("seed %d, slice %d: %+v", seed, slice, tooShort)
			}
		}
	}
}
