package keyspec

import (
	"bytes"
	"testing"
	"time"
)

func TestWaitLimit(t *testing.T) {
	for line, want := range map[string]time.Duration{
		"BRPOP a b 0.5":              time.Second / 2,
		"BRPOP a 0":                  0,
		"RPOP a 5":                   0,
		"BLMOVE a b LEFT RIGHT 3":    3 * time.Second,
		"BLMPOP 2 1 a LEFT COUNT 10": 2 * time.Second,
		"XREADGROUP GROUP g c block 250 STREAMS jobs >": 250 * time.Millisecond,
		"XREAD STREAMS jobs 5":                          0,
		"XREAD BLOCK":                                   0,
		"WAIT 1 100":                                    100 * time.Millisecond,
	} {
		args := bytes.Fields([]byte(line))
		if got := Find(args).WaitLimit(args); got != want {
			t.Errorf("%s waits for %s, want %s", line, got, want)
		}
	}
}
