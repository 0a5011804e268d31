package workloads

import (
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/load/request"
)

// tickingClock advances by 1.6 seconds before each reading.
type tickingClock struct{ unixMillis int64 }

func (c *tickingClock) Now() time.Time {
	c.unixMillis += 1600
	return time.UnixMilli(c.unixMillis)
}

func TestClockIsReadOnceForEachRequestOrIteration(t *testing.T) {
	for line, want := range map[string][]string{
		`command: "ZCOUNT z ({now:ms-60s} {now:ms}"`: {"ZCOUNT z (41600 101600", "ZCOUNT z (43200 103200"},
		`command: "ECHO {now:s},{now:s+500ms}"`:      {"ECHO 101,102", "ECHO 103,103"},
		`command: "ECHO {now:s+1d},{now:s-1h}"`:      {"ECHO 86501,0"},
		`transaction: ["ECHO {now:s}", "ECHO {now:s}"]`: {
			"MULTI; ECHO 101; ECHO 101; EXEC", "MULTI; ECHO 103; ECHO 103; EXEC",
		},
		`iteration: [PING, "ECHO {now:s}", "ECHO {now:ms}"]`: {"PING", "ECHO 101", "ECHO 101600", "PING", "ECHO 103"},
		`command: "GET {now}{now:us}{now:ms-6}{now:s-6x}"`:   {"GET {now}{now:us}{now:ms-6}{now:s-6x}"},
		`command: "GET ` + Literal("{now:ms}") + `"`:         {"GET {now:ms}"},
	} {
		clock := &tickingClock{unixMillis: 100_000}
		w := compileLines(t, "commands: {send: [{"+line+"}]}", Options{Clock: clock})
		if got := linesSent(t, w.Stream(0), len(want)); !slices.Equal(got, want) {
			t.Errorf("%s sends %q, want %q", line, got, want)
		}
		if wasRead := clock.unixMillis != 100_000; w.ReadsClock() != wasRead {
			t.Errorf("%s: ReadsClock is %v", line, !wasRead)
		}
		var r request.Request
		stream := w.Stream(0)
		if allocations := testing.AllocsPerRun(100, func() { stream.Next(&r) }); allocations > 0 {
			t.Errorf("%s: %v allocations for a request", line, allocations)
		}
	}
}

func TestClockInAPreload(t *testing.T) {
	const file = "keys: 2\ncommands: {send: [{command: PING}]}\npreload: [{send: [{command: 'SET {key} {now:ms}'}]}]"
	w := compileLines(t, file, Options{Clock: new(tickingClock)})
	if got := linesSent(t, w.Stage(0, 0, 1), 3); !slices.Equal(got, []string{"SET key:0 1600", "SET key:1 3200"}) {
		t.Errorf("the preload sends %q", got)
	}
	if _, err := new(w.Spec()).Compile(Options{}); err == nil || !strings.Contains(err.Error(), "Options.Clock") {
		t.Errorf("without a clock: got %v, want an error that names the option", err)
	}
}

// checkFault checks that a file is refused with a text, or accepted if that is "".
func checkFault(t *testing.T, file, want string) {
	t.Helper()
	got := ""
	if _, err := Parse("test", []byte("name: test\n"+file)); err != nil {
		got, _, _ = strings.Cut(err.Error(), exampleHeading)
	}
	if !strings.Contains(got, want) || (want == "" && got != "") {
		t.Errorf("%s\n got %q\nwant %q", file, got, want)
	}
}

func TestWhereAClockIsRefused(t *testing.T) {
	for line, want := range map[string]string{
		`command: "INCR rate:{n}:{now:s}"`:                   "INCR and EXPIRE",
		`command: "MSET a 1 {now:ms} 2"`:                     "INCR and EXPIRE",
		`command: "EVAL return 1 {now:s}"`:                   "INCR and EXPIRE",
		`command: "NEW.ADD {key}:{now:s} 1"`:                 "INCR and EXPIRE",
		`command: "NEW.ADD {key} {now:s}"`:                   "",
		`command: "MSET a {now:ms} b {key}:{now:s}"`:         "",
		`iteration: [{command: "GET a", expect: "{now:s}"}]`: "can't have {now:s}",
	} {
		checkFault(t, "keys: 5\ncommands: {send: [{"+line+"}]}", want)
	}
}
