package walk

import (
	"slices"
	"testing"

	"slotbench/internal/base/lists"
)

func TestWindow(t *testing.T) {
	const limit = 1 << 20
	large := slices.Repeat([]int{200_000}, 100)
	small := slices.Repeat([]int{100}, 10_000)
	for name, c := range map[string]struct {
		values    []int
		known     bool
		pipelines int // at most
	}{
		"large after small": {slices.Concat(small, large), true, 21},
		"unknown, large":    {large, false, 21},
		"unknown, small":    {small, false, 6},
		"one giant":         {append([]int{8 * limit}, small...), false, 40},
	} {
		var w Window
		pipelines := 0
		for left := c.values; len(left) > 0; pipelines++ {
			sizes := make([]int, len(left))
			if c.known {
				sizes = left
			}
			n := w.Take(limit, sizes)
			if bytes := lists.SumOf(left[:n], func(size int) int { w.Saw(size); return size }); n == 0 || (n > 1 && bytes > limit) {
				t.Fatalf("%s: %d replies of %d bytes", name, n, bytes)
			}
			left = left[n:]
		}
		if pipelines > c.pipelines {
			t.Errorf("%s: %d pipelines, want at most %d", name, pipelines, c.pipelines)
		}
	}
}
