package changes

import (
	"flag"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/testkit"
)

var (
	histories = flag.Int("histories", 20, "number of simulated histories for each case")
	seed      = flag.Uint64("seed", 1, "seed of the simulated histories")
)

const (
	nights  = 60
	metrics = 8
	sigma   = 0.04 // as a share of the baseline
)

// scatters holds distributions with a standard deviation of 1. That of "outliers"
// leaves its bad nights aside.
var scatters = map[string]func(*rand.Rand) float64{
	"normal": (*rand.Rand).NormFloat64,
	"log-normal": func(r *rand.Rand) float64 {
		const shape = 0.75
		mean := math.Exp(shape * shape / 2)
		return (math.Exp(shape*r.NormFloat64())/mean - 1) / math.Sqrt(mean*mean-1)
	},
	"t3": func(r *rand.Rand) float64 {
		return r.NormFloat64() / math.Sqrt(square(r.NormFloat64())+square(r.NormFloat64())+square(r.NormFloat64()))
	},
	"outliers": func(r *rand.Rand) float64 {
		if r.IntN(20) == 0 {
			return 5 + 20*r.Float64()
		}
		return r.NormFloat64()
	},
}

// simulate returns independent metrics, which is the worst case for false alarms. The
// first is shifted by shift(night) standard deviations.
func simulate(r *rand.Rand, scatter func(*rand.Rand) float64, shift func(night int) float64) [][]float64 {
	all := make([][]float64, metrics)
	for m := range all {
		for night := range nights {
			deviation := scatter(r)
			if m == 0 {
				deviation += shift(night)
			}
			all[m] = append(all[m], 100*(1+sigma*deviation))
		}
	}
	return all
}

func stepAt(place int, size float64) func(int) float64 {
	return func(night int) float64 {
		if night < place {
			return 0
		}
		return size
	}
}

func upOrDown(r *rand.Rand, size float64) float64 { return size * float64(2*r.IntN(2)-1) }

// stepNear returns the step within two nights of a place, or nil.
func stepNear(fit Fit, place int) *Change {
	for _, c := range fit.Changes {
		if !c.Drift && c.To >= place-2 && c.To <= place+2 {
			return &c
		}
	}
	return nil
}

// findsStep returns a trial with a step of three standard deviations at one of some places.
func findsStep(places ...int) trial {
	return func(r *rand.Rand, scatter func(*rand.Rand) float64) bool {
		place := places[r.IntN(len(places))]
		return stepNear(Find(simulate(r, scatter, stepAt(place, upOrDown(r, 3))))[0], place) != nil
	}
}

func between(first, last int) (places []int) {
	for place := first; place <= last; place++ {
		places = append(places, place)
	}
	return places
}

type trial func(r *rand.Rand, scatter func(*rand.Rand) float64) bool

// expectShare checks for each scatter that the share of successes is between least and
// most, as far as the number of histories can tell.
func expectShare(t *testing.T, least, most float64, try trial) {
	testkit.Long(t)
	slack := func(share float64) float64 { return 2 * math.Sqrt(share*(1-share)/float64(*histories)) }
	for i, name := range slices.Sorted(maps.Keys(scatters)) {
		r := rand.New(rand.NewPCG(*seed, uint64(i)))
		successes := 0
		for range *histories {
			if try(r, scatters[name]) {
				successes++
			}
		}
		share := float64(successes) / float64(*histories)
		t.Logf("%-10s %5.1f %%", name, 100*share)
		if share < least-slack(least) || share > most+slack(most) {
			t.Errorf("%s, seed %d: want %g %% to %g %%", name, *seed, 100*least, 100*most)
		}
	}
}

func TestSimulatedHistoriesWithoutAStepShowNoneInAnyMetric(t *testing.T) {
	expectShare(t, 0, 0.05, func(r *rand.Rand, scatter func(*rand.Rand) float64) bool {
		return slices.ContainsFunc(Find(simulate(r, scatter, stepAt(0, 0))), func(f Fit) bool { return len(f.Changes) > 0 })
	})
}

func TestSimulatedStepIsFound(t *testing.T) {
	t.Run("5 or more nights from the ends", func(t *testing.T) { expectShare(t, 0.9, 1, findsStep(between(5, nights-5)...)) })
	t.Run("anywhere", func(t *testing.T) { expectShare(t, 0.8, 1, findsStep(between(1, nights-1)...)) })
	t.Run("3 nights from an end", func(t *testing.T) { expectShare(t, 0.15, 1, findsStep(3, nights-3)) })
}

func TestSimulatedStepComesAlone(t *testing.T) {
	expectShare(t, 0, 0.06, func(r *rand.Rand, scatter func(*rand.Rand) float64) bool {
		found := 0
		for _, fit := range Find(simulate(r, scatter, stepAt(10+r.IntN(40), upOrDown(r, 3)))) {
			found += len(fit.Changes)
		}
		return found > 1
	})
}

func TestSimulatedStepLiesInItsIntervals(t *testing.T) {
	expectShare(t, 0.88, 1, func(r *rand.Rand, scatter func(*rand.Rand) float64) bool {
		place, size := 10+r.IntN(40), upOrDown(r, 3)
		all := simulate(r, scatter, stepAt(0, 0))[:1]
		ratio := 1 + sigma*size
		for night := place; night < nights; night++ {
			all[0][night] *= ratio
		}
		return slices.ContainsFunc(Find(all)[0].Changes, func(c Change) bool {
			return c.Low <= ratio && ratio <= c.High && c.Earliest < place && place <= c.Latest
		})
	})
}

func TestSimulatedTwoStepsAreFound(t *testing.T) {
	expectShare(t, 0.65, 1, func(r *rand.Rand, scatter func(*rand.Rand) float64) bool {
		a := 8 + r.IntN(20)
		b := a + 8 + r.IntN(nights-15-a)
		first, second := stepAt(a, upOrDown(r, 3)), stepAt(b, upOrDown(r, 3))
		fit := Find(simulate(r, scatter, func(night int) float64 { return first(night) + second(night) }))[0]
		return stepNear(fit, a) != nil && stepNear(fit, b) != nil
	})
}

func TestSimulatedDriftIsNoStep(t *testing.T) {
	expectShare(t, 0.75, 1, func(r *rand.Rand, scatter func(*rand.Rand) float64) bool {
		size := upOrDown(r, 3+5*r.Float64())
		found := Find(simulate(r, scatter, func(night int) float64 { return size * float64(night) / nights }))[0].Changes
		return len(found) == 1 && found[0].Drift
	})
}

func TestSimulatedNextValueLiesWithinTheSpread(t *testing.T) {
	expectShare(t, 0, 0.07, func(r *rand.Rand, scatter func(*rand.Rand) float64) bool {
		values := simulate(r, scatter, stepAt(0, 0))[0]
		known := MinHistory + r.IntN(nights-MinHistory)
		e, _ := Expect(values[:known], true)
		return values[known] > e.Baseline*e.Spread
	})
}
