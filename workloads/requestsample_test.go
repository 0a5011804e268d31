package workloads

import (
	"fmt"
	"math"
	"reflect"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// TestKeysAreReadBack parses every key of every preset and of the tests' own
// workloads. The result must be the key's family and number. No other family
// may accept the key.
func TestKeysAreReadBack(t *testing.T) {
	workloads := []*Workload{mustParse(t, everything, Options{Streams: 1}), mustParse(t, collections, Options{Streams: 1}), mustParse(t, placedKeys, Options{Streams: 1})}
	for _, name := range Names() {
		workloads = append(workloads, mustLoad(t, name, Options{Streams: 1, Keys: 600}))
	}
	for _, w := range workloads {
		for i := range w.families {
			f := &w.families[i]
			for n := range f.keys {
				key, _ := f.appendKey(nil, n)
				for j := range w.families {
					got, tag, ok := w.families[j].match(key)
					if ok != (i == j) || ok && got != n {
						t.Fatalf("%s: %s is key %d of family %s, but match returned %d, %v for family %s", w.spec.Name, key, n, f.name, got, ok, w.families[j].name)
					}
					if ok && f.tags != nil {
						if want, _ := f.tags.tagOf(n); want != tag {
							t.Fatalf("%s: tag %d, want %d", key, tag, want)
						}
					}
				}
			}
		}
	}
	if _, _, ok := workloads[0].families[0].match([]byte("plain:1x")); ok {
		t.Error("match accepted a key that no family makes")
	}
}

// TestFitFindsTheExponent draws ranks with several exponents. The fitted
// exponent must lie within twice its margin, and a wrong exponent must lie
// outside.
func TestFitFindsTheExponent(t *testing.T) {
	const draws = 20_000
	for _, n := range []int64{100, 10_000, 1_000_000} {
		for _, exponent := range []float64{0, 0.3, 0.8, 0.99, 1, 1.21, 2.1} {
			z, r := newZipf(n, exponent), newRandom(5, forRequests, uint64(n))
			logs := 0.0
			for range draws {
				logs += math.Log(float64(z.draw(&r)))
			}
			fitted, margin := fitZipf(n, logs/draws, draws)
			if math.Abs(fitted-exponent) > 2*margin {
				t.Errorf("n %d: true exponent %g is too far from the fit %g ± %g", n, exponent, fitted, margin)
			}
			if math.Abs(fitted-exponent-0.3) < 2*margin || margin > 0.1 {
				t.Errorf("n %d: the fit of %g ± %g cannot tell %g from %g", n, fitted, margin, exponent, exponent+0.3)
			}
		}
	}
}

func TestDistanceByChance(t *testing.T) {
	const cells, draws = 1000, 50_000
	weights := make([]float64, cells)
	for i := range weights {
		weights[i] = 1 / float64(i+1)
	}
	c := newChoice(weights)
	shares, r := c.shares(), newRandom(1, forRequests, 0)
	counts := make([]int64, cells)
	for range draws {
		counts[c.draw(&r)]++
	}
	apart, byChance := Distance(counts, shares, 1)
	if ratio := apart / byChance; ratio < 0.9 || ratio > 1.1 {
		t.Errorf("counts drawn by the shares: distance %g, want about %g", apart, byChance)
	}
	counts[0], counts[999] = counts[999], counts[0]
	if wrong, _ := Distance(counts, shares, 1); wrong < 2*byChance {
		t.Errorf("with two counts exchanged: distance %g, want at least %g", wrong, 2*byChance)
	}
}

// TestRequestSample records every request of a load and checks the summary.
func TestRequestSample(t *testing.T) {
	w := mustParse(t, `
name: counted
keys: 5000
popularity: {kind: zipf, exponent: 0.9}
families:
  - {name: plain, key: "plain:%d:%[pad]s", key_size: "40", value_size: "100:3,300:2", share: 2}
  - {name: tagged, key: "{t%[tag]d}:%[member]d", tags: {keys_per_tag: 5, exponent: 0.8}, popularity: {kind: uniform}, value_size: "64"}
operations:
  - {command: GET, weight: 5}
  - {command: SET, weight: 5, ttl: "10s:1,30s:3"}
  - {command: MSET, keys: 3, families: [tagged]}
`, Options{Seed: 3, Streams: 2})
	sample := w.NewRequestSample(2, 1)
	var counts [slot.DefaultCount]int64
	for i := range 2 {
		source := w.Stream(i)
		r := request.Request{Outcome: request.Outcome{Written: 1}}
		for range 200_000 {
			source.Next(&r)
			sample.Record(i, &r)
			counts[r.Slot]++
		}
	}
	sent := sample.Sent()
	if sent.Strange != 0 || sent.OneIn != 1 || sent.Samples != 400_000 || len(sent.Families) != 2 {
		t.Fatalf("Sent() = %+v, want 400000 samples in 2 families and no strange keys", sent)
	}
	near := func(what string, m MeanSent, want, share float64) {
		t.Helper()
		if math.Abs(m.Asked/want-1) > 1e-3 || math.Abs(m.Sent/m.Asked-1) > share {
			t.Errorf("%s: specified mean %g, sent mean %g; want both near %g", what, m.Asked, m.Sent, want)
		}
	}
	plain, tagged := sent.Families[0], sent.Families[1]
	near("key bytes", plain.KeyBytes.Mean, 40, 1e-9)
	near("value bytes", plain.ValueBytes.Mean, 180, 0.05)
	near("tagged values", tagged.ValueBytes.Mean, 64, 1e-9)
	near("times to live", sent.Operations[0].Mean, 25, 0.05)
	if plain.ValueBytes.P50 != 103 || plain.ValueBytes.Max != 300 || sent.Operations[0].Min != 10 || sent.Operations[0].Max != 30 {
		t.Errorf("value sizes %+v, TTLs %+v; want P50 103 and max 300, TTLs from 10 to 30", plain.ValueBytes, sent.Operations[0])
	}
	for _, f := range sent.Families {
		if e := f.Exponent; math.Abs(e.Sent-e.Asked) > 2*e.Margin || e.Margin > 0.1 {
			t.Errorf("%s: exponent %+v, want Sent within two margins of Asked and a margin of at most 0.1", f.Name, e)
		}
	}
	if m := tagged.TagKeys; math.Abs(m.Sent/m.Asked-1) > 0.1 || m.Asked < 10 {
		t.Errorf("keys per tag: %+v, want Asked of at least 10 and Sent within a tenth of it", m)
	}
	shares, why := w.SlotShares()
	if shares == nil {
		t.Fatal(why)
	}
	if apart, byChance := Distance(counts[:], shares, w.StepsAtOnce()); apart > 1.1*byChance || apart < 0.9*byChance {
		t.Errorf("distance from the expected slot shares is %g, want about %g", apart, byChance)
	}
}

// TestMeanOfLongLifetimes records times to live whose sum is more than a
// time.Duration holds, which is 292 years.
func TestMeanOfLongLifetimes(t *testing.T) {
	w := mustParse(t, benchmarkHead+"operations: [{command: SET, ttl: 365d}]", Options{})
	source, sample := w.Stream(0), w.NewRequestSample(1, 1)
	var r request.Request
	for range 1000 {
		source.Next(&r)
		sample.Record(0, &r)
	}
	const year = 365 * 86400
	if got := sample.Sent().Operations[0]; got.Mean != (MeanSent{year, year}) || got.Min != year || got.Max != year {
		t.Errorf("TTLs are %+v, want %d seconds", got, year)
	}
}

// TestSlotSharesOfSteps tests SlotShares for operations whose steps use related
// keys. The expected shares must match the shares in a long load.
func TestSlotSharesOfSteps(t *testing.T) {
	for _, name := range []string{"session", "e-commerce", "cart", "twitter-22", "mixgraph", "ycsb-f"} {
		w := mustLoad(t, name, Options{Seed: 2, Streams: 1, Keys: 3000})
		shares, why := w.SlotShares()
		if shares == nil {
			t.Fatal(why)
		}
		var counts [slot.DefaultCount]int64
		var r request.Request
		source := w.Stream(0)
		for range 300_000 {
			source.Next(&r)
			counts[r.Slot]++
		}
		apart, byChance := Distance(counts[:], shares, w.StepsAtOnce())
		if apart > 1.15*byChance {
			t.Errorf("%s: distance from the expected slot shares is %g, want about %g or less", name, apart, byChance)
		}
	}
	for name, want := range map[string]string{"ycsb-d": "inserts", "twitter-37": "recent reads"} {
		if shares, why := mustLoad(t, name, Options{Streams: 1}).SlotShares(); shares != nil || why == "" {
			t.Errorf("%s: SlotShares gave the reason %q, want no shares because of %s", name, why, want)
		}
	}
}

func TestRequestSampleAllocatesNothing(t *testing.T) {
	for _, text := range []string{everything, collections} {
		w := mustParse(t, text, Options{Seed: 1, Streams: 1})
		source, sample := w.Stream(0), w.NewRequestSample(1, 1)
		r := request.Request{Frame: make([]byte, 0, 1<<20), Outcome: request.Outcome{Written: 1}}
		if n := testing.AllocsPerRun(5, func() {
			for range 5000 {
				source.Next(&r)
				sample.Record(0, &r)
			}
		}); n != 0 {
			t.Errorf("%v allocations in 5000 requests, want 0", n)
		}
	}
}

func TestSizeBins(t *testing.T) {
	last := -1
	for size := range 100_000 {
		bin := sizeBin(size)
		if bin < last || bin > last+1 || binTop(bin) < size || float64(binTop(bin)) > float64(size)*9/8+1 {
			t.Fatalf("size %d is in the wrong bin: %d, whose upper bound is %d", size, bin, binTop(bin))
		}
		last = bin
	}
	if top := binTop(sizeBin(MaxValueBytes)); top < MaxValueBytes {
		t.Errorf("the bin of MaxValueBytes ends at %d, below MaxValueBytes", top)
	}
}

func BenchmarkRequestSample(b *testing.B) {
	w := mustLoad(b, "mixed", Options{Seed: 1})
	source, sample := w.Stream(0), w.NewRequestSample(1, 1)
	all := make([]request.Request, 4096)
	for i := range all {
		source.Next(&all[i])
		all[i].Written = 1
	}
	b.ReportAllocs()
	i := 0
	for b.Loop() {
		sample.Record(0, &all[i&4095])
		i++
	}
}

func ExampleDistance() {
	apart, _ := Distance([]int64{60, 40}, []float64{0.5, 0.5}, 1)
	fmt.Printf("%.2f\n", apart)
	// Output: 0.10
}

// TestAddedSamples checks that the sum of two samples equals a single one that
// has seen all requests.
func TestAddedSamples(t *testing.T) {
	spec, err := Load("mixed")
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(Options{Seed: 1, Keys: 1000})
	if err != nil {
		t.Fatal(err)
	}
	one, all := w.NewRequestSample(1, 1), w.NewRequestSample(1, 1)
	for i := range 2 {
		own, stream := w.NewRequestSample(1, 1), w.Stream(i)
		var r request.Request
		for range 500 {
			stream.Next(&r)
			one.Record(0, &r)
			own.Record(0, &r)
		}
		state, err := own.State()
		if err != nil {
			t.Fatal(err)
		}
		if err := all.Add(state); err != nil {
			t.Fatal(err)
		}
	}
	want, got := one.Sent(), all.Sent()
	for i := range want.Families { // the logarithms were added in a different order
		if e := want.Families[i].Exponent; e != nil {
			if d := e.Sent - got.Families[i].Exponent.Sent; d > 1e-9 || d < -1e-9 {
				t.Errorf("exponent %v, want %v", got.Families[i].Exponent.Sent, e.Sent)
			}
			want.Families[i].Exponent, got.Families[i].Exponent = nil, nil
		}
	}
	if want.Samples != 1000 || !reflect.DeepEqual(want, got) {
		t.Errorf("%+v\nwant %+v", got, want)
	}
}
