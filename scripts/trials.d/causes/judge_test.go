package causes

import (
	"errors"
	"slices"
	"testing"
	"time"
)

func plantOf(name string) *plant {
	return &plant{cause: causes[slices.IndexFunc(causes, func(c *cause) bool { return c.name == name })]}
}

func TestOutcome(t *testing.T) {
	const node = "127.0.0.1:7001"
	keys := namedCause{Kind: "command", Node: node, Command: "KEYS", Client: "other"}
	frozen := namedCause{Kind: "frozen", Node: node}
	own := namedCause{Kind: ownDelay}
	for _, test := range []struct {
		planted []string // the dominant cause first
		tail    time.Duration
		said    []namedCause
		want    string
		passes  bool
	}{
		{[]string{"keys"}, time.Second, []namedCause{own, keys}, "named", true},
		{[]string{"keys"}, time.Second, []namedCause{own}, "MISSED", false},
		{[]string{"keys"}, 2 * time.Millisecond, nil, "silent", true},
		{[]string{"fsync"}, time.Second, nil, "silent", true},
		{[]string{"fsync"}, time.Second, []namedCause{frozen}, "WRONG: frozen", false},
		{[]string{"frozen"}, time.Second, []namedCause{frozen, keys}, "WRONG: command KEYS", false},
		{[]string{"frozen"}, time.Second, []namedCause{{Kind: "frozen", Node: "127.0.0.1:7002"}}, "WRONG: frozen (other node)", false},
		{[]string{"keys"}, time.Second, []namedCause{{Kind: "command", Node: node, Command: "GET"}}, "WRONG: command GET", false},
		{[]string{"keys", "frozen"}, time.Second, []namedCause{frozen, keys}, "both named", true},
		{[]string{"keys", "frozen"}, time.Second, []namedCause{keys}, "named", true},
		{[]string{"keys", "frozen"}, time.Second, []namedCause{frozen}, "MISSED", false},
		{nil, time.Second, []namedCause{own}, "silent", true},
		{nil, time.Second, []namedCause{frozen}, "WRONG: frozen", false},
	} {
		r := &result{draw: &draw{}, addr: node, baseline: time.Millisecond, tail: test.tail}
		r.evidence.slowLog = []timed{{"KEYS", time.Second}}
		r.diagnoses[0].Causes = test.said
		for _, name := range test.planted {
			r.plants = append(r.plants, plantOf(name))
			r.dominant = r.plants[0]
		}
		got := r.outcome(r.diagnoses[0])
		if passes := count([]*result{r}, 0).meetsBars(); got != test.want || passes != test.passes {
			t.Errorf("%v planted, %v said: got %q and %v, want %q and %v", test.planted, test.said, got, passes, test.want, test.passes)
		}
	}
}

func TestAFailureIsNoSilence(t *testing.T) {
	r := &result{draw: &draw{}}
	r.diagnoses[0].failure = errors.New("exit status 2")
	if all := []*result{r}; count(all, 0).meetsBars() || firstFailure(all) == nil {
		t.Error("a program that failed has passed an empty draw")
	}
}

func TestAStallCountsBeforeAPlantThatLasts(t *testing.T) {
	at := func(fromMillis, toMillis int64) span {
		return span{time.UnixMilli(fromMillis), time.UnixMilli(toMillis)}
	}
	strikes := [][]span{{at(0, 8000)}, {at(1000, 1200)}}
	waits := []span{at(100, 120), at(200, 220), at(300, 320), at(1000, 1220), at(1100, 1220)}
	if got := dominant(waits, 100*time.Millisecond, strikes); got != 1 {
		t.Errorf("plant %d dominates the waits in the stall, want 1", got)
	}
	if got := dominant(waits, 20*time.Millisecond, strikes); got != 0 {
		t.Errorf("plant %d dominates all waits, want 0", got)
	}
}
