package keys

import (
	"testing"

	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
)

func TestNextStepForAFullServer(t *testing.T) {
	for _, test := range []struct {
		server footprint.Server
		want   string
	}{
		{footprint.Server{Limit: 100, Limited: 99, Evicted: 5}, "analyze cache URL --monitor 1m"},
		{footprint.Server{Limit: 100, Limited: 99, Policy: "noeviction"}, "analyze top URL"},
		{footprint.Server{Limited: 99, Evicted: 5}, "analyze top URL"}, // its limit has been lifted
	} {
		r := Report{focus: keyset.Bytes}
		r.HasBytes = true
		r.arguments = []string{"redis://cache"}
		r.Servers = []footprint.Server{test.server}
		if got, _ := r.firstStep("URL"); got != test.want {
			t.Errorf("%+v: the next step is %q, want %q", test.server, got, test.want)
		}
	}
}
