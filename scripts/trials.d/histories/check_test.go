package histories

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// correctHistory returns a history that a correct server could produce, and the
// final value of the key. Each operation takes effect at a moment between its
// call and its return. On average, one answer in lostEvery is missing; if
// lostEvery is 0, none is.
func correctHistory(random *rand.Rand, operations int, counter bool, lostEvery int) (history []operation, value int64) {
	const clients = 4
	apart := func() time.Duration { // short enough that the operations of a client never overlap
		return time.Duration(random.Int64N(int64(2 * time.Millisecond)))
	}
	for i := range operations {
		effect := time.Duration(i+2) * time.Millisecond
		o := operation{client: i % clients, answered: true, call: effect - apart(), ret: effect + apart()}
		switch {
		case random.IntN(2) == 0:
			o.answer = value
		case counter:
			value++
			o.kind, o.answer = incr, value
		default:
			o.kind, o.value, o.answer = set, int64(i+1), value
			value = o.value
		}
		if lostEvery > 0 && random.IntN(lostEvery) == 0 {
			o.answered, o.ret = false, never
		}
		history = append(history, o)
	}
	return history, value
}

func TestFaultlessHistories(t *testing.T) {
	for seed := range uint64(200) {
		h, _ := correctHistory(rand.New(rand.NewPCG(seed, 1)), 100, seed%2 == 0, 40)
		if v := judge(state{known: true}, h); v.result != porcupine.Ok {
			t.Fatalf("seed %d: got %s for a correct history, want Ok\n%s", seed, v.result, transcript(v.broken))
		}
	}
}

// TestJudgeAgreesWithPorcupine compares judge, which checks a history piece by
// piece, with Porcupine's check of the whole history. If a history is not
// linearizable, the part that judge returns must not be linearizable either.
func TestJudgeAgreesWithPorcupine(t *testing.T) {
	found := map[porcupine.CheckResult]int{}
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 2))
		h, _ := correctHistory(random, 12, seed%2 == 0, 20)
		h[random.IntN(len(h))].answer = int64(random.IntN(len(h)))
		want, _ := historiesCheck(state{known: true}, slices.DeleteFunc(slices.Clone(h), func(o operation) bool { return o.kind == get && !o.answered }))
		v := judge(state{known: true}, h)
		found[want]++
		if v.result != want {
			t.Fatalf("seed %d: judge returned %s, but Porcupine returned %s for the whole history:\n%s", seed, v.result, want, transcript(h))
		}
		if again, _ := historiesCheck(v.start, v.broken); want == porcupine.Illegal && (again != want || len(v.broken) > len(h)) {
			t.Fatalf("seed %d: judge returned\n%swhich is not a valid counterexample for\n%s", seed, transcript(v.broken), transcript(h))
		}
	}
	if found[porcupine.Ok] < 200 || found[porcupine.Illegal] < 200 {
		t.Errorf("got result counts %v, want at least 200 each of Ok and Illegal", found)
	}
}

// afterAll returns o, marked as answered and placed after every operation in
// history. The offsets call and ret are in milliseconds.
func afterAll(history []operation, call, ret int, o operation) operation {
	end := history[len(history)-1].ret + time.Second
	o.answered, o.call, o.ret = true, end+time.Duration(call)*time.Millisecond, end+time.Duration(ret)*time.Millisecond
	return o
}

// TestStaleReadIsShown checks a history with a wrong read: the returned value
// was replaced before the read began. judge must return only this read and the
// write that replaced the value.
func TestStaleReadIsShown(t *testing.T) {
	h, value := correctHistory(rand.New(rand.NewPCG(3, 3)), 5000, false, 0)
	const fresh = 9001
	h = append(h,
		afterAll(h, 1, 3, operation{client: 1, kind: set, value: fresh, answer: value, node: "new"}),
		afterAll(h, 2, 6, operation{client: 2, answer: value, node: "old"}), // correct, because the read overlaps the write
		afterAll(h, 4, 6, operation{client: 3, answer: value, node: "old"}),
		afterAll(h, 5, 7, operation{client: 4, answer: fresh, node: "new"}),
	)
	v := judge(state{known: true}, h)
	if v.result != porcupine.Illegal || len(v.broken) != 2 || v.broken[0].value != fresh || v.broken[1].client != 3 {
		t.Errorf("got %s, want Illegal with only the write and the stale read:\n%s", v.result, transcript(v.broken))
	}
}

// TestLostIncrementIsShown checks a history in which two increments return the
// same number, so that one of them was lost.
func TestLostIncrementIsShown(t *testing.T) {
	h, value := correctHistory(rand.New(rand.NewPCG(4, 4)), 5000, true, 0)
	h = append(h,
		afterAll(h, 1, 4, operation{client: 1, kind: incr, answer: value + 1}),
		afterAll(h, 2, 4, operation{client: 2, answer: value}),
		afterAll(h, 3, 6, operation{client: 3, kind: incr, answer: value + 1}),
		afterAll(h, 7, 8, operation{client: 4, answer: value + 1}),
	)
	v := judge(state{known: true}, h)
	if v.result != porcupine.Illegal || len(v.broken) != 2 || v.broken[0].client != 1 || v.broken[1].client != 3 {
		t.Errorf("got %s, want Illegal with only the two increments:\n%s", v.result, transcript(v.broken))
	}
}
