package rehearse

import (
	"math"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

func TestThePauseOfABigKeyIncludesTheNetwork(t *testing.T) {
	r := &rehearsal{e: &Experiment{}, sample: &sample{big: []BigKey{{Slot: 7, Bytes: 100e6, BuiltShare: 0.5}}}}
	r.e.Network = Network{RTTSeconds: 0.01, BytesPerSecond: 50e6}
	for strategy, want := range map[targets.Strategy]float64{targets.KeyByKey: 0.6 + 0.01 + 2, targets.Atomic: 0.6} {
		keys := r.bigKeys(&mover{strategy: strategy, tried: []slot.Slot{7}}, []results.Event{{PauseMillis: new(300.0)}})
		if got := *keys[0].PauseSeconds; math.Abs(got-want) > 1e-9 {
			t.Errorf("%s: a pause of %g s, want %g", strategy, got, want)
		}
	}
}
