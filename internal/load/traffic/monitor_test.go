package traffic

import (
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"testing"
	"unicode/utf8"
)

// monitorSyntax describes a line, up to the bracket before the client.
var monitorSyntax = regexp.MustCompile(`(?s)^\+?(?:[^"]*?[ \t])??(\d{1,18}\.\d{1,18}) \[(\d{1,18}) (.*?)\] (.*)$`)

// FuzzMonitorLine compares the parser with a regular expression.
func FuzzMonitorLine(f *testing.F) {
	for _, line := range []string{
		`1.2 [0 a] "GET" "k] "`, `+1.2 [3 [::1]:5] x`, "pod [x]\t1.2 [0 a] x", `"a" 1.2 [0 a] x`, `x1.2 [0 a] x`, `1.2.3 [0 a] x`,
		`.2 [0 a] x`, `1. [0 a] x`, `12 [0 a] x`, `1.2 [0] x`, `1.2 [0 ] `, `1.2 [ a] x`, `1.2 [0 a]`, `1.2 [x 3.4 [5 a] x`, ` [`,
		`123456789012345678.2 [0 a] x`, `1234567890123456789.2 [0 a] x`, `1.1234567890123456789 [0 a] x`, `++1.2 [0 a] x`,
	} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if !utf8.ValidString(line) {
			return
		}
		got, want := "none", "none"
		if m, ok := parseMonitorLine([]byte(line)); ok {
			got = fmt.Sprintf("%q %d %q %q", m.Stamp, m.DB, m.Client, m.Arguments)
		}
		if parts := monitorSyntax.FindStringSubmatch(line); parts != nil {
			db, _ := strconv.Atoi(parts[2])
			want = fmt.Sprintf("%q %d %q %q", parts[1], db, parts[3], parts[4])
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", line, got, want)
		}
	})
}

var timeSyntax = regexp.MustCompile(`^(\d{1,18})(\.\d{1,9})?$`)

// FuzzNanos compares the parser with exact arithmetic.
func FuzzNanos(f *testing.F) {
	for _, text := range []string{
		"0", "17", "1.5", "1700000000.000123", "1.123456789", "1.1234567890", "9000000000.9", "9000000001", "1.", ".1", "1.2.3", "1.x", "",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, ok := Nanos([]byte(text))
		valid := false
		if parts := timeSyntax.FindStringSubmatch(text); parts != nil {
			seconds, _ := strconv.ParseInt(parts[1], 10, 64)
			valid = seconds <= maxSeconds
		}
		if ok != valid {
			t.Fatalf("%q is accepted: %t, want %t", text, ok, valid)
		}
		if want, _ := new(big.Rat).SetString(text); ok && big.NewRat(got, 1e9).Cmp(want) != 0 {
			t.Errorf("%q is %d ns", text, got)
		}
	})
}
