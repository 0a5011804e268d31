package command

import (
	"regexp"
	"slices"
	"strconv"
	"testing"
)

// TestCommandTimesAreThePlantedOnes runs commands on a clock that only they advance.
func TestCommandTimesAreThePlantedOnes(t *testing.T) {
	times := func(n int, lines ...string) []string { return slices.Repeat(lines, n) }
	for _, c := range []struct {
		name, command string
		lines         []string
		wantMicros    int
	}{
		{"many calls", "spend", times(1000, "SPEND k 3"), 3000},
		{"a slow first call", "spend", append(times(1, "SPEND k 90000"), times(5, "SPEND k 1")...), 90005},
		{"a slow call before many", "spend", append(times(1, "SPEND k 90000"), times(1000, "SPEND k 1")...), 91000},
		{"transactions after a stray EXEC", "exec", append(times(1, "EXEC"), times(100, "MULTI", "SPEND k 7", "EXEC")...), 700},
	} {
		var nanos int64
		b := newTestContext(t, nil, Command{Name: "spend", Arity: 3, Flags: ReadOnly, First: 1, Last: 1, Run: func(c *Context) {
			micros, _ := strconv.ParseInt(string(c.Args[2]), 10, 64)
			nanos += 1000 * micros
			c.OK()
		}})
		b.Clock = func() int64 { return nanos }
		for _, line := range c.lines {
			b.runToEnd(line)
		}
		b.runToEnd("INFO commandstats")
		found := regexp.MustCompile(`cmdstat_` + c.command + `:calls=\d+,usec=(\d+)`).FindSubmatch(b.Out)
		if found == nil || string(found[1]) != strconv.Itoa(c.wantMicros) {
			t.Errorf("%s: want usec=%d for %s in\n%s", c.name, c.wantMicros, c.command, b.Out)
		}
	}
}

// TestImportsLeaveNoCountersBehind: counters count for maxmemory, and INFO reads them all.
func TestImportsLeaveNoCountersBehind(t *testing.T) {
	b := newTestContext(t, nil)
	for range 10 {
		b.NewImporter(SlotOrder{}, nil).applier.Apply(words("SET k v"), 0)
	}
	if sets, commands := len(b.allStats()), b.sum(commandsOf); sets != 2 || commands != 10 {
		t.Errorf("%d sets of counters with %d commands, want 2 with 10", sets, commands)
	}
}

// TestScriptIsNotChargedForWaiting lets a long script wait for its goroutine, as it does
// behind many others.
func TestScriptIsNotChargedForWaiting(t *testing.T) {
	b := newTestContext(t, nil)
	const long = `EVAL "for i = 1, 3e5 do end" 1 k`
	b.runToEnd(long) // compiles it
	if b.run(long) != Detached || b.Client.script == nil {
		t.Fatal("the script has not begun on the loop, or has not left it")
	}
	for end := b.Clock() + 2*1000*DefaultSlowMicros; b.Clock() < end; {
	}
	b.RunDetached()
	b.expect("SLOWLOG LEN", ":0\r\n")
}
