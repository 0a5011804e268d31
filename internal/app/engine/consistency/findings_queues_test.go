package consistency

import (
	"testing"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

func TestLostJobs(t *testing.T) {
	const (
		pushes   = "LPUSH k a b, RPUSH k c, LPUSH k d"
		withPops = pushes + ", RPOP k, BRPOP k 1, empty RPOP k"
		entries  = "XADD k * f v, XADD k MAXLEN 1 * f v, XADD k * f v"
	)
	own := map[slot.Slot]bool{slot.Of([]byte("k")): true}
	var (
		migration = Findings{}
		failover  = Findings{Risked: own}
		crash     = Findings{Risked: own, Queues: Queues{RolledBackAt: 1}}
	)
	for name, test := range map[string]struct {
		writes, final           string
		f                       Findings
		lost, unsure, unchecked int64
	}{
		"all jobs are there":              {writes: withPops, final: "2", f: migration},
		"a migration has lost one":        {writes: withPops, final: "1", f: migration, lost: 1},
		"the whole list is gone":          {writes: pushes, f: migration, lost: 4},
		"an orderly failover is exact":    {writes: withPops, final: "2", f: failover},
		"pushes alone are exact":          {writes: pushes, final: "1", f: crash, lost: 3},
		"undone pops may hide losses":     {writes: withPops, final: "2", f: crash, unchecked: 1},
		"an undone pop is a lost write":   {writes: withPops, final: "3", f: crash, lost: 1, unchecked: 1},
		"an orderly failover undoes none": {writes: withPops, final: "3", f: failover, unchecked: 1},
		"others have pushed": {
			writes: withPops, final: "3", f: Findings{Risked: own, Queues: Queues{RolledBackAt: 1, AddedByOthers: true}}, unchecked: 1,
		},
		"others may have popped":          {writes: pushes, final: "2", f: Findings{Queues: Queues{TakenByOthers: 2}}, unchecked: 1},
		"but not so many":                 {writes: pushes, final: "1", f: Findings{Queues: Queues{TakenByOthers: 2}}, lost: 3},
		"others may have renamed it":      {writes: pushes, final: "1", f: Findings{Risked: own, Queues: Queues{DeletedByOthers: true}}, unchecked: 1},
		"but no worker renames a stream":  {writes: entries, final: "1", f: Findings{Queues: Queues{DeletedByOthers: true}}, lost: 2},
		"a dead node may have evicted it": {writes: pushes, final: "1", f: Findings{Risked: own, MayEvictAny: own}, unchecked: 1},
		"a push without a reply":          {writes: pushes + ", unanswered LPUSH k e", final: "4", f: crash, unsure: 1},
		"a pop without a reply":           {writes: pushes + ", unanswered RPOP k", final: "3", f: migration},
		"a move takes one":                {writes: pushes + ", LMOVE k other RIGHT LEFT, LMOVE other k RIGHT LEFT", final: "4", f: migration},
		"a trimmed list is left out":      {writes: pushes + ", LTRIM k 0 0", final: "1", f: migration},
		"a pop with a count too":          {writes: pushes + ", RPOP k 3", final: "1", f: migration},
		"a trimmed stream is whole":       {writes: entries + ", XTRIM k MAXLEN 1", final: "3", f: migration},
		"a stream lacks entries":          {writes: entries, final: "1", f: crash, lost: 2},
	} {
		for agents := 1; agents <= 3; agents++ {
			a := gathered(t, agents, test.writes)
			f := test.f
			f.Queues.Lists = true
			f.Queues.Streams = true
			final := []byte(test.final)
			var out results.Integrity
			if f.QueueOf(a) == rdb.None || !f.AddCounters("k", a, [][]byte{final}, len(final) > 0, &out) {
				f.Add("k", a, nil, len(final) > 0, nil, &out)
			}
			if out.Lost+out.FurtherLost != test.lost || out.UnsureIncrements != test.unsure || out.Unchecked != test.unchecked {
				t.Errorf("%s, with %d agents: got %+v", name, agents, out)
			}
		}
	}
}

func TestPopsOfOthersExplainEachMissingJobOnce(t *testing.T) {
	f := Findings{Queues: Queues{Lists: true, TakenByOthers: 3}}
	var out results.Integrity
	for range 2 {
		f.AddCounters("k", gathered(t, 1, "LPUSH k a b c"), [][]byte{[]byte("1")}, true, &out)
	}
	if out.Unchecked != 1 || out.Lost+out.FurtherLost != 2 || f.QueueDoubt() == "" {
		t.Errorf("got %+v and the doubt %q; want one list in doubt, and two jobs lost from the other", out, f.QueueDoubt())
	}
}
