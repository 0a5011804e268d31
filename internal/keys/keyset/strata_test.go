package keyset

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"slotbench/internal/redis/rdb"
)

func TestShapes(t *testing.T) {
	for _, c := range []struct{ key, named, wide string }{
		{"user:17:name", "user:0:name", "user:0:a"},
		{"user17", "user0", "user0"},
		{"cart:{8f3a-9c}:items", "cart:{0-0}:items", "cart:{0-0}:a"},
		{"", "", ""},
		{"é:b", "é:b", "é:a"},
	} {
		if named, wide := string(appendShape(nil, c.key, true)), string(appendShape(nil, c.key, false)); named != c.named || wide != c.wide {
			t.Errorf("%q: %q and %q, want %q and %q", c.key, named, wide, c.named, c.wide)
		}
	}
}

// TestStrataKeepSizesApart checks two things. A few large keys of one kind must
// not raise the estimates for another kind. The sum of the estimates must be
// close to the true sum.
func TestStrataKeepSizesApart(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	s := newStrata()
	var truth, estimated [2]float64
	for i := range 100_000 {
		kind, key, bytes := 0, fmt.Sprintf("user:%d", i), 50+random.Uint64N(100)
		if random.IntN(50) == 0 {
			kind, key, bytes = 1, fmt.Sprintf("page:%d", i), 100_000+random.Uint64N(100_000)
		}
		truth[kind] += float64(bytes)
		c := s.find(key).class(rdb.Hash, 0) // the lengths are unknown
		if c.next(10, 1, math.Inf(1)) {
			c.learn(&Key{Bytes: bytes, HasBytes: true}, 1)
		} else {
			e := c.guess(1)
			bytes = e.Bytes
		}
		estimated[kind] += float64(bytes)
	}
	for kind := range truth {
		if off := estimated[kind]/truth[kind] - 1; off < -0.05 || off > 0.05 {
			t.Errorf("kind %d: estimated %.0f bytes, want within 5%% of %.0f", kind, estimated[kind], truth[kind])
		}
	}
}

// TestStrataAreBounded checks that the memory stays bounded for any number of
// different names.
func TestStrataAreBounded(t *testing.T) {
	s := newStrata()
	word := func(i int) string {
		return string(rune('a'+i%26)) + string(rune('a'+i/26%26)) + string(rune('a'+i/676%26))
	}
	for i := range 30_000 {
		s.find(word(i) + ":" + word(i*7))
		s.find("user:" + word(i))
	}
	if len(s.all) > maxStrata+1 {
		t.Errorf("got %d strata, want at most maxStrata+1", len(s.all))
	}
	if len(s.named) > len(s.all) || s.find("user:zzzz") != s.find("user:yyyy") {
		t.Error("similar names got separate strata although the limit was reached")
	}
}

// TestVarianceOfASample takes every sample of two keys out of four. Each sample
// gives an estimate of the sum, and an estimate of that estimate's variance.
// The mean of the estimated variances must equal the true variance of the
// estimates.
func TestVarianceOfASample(t *testing.T) {
	keys := []uint64{10, 20, 70, 400}
	var reported, mean, square, samples float64
	for i := range keys {
		for j := range i {
			var m ratio
			m.add(1, float64(keys[i]))
			m.add(1, float64(keys[j]))
			sum := m.mean() * float64(len(keys))
			reported, mean, square, samples = reported+m.variance(uint64(len(keys))), mean+sum, square+sum*sum, samples+1
		}
	}
	mean /= samples
	if want := square/samples - mean*mean; math.Abs(reported/samples-want) > 1e-6*want {
		t.Errorf("variance %v, want %v", reported/samples, want)
	}
	all := ratio{count: 2, units: 2, bytes: 30, unitSquares: 2, byteSquares: 500, products: 30}
	if all.variance(2) != 0 {
		t.Errorf("all keys measured: variance %v, want 0", all.variance(2))
	}
}
