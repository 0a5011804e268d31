package hdr

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"
)

func TestBarsAreThoseOfTheLibrary(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for _, lowest := range []int64{1, 16, 1000} {
		for digits := 1; digits <= 3; digits++ {
			h := hdrhistogram.New(lowest, 1<<40, digits)
			for range 500 {
				_ = h.RecordValue(random.Int64N(1 << random.IntN(40)))
			}
			want := slices.DeleteFunc(h.Distribution(), func(bar hdrhistogram.Bar) bool { return bar.Count == 0 })
			if got := Bars(h); !slices.Equal(got, want) {
				t.Errorf("from %d with %d digits: %v, want %v", lowest, digits, got[:5], want[:5])
			}
		}
	}
}
