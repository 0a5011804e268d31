package foreignmoves

import (
	"testing"
	"time"
)

func TestOnlyAnUnusualRequestIsAStall(t *testing.T) {
	const ms = time.Millisecond
	w := &Watch{history: newHistory(false)}
	for second, c := range []struct{ took, want time.Duration }{
		{400 * ms, 0}, {2500 * ms, 2500 * ms}, {ms, 0}, {2600 * ms, 0}, {1200 * ms, 1200 * ms},
	} {
		at := time.Unix(int64(second), 0)
		requests := newPeriod()
		requests.time(int64(c.took), 1)
		w.history.trail.add(at, requests)
		if got := w.LongestStall(at.Add(-ms), at.Add(ms)); got != c.want {
			t.Errorf("second %d: got %s, want %s", second, got, c.want)
		}
	}
}
