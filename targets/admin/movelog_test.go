package admin

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

func line(l MoveLine) string { return string(l.Append(nil)) }

// TestLogShowsOpenSlots truncates a log after each line and in the middle of
// the next. What remains must show which slots may be half moved.
func TestLogShowsOpenSlots(t *testing.T) {
	ranges := func(text string) SlotRanges {
		r, err := slot.ParseRanges(text, slot.DefaultCount)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	lines := []struct{ text, want string }{
		{line(MoveLine{Event: EventBegin, Schema: 1, Run: "a"}), "a []"},
		{line(MoveLine{Event: EventMove, Step: 1, Slots: ranges("5-7,9"), From: "x", To: "y"}), "a [5 6 7 9]"},
		{line(MoveLine{Event: EventMoved, Step: 1, Slots: ranges("5")}), "a [6 7 9]"},
		{line(MoveLine{Event: EventBegin, Schema: MoveLogSchema, Run: "b"}), "b [6 7 9]"},
		{line(MoveLine{Event: EventClosed, Slots: ranges("6-7,9")}), "b []"},
		{line(MoveLine{Event: EventMove, Step: 1, Slots: ranges("8")}), "b [8]"},
		{line(MoveLine{Event: EventMove, Step: 2, Slots: ranges("2-3")}), "b [2 3 8]"},
		{line(MoveLine{Event: EventMoved, Step: 2, Slots: ranges("2")}), "b [3 8]"},
		{line(MoveLine{Event: EventDone, Step: 1}), "b [3]"},
		{line(MoveLine{Event: EventDone, Step: 2}), "b []"},
		{line(MoveLine{Event: EventEnd}), "b []"},
	}
	text := ""
	for _, l := range lines {
		text += l.text
		for _, torn := range []string{"", `{"event":"mo`} {
			left, size, err := ReadMoveLog(strings.NewReader(text + torn))
			if got := fmt.Sprint(left.Run, " ", left.Slots()); err != nil || got != l.want || size != int64(len(text)) || (len(left.Steps) == 0) != (len(left.Slots()) == 0) {
				t.Errorf("after %s%s: %s, want %s; %d bytes of %d; %v", l.text, torn, got, l.want, size, len(text), err)
			}
		}
	}
}

func TestNodesJoinUntilThePlanEnds(t *testing.T) {
	begun := line(MoveLine{Event: EventBegin, Schema: MoveLogSchema, Run: "a"}) + line(MoveLine{Event: EventMove, Joining: []string{"x", "y"}})
	for end, want := range map[string]int{"": 2, line(MoveLine{Event: EventEnd, Error: "stopped"}): 2, line(MoveLine{Event: EventEnd}): 0} {
		if left, _, err := ReadMoveLog(strings.NewReader(begun + end)); err != nil || len(left.Joining) != want {
			t.Errorf("after %q: %v are joining, want %d; %v", end, left.Joining, want, err)
		}
	}
}

func TestBrokenMoveLogs(t *testing.T) {
	for text, want := range map[string]string{
		"hello\n":                  "is not a log",
		"a note without a newline": "is not a log",
		`{"event":"beginning"}`:    "is not a log",
		`{"event":"write"}` + "\n": "is not a log",
		line(MoveLine{Event: EventBegin, Run: "a"}) + "hello\n":                "line 2 does not belong",
		line(MoveLine{Event: EventBegin, Run: "a", Schema: MoveLogSchema + 1}): "newer than this program",
	} {
		if _, _, err := ReadMoveLog(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

// TestLogCutInItsFirstLine reads what a balancer leaves that is killed at its start.
func TestLogCutInItsFirstLine(t *testing.T) {
	begin := line(MoveLine{Event: EventBegin, Run: "a", Schema: MoveLogSchema})
	for length := range len(begin) {
		if _, size, err := ReadMoveLog(strings.NewReader(begin[:length])); err != nil || size != 0 {
			t.Errorf("%q: %d bytes and %v, want an empty log", begin[:length], size, err)
		}
	}
}

func FuzzMovelogRead(f *testing.F) {
	f.Add([]byte(`{"event":"begin","schema":1,"run":"a"}` + "\n" + `{"event":"move","slots":"1-5,9","from":"x","to":"y"}` + "\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		left, size, _ := ReadMoveLog(bytes.NewReader(text))
		if size > int64(len(text)) {
			t.Fatalf("size %d exceeds the input length %d", size, len(text))
		}
		for _, s := range left.Slots() {
			if int(s) >= int(slot.DefaultCount) {
				t.Fatalf("slot %d is out of range", s)
			}
		}
	})
}
