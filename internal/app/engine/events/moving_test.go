package events

import (
	"testing"
	"time"
)

// A request takes 100 ms, and the passes no time at all.
func TestRedirectedRequestsArriveBeforeTheSamePassIsRepeated(t *testing.T) {
	for pass := 1; pass < 6; pass++ {
		if between := restAfter(pass, 100_000) + restAfter(pass+1, 100_000); between <= 100*time.Millisecond {
			t.Errorf("pass %d begins %v after pass %d", pass+2, between, pass)
		}
	}
}
