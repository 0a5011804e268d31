package workloads

import (
	"strings"
	"testing"
)

// distanceOverChance returns the distance between counts and shares, divided by the distance
// that is expected by chance.
func distanceOverChance(counts *binCounts, shares []float64) float64 {
	all := make([]int64, sizeBins)
	for i, n := range counts {
		all[i] = int64(n)
	}
	far, byChance := Distance(all, shares, 1)
	return far / byChance
}

// TestSizesSpread checks that draws from each kind of size distribution match
// the expected shares of the bins, and do not match those of a different
// distribution.
func TestSizesSpread(t *testing.T) {
	const draws = 500_000
	forms := []string{
		"100", "0", "7-2000", "100:70,1000:20,64KiB:10", "lognormal:median=200,sigma=1,max=4096", "lognormal:median=3,sigma=0.5",
		"gpareto:location=15,scale=214,shape=0.35", "gev:location=30,scale=8,shape=0.07,min=20", "histogram:0-63:10,64-255:30,1000-9000:1",
		"0.4 2-14 | 0.6 gpareto:scale=214,shape=0.1",
	}
	for i, form := range forms {
		s, err := parseSizes(form)
		if err != nil {
			t.Fatal(err)
		}
		s.prepare()
		var c sizeCount
		r := newRandom(3, forRequests, uint64(i))
		for range draws {
			c.add(s.draw(&r))
		}
		if far := distanceOverChance(&c.Bins, s.byBin()); far > 1.5 {
			t.Errorf("%s: distance from the expected shares is %.2f times that expected by chance", form, far)
		}
		other, _ := parseSizes(strings.Replace(forms[(i+1)%len(forms)], "0-63:10", "0-63:12", 1))
		if far := distanceOverChance(&c.Bins, other.byBin()); far < 3 {
			t.Errorf("draws from %s also match a different distribution", form)
		}
	}
}

// TestRanksSpread checks that the ranks of the drawn keys match the expected
// shares, for each kind of popularity.
func TestRanksSpread(t *testing.T) {
	const keys, draws = 50_000, 200_000
	exponent := func(x float64) *float64 { return &x }
	for _, p := range []Popularity{
		{Kind: Uniform}, {Kind: Zipf, Exponent: exponent(0.99)}, {Kind: Zipf, Exponent: exponent(1)}, {Kind: Zipf, Exponent: exponent(2.3)},
		{Kind: Hotspot, Data: 0.01, Requests: 0.7}, {Kind: Exponential}, {Kind: Gaussian}, {Kind: Gaussian, Mean: exponent(0.9)},
	} {
		c := newPopularity(p, keys, 9, 1)
		var at cursor
		var seen binCounts
		r := newRandom(4, forRequests, 0)
		for range draws {
			seen[sizeBin(int(c.rankOf(c.draw(&r, &at, 0, 1))+1))]++
		}
		s := c.spread(&seen)
		var counts binCounts
		for i, share := range s.Sent {
			counts[i] = uint32(share*draws + 0.5)
		}
		shares := make([]float64, sizeBins)
		copy(shares, s.Asked)
		if far := distanceOverChance(&counts, shares); far > 1.5 {
			t.Errorf("%+v: distance from the expected shares is %.2f times that expected by chance", p, far)
		}
		if last := s.Tops[len(s.Tops)-1]; last > keys || s.Samples != draws {
			t.Errorf("%+v: highest rank %d is too large, or sample count %d is wrong", p, last, s.Samples)
		}
	}
	for _, p := range []Popularity{{Kind: Latest}, {Kind: Sequential}} {
		c := newPopularity(p, keys, 9, 1)
		if s := c.spread(&binCounts{3: 1}); s != nil {
			t.Errorf("%s: spread returned %+v; want nil, because the keys have no fixed ranks", p.Kind, s)
		}
	}
}
