package journal

import (
	"testing"
	"time"
)

func TestUntilBeat(t *testing.T) {
	for _, c := range []struct{ after, every, want time.Duration }{
		{0, time.Second, time.Second},
		{300 * time.Millisecond, time.Second, 700 * time.Millisecond},
		{7300 * time.Millisecond, time.Second, 700 * time.Millisecond},
		{7300 * time.Millisecond, 200 * time.Millisecond, 100 * time.Millisecond},
	} {
		if got := UntilBeat(time.Unix(1_700_000_000, 0).Add(c.after), c.every); got != c.want {
			t.Errorf("%s after a whole second, UntilBeat returned %s for an interval of %s, want %s", c.after, got, c.every, c.want)
		}
	}
}
