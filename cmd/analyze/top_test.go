package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/top"
	"slotbench/internal/testkit"
)

// rankedBy runs analyze top and returns its report.
func rankedBy(t *testing.T, stdin string, args ...string) top.Report {
	t.Helper()
	code, stdout, stderr := analyze(t, stdin, append([]string{"top", "--format", "json"}, args...)...)
	if code != exitOK {
		t.Fatalf("%v: exit %d: %s", args, code, stderr)
	}
	var r top.Report
	if err := json.Unmarshal([]byte(stdout), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

// TestTopEqualsAFullSort checks, for every measure, that a ranking built by
// several threads matches the start of a sorted list of all keys. A second copy
// of the input must not change the ranking.
func TestTopEqualsAFullSort(t *testing.T) {
	testkit.Long(t)
	random := rand.New(rand.NewPCG(4, 0))
	type key struct {
		name    string
		weights map[string]int
	}
	var keys []key
	var csv strings.Builder
	csv.WriteString("key,type,num_elements,bytes,ops,ttl\n")
	for i := range 20_000 {
		k := key{fmt.Sprintf("k:%d", i), map[string]int{"elements": 1 + random.IntN(5000), "bytes": random.IntN(3000), "ops": random.IntN(1 << 20), "ttl": random.IntN(90_000)}}
		keys = append(keys, k)
		fmt.Fprintf(&csv, "%s,hash,%d,%d,%d,%d\n", k.name, k.weights["elements"], k.weights["bytes"], k.weights["ops"], k.weights["ttl"])
	}
	_, records, _ := strings.Cut(csv.String(), "\n")
	for _, by := range []string{"bytes", "ops", "elements", "ttl"} {
		slices.SortFunc(keys, func(a, b key) int {
			if a.weights[by] != b.weights[by] {
				return b.weights[by] - a.weights[by]
			}
			return strings.Compare(a.name, b.name)
		})
		r := rankedBy(t, csv.String()+records, "-", "--by", by, "--top", "300", "--threads", "3")
		if len(r.Top) != 300 || !r.Exact {
			t.Fatalf("--by %s: %d keys, exact %v", by, len(r.Top), r.Exact)
		}
		for i, got := range r.Top {
			if got.Key != keys[i].name {
				t.Fatalf("--by %s: key at index %d is %s, want %s", by, i, got.Key, keys[i].name)
			}
		}
	}
}

// TestTopOfALog checks the number of operations on each key of a log.
func TestTopOfALog(t *testing.T) {
	var log strings.Builder
	for i := range 3000 {
		fmt.Fprintf(&log, "1700000000.%06d [0 127.0.0.1:5] \"GET\" \"user:%d\"\n", i, i%(1+i%7))
	}
	r := rankedBy(t, log.String(), "-", "--by", "ops", "--top", "2")
	if r.Top[0].Key != "user:0" || *r.Top[0].Ops <= *r.Top[1].Ops || r.OpsError != 0 {
		t.Errorf("got %+v; want user:0 first, with exact counts", r)
	}
	if code, _, stderr := analyze(t, log.String(), "top", "-"); code != exitFailed || !strings.Contains(stderr, "want an RDB file") {
		t.Errorf("ranking a log by bytes: exit %d: %s; want a failure that asks for a dump", code, stderr)
	}
}

// TestTopOfAClusterFindsTheLongest checks that the only large key is found,
// although it is not in the sample.
func TestTopOfAClusterFindsTheLongest(t *testing.T) {
	testkit.Long(t)
	keys := someKeys(3000)
	for i := range keys {
		keys[i].kind = "hash"
	}
	keys[1777].elements, keys[1777].bytes = 1_000_000, 80_000_000
	url := startCluster(t, 3, keys)
	for _, by := range []string{"bytes", "elements"} {
		r := rankedBy(t, "", url, "--by", by, "--top", "3")
		if r.Exact != (by == "elements") || len(r.Top) != 3 || r.Top[0].Key != "user:1777" || *r.Top[0].Bytes != 80_000_000 || *r.Top[0].Elements != 1_000_000 || r.Top[0].Node == "" {
			t.Errorf("--by %s: %+v", by, r)
		}
	}
	if r := rankedBy(t, "", url, "--sample", "1", "--top", "1"); r.Exact || r.Top[0].Key != "user:1777" || len(r.LengthsAsked) > 0 {
		t.Errorf("--sample 1: %+v", r)
	}
}

// In TestTopSaysWhatIsEstimated, every key of a server is measured, but one
// collection is too long to be measured completely. The ranking must therefore
// not be reported as exact.
func TestTopSaysWhatIsEstimated(t *testing.T) {
	keys := someKeys(10)
	keys[3].kind, keys[3].elements, keys[3].bytes, keys[3].partly = "hash", 1_000_000, 80_000_000, 70_000_000
	url := startCluster(t, 2, keys)
	if r := rankedBy(t, "", url, "--sample", "1"); r.Exact || r.Top[0].Key != "user:3" || *r.Top[0].Bytes != 80_000_000 {
		t.Errorf("got %+v; want an inexact ranking led by user:3 with 80,000,000 bytes", r)
	}
	if text, _ := analyzeOK(t, "", "top", url, "--sample", "1"); !strings.Contains(text, "± 26") {
		t.Errorf("the report does not state its accuracy:\n%s", text)
	}
	if r := rankedBy(t, "", url, "--sample", "1", "--by", "elements"); !r.Exact || *r.Top[0].Elements != 1_000_000 {
		t.Errorf("by elements: %+v", r)
	}
}
