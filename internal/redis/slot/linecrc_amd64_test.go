package slot

import "testing"

// The code for processors without AVX2 must return the same results.
func TestLinesWithoutVectors(t *testing.T) {
	defer func(had bool) { vectors = had }(vectors)
	vectors = false
	TestLinesOfEveryLength(t)
	TestLineEndsFillsItsSlice(t)
}
