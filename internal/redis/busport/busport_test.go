package busport

import (
	"strings"
	"testing"
)

func TestWaiver(t *testing.T) {
	const refusal = "*** FATAL CONFIG FILE ERROR ***\n" + Option + " is enabled but tls-cluster is disabled"
	for _, test := range []struct {
		args, output string
		want         bool
	}{
		{"--bind 127.0.0.1 --port 1", refusal, true},
		{"--bind 0.0.0.0 --bind 127.0.0.1 ::1", refusal, true},
		{"--bind 127.0.0.1", "Address already in use", false},
		{"--bind 127.0.0.1", "WARNING: set " + Option + " to yes", false},
		{"--bind 127.0.0.1 --" + Option + " yes", refusal, false},
		{"--bind 127.0.0.1 192.0.2.1", refusal, false},
		{"--bind 127.0.0.1 --bind *", refusal, false},
		{"--port 1", refusal, false},
	} {
		if got := Waiver(strings.Fields(test.args), test.output); (got != nil) != test.want {
			t.Errorf("%s, %q: %q; want a waiver: %t", test.args, test.output, got, test.want)
		}
	}
}
