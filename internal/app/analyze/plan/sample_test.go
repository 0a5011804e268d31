package plan_test

import (
	"bytes"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

var mixes = flag.Int("mixes", 0, "number of traffic mixes in TestPlansByRequests, with up to 250,000 requests each (default: a short form)")

// mix is traffic whose true shares are known.
type mix struct {
	shares []float64 // of each slot
	burst  int       // so many requests for a key come together
	drift  bool      // in the last third, other keys are hot
}

// evenMix returns traffic that is the same for all slots.
func evenMix() *mix {
	return &mix{shares: slices.Repeat([]float64{1.0 / float64(slot.DefaultCount)}, int(slot.DefaultCount)), burst: 1}
}

// heat gives a share of all traffic to some slots, in proportion to their weights.
func (m *mix) heat(share float64, weights map[int]float64) *mix {
	total := 0.0
	for at := range m.shares {
		m.shares[at] *= 1 - share
		total += weights[at]
	}
	for at, weight := range weights {
		m.shares[at] += share * weight / total
	}
	return m
}

// randomMix returns even traffic beside up to 1,000 hot keys with Zipf's law.
func randomMix(random *rand.Rand) *mix {
	hot := map[int]float64{}
	for rank := range []int{0, 1, 1, 3, 10, 30, 1000}[random.IntN(7)] {
		hot[random.IntN(int(slot.DefaultCount))] += 1 / float64(rank+1)
	}
	m := evenMix()
	if len(hot) > 0 {
		m.heat(0.05+0.65*random.Float64(), hot)
	}
	m.burst = []int{1, 1, 1, 3, 20}[random.IntN(5)]
	return m
}

// slotKeys holds a key for each slot.
var slotKeys = func() []string {
	keys := make([]string, slot.DefaultCount)
	for i, missing := 0, len(keys); missing > 0; i++ {
		key := fmt.Sprint("k", i)
		if at := slot.Of([]byte(key)); keys[at] == "" {
			keys[at] = key
			missing--
		}
	}
	return keys
}()

// record returns the summary of a MONITOR log with 1,000 requests a second.
func (m *mix) record(t *testing.T, random *rand.Rand, requests, threads int) *keyset.Summary {
	sums := slices.Clone(m.shares)
	for at := 1; at < len(sums); at++ {
		sums[at] += sums[at-1]
	}
	var log bytes.Buffer
	for i, at := 0, 0; i < requests; i++ {
		if i%m.burst == 0 {
			at = sort.SearchFloat64s(sums, random.Float64()*sums[len(sums)-1])
			if m.drift && 3*i > 2*requests {
				at = len(sums) - 1 - at
			}
		}
		fmt.Fprintf(&log, "%d.%03d000 [0 a:1] \"GET\" \"%s\"\n", 1_700_000_000+i/1000, i%1000, slotKeys[at])
	}
	s, err := keyset.Read(t.Context(), []string{"-"}, keyset.Options{Stdin: &log, Threads: threads, SplitOps: true})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// skew returns the true imbalance before and after a plan.
func (m *mix) skew(r *plan.Report, nodes int) (before, after float64) {
	owners := slot.Even(slot.DefaultCount, make([]slot.Node, nodes))
	loads := make([]float64, len(r.Nodes))
	for at, share := range m.shares {
		loads[owners.Owner(slot.Slot(at))] += share * float64(len(loads))
	}
	before = slices.Max(loads)
	for move := range r.File.Slots() {
		loads[move.From] -= m.shares[move.Slot] * float64(len(loads))
		loads[move.To] += m.shares[move.Slot] * float64(len(loads))
	}
	return before, slices.Max(loads)
}

func byOps(nodes int) *plan.Options {
	return &plan.Options{Slots: int(slot.DefaultCount), Nodes: nodes, Measures: []plan.Measure{plan.Ops}, Tolerance: 0.01}
}

// TestPlansByRequests holds the printed intervals against the true shares of the traffic.
// The long form is: go test -run PlansByRequests -v -mixes 100
func TestPlansByRequests(t *testing.T) {
	testkit.Long(t)
	count, longest := 10, 20.0
	if *mixes > 0 {
		count, longest = *mixes, 250
	}
	var covered, moved int
	for seed := range uint64(count) {
		random := rand.New(rand.NewPCG(seed, 56))
		m := randomMix(random)
		nodes := []int{3, 3, 4, 6, 12}[random.IntN(5)]
		requests := int(1000 * math.Pow(longest, random.Float64()))
		r := must(plan.New(byOps(nodes), m.record(t, random, requests, 1)))
		before, after := m.skew(r, nodes)
		in := r.OpsSample.After
		t.Logf("%3d: %2d nodes, %6d requests in bursts of %2d: %.3f → %.3f, printed %s; %d slots in %d ranges",
			seed, nodes, requests, m.burst, before, after, r.Promise(), r.Plan.SlotsMoved, len(r.Moves))
		if after > before+0.02 {
			t.Errorf("seed %d: the plan makes the skew worse: %.3f → %.3f", seed, before, after)
		}
		if in.Low <= after+slack && after <= in.High+slack {
			covered++
		}
		if r.Plan.SlotsMoved > 0 {
			moved++
		}
	}
	t.Logf("%d of %d intervals hold the truth; %d plans move slots", covered, count, moved)
	if 10*covered < 9*count || 4*moved < count {
		t.Error("want nine intervals in ten to hold the truth, and a plan in four to move slots")
	}
}

func TestKindsOfTraffic(t *testing.T) {
	testkit.Long(t)
	hotKey := func() *mix { return evenMix().heat(0.2, map[int]float64{100: 1}) }
	firstSlots := map[int]float64{}
	for at := range 2000 {
		firstSlots[at] = 1
	}
	for _, c := range []struct {
		name          string
		mix           *mix
		requests, add int
		want          string
		most          float64 // the true imbalance afterwards
	}{
		{"one hot key", hotKey(), 2000, 0, "from the last third of the 2,000 requests", 1.1},
		{"too short for it", hotKey(), 100, 0, "too_few_requests_to_plan", 1.41},
		{"even", evenMix(), 2000, 0, "No slot moves: among 2,000 requests", 1.001},
		{"one request", evenMix(), 1, 0, "No slot moves: among 1 request,", 1.001},
		{"bursts are no hot keys", &mix{shares: evenMix().shares, burst: 200}, 6000, 0, "No slot moves", 1.001},
		{"the hot key changes", &mix{shares: hotKey().shares, burst: 1, drift: true}, 6000, 0, "No slot moves", 1.41},
		{"a busy range without a hot key", evenMix().heat(0.4, firstSlots), 5000, 0, "The plan moves", 1.12},
		{"a new node is filled anyway", evenMix(), 30, 1, "The plan moves", 1.02},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := byOps(3)
			o.Add = c.add
			r := must(plan.New(o, c.mix.record(t, rand.New(rand.NewPCG(1, 2)), c.requests, 1)))
			text := fmt.Sprintln(r.Notices.Codes())
			for _, line := range r.Headline() {
				text += line.Text + "\n"
			}
			if _, after := c.mix.skew(r, 3); after > c.most || !strings.Contains(text, c.want) || r.ToleranceError(o) != nil {
				t.Errorf("the true imbalance is %.3f; want at most %g, and %q in:\n%s", after, c.most, c.want, text)
			}
			if len(r.Moves) > 20 {
				t.Errorf("the plan cuts the slots into %d ranges", len(r.Moves))
			}
			inAllFormats(t, r)
		})
	}
}

// TestAdvisedRecordingIsEnough records for as long as a report advises.
func TestAdvisedRecordingIsEnough(t *testing.T) {
	testkit.Long(t)
	random := rand.New(rand.NewPCG(3, 4))
	m := evenMix().heat(0.06, map[int]float64{100: 1})
	short := must(plan.New(byOps(3), m.record(t, random, 600, 1))).OpsSample
	if !short.WithinNoise || math.Abs(short.NeededSeconds-short.NeededRequests/1000) > 1 {
		t.Fatalf("got %+v, want no plan, and the time of the requests needed", short)
	}
	r := must(plan.New(byOps(3), m.record(t, random, int(short.NeededRequests), 1)))
	if before, after := m.skew(r, 3); before-after < short.NeededFor/2 {
		t.Errorf("%g requests give a plan from %.3f to %.3f", short.NeededRequests, before, after)
	}
}

func TestThirdsOfALog(t *testing.T) {
	m := &mix{shares: evenMix().heat(1, map[int]float64{7: 1}).shares, burst: 1, drift: true}
	var first [3][]float64
	for _, threads := range []int{1, 4} {
		thirds, byTime := m.record(t, rand.New(rand.NewPCG(1, 2)), 60_000, threads).OpsInThirds(slot.DefaultCount)
		sizes := lists.Map(thirds[:], lists.Sum)
		if !byTime || lists.Sum(sizes) != 60_000 || slices.Min(sizes) < 18_000 || thirds[0][7] != sizes[0] || thirds[2][7] > 2000 {
			t.Errorf("%d threads: parts of %v requests, of which %g and %g are for the early key", threads, sizes, thirds[0][7], thirds[2][7])
		}
		if first[0] != nil && !slices.EqualFunc(first[:], thirds[:], slices.Equal) {
			t.Error("the parts depend on the threads")
		}
		first = thirds
	}
}

// TestAShortRecordingAdvisesALongerOne has 30 warm slots on one node.
func TestAShortRecordingAdvisesALongerOne(t *testing.T) {
	warm := map[int]float64{}
	for i := range 30 {
		warm[180*i] = 1
	}
	m := evenMix().heat(0.5, warm)
	for requests, short := range map[int]bool{1000: true, 40_000: false} {
		r := must(plan.New(byOps(3), m.record(t, rand.New(rand.NewPCG(1, 56)), requests, 1)))
		if slices.Contains(r.Notices.Codes(), "short_recording") != short {
			t.Errorf("%d requests: %v", requests, r.Headline())
		}
	}
}

// hotOnFirstNode returns traffic with a skew of 2.4 on three nodes, from equally hot slots.
func hotOnFirstNode(slots int) *mix {
	hot := map[int]float64{}
	for i := range slots {
		hot[10*i] = 1
	}
	return evenMix().heat(0.7, hot)
}

// TestEquallyHotSlots checks that a plan does not rely on the slots that were lucky.
func TestEquallyHotSlots(t *testing.T) {
	m := hotOnFirstNode(300)
	r := must(plan.New(byOps(3), m.record(t, rand.New(rand.NewPCG(1, 2)), 20_000, 1)))
	if _, after := m.skew(r, 3); after > 1.06 {
		t.Errorf("the true skew after the plan is %.3f, want at most 1.06", after)
	}
}

// TestAHotCounterGetsANodeOfItsOwn plans with the prices of balance. A third of the cluster has to move, and holds hardly any data.
func TestAHotCounterGetsANodeOfItsOwn(t *testing.T) {
	m, o := evenMix().heat(0.34, map[int]float64{100: 1}), byOps(3)
	o.SlotPrice = 64 << 10
	o.GiantTolerance = 0.1
	r := must(plan.New(o, m.record(t, rand.New(rand.NewPCG(1, 103)), 20_000, 1)))
	if before, after := m.skew(r, 3); after > 1.06 {
		t.Errorf("the skew goes from %.3f to %.3f, where 1.02 is possible", before, after)
	}
}
