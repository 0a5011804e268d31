package run

import (
	"maps"
	"strings"
	"testing"
)

func TestLabelsAreKeysWithValues(t *testing.T) {
	got, err := parseLabels([]string{"commit=4f2a91c", "ci/flags=-O2 -DX=1,2"})
	if want := map[string]string{"commit": "4f2a91c", "ci/flags": "-O2 -DX=1,2"}; err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	for want, texts := range map[string][]string{
		"has no value": {"commit="},
		"with a key":   {"=1"},
		"twice":        {"a=1", "a=2"},
		"one line":     {"a=1\n2"},
		"longer than":  {"a=" + strings.Repeat("x", maxLabelValueBytes+1)},
		"the limit":    make([]string, maxLabels+1),
	} {
		if _, err := parseLabels(texts); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got %v, want %q", texts, err, want)
		}
	}
}

func TestTheKeyOfALabelHasUpTo64Letters(t *testing.T) {
	for _, letter := range []string{"a", "ß"} {
		for length, valid := range map[int]bool{1: true, 64: true, 65: false} {
			if _, err := parseLabels([]string{strings.Repeat(letter, length) + "=1"}); (err == nil) != valid {
				t.Errorf("%d times %s: got %v, want valid: %t", length, letter, err, valid)
			}
		}
	}
}

func FuzzLabel(f *testing.F) {
	f.Add("commit=a=b")
	f.Fuzz(func(t *testing.T, text string) {
		labels, _ := parseLabels([]string{text})
		for key, value := range labels {
			if key+"="+value != text {
				t.Errorf("%q became %q and %q", text, key, value)
			}
		}
	})
}
