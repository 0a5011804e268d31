package main

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"slotbench/internal/redis/rdb"
	"slotbench/workloads"
)

// fitOf returns the workload that fit writes, and its first line on standard error.
func fitOf(t *testing.T, args ...string) (spec *workloads.Spec, first string) {
	t.Helper()
	code, stdout, stderr := analyze(t, "", append([]string{"fit"}, args...)...)
	spec, err := workloads.Parse("fitted", []byte(stdout))
	if code != exitOK || err != nil {
		t.Fatalf("exit %d, %v: %s", code, err, stderr)
	}
	first, _, _ = strings.Cut(strings.TrimPrefix(stderr, "analyze: "), "\n")
	return spec, first
}

// firstShape returns the value of the workload's first key.
func firstShape(t *testing.T, spec *workloads.Spec) *workloads.Shape {
	t.Helper()
	w, err := spec.Compile(workloads.Options{Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	shape, _ := w.ShapeOf(0)
	return shape
}

// dumpWith returns an RDB file of Redis 7.0 with encoded keys.
func dumpWith(t *testing.T, keys *rdb.Encoder, aux ...string) string {
	const endBytes = 9
	empty := rdbOf(nil, aux...)
	at := len(empty) - endBytes
	return writeFile(t, "dump.rdb", empty[:at]+string(keys.Data)+empty[at:])
}

// pendingStream returns a stream with entries of 70 bytes, all of which are pending.
func pendingStream(entries int) *rdb.Encoder {
	const perNode = 50
	id := func(i int) rdb.StreamID { return rdb.StreamID{Millis: uint64(1e12 + i/200), Seq: uint64(i % 200)} }
	e := &rdb.Encoder{}
	e.Key(rdb.TypeStream2, []byte("events"), 0)
	e.Count(entries / perNode)
	for i := 0; i < entries; i += perNode {
		e.StreamNode(id(i), make([]byte, perNode*80))
	}
	e.StreamHead(rdb.StreamHead{Length: uint64(entries)})
	e.Count(1)
	e.StreamGroup(rdb.StreamGroup{Name: []byte("g")})
	e.Count(entries)
	for i := range entries {
		e.StreamPending(rdb.StreamPending{ID: id(i)})
	}
	e.Count(1)
	e.StreamConsumer([]byte("c"), 0)
	e.Count(entries)
	for i := range entries {
		e.StreamOwns(id(i))
	}
	return e
}

// TestFitCountsPendingEntriesAsUsedMemoryDoes has the figures of Redis 7.0: an entry adds
// 82 bytes to used_memory, and 85 more while it is pending. MEMORY USAGE reports over 600.
func TestFitCountsPendingEntriesAsUsedMemoryDoes(t *testing.T) {
	const entries = 40_000
	const usedBytes = entries * (82 + 85)
	dump := dumpWith(t, pendingStream(entries), "used-mem", fmt.Sprint(usedBytes+900_000))
	part := writeFile(t, "dump.part", expect(t, []string{"keys", dump, "--partial"}))
	for _, input := range []string{dump, part} {
		spec, first := fitOf(t, input)
		got := rdb.NewEstimator(rdb.Info{}, false).Built(len("events"), false, firstShape(t, spec).Built(workloads.Stream))
		if math.Abs(float64(got)/usedBytes-1) > 0.1 || len(spec.Doubts) > 0 {
			t.Errorf("%s: the stream takes %d bytes, want %d and no doubts: %s", input, got, usedBytes, first)
		}
	}
}

func TestFitDoubtsWhatItCannotKnow(t *testing.T) {
	table := func(row string) string {
		text := "key,bytes,type,num_elements\n"
		for i := range 100 {
			text += fmt.Sprintf("key:%d,%s\n", i, row)
		}
		return writeFile(t, "keys.csv", text)
	}
	set := &rdb.Encoder{}
	set.Key(rdb.TypeSet, []byte("followers"), 0)
	set.Count(4200) // just after its table has doubled
	for i := range 4200 {
		set.Text(fmt.Append(nil, "u", 100_000+i))
	}
	for _, test := range []struct {
		args  []string
		doubt string
	}{
		{[]string{dumpUsing(t, 30, 3.5e6)}, ""},
		{[]string{dumpUsing(t, 30, 4.5e6)}, "after SETBIT or APPEND"},
		{[]string{dumpUsing(t, 30, 4.5e6), "--server", "valkey-9"}, "after SETBIT or APPEND"},
		{[]string{table("4720,stream,8"), "--memory-sizes"}, ""},
		{[]string{table("4720,stream,80"), "--memory-sizes"}, "under load it grows"},
		{[]string{dumpWith(t, set)}, ""},
		{[]string{dumpWith(t, set), "--server", "redis-8.8"}, ""},
	} {
		spec, first := fitOf(t, test.args...)
		doubted := test.doubt != ""
		if strings.HasPrefix(first, "warning: ") != doubted || (len(spec.Doubts) > 0) != doubted || !strings.Contains(first, test.doubt) {
			t.Errorf("%q: the first line is %q and the doubts are %q, want the doubt %q", test.args, first, spec.Doubts, test.doubt)
		}
	}
}

// TestFitForAnotherServer has a set that Redis 7.0 keeps in a hash table, and Valkey in a listpack.
func TestFitForAnotherServer(t *testing.T) {
	const members = 20
	set := &rdb.Encoder{}
	set.Key(rdb.TypeSet, []byte("tags"), 0)
	set.Count(members)
	for i := range members {
		set.Text(fmt.Append(nil, "a tag number ", i))
	}
	spec, first := fitOf(t, dumpWith(t, set), "--server", "valkey-9")
	if shape := firstShape(t, spec); !strings.Contains(first, "on Valkey 9.0") || shape.Elements != members || shape.Longest > 0 {
		t.Errorf("the set has the shape %+v, want %d short members: %s", shape, members, first)
	}
	if code, _, stderr := analyze(t, "key\n", "fit", "-", "--server", "valkey-9"); code != exitUsage {
		t.Errorf("without an RDB file: exit %d: %s", code, stderr)
	}
}

func TestFitSaysWhatThePrefixAdds(t *testing.T) {
	for bytes, want := range map[int]bool{5: true, 5000: false} {
		_, stderr := analyzeOK(t, rdbOf(numbered("media:%d", 100, bytes)), "fit", "-")
		if strings.Contains(stderr, "the prefix of a run adds") != want {
			t.Errorf("values of %d bytes: %s", bytes, stderr)
		}
	}
}
