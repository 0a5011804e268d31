package main

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestTheExitCodeSaysWhetherTheJobWasDone sends loads that a server cannot finish.
func TestTheExitCodeSaysWhetherTheJobWasDone(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	// One client gets at most ten replies a second, so most of 400 requests are never sent.
	overload := []string{"--command", "BLPOP q:{n} 0.1", "--preload", "none", "--keys", "10", "-c", "1", "--rate", "400", "--duration", "1s", "--warmup", "0s"}
	run := func(flags ...string) []string { return append(append([]string{"run"}, overload...), flags...) }
	for name, c := range map[string]struct {
		args []string
		code int
		says string
	}{
		"requests are never sent": {run(), exitFailed, "the load was not sent in full"},
		"in a repeated run":       {run("--runs", "2"), exitFailed, "the load was not sent in full"},
		"a gate accepts that":     {run("--gate", "errors <= 100%"), exitOK, "never sent"},
		"a gate fails":            {run("--gate", "p50 < 1ms"), exitGate, "never sent"},
		"a gate cannot tell":      {run("--gate", "p50 < 1000s", "--cannot-tell-exit", "0"), exitFailed, "the load was not sent in full"},
		"the search for the peak": {[]string{"run", "--command", "ZADD board {key} 1", "--keys", "10", "-c", "1"}, exitFailed, "not a valid float"},
		"the search for a capacity": {
			[]string{"capacity", "--command", "LPUSH {key} x", "--preload", "SET {key} x", "--keys", "10", "--trial", "300ms", "--searches", "1", "--curve", "0"},
			exitFailed, "failed (100 %; WRONGTYPE",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := start(t, append(c.args, "redis://"+peer.Start(t))...)
			code := p.wait()
			said := strings.Join(strings.Fields(p.stdout.String()+p.stderr.String()), " ")
			if code != c.code || !strings.Contains(said, c.says) {
				t.Errorf("exit code %d, want %d and %q:\n%s", code, c.code, c.says, said)
			}
		})
	}
}

func TestARunNamesItsOnlyKey(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := start(t, "run", "--command", "GET config", "--nodes", "3", "--rate", "1000", "-n", "100", "--files=false", "--format", "json", "--out", "run")
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	if hot := p.record().Skew.DominantSlot(); hot == nil || hot.Key != "config" {
		t.Errorf("the dominant slot is %+v", hot)
	}
}
