package keyset

import (
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

func TestBinsOnlyKeepsSlotsAndBins(t *testing.T) {
	visit := func(k *Key) {
		if got, want := k.Slot(), slot.Of(k.Text); got != want {
			t.Errorf("%s: slot %d, want %d", k.Text, got, want)
		}
	}
	for _, input := range []string{"a\nuser:{1}:cart\nb{}\n", "key,bytes\na,10\nuser:{1}:cart,20\nb{},40\n"} {
		read := func(binsOnly bool) *Summary {
			o := Options{Threads: 1, BinsOnly: binsOnly, Stdin: strings.NewReader(input), Visit: func() func(*Key) { return visit }}
			s, err := Read(t.Context(), []string{"-"}, o)
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		full, binsOnly := read(false), read(true)
		if binsOnly.Keys != 3 || binsOnly.Bins != full.Bins {
			t.Errorf("%q: the sums differ with BinsOnly", input)
		}
		if full.TaggedKeys != 1 || binsOnly.TaggedKeys != 0 || len(binsOnly.Heavy.ByBytes) != 0 {
			t.Errorf("%q: %d tagged keys; binsOnly: %d, and heavy keys %v", input, full.TaggedKeys, binsOnly.TaggedKeys, binsOnly.Heavy.ByBytes)
		}
	}
}
