package configfile

import (
	"slices"
	"strings"
	"testing"
)

func TestSplit(t *testing.T) {
	for _, test := range []struct {
		line  string
		words []string
		err   error
	}{
		{"save 900  1\t\r\n", []string{"save", "900", "1"}, nil},
		{`requirepass "a b\x41"`, []string{"requirepass", "a bA"}, nil},
		{`save ""`, []string{"save", ""}, nil},
		{"a # b", []string{"a", "#", "b"}, nil},
		{"\t # port 1", nil, nil},
		{" \r\n", nil, nil},
		{`port "1`, nil, errQuotes},
		{`port "1"2`, nil, errQuotes},
		{"port \x001", nil, errZeroByte},
	} {
		words, err := split(test.line)
		if !slices.Equal(words, test.words) || err != test.err {
			t.Errorf("%q: %q, %v, want %q, %v", test.line, words, err, test.words, test.err)
		}
	}
}

// FuzzQuote quotes words, and checks that split returns the same words.
func FuzzQuote(f *testing.F) {
	f.Add("plain", "")
	f.Add("a b\x00\xff\"\\'#", "\r\nport 1")
	f.Fuzz(func(t *testing.T, a, b string) {
		line := "name " + Quote(a) + " " + Quote(b)
		words, err := split(line)
		if err != nil || !slices.Equal(words, []string{"name", a, b}) || strings.ContainsAny(line, "\r\n") {
			t.Errorf("%q, %q became %q: %q, %v", a, b, line, words, err)
		}
	})
}
