package keyset

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/slot"
)

// asMonitor turns lines such as "a:1 GET key" into a MONITOR log.
func asMonitor(lines ...string) string {
	var log strings.Builder
	for i, line := range lines {
		words := strings.Fields(line)
		fmt.Fprintf(&log, "%d.%06d [0 %s] \"%s\"\n", 1700000000+i/1000, i%1000*1000, words[0], strings.Join(words[1:], `" "`))
	}
	return log.String()
}

func TestRequestCountsOnce(t *testing.T) {
	for name, test := range map[string]struct {
		log          string
		a, b, keyOps uint64 // in six repetitions: the requests of the slots of {a} and {b}, and the operations on keys
	}{
		"keys of a slot":  {"c:1 MGET {a}1 {a}2 {a}3", 6, 0, 18},
		"slots share":     {"c:1 MGET {a}1 {b}1 {a}2 {a}3 {a}4", 3, 3, 30},
		"script":          {"c:1 EVAL text 2 {a}1 {a}2, lua GET {a}1, lua GET {b}1", 6, 0, 12},
		"undeclared keys": {"c:1 EVAL text 0, lua TIME, lua GET {b}1, lua GET {b}2, c:1 EVAL text 0, c:1 EVAL text 1 {a}1, lua GET {a}1", 6, 6, 12},
		"transaction":     {"c:1 MULTI, c:2 GET {b}1, c:1 INCR {a}1, c:1 EVAL text 1 {a}2, lua GET {a}2, c:1 EXEC", 6, 6, 18},
		"across slots":    {"c:1 multi, c:1 INCR {a}1, c:1 INCR {a}1, c:1 INCR {b}1, c:1 exec, c:1 GET {b}1", 3, 9, 24},
		"given up":        {"c:1 MULTI, c:1 DISCARD, c:1 GET {a}1, c:1 MULTI, c:1 RESET, c:1 GET {a}1, c:1 GET {a}1", 18, 0, 18},
		"never ended":     {"c:1 MULTI, c:1 GET {a}1", 1, 0, 6},
		"sharded channel": {"c:1 SPUBLISH {a}news text, c:1 PUBLISH {b}news text, c:1 PING", 6, 0, 0},
	} {
		s := readString(t, strings.Repeat(asMonitor(strings.Split(test.log, ",")...), 6), Options{})
		bySlot := s.Bins.BySlot(Ops, slot.DefaultCount)
		ofTags := lists.SumOf(s.Tags.Top(2), func(tag Tag) uint64 { return tag.Ops })
		ofHotKeys := lists.SumOf(s.Heavy.ByOps, func(k HeavyKey) uint64 { return k.Ops })
		ofTagsByKey := lists.SumOf(s.ByKey().Tags.Top(2), func(tag Tag) uint64 { return tag.Ops })
		got := fmt.Sprint(bySlot[slot.Of([]byte("a"))], bySlot[slot.Of([]byte("b"))], s.Ops, ofTags, s.KeyOps(), ofHotKeys, ofTagsByKey)
		if want := fmt.Sprint(test.a, test.b, test.a+test.b, test.a+test.b, test.keyOps, test.keyOps, test.keyOps); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestTransactionOutlivesItsBlockAndFreesItsRoom(t *testing.T) {
	d := &divider{queued: map[string][]operation{}}
	send := func(client, command string, ops ...operation) []operation {
		return d.add(loggedCommand{client: []byte(client), spec: keyspec.Of(command)}, ops)
	}
	block := []byte("abc")
	send("c:1", "MULTI")
	send("c:2", "MULTI")
	send("c:1", "MGET", operation{key: block[:1], times: 1}, operation{key: block[1:2], times: 1})
	send("c:2", "GET", operation{key: block[2:], times: 1})
	copy(block, "xyz") // the reader reuses its buffer
	keys := lists.Map(send("c:1", "EXEC"), func(op operation) string { return string(op.key) })
	if got := strings.Join(keys, " "); got != "a b" || d.queuedOps != 1 {
		t.Errorf("got the keys %q with %d operations still queued, want a and b with 1", got, d.queuedOps)
	}
}

func TestHotKeyNeedNotLoadItsSlot(t *testing.T) {
	s := readString(t, strings.Repeat(asMonitor("c:1 MGET a b c d", "c:1 MGET a e f g", "c:1 GET z"), 10), Options{})
	hottest, heaviest := s.Heavy.ByOps[0], s.Heavy.By(Ops)
	if got := fmt.Sprint(hottest.Text, hottest.Ops, heaviest[0].Text, heaviest[0].Ops, heaviest[1].Text, heaviest[1].Ops); got != "a20z10a5" {
		t.Errorf("got %s, want 20 operations on a, but 10 requests for z and 5 for a", got)
	}
}

// TestLogsAgainstBruteForce reads a log in blocks that are shorter than its transactions.
func TestLogsAgainstBruteForce(t *testing.T) {
	const requests, nodes = 1500, 4
	random := rand.New(rand.NewPCG(1, 2))
	var lines []string
	var truth [nodes]float64
	exist := map[string]bool{}
	for range requests {
		lines = append(lines, "c:1 MULTI")
		slots := map[slot.Slot]bool{}
		for range 1 + random.IntN(20) {
			key := fmt.Sprint("k", len(lines)/20+random.IntN(3))
			slots[slot.Of([]byte(key))] = true
			if random.IntN(2) == 0 {
				lines = append(lines, "c:1 DEL "+key)
				delete(exist, key)
			} else {
				lines = append(lines, "c:1 INCR "+key)
				exist[key] = true
			}
		}
		lines = append(lines, "c:1 EXEC")
		for at := range slots {
			truth[int(at)*nodes/int(slot.DefaultCount)] += 1 / float64(len(slots))
		}
	}
	path := writeFile(t, "log", asMonitor(lines...))
	for _, threads := range []int{1, 5} {
		s, err := Read(t.Context(), []string{path}, Options{Threads: threads, SplitOps: true, chunkBytes: 300})
		if err != nil || s.Ops != requests || s.Keys != uint64(len(exist)) {
			t.Fatalf("%d threads: %d requests and %d keys, want %d and %d: %v", threads, s.Ops, s.Keys, requests, len(exist), err)
		}
		thirds, byTime := s.OpsInThirds(slot.DefaultCount)
		for node, want := range truth {
			from, to := node*int(slot.DefaultCount)/nodes, (node+1)*int(slot.DefaultCount)/nodes
			got := lists.Sum(s.Bins.BySlot(Ops, slot.DefaultCount)[from:to])
			inThirds := lists.SumOf(thirds[:], func(third []float64) float64 { return lists.Sum(third[from:to]) })
			if math.Abs(float64(got)-want) >= 1 || math.Abs(inThirds-want) > 0.01 || !byTime {
				t.Errorf("%d threads: node %d has %d requests, and %.2f in thirds (by time: %t); want %.2f", threads, node, got, inThirds, byTime, want)
			}
		}
	}
}

func TestScriptsOfDragonflysThreadsCount(t *testing.T) {
	log := asMonitor("c:1 EVAL text 0", "c:2 EVAL text 0", "c:3 GET c", "lua GET a", "lua GET b")
	if s := readString(t, strings.NewReplacer(".0", ".1", " [", "6 [").Replace(log), Options{}); s.Ops != 3 {
		t.Errorf("%d requests, want 3", s.Ops)
	}
}
