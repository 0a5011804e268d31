package main

import (
	"strings"
	"testing"
	"time"
)

func TestParseLifetimes(t *testing.T) {
	for text, want := range map[string]time.Duration{"<1h": time.Hour, "< 90m": 90 * time.Minute, "<1.5d": 36 * time.Hour, "<2w": 14 * 24 * time.Hour} {
		if got, err := parseLifetimes(text); err != nil || got.Under != want || got.Over >= 0 || got.Never {
			t.Errorf("parseLifetimes(%q) = %+v, %v; want a bound of %v", text, got, err, want)
		}
		text = ">" + text[1:]
		if got, err := parseLifetimes(text); err != nil || got.Over != want || got.Never {
			t.Errorf("parseLifetimes(%q) = %+v, %v; want a bound of %v", text, got, err, want)
		}
	}
	if got, err := parseLifetimes("none"); err != nil || !got.Never {
		t.Errorf("parseLifetimes(none) = %+v, %v; want Never set", got, err)
	}
	for _, text := range []string{"", "1h", "<", "<1", "<-1h", ">d", "=1h", "<nand", ">1e300d"} {
		if got, err := parseLifetimes(text); err == nil {
			t.Errorf("parseLifetimes(%q) = %+v, want an error", text, got)
		}
	}
}

func FuzzLifetimes(f *testing.F) {
	for _, text := range []string{"none", "<1h", ">30d", ">0.5w", "<NaNd", ">1e99w"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		l, err := parseLifetimes(text)
		if err == nil && !l.Never && (l.Under < 0 || l.Over < -1 || l.Over >= 0 && strings.Contains(text, "<")) {
			t.Fatalf("parseLifetimes(%q) returned invalid bounds %+v", text, l)
		}
	})
}

func FuzzSize(f *testing.F) {
	for _, text := range []string{"1000", "10KB", "1MiB", "1MB/s", "5keys", "-1", "1e400GB"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if size, err := parseSize(text); err == nil && strings.Contains(text, "keys") {
			t.Fatalf("parseSize(%q) = %d, want an error for a count of keys", text, size)
		}
	})
}
