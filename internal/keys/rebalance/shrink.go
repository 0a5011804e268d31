package rebalance

import (
	"math"
	"slices"

	"slotbench/internal/base/dist"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// Estimate returns the requests that each slot can expect, scaled to the size of the
// sample. It does not look at the part that is held out. keys is the number of keys in
// each slot, or nil if the keyspace is unknown.
//
// A slot that stands out in both planning parts is hot, and gets the mean count of the hot
// slots that are like it. The counts of the light slots are shrunk towards an expected value
// (empirical Bayes). That value begins as their mean, and follows the slot's keys, its node,
// its neighbours and at last its own count, each only as far as chance cannot explain the
// differences.
func (s *Sample) Estimate(owners *slot.Topology, keys []float64) []float64 {
	if s.totals[0] == 0 || s.totals[1] == 0 {
		return scaled(slices.Repeat([]float64{1}, len(s.shares)), s.Requests())
	}
	half := (s.totals[0] + s.totals[1]) / 2
	first, second := scaled(s.parts[0], half), scaled(s.parts[1], half)
	var light lightCounts
	var hotSlots []int
	var hotBursts float64
	loads := make([]float64, len(first))
	hot := hotCount(first, second)
	for at := range loads {
		loads[at] = first[at] + second[at]
		if min(first[at], second[at]) < hot {
			light = append(light, lightCount{slot: slot.Slot(at), count: loads[at], gap: first[at] - second[at]})
		} else {
			hotSlots = append(hotSlots, at)
			hotBursts += math.Pow(first[at]-second[at], 2) / loads[at]
		}
	}
	levelAlike(loads, hotSlots, max(1, hotBursts/float64(max(1, len(hotSlots)))))
	light.expectMean()
	if keys != nil {
		light.followKeys(keys)
	}
	light.followGroups(len(owners.Nodes), owners.Owner)
	light.followGroups(neighbourhoods, func(at slot.Slot) int { return int(at) * neighbourhoods / len(loads) })
	light.followCounts()
	for _, l := range light {
		loads[l.slot] = l.expected
	}
	return scaled(loads, s.Requests())
}

// levelAlike replaces the count of each of some slots by the mean of those among them that
// chance cannot tell from it. Of equally hot slots, a plan would otherwise move those that
// were lucky, and so too few. burst is how many requests usually come together.
func levelAlike(counts []float64, slots []int, burst float64) {
	const alikeDeviations = 3
	sorted := lists.Map(slots, func(at int) float64 { return counts[at] })
	slices.Sort(sorted)
	sums := make([]float64, len(sorted)+1) // of the counts before each
	for i, count := range sorted {
		sums[i+1] = sums[i] + count
	}
	for _, at := range slots {
		margin := alikeDeviations * math.Sqrt(burst*counts[at])
		from, _ := slices.BinarySearch(sorted, counts[at]-margin)
		to, _ := slices.BinarySearch(sorted, counts[at]+margin)
		if to > from {
			counts[at] = (sums[to] - sums[from]) / float64(to-from)
		}
	}
}

// neighbourhoods is the number of equal slot ranges whose traffic may differ.
const neighbourhoods = 64

// hotCount returns the count that a light slot hardly reaches in both parts: among all
// slots, that happens in one sample of ten.
func hotCount(first, second []float64) float64 {
	var bursts, requested float64
	for at := range first {
		if count := first[at] + second[at]; count > 0 {
			bursts += math.Pow(first[at]-second[at], 2) / count
			requested++
		}
	}
	burst := max(1, bursts/requested) // how many requests usually come together
	z := dist.NormalQuantile(1 - math.Sqrt(0.1/float64(len(first))))
	hot := math.Inf(1)
	for range 3 { // each round leaves the hot slots that the last one found out of the mean
		var sum, slots float64
		for at := range first {
			if min(first[at], second[at]) < hot {
				sum += (first[at] + second[at]) / 2
				slots++
			}
		}
		mean := sum / slots / burst
		hot = burst * (mean + z*math.Sqrt(mean) + (z*z+2)/6) // the Poisson quantile, after Cornish and Fisher
	}
	return hot
}

// lightCount holds the requests of a slot that is not hot.
type lightCount struct {
	slot     slot.Slot
	count    float64 // in both planning parts
	gap      float64 // the difference between the parts, whose variance is the noise of count
	expected float64
}

type lightCounts []lightCount

func (light lightCounts) mean(of func(lightCount) float64) float64 {
	return lists.SumOf(light, of) / float64(len(light))
}

func (light lightCounts) expectMean() {
	mean := light.mean(func(l lightCount) float64 { return l.count })
	for i := range light {
		light[i].expected = mean
	}
}

// followKeys lets slots with more keys expect more requests, by linear regression.
func (light lightCounts) followKeys(keys []float64) {
	most := 4 * (1 + light.mean(func(l lightCount) float64 { return keys[l.slot] })) // one hash tag must not decide the slope
	meanKeys := light.mean(func(l lightCount) float64 { return min(keys[l.slot], most) })
	extra := func(l lightCount) float64 { return min(keys[l.slot], most) - meanKeys }
	variance := light.mean(func(l lightCount) float64 { return extra(l) * extra(l) })
	covariance := light.beyondChance(func(l lightCount) float64 { return extra(l) * (l.count - l.expected) })
	if covariance == 0 {
		return
	}
	for i, l := range light {
		light[i].expected = max(0, l.expected+extra(l)*covariance/variance)
	}
}

// followGroups scales the expected values of each group of slots towards the group's
// count, after James and Stein. It changes nothing unless a chi-squared test finds that
// the groups differ.
func (light lightCounts) followGroups(groups int, groupOf func(slot.Slot) int) {
	counts, expected := make([]float64, groups), make([]float64, groups)
	for _, l := range light {
		counts[groupOf(l.slot)] += l.count
		expected[groupOf(l.slot)] += l.expected
	}
	noise := max(1, lists.SumOf(light, func(l lightCount) float64 { return l.gap * l.gap })/max(lists.Sum(counts), 1))
	chiSquare, freedom := 0.0, -1.0
	for g := range counts {
		if expected[g] > 0 {
			chiSquare += math.Pow(counts[g]-expected[g], 2) / (noise * expected[g])
			freedom++
		}
	}
	if freedom < 1 || chiSquare < dist.ChiSquaredQuantile(freedom, 1-tail) {
		return
	}
	for i, l := range light {
		if g := groupOf(l.slot); expected[g] > 0 {
			light[i].expected *= 1 + (1-freedom/chiSquare)*(counts[g]/expected[g]-1)
		}
	}
}

// followCounts moves each slot's expected value towards its count, by the share of the
// counts' variance that is the same in both parts.
func (light lightCounts) followCounts() {
	square := func(l lightCount) float64 { return (l.count - l.expected) * (l.count - l.expected) }
	lasting := light.beyondChance(func(l lightCount) float64 { return square(l) - l.gap*l.gap })
	if lasting == 0 {
		return
	}
	weight := lasting / light.mean(square)
	for i, l := range light {
		light[i].expected += weight * (l.count - l.expected)
	}
}

// beyondChance returns the mean of a value over the slots if it is significantly above
// 0, and otherwise 0.
func (light lightCounts) beyondChance(of func(lightCount) float64) float64 {
	const standardErrors = 3
	mean := light.mean(of)
	if mean > standardErrors*dist.StdDev(lists.Map(light, of))/math.Sqrt(float64(len(light))) {
		return mean
	}
	return 0
}
