package moves

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial/ledger"
)

// TestHeldWrites checks which missing writes count as lost confirmed writes
// (lostHeld). Writes from before the slot began to move to the killed primary do
// not count.
func TestHeldWrites(t *testing.T) {
	arrived := time.Unix(100, 0)
	k := heldKey{Counter: &ledger.Counter{}, held: 5, heldAt: arrived.Add(-1)}
	for _, err := range []error{7: resp.ErrUnanswered, 8: resp.ErrUnanswered} { // after seven acknowledged writes
		_ = k.Write(func(string) error { return err })
	}
	again := k
	again.heldAt = arrived.Add(1)
	for _, c := range []struct {
		key      heldKey
		found    int
		arriving bool
		want     int
	}{
		{k, 9, false, lostNothing}, {k, 7, false, lostNothing}, {k, 6, false, lostOther}, {k, 5, false, lostOther},
		{k, 4, false, lostHeld}, {k, 0, false, lostHeld}, {k, 10, false, lostHeld},
		{k, 0, true, lostOther}, {again, 4, true, lostHeld}, {again, 5, true, lostOther},
	} {
		if got := c.key.lostWrite(strconv.Itoa(c.found), arrived, c.arriving); got != c.want {
			t.Errorf("key %+v, version read %d, slot arriving %v: lostWrite = %d, want %d", c.key, c.found, c.arriving, got, c.want)
		}
	}
}

func TestPairRows(t *testing.T) {
	for pairs, want := range map[string]string{
		"mixed":                   "ours-redis8 ours-valkey redis8-ours valkey-ours",
		"all":                     "ours-ours ours-redis8 ours-valkey redis8-ours redis8-redis8 valkey-ours valkey-valkey",
		"valkey-ours,ours-redis8": "ours-redis8 valkey-ours",
		"redis8-valkey":           "", "ours": "", "ours-ours,x": "",
	} {
		rows, err := pairRows(pairs)
		var got []string
		for i, r := range rows {
			if i%2 == 0 { // each pair has two rows, one per strategy
				got = append(got, r.primary+"-"+r.replica)
			}
		}
		if strings.Join(got, " ") != want || (err != nil) != (want == "") {
			t.Errorf("pairRows(%q) = %v, %v; want %q", pairs, got, err, want)
		}
	}
}
