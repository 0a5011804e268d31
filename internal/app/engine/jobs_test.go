package engine

import (
	"math"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/workloads"
)

// afterLoad returns an engine whose load of two seconds has sent 100 requests of each command line.
// empty of those of the last one have got a null reply.
func afterLoad(t *testing.T, empty int64, lines ...string) *engine {
	t.Helper()
	spec, err := workloads.Parse("q.yaml", []byte("name: q\nkeys: 10\ncommands:\n  send:\n    - command: "+strings.Join(lines, "\n    - command: ")))
	if err != nil {
		t.Fatal(err)
	}
	e := &engine{rec: &results.Record{}}
	if e.workload, err = spec.Compile(workloads.Options{}); err != nil {
		t.Fatal(err)
	}
	e.rec.Operations = lists.Map(e.workload.Ops()[:len(lines)], func(op workloads.Operation) results.Operation {
		sent := results.Operation{Name: op.Name}
		sent.Requests = 100
		sent.Service.Mean = 100
		return sent
	})
	e.rec.Operations[len(lines)-1].Misses = empty
	e.rec.Totals.Succeeded = 100 * int64(len(lines))
	e.rec.Totals.Seconds = 2
	return e
}

func TestJobsOfALoad(t *testing.T) {
	for _, test := range []struct {
		lines []string
		want  *results.Jobs
	}{
		{[]string{"LPUSH q a b", "RPOP q"}, &results.Jobs{Added: 200, Taken: 70, TakenPerSec: 35}},
		{[]string{"LPUSH q a", "LMOVE q active RIGHT LEFT"}, &results.Jobs{Added: 100, Taken: 70, TakenPerSec: 35}},
		{[]string{"LPUSH q a", "LMOVE q active RIGHT LEFT", "RPOP active"}, nil},
		{[]string{"LPUSH q a", "RPOP q 10"}, nil},
		{[]string{"ZADD q 1 a", "BZPOPMIN q 1"}, nil},
		{[]string{"LPUSH q a", "GET k"}, nil},
	} {
		got := afterLoad(t, 30, test.lines...).countJobs(&measurement{})
		if (got == nil) != (test.want == nil) || (got != nil && *got != *test.want) {
			t.Errorf("%q: got %+v, want %+v", test.lines, got, test.want)
		}
	}
}

func TestWarningsOfAnEmptyQueue(t *testing.T) {
	if found := afterLoad(t, 30, "LPUSH q a", "BRPOP q 1").checkEmptyQueues(); !found.Has(assess.WaitedForJobs) {
		t.Errorf("30 empty waits of a second: got %v", found)
	}
	if found := afterLoad(t, 80, "RPOP q").checkEmptyQueues(); !found.Has(queueEmpty) {
		t.Errorf("80 empty pops of 100: got %v", found)
	}
	if found := afterLoad(t, 30, "LPUSH q a", "RPOP q").checkEmptyQueues(); len(found) > 0 {
		t.Errorf("30 empty pops among 200 requests: got %v", found)
	}
}

func TestJobsThatOthersMayHaveTaken(t *testing.T) {
	sent, empty := afterLoad(t, 30, "LPUSH q a", "LTRIM q 0 9", "RPOP q").sentListCalls()
	if want := (listCalls{pops: 200, pushes: 100}); sent != want || empty.pops != 30 {
		t.Fatalf("got %+v, of which %+v were empty; want %+v, and 30 pops", sent, empty, want)
	}
	got := lists.Map([]int64{201, 200, 180, 170, 100}, func(run int64) int64 { return surplusJobs(run, sent.pops, empty.pops) })
	if want := []int64{math.MaxInt64, 0, 10, 0, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCutOffWaitsCountAsTheServerCountsThem(t *testing.T) {
	for version, want := range map[string]int64{"7.0.15": 105, "8.4.0": 98} {
		e := afterLoad(t, 0, "LPUSH q a", "BRPOP q 0")
		e.target.About.Product = product.Redis
		e.target.About.Version = version
		e.rec.Operations[1].Errors = 4
		e.unrecordedWaits = 5
		e.cutOffWaits = 3
		if sent, empty := e.sentListCalls(); sent.pops != want || empty.pops != want-96 {
			t.Errorf("%s: got %d pops, of which %d were empty; want %d, of which 96 took a job", version, sent.pops, empty.pops, want)
		}
	}
}

func TestOwnDeletionsAreNotThoseOfOthers(t *testing.T) {
	if sent, _ := afterLoad(t, 0, "LPUSH q a", "DEL k", "UNLINK k").sentListCalls(); sent.deletions != 200 {
		t.Errorf("got %+v, want 200 deletions", sent)
	}
}
