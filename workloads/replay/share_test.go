package replay

import (
	"cmp"
	"reflect"
	"slices"
	"testing"
)

// TestShare checks machines that share a trace. Together, they must send the
// same requests as a single machine, and have the same counts.
func TestShare(t *testing.T) {
	path := write(t, "t.csv", append(manyLines(5_000, 300), "nonsense\n"...))
	for _, speed := range []float64{3, 0} {
		o := Options{Files: []string{path}, Speed: speed, Amplify: 2, Fill: true, Seed: 7}
		alone := New(o)
		want := play(t, alone, 64, true)
		for _, of := range []int{2, 7} {
			all, got := New(o), []sent(nil)
			for index := range of {
				part := New(o)
				part.Share(index, of)
				own := play(t, part, 64, true)
				if len(own) == 0 || len(own) == len(want) || int(own[0].stream)%of != index {
					t.Errorf("machine %d of %d sends %d of %d requests; want some but not all, from its own streams", index, of, len(own), len(want))
				}
				got = append(got, own...)
				all.Take(part.Reading())
			}
			slices.SortFunc(got, func(a, b sent) int { return cmp.Compare(a.seq, b.seq) })
			if !slices.Equal(got, want) {
				t.Errorf("speed %g: the requests of %d machines differ from those of a single machine", speed, of)
			}
			ours, theirs := all.Reading(), alone.Reading()
			ours.Counts.Late, ours.Counts.LateNanos, theirs.Counts.Late, theirs.Counts.LateNanos = 0, 0, 0, 0 // these depend on the speed of the reader
			if !reflect.DeepEqual(ours, theirs) {
				t.Errorf("%d machines together report %+v, but a single machine reports %+v", of, ours, theirs)
			}
		}
	}
}
