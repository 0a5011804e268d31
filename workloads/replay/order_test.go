package replay

import (
	"cmp"
	"encoding/json"
	"slices"
	"testing"
	"time"
)

// TestOrder checks that two machines with different numbers of threads, and without the RDB
// file, together make the requests of one.
func TestOrder(t *testing.T) {
	log := logOf("0 a MULTI; 1 a LPUSH q job; 2 a EXEC; 30000 b BRPOP q 1; 60000 a GET k; 90000 b INCR n; 1100000 a GET k")
	once := surveyed(t, Options{Recording: true}, dumpOf(0, 1, "k", "n"), log).Options()
	loop, err := NewLoop(t.Context(), once, true)
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := map[string]string{once.Files[1]: write(t, "copy", log)}
	for _, o := range []Options{once, loop.AtRate(5*loop.PerSec(), 0, time.Second, Room{Bytes: 1e9}).Options()} {
		order, err := New(o).Order(t.Context(), true)
		text, _ := json.Marshal(order)
		var received Order
		if err := cmp.Or(err, json.Unmarshal(text, &received)); err != nil {
			t.Fatal(err)
		}
		var got []sent
		for machine, threads := range []int{1, 3} {
			remote := Remote{Locate: func(name string) string { return elsewhere[name] }}
			part, err := remote.Trace(t.Context(), received)
			if err != nil {
				t.Fatal(err)
			}
			part.Share(machine, 2)
			got = append(got, play(t, part, 2*threads, true)...)
		}
		slices.SortFunc(got, func(a, b sent) int { return cmp.Compare(a.seq, b.seq) })
		same := func(a, b sent) bool { return a.frame == b.frame && a.due == b.due }
		if want := play(t, New(o), 1, true); len(want) == 0 || !slices.EqualFunc(got, want, same) {
			t.Errorf("with %d copies, the machines send\n%+v, want\n%+v", order.Copies, got, want)
		}
	}
}
