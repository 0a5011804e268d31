package request

import (
	"testing"
	"time"
)

func TestParseWaitTime(t *testing.T) {
	for text, want := range map[string]WaitTime{
		"": {}, "0": {}, "1s": {time.Second, time.Second}, "0-2s": {0, 2 * time.Second}, "50 ms - 1m": {50 * time.Millisecond, time.Minute},
	} {
		if got, err := ParseWaitTime(text); err != nil || got != want {
			t.Errorf("%q gives %v and %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"1", "1-3s", "3s-1s", "-1s", "1s-", "1s-2s-3s", "25h", "soon"} {
		if got, err := ParseWaitTime(text); err == nil {
			t.Errorf("%q gives %v, want an error", text, got)
		}
	}
}

func FuzzParseWaitTime(f *testing.F) {
	f.Add("500ms-2s")
	f.Fuzz(func(t *testing.T, text string) {
		if w, _ := ParseWaitTime(text); w.Min < 0 || w.Max < w.Min || w.Max > maxWaitTime {
			t.Errorf("%q gives %v", text, w)
		}
	})
}
