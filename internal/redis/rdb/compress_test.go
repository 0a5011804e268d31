package rdb

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// TestStringsAreCompressedOneByOne compresses several strings with one
// compressor, which gives up on some of them. Every string that it compresses
// must decompress to the original.
func TestStringsAreCompressedOneByOne(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	var c compressor
	packed := 0
	for i := range 20_000 {
		text := make([]byte, minMatch+random.IntN(200))
		letters := 1 + random.IntN(20)
		for at := range text {
			text[at] = byte('0' + random.IntN(letters))
		}
		out, ok := c.append(nil, text, random.IntN(len(text)))
		if !ok {
			continue
		}
		packed++
		if got, err := appendLZF(nil, out, len(text)); err != nil || !bytes.Equal(got, text) {
			t.Fatalf("string %d, %q, decompresses to %q (%v)", i, text, got, err)
		}
	}
	if packed < 1000 {
		t.Errorf("only %d strings were compressed, want at least 1000", packed)
	}
}
