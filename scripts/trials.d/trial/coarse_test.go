package trial

import (
	"math"
	"testing"
)

func TestRoughly(t *testing.T) {
	for _, c := range []struct {
		figure, truth float64
		passes        bool
	}{
		{30, 30, true}, {40, 30, true}, {22, 30, true},
		{45, 30, false}, {20, 30, false}, {0, 30, false}, {0, 0, false}, {math.NaN(), 30, false},
	} {
		if err := Roughly("keys", c.figure, c.truth); (err == nil) != c.passes {
			t.Errorf("%v for a truth of %v: %v", c.figure, c.truth, err)
		}
	}
}
