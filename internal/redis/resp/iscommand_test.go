package resp

import (
	"bytes"
	"strings"
	"testing"
)

// FuzzIsCommand compares the result of IsCommand with what AppendCommand writes
// for the same arguments.
func FuzzIsCommand(f *testing.F) {
	for _, text := range []string{
		"*1\r\n$4\r\nPING\r\n", "*01\r\n$4\r\nPING\r\n", "*1\r\n$+4\r\nPING\r\n", "PING\r\n", "\r\n*1\r\n$4\r\nPING\r\n",
		"*2\r\n$0\r\n\r\n$12\r\n" + strings.Repeat("x", 12) + "\r\n", "*1\n$4\r\nPING\r\n", "*1\r0$0\r0000", "*1\r\n$100\r\n" + strings.Repeat("y", 100) + "\r\n",
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var r CommandReader
		args, size, err := r.Next(bytes.Clone(text), nil) // inline commands are unescaped in place
		if err != nil || len(args) == 0 {
			return
		}
		want := bytes.Equal(text[:size], AppendCommand(nil, args...))
		if got := IsCommand(text[:size], args); got != want {
			t.Errorf("%q: %v, want %v", text[:size], got, want)
		}
	})
}
