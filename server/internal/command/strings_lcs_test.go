package command

import (
	"bytes"
	"testing"
)

// TestLCSOfLongTexts uses strings so long that a table with one word for each
// cell would not fit in memory.
func TestLCSOfLongTexts(t *testing.T) {
	b := newTestContext(t, nil)
	long := bytes.Repeat([]byte("abcdefgh"), 1000)
	for _, key := range []string{"x", "y"} {
		b.Args, b.Out = [][]byte{[]byte("SET"), []byte(key), long}, nil
		prepared := b.Prepare(b.Args)
		b.Run(prepared, 0)
	}
	b.expect("LCS x y LEN", ":8000\r\n")
	b.run("LCS x y")
	if !bytes.HasSuffix(b.Out, append(long, "\r\n"...)) {
		t.Error("the LCS of two equal strings differs from them; want the whole string")
	}
}
