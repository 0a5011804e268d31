package replay

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

var ampleRoom = Room{Bytes: 1 << 30}

func loopOf(t *testing.T, o Options, cluster bool, files ...[]byte) *Loop {
	t.Helper()
	o = surveyed(t, o, files...).Options()
	o.Clients = o.Survey.Clients * o.Amplify
	loop, err := NewLoop(t.Context(), o, cluster)
	if err != nil {
		t.Fatal(err)
	}
	return loop
}

func visit(t *testing.T, trace *Trace, each func(*request.Request)) {
	t.Helper()
	if err := trace.each(t.Context(), true, func(r *request.Request, _ request.Sender) bool { each(r); return true }); err != nil {
		t.Fatal(err)
	}
}

func TestCopiesShareOnlyWhatTheyRead(t *testing.T) {
	loop := loopOf(t, Options{}, false, dumpOf(0, 7200, "r", "w"), logOf("0 a get r; 250000 a incr w; 500000 a get w; 750000 a publish c m"))
	trace := New(loop.AtRate(8, 0, time.Second, ampleRoom).Options())
	for trace, want := range map[*Trace]string{
		trace:               "0 GET r; 1 PUBLISH c~~1 m; 0 INCR w; 1 GET r; 0 GET w; 1 INCR w~~3; 0 PUBLISH c m; 1 GET w~~3",
		trace.Restoration(): "0 RESTORE r 7200000; 0 RESTORE w 7200000; 0 RESTORE w~~3 7200000",
		trace.Removal():     "0 DEL r; 0 DEL w; 0 DEL w~~3",
	} {
		if got := transcript(t, trace, false); got != want {
			t.Errorf("got\n%s, want\n%s", got, want)
		}
	}
}

// The log of this test gets ever quieter, and is shorter than some loads.
func TestCopiesHaveTheirRateAndLeaveNoKey(t *testing.T) {
	var lines []string
	slots := map[slot.Slot]bool{}
	for i := range 200 {
		lines = append(lines, fmt.Sprintf("%d a incr k%d", 100*i*i, i))
		slots[slot.Of(fmt.Append(nil, "p:k", i))] = true
		slots[slot.Of(fmt.Append(nil, "p:1~k", i))] = true
	}
	loop := loopOf(t, Options{Prefix: "p:", Amplify: 2}, true, logOf(strings.Join(lines, ";")))
	for perSec, length := range map[float64]time.Duration{20: 2 * time.Second, 500: 9 * time.Second, 5000: time.Second} {
		copies := loop.AtRate(perSec, time.Second, length, ampleRoom)
		trace, written, counted, due := New(copies.Options()), map[string]bool{}, 0.0, int64(0)
		visit(t, trace, func(r *request.Request) {
			if !slots[r.Slot] || r.Due < due {
				t.Fatalf("%q has left its slot, or is due before its predecessor", r.Key())
			}
			written[string(r.Key())] = true
			if due = r.Due; due >= 1e9 {
				counted++
			}
		})
		if want := perSec * length.Seconds(); math.Abs(counted-want) > 3 || (copies.Count > 1 && math.Abs(copies.speed-1) > 0.1) {
			t.Errorf("%g requests from %d copies at speed %g; want %g at the recorded speed", counted, copies.Count, copies.speed, want)
		}
		visit(t, trace.Removal(), func(r *request.Request) { delete(written, string(r.Key())) })
		for key := range written {
			t.Fatalf("%s is not removed", key)
		}
	}
}

// Each key of the log is written, renamed a second later, and deleted after another one.
func TestCopiesFindTheirKeysAsRecorded(t *testing.T) {
	var lines []string
	for step, command := range []string{"setnx t%d v", "rename t%d k%[1]d", "getdel k%d"} {
		for i := range 10 {
			lines = append(lines, fmt.Sprint((10*step+i)*100_000, " a ")+fmt.Sprintf(command, i))
		}
	}
	loop := loopOf(t, Options{RecordedNanos: 4e9}, false, logOf(strings.Join(lines, ";")+"; 3000000 a setnx once v"))
	if got := loop.PerSec(); got != 31.0/4 {
		t.Errorf("%g requests a second, want 31 in the 4 s of the recording", got)
	}
	for _, length := range []time.Duration{time.Second / 2, 10 * time.Second} {
		copies, exists := loop.AtRate(100, 0, length, ampleRoom), map[string]bool{}
		for _, trace := range []*Trace{New(copies.Options()).CatchUp(), New(copies.Options()), New(copies.Options()).Removal()} {
			for sent := range strings.SplitSeq(transcript(t, trace, false), "; ") {
				words := strings.Fields(sent)[1:]
				if words[0] != "DEL" && exists[words[1]] == (words[0] == "SETNX") {
					t.Fatalf("in %s, %q finds another state than in the recording", length, sent)
				}
				delete(exists, words[1])
				if made := map[string]int{"SETNX": 1, "RENAME": 2}[words[0]]; made > 0 {
					exists[words[made]] = true
				}
			}
		}
		if len(exists) > 0 {
			t.Errorf("not removed: %v", exists)
		}
	}
}

func TestLimitsOfCopies(t *testing.T) {
	for _, c := range []struct {
		first  string
		room   Room
		copies int
	}{
		{"incr k", ampleRoom, 1000},
		{"info; 100 b watch k; 200 c info; 300 d info", ampleRoom, MaxClients / 2},
		{"brpop q 0; 1 a get k", ampleRoom, MaxClients},
		{"get k", Room{Bytes: 1 << 30, Connections: 7}, 7},
		{"get k", Room{Bytes: 1 << 30, NoKeys: "forbidden"}, 1000},
		{"incr k", Room{Bytes: 1 << 30, NoKeys: "forbidden"}, 1},
		{"set k " + strings.Repeat("v", 200_000), Room{Bytes: 1 << 20}, 1},
		{"evalsha ab 1 k; 1 lua incr other", ampleRoom, 1},
	} {
		loop := loopOf(t, Options{Loaded: loaded}, false, logOf("0 a "+c.first+"; 500000 a get k"))
		if got := loop.AtRate(2000, 0, time.Second, c.room); got.Count != c.copies || (got.SpedUp != "") != (c.copies < 1000) {
			t.Errorf("%.20s in %+v: %d copies (%s), want %d", c.first, c.room, got.Count, got.SpedUp, c.copies)
		}
	}
}
