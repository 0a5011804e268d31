package migrate

import (
	"slices"
	"testing"

	"slotbench/internal/base/lists"
)

func TestOnlyDefaultSizesAreLeftOut(t *testing.T) {
	for _, c := range []struct {
		slots     int
		valueSize string
		typed     bool
		want      []int64
	}{
		{1000, "1kb", false, []int64{1000, 100_000}},
		{1, "1mb", false, []int64{100, 1000}},
		{2000, "1mb", false, []int64{2000}},
		{1000, "1kb", true, nil},
	} {
		e := Experiment{Nodes: 3, Sizes: []string{"100", "1k", "100k"}, DefaultSizes: !c.typed, Slots: c.slots, ValueSize: c.valueSize}
		shapes, err := e.check()
		if got := lists.Map(shapes, func(s shape) int64 { return s.keys }); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}
