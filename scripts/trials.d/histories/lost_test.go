package histories

import (
	"strings"
	"testing"
	"time"
)

// writes returns a history of sets, one per millisecond, with the values from
// first to last.
func writes(first, last int64) (history []operation) {
	for v := first; v <= last; v++ {
		call := time.Duration(v) * time.Millisecond
		history = append(history, operation{kind: set, value: v, answer: v - 1, answered: true, confirmed: true, call: call, ret: call + time.Microsecond})
	}
	return history
}

// TestLossOfACutOffPrimary checks the report of writes that a primary accepted
// after it was cut off.
func TestLossOfACutOffPrimary(t *testing.T) {
	l := loss{acknowledged: []time.Duration{105 * time.Millisecond, 180 * time.Millisecond}}
	var out strings.Builder
	l.print(&out, kill{node: "old:1", at: 99 * time.Millisecond, dead: 100 * time.Millisecond, cut: true})
	if want := "old:1, cut off at 99.000 ms: 2 acknowledged writes were lost, up to 80.000 ms after the cut\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

// TestLostWrites checks register histories that a kill splits in two.
// Acknowledged writes lost in the kill are counted, but are not an error. It is
// an error if the successor begins with a value that the key never had, or loses
// writes itself.
func TestLostWrites(t *testing.T) {
	kills := []kill{{node: "old:1", at: 100 * time.Millisecond, dead: 101 * time.Millisecond, back: 150 * time.Millisecond, keys: []int{0}}}
	read := func(millis int, value int64) operation {
		call := time.Duration(millis) * time.Millisecond
		return operation{node: "new:1", answer: value, answered: true, call: call, ret: call + time.Microsecond}
	}
	unanswered := operation{kind: set, value: 500, call: 99*time.Millisecond + 500*time.Microsecond, ret: never}
	undelivered := operation{node: "old:1", kind: set, value: 501, call: 120 * time.Millisecond, ret: never}
	unconfirmed := writes(1, 99)
	unconfirmed[98].confirmed = false
	for _, test := range []struct {
		name    string
		history []operation
		want    string
		broken  bool
	}{
		{"no write is lost", append(writes(1, 99), read(200, 99)), "no acknowledged write was lost\n", false},
		{"the last three writes are lost", append(writes(1, 99), read(200, 96)), "3 acknowledged writes were lost, all from the last 3.999 ms before the kill\n", false},
		{"all writes are lost", append(writes(1, 99), read(200, 0)), "99 acknowledged writes were lost, all from the last 99.999 ms before the kill\n", false},
		{"one of two lost writes is unconfirmed", append(unconfirmed, read(200, 97)), "1 acknowledged writes were lost, all from the last 2.999 ms before the kill; 1 writes were lost that no replica had confirmed\n", false},
		{"an unanswered write survives", append(writes(1, 99), unanswered, read(200, 500)), "no acknowledged write was lost\n", false},
		{"an unanswered write is lost", append(writes(1, 99), unanswered, read(200, 99)), "no acknowledged write was lost\n", false},
		{"a write sent to a dead node takes effect", append(writes(1, 99), undelivered, read(200, 501)), "NOT linearizable\n", true},
		{"the key is not read after the takeover", writes(1, 99), "1 keys were not read after the takeover\n", false},
		{"a read returns a value that nobody wrote", append(writes(1, 99), read(200, 7000)), "which the key did not have", true},
		{"the successor loses a write", append(writes(1, 99), read(200, 96), read(201, 95)), "NOT linearizable\n", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			var out strings.Builder
			err := historiesReport(&out, [][]operation{test.history}, kills)
			if (err != nil) != test.broken || !strings.Contains(out.String(), test.want) {
				t.Errorf("got error %v, want error: %t; want %q in the report:\n%s", err, test.broken, test.want, out.String())
			}
		})
	}
}
