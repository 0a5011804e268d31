package handler

import (
	"fmt"
	"strings"
	"testing"
)

func TestAppendBulkAtTheEndOfTheBuffer(t *testing.T) {
	for n := range 1100 {
		text := strings.Repeat("x", n)
		want := fmt.Sprintf("*$%d\r\n%s\r\n", n, text)
		for spare := 1; spare < 12; spare++ {
			out := append(make([]byte, 0, n+spare), '*')
			if got := AppendBulk(out, []byte(text)); string(got) != want {
				t.Fatalf("in a buffer of %d bytes: got %q, want %q", cap(out), got, want)
			}
		}
	}
}
