package inspect

import (
	"fmt"
	"testing"
)

// recordedHistogram is from Dragonfly 1.40.1.
const recordedHistogram = `Count: 1 Average: 868340.0000
Min: 868340.0000  Median: 868340.0000  Max: 868340.0000
------------------------------------------------------
[  800000,  900000 ) 1 100.000% 100.000% ####################
`

func TestScriptCallsAreWhatTheHistogramHasGained(t *testing.T) {
	r := &ActivityReader{started: true}
	for _, c := range []struct{ text, want string }{
		{recordedHistogram, "[{a8b6b88c 1 868.34ms [868.34ms]}]"},
		{recordedHistogram, "[]"},
		{"Count: 3 Average: 400000.0000\n[      40,      50 ) 1\n[  300000,  350000 ) 1\n[  800000,  900000 ) 1\n", "[{a8b6b88c 2 331.66ms [325ms 45µs]}]"},
		{recordedHistogram, "[]"}, // after a restart
	} {
		if got := fmt.Sprint(r.scriptCalls([]any{[]any{"a8b6b88cfec48e456d117de91e024eabaade813a", c.text}})); got != c.want {
			t.Errorf("got %s, want %s from\n%s", got, c.want, c.text)
		}
	}
}

func FuzzScriptHistogram(f *testing.F) {
	f.Add(recordedHistogram, "")
	f.Fuzz(func(t *testing.T, now, before string) {
		if c := parseHistogram(now).since(parseHistogram(before)); len(c.Longest) > maxLongest {
			t.Errorf("calls %+v", c)
		}
	})
}
