package reshardings

import (
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/lists"
)

func TestVerdicts(t *testing.T) {
	const noise = 50 * time.Millisecond
	long := resharding{moved: moved{bytes: 1000}, took: 100 * time.Second, pause: time.Second, pauseKey: "a"}
	short := resharding{moved: moved{bytes: 1000}, took: 100 * time.Second, pause: 30 * time.Millisecond}
	for _, test := range []struct {
		name                  string
		truth                 resharding
		bytes, seconds, pause float64
		key                   string
		want                  []verdict // for bytes, time, pause and key
	}{
		{"a little too low", long, 951, 71, 0.51, "a", []verdict{met, met, met, met}},
		{"a little too high", long, 1049, 129, 1.99, "a", []verdict{met, met, met, met}},
		{"far too low", long, 949, 69, 0.49, "", []verdict{missed, missed, missed, missed}},
		{"far too high", long, 1051, 131, 2.01, "b", []verdict{missed, missed, missed, missed}},
		{"two pauses within the noise", short, 1000, 100, 0.002, "a", []verdict{met, met, unjudged, unjudged}},
		{"a false alarm", short, 1000, 100, 1, "a", []verdict{met, met, missed, unjudged}},
		{"an overlooked pause", long, 1000, 100, 0.002, "", []verdict{met, met, missed, missed}},
	} {
		predicted := prediction{method: method{Seconds: test.seconds, PauseSeconds: test.pause, PauseKey: test.key}, bytes: test.bytes}
		rows := outcome{predicted: predicted, ours: &test.truth}.rows(noise)
		if got := lists.Map(rows, func(r row) verdict { return r.verdict }); !slices.Equal(got, test.want) {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}

func TestCauseOfAPause(t *testing.T) {
	pause := span{time.UnixMilli(102_500), 2 * time.Second}
	logged := func(second int64, millis time.Duration, command string) slowCommand {
		return slowCommand{span{time.Unix(second, 0), millis * time.Millisecond}, strings.Fields(command)}
	}
	for _, test := range []struct {
		name string
		log  []slowCommand
		want string
	}{
		{"MIGRATE names it", []slowCommand{logged(100, 300, "MIGRATE b"), logged(102, 1990, "MIGRATE x a")}, "a"},
		{"only RESTORE names it", []slowCommand{logged(102, 1990, "MIGRATE x ..."), logged(101, 700, "RESTORE-ASKING b")}, "b"},
		{"commands at other times", []slowCommand{logged(99, 1990, "MIGRATE a"), logged(103, 1990, "MIGRATE b")}, ""},
		{"a command that is too short", []slowCommand{logged(102, 20, "HSET a")}, ""},
		{"small keys", []slowCommand{logged(102, 1990, "MIGRATE x y")}, ""},
	} {
		if got := causeOf(pause, test.log, []bigKey{{name: "a"}, {name: "b"}}); got != test.want {
			t.Errorf("%s: %q, want %q", test.name, got, test.want)
		}
	}
}

func TestInventoriesShowLosses(t *testing.T) {
	before := &inventory{keys: []int64{1, 2}, total: 3, lengths: map[string]string{"a": "9"}}
	for want, after := range map[string]*inventory{
		"":                                 before,
		"the nodes have 4 keys, and had 3": {keys: before.keys, total: 4, lengths: before.lengths},
		"slot 1 has 1 key, and had 2":      {keys: []int64{1, 1}, total: 3, lengths: before.lengths},
		"a has the length 8, and had 9":    {keys: before.keys, total: 3, lengths: map[string]string{"a": "8"}},
	} {
		got := ""
		if err := before.compare(after); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
