package account

import (
	"fmt"
	"testing"
	"time"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

func atSecond(s float64) time.Time { return time.Unix(1e9, int64(s*1e9)) }

// levelsFrom returns a reading each second from some second on. Each has ten times as many bytes as keys.
func levelsFrom(first int, mark func(second int) int64, keys ...int64) (levels []diagnosis.Level) {
	for i, n := range keys {
		at := atSecond(float64(first + i))
		contents := diagnosis.Contents{Keys: n, UsedBytes: 1 + 10*n, PeakBytes: mark(first + i)}
		levels = append(levels, diagnosis.Level{Asked: at, Answered: at, Contents: contents})
	}
	return levels
}

func rowText(n results.MigrationNode) string {
	return fmt.Sprintf("slots %d→%d keys %d→%d peak %d", lists.ValueOr(n.Before.Slots, -1), lists.ValueOr(n.After.Slots, -1),
		lists.ValueOr(n.Before.Keys, -1), lists.ValueOr(n.After.Keys, -1), lists.ValueOr(n.PeakBytes, -1))
}

// Slots move from second 2.5 to 4.9. Unknown figures are -1.
func TestRowOfANode(t *testing.T) {
	oldMark := func(int) int64 { return 99_999 }
	risesAt := func(at int) func(int) int64 {
		return func(second int) int64 {
			if second >= at {
				return 5000
			}
			return 2000
		}
	}
	source := []int64{100, 100, 90, 120, 50, 40, 7, 8}
	for _, c := range []struct {
		name, addr string
		levels     []diagnosis.Level
		change     func(*reshaping)
		want       string
	}{
		{"an old mark", "a:1", levelsFrom(0, oldMark, source...), nil, "slots 10→3 keys 90→7 peak 1201"},
		{"a peak between readings", "a:1", levelsFrom(0, risesAt(4), source...), nil, "slots 10→3 keys 90→7 peak 5000"},
		{"a peak before", "a:1", levelsFrom(0, risesAt(2), source...), nil, "slots 10→3 keys 90→7 peak 1201"},
		{"a peak after", "a:1", levelsFrom(0, risesAt(7), source...), nil, "slots 10→3 keys 90→7 peak 1201"},
		{"removed soon", "a:1", levelsFrom(0, oldMark, source[:6]...), nil, "slots 10→3 keys 90→40 peak 1201"},
		{"removed at once", "a:1", levelsFrom(0, oldMark, source[:5]...), nil, "slots 10→3 keys 90→-1 peak 1201"},
		{"never read", "a:1", nil, nil, "slots 10→3 keys -1→-1 peak -1"},
		{"read only much later", "a:1", levelsFrom(16, oldMark, 5), nil, "slots 10→3 keys -1→-1 peak -1"},
		{"the next step follows", "a:1", levelsFrom(0, oldMark, source...), func(r *reshaping) { r.ceiling = atSecond(5.5) }, "slots 10→3 keys 90→40 peak 1201"},
		{"a step has just ended", "a:1", levelsFrom(0, oldMark, source...), func(r *reshaping) { r.floor = atSecond(2.2) }, "slots 10→3 keys -1→7 peak 1201"},
		{"the start is unseen", "a:1", levelsFrom(0, oldMark, source...), func(r *reshaping) { r.earliest = time.Time{} }, "slots 10→3 keys -1→7 peak 1201"},
		{"under way", "a:1", levelsFrom(0, oldMark, source...), func(r *reshaping) { r.underWay = true }, "slots -1→3 keys -1→7 peak 1201"},
		{"unfinished", "a:1", levelsFrom(0, oldMark, source...), func(r *reshaping) { r.unfinished = true }, "slots 10→-1 keys 90→-1 peak 1201"},
		{"back and forth", "a:1", levelsFrom(0, oldMark, source...), func(r *reshaping) { r.turned = atSecond(2.9) }, "slots 10→3 keys 90→7 peak 901"},
		{"joined late, still empty", "b:1", levelsFrom(3, oldMark, 0, 30, 80, 83), nil, "slots 0→7 keys 0→83 peak 831"},
		{"joined late, with keys", "b:1", levelsFrom(4, oldMark, 30, 80, 83), nil, "slots 0→7 keys -1→83 peak 831"},
	} {
		nodes := []slot.Node{{Host: "a", Port: 1}, {Host: "b", Port: 1}}
		r := reshaping{before: slot.Even(10, nodes[:1]), after: slot.Even(10, nodes)}
		r.after.SetRange(slot.Range{First: 3, Last: 9}, 1)
		r.levelBounds = levelBounds{earliest: atSecond(2.5), began: atSecond(2.5), ended: atSecond(4.9), settled: atSecond(5.4)}
		if c.change != nil {
			c.change(&r)
		}
		f := fillerOf()
		f.Levels = func(string) []diagnosis.Level { return c.levels }
		if got := rowText(f.nodeRow(r, c.addr)); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
