package glob

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// firstByTrying returns the number of the first pattern that matches text, or -1.
func firstByTrying(patterns [][]byte, text []byte) int {
	return slices.IndexFunc(patterns, func(pattern []byte) bool { return Match(pattern, text) })
}

func TestIndexAgreesWithTryingEveryPattern(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	word := func(start, alphabet string) []byte {
		text := []byte(start)
		for range random.IntN(6) {
			text = append(text, alphabet[random.IntN(len(alphabet))])
		}
		return text
	}
	for round := range 1000 {
		start := ""
		if round%10 == 0 { // the plain beginnings end on both sides of the limit
			start = strings.Repeat("a", maxIndexedBytes-2)
		}
		var index Index
		var patterns [][]byte
		for range random.IntN(12) {
			pattern := word(start, "aaabbb\xff**?[]^-\\")
			patterns = append(patterns, pattern)
			index.Add(pattern)
		}
		for range 50 {
			text := word(start, "aaaabbbb\xff*[\\")
			want := firstByTrying(patterns, text)
			if got, found := index.First(text); found != (want >= 0) || (found && got != want) {
				t.Fatalf("%q in %q: got %d, %v; want %d", text, patterns, got, found, want)
			}
		}
	}
}

func BenchmarkIndex(b *testing.B) {
	var index Index
	var patterns [][]byte
	for tenant := range 200 {
		patterns = append(patterns, fmt.Appendf(nil, "tenant%d:*", tenant))
		index.Add(patterns[tenant])
	}
	text := []byte("tenant100:cart:12345")
	b.Run("Index", func(b *testing.B) {
		for b.Loop() {
			index.First(text)
		}
	})
	b.Run("Trying", func(b *testing.B) {
		for b.Loop() {
			firstByTrying(patterns, text)
		}
	})
}
