package rdb

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"
)

// FuzzEachName checks that the fast path finds the names that Next finds.
func FuzzEachName(f *testing.F) {
	f.Add([]byte("REDIS0009\xfe\x00\x00\x01a\x01x\x00\xc0\x07\xc1\x01\x02\xfc12345678\x00\x01b\x00\x02\x01s\x01\x01m\xff\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, file []byte) {
		var got, want []string
		fast := NewSkimmer(bytes.NewReader(file), false).EachName(func(name []byte) { got = append(got, string(name)) })
		s := NewSkimmer(bytes.NewReader(file), false)
		e, err := s.Next()
		for ; err == nil; e, err = s.Next() {
			want = append(want, string(e.Key))
		}
		if whole := errors.Is(err, io.EOF); whole != (fast == nil) || (whole && !slices.Equal(got, want)) {
			t.Errorf("got %q, %v; want %q, %v", got, fast, want, err)
		}
	})
}
