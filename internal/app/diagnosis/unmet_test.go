package diagnosis

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"slotbench/internal/redis/inspect"
	"slotbench/results"
)

func TestEachEntryOfTheSlowLogIsOneStall(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 1))
		m := repeated(block{length: 60 * ms, cpu: 1, logged: keysBlock.logged})(random)
		d := scenario{nodes: []*model{m}, perSec: 10, sparse: true}.diagnose(random)
		isWrong := func(s results.Stall) bool { return math.Abs(s.Millis-60) > 1 || s.Label != "KEYS" }
		if d.StallCount != len(m.blocks) || slices.ContainsFunc(d.Stalls, isWrong) {
			t.Errorf("seed %d: stalls %+v, want %d of 60 ms", seed, d.Stalls, len(m.blocks))
		}
	}
}

func TestOwnINFOIsNoClient(t *testing.T) {
	const reading = 3 * (readEvery + modelTrip)
	for at, want := range map[time.Duration]string{reading: results.CauseLoadGenerator, reading - 30*ms: results.CauseCommand} {
		m := &model{blocks: []block{{at: at, length: 60 * ms, cpu: 1, logged: inspect.LogEntry{Command: "INFO"}}}}
		for _, perSec := range []float64{2, 1000} {
			d := scenario{nodes: []*model{m}, perSec: perSec, sparse: perSec == 2}.diagnose(rand.New(rand.NewPCG(1, 1)))
			if got := kindsOf(d); !slices.Equal(got, []string{want}) {
				t.Errorf("INFO at %s, %g requests a second: causes %+v, want %s", at, perSec, d.Causes, want)
			}
		}
	}
}

func TestDistanceIsNoSlowPeriod(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	m := &model{delay: 10 * ms, blocks: every(random, time.Second, block{length: 15 * ms})}
	d := scenario{nodes: []*model{m}, perSec: 300}.diagnose(random)
	if len(d.Causes) != 1 || !d.Causes[0].Constant || d.Causes[0].Share > 0 {
		t.Errorf("causes %+v, want only the distance, without a share of the slow requests", d.Causes)
	}
}
