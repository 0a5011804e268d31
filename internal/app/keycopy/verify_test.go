package keycopy

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/testkit"
)

// TestVerify changes keys of the target between a copy and its comparison, which must report them.
func TestVerify(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := start(t), start(t)
	source.fill(5)
	keys, _ := source.Value("DBSIZE").Int()
	target.Text("SET", "kept", "theirs")
	source.Text("SET", "kept", "ours")
	o := Options{Log: t.TempDir() + "/log", Verify: true, OnConflict: Skip}
	from, to := Running(source.nodes()), target.nodes()
	if v := mustCopy(t, from, to, o).Verified; v.Same != keys || v.Changed+v.Different != 0 {
		t.Errorf("got %+v, want %d equal keys", v, keys)
	}
	o.Progress = new(Progress)
	spoiled := &losingSource{running{source.nodes()}, func() {
		testkit.Until(t, "all keys are compared", func() bool { return o.Progress.Unchanged.Load() == keys })
		target.Value("SADD", "many", "another")
		target.Value("PERSIST", "expires:1")
		target.Value("XADD", "stream:1", "*", "f", "v")
	}}
	v := incomplete(t, spoiled, to, o, "3 keys differ").Verified
	slices.Sort(v.Examples)
	if want := []string{"expires:1", "many", "stream:1"}; v.Same != keys-3 || !slices.Equal(v.Examples, want) || v.Different != 3 {
		t.Errorf("%+v, want %q to differ", v, want)
	}
}

// TestKeyThatExpiresBetweenTheReadings gives the verifier keys that the target lacks.
func TestKeyThatExpiresBetweenTheReadings(t *testing.T) {
	source := start(t)
	target := start(t)
	c := &copying{owned: newOwned(), count: new(Progress), relative: new(atomic.Bool)}
	var errs [2]error
	c.from, errs[0] = newRoute(t.Context(), source.nodes(), "source")
	c.to, errs[1] = newRoute(t.Context(), target.nodes(), "target")
	if err := errors.Join(errs[:]...); err != nil {
		t.Fatal(err)
	}
	defer c.from.close()
	defer c.to.close()
	source.Text("MSET", "expired", "v", "lost", "v", "lost for ever", "v", "overwritten", "v")
	target.Text("SET", "overwritten", "other")
	later := time.Now().Add(time.Hour).UnixMilli()
	items := []*item{
		{key: []byte("expired"), expireMillis: 1},
		{key: []byte("last field expired")},
		{key: []byte("lost"), expireMillis: later},
		{key: []byte("lost for ever")},
		{key: []byte("overwritten"), expireMillis: 1},
	}
	gone, err := (&verifier{c: c}).goneFromBoth(t.Context(), 0, items)
	if want := []bool{true, true, false, false, false}; err != nil || !slices.Equal(gone, want) {
		t.Errorf("got %v and %v, want %v", gone, err, want)
	}
}

// TestChangedKeyIsNotDifferent changes a key on the source after the copy. The
// key must count as changed, not as different.
func TestChangedKeyIsNotDifferent(t *testing.T) {
	c := &copying{owned: newOwned(), count: new(Progress), relative: new(atomic.Bool)}
	before, after := &item{key: []byte("k"), payload: []byte("payload 1")}, &item{key: []byte("k"), payload: []byte("payload 2")}
	c.owned.claim(before, true)
	w := &verifier{c: c, all: new(Verified)}
	w.judge(after, false)
	w.judge(&item{key: []byte("new")}, false)
	w.judge(before, false)
	w.judge(before, true)
	array := &item{key: []byte("array"), payload: []byte("\x1c\x01\x00\x00\x0e\x00checksum")}
	c.refused = map[string]Refusal{"array": {Kind: "array", Keys: 1}}
	w.judge(array, false) // the target does not support arrays
	if v := w.all; v.Changed != 2 || v.Different != 1 || v.Same != 1 {
		t.Errorf("got %+v, want 2 changed, 1 different, 1 same", v)
	}
}

func TestSameExpiry(t *testing.T) {
	for _, test := range []struct {
		target, source int64
		want           bool
	}{
		{0, 0, true}, {0, 5000, false}, {goneMillis, 5000, false}, {goneMillis, 0, false}, {3, 0, false},
		{5000, 5000, true}, {5005, 5000, true}, {4995, 5000, true}, {5006, 5000, false}, {4994, 5000, false},
	} {
		if got := sameExpiry(test.target, test.source, shiftMillis); got != test.want {
			t.Errorf("sameExpiry(%d, %d) = %v, want the opposite", test.target, test.source, got)
		}
	}
}
