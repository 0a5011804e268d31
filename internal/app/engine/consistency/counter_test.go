package consistency

import (
	"bytes"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// recorded returns the ledger of one of some agents, to which writes are dealt out. A write may
// begin with a word for its outcome.
func recorded(writes []string, agent, agents int) *Ledger {
	own := ledgerOfAllSlots(1)
	own.CountsIncrements = true
	for i, write := range writes {
		write, unanswered := strings.CutPrefix(write, "unanswered ")
		write, retried := strings.CutPrefix(write, "retried ")
		write, empty := strings.CutPrefix(write, "empty ")
		r := writeAt(i, write)
		if empty {
			r.Status = request.Miss
		}
		if unanswered {
			r.Status = request.TimedOut
		}
		if retried {
			r.Taken = r.Written
			r.Sent = 3
			r.Moved = 1
		}
		if i%agents == agent {
			own.Record(0, r)
		}
	}
	return own
}

// gathered deals writes out to some agents, as recorded does, and returns the merged account of the key k.
func gathered(t *testing.T, agents int, writes string) *Account {
	all := ledgerOfAllSlots(agents)
	for agent := range agents {
		state, err := recorded(splitWrites(writes), agent, agents).State()
		if err != nil {
			t.Fatal(err)
		}
		if err := all.Add(agent, state); err != nil {
			t.Fatal(err)
		}
	}
	accounts, _ := accountsOf(all)
	return accounts["k"]
}

func TestLostIncrements(t *testing.T) {
	const thrice = "INCR k, INCR k, INCR k"
	for _, test := range []struct {
		writes, final           string
		evicts, emptied         bool
		lost, unsure, unchecked int64
	}{
		{writes: thrice, final: "3"},
		{writes: thrice, final: "1", lost: 2},
		{writes: thrice, lost: 3},
		{writes: thrice, final: "1", emptied: true, lost: 2},
		{writes: thrice, final: "1", evicts: true, unchecked: 1},
		{writes: thrice, final: "4", unchecked: 1},
		{writes: thrice + ", unanswered INCR k", final: "4"},
		{writes: thrice + ", unanswered INCR k", final: "3", unsure: 1},
		{writes: thrice + ", unanswered INCR k, unanswered INCR k", final: "3", unsure: 2},
		{writes: thrice + ", retried INCR k", final: "2", lost: 2, unsure: 1},
		{writes: "retried INCR k", final: "1"},
		{writes: "SET k 70, " + thrice, final: "71", lost: 2},
		{writes: "SET k 1, " + thrice, final: "1", emptied: true, lost: 1, unchecked: 1},
		{writes: thrice + ", SET k 0", final: "0", unchecked: 1},
		{writes: "SET k 0, SET k 0, " + thrice, final: "1", unchecked: 1},
		{writes: "DECR k, " + thrice, final: "2", unchecked: 1},
		{writes: thrice + ", EXPIRE k 900", final: "1", unchecked: 1},
		{writes: "INCRBY k 2, " + thrice, final: "4", unchecked: 1},
		{writes: "HSET k name x a 100, HINCRBY k a 5, HINCRBY k a 5; HINCRBY k b 2, HINCRBY k b 2", final: "100,2", lost: 3},
	} {
		for agents := 1; agents <= 3; agents++ {
			a := gathered(t, agents, test.writes)
			s := slot.Of([]byte("k"))
			f := Findings{Risked: map[slot.Slot]bool{s: true}, Evicts: map[slot.Slot]bool{s: test.evicts, s + 1: true}, MayBeEmptied: test.emptied}
			final := bytes.Split([]byte(test.final), []byte(","))
			var out results.Integrity
			if _, counted := f.CountersOf("k", a); !counted || !f.AddCounters("k", a, final, test.final != "", &out) {
				f.Add("k", a, final[0], test.final != "", nil, &out)
			}
			if out.Lost != min(1, test.lost) || out.Lost+out.FurtherLost != test.lost || out.UnsureIncrements != test.unsure || out.Unchecked != test.unchecked {
				t.Errorf("%+v with %d agents: got %+v", test, agents, out)
			}
		}
	}
}

func TestCountersDisplaceNoKey(t *testing.T) {
	const keys = 50
	l := ledgerOfAllSlots(1)
	l.CountsIncrements = true
	l.shards[0].limitBytes = keys * (entryBytes + 2)
	for i := range keys {
		l.Record(0, ended(request.OK, 1, 2, "INCR", strconv.Itoa(i)))
	}
	accounts, dropped := accountsOf(l)
	if dropped > 0 || accounts["0"].Counters == nil || accounts["49"].Counters != nil {
		t.Errorf("%d writes dropped, first key %+v, last key %+v; want all keys, and only the first counters", dropped, accounts["0"], accounts["49"])
	}
}

func TestRecordingAKnownKeyAllocatesNothing(t *testing.T) {
	for _, commands := range []string{"SET k v ex 60", "INCR k", "MULTI; HINCRBY k logins 1; HINCRBY k views 1; EXEC"} {
		l := ledgerOfAllSlots(1)
		l.CountsIncrements = true
		r := writeAt(1, commands)
		if n := testing.AllocsPerRun(100, func() { l.Record(0, r) }); n > 0 {
			t.Errorf("%s: %v allocations", commands, n)
		}
	}
}
