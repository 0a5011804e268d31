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
