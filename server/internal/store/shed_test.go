package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestOnShedReceivesKeys deletes keys in every possible way. The OnShed
// callback must receive each key that the store sheds, exactly once and before
// Unlock returns. It must receive no other key.
func TestOnShedReceivesKeys(t *testing.T) {
	a := NewArena(slot.DefaultCount, 1)
	var received []string
	a.OnShed(func(keys [][]byte) {
		for _, key := range keys {
			received = append(received, string(key))
		}
	})
	const s = slot.Slot(1)
	in := func(nowMillis int64, do func(Table)) {
		table := a.Lock(s, nowMillis)
		do(table)
		a.Unlock(s)
	}
	expect := func(step, want string) {
		t.Helper()
		slices.Sort(received)
		if got := strings.Join(received, " "); got != want {
			t.Errorf("%s: the OnShed callback received %q, want %q", step, got, want)
		}
		received = nil
	}
	put := func(key string, expireAtMillis int64) {
		in(0, func(t Table) {
			t.Set([]byte(key), Entry{Type: String, Value: []byte("v"), ExpireAtMillis: expireAtMillis})
		})
	}
	for _, key := range []string{"met", "swept", "left"} {
		put(key, 10)
	}
	in(10, func(t Table) { t.Peek([]byte("met")) })
	expect("an expired key that a lookup finds", "met")
	in(10, func(table Table) {
		table.Peek([]byte("left"))
		if got := table.TakeShed(); len(got) != 1 || string(got[0]) != "left" {
			t.Errorf("TakeShed() = %q, want only the key \"left\"", got)
		}
	})
	expect("a key taken with TakeShed", "")
	a.Expire(10, 1000)
	expect("a sweep", "swept")

	var all []string
	for i := range 100 { // enough keys for several buckets
		key := fmt.Sprintf("key:%02d", i)
		all = append(all, key)
		put(key, int64(i%2)*10)
	}
	changes := a.Changes()
	in(0, func(t Table) { t.Delete([]byte(all[0])); t.Shed([]byte(all[1])); t.Shed([]byte("none")) })
	expect("a key that was shed", all[1])
	if got := a.Changes() - changes; got != 2 {
		t.Errorf("%d changes are counted, want 2", got)
	}
	for more := true; more; {
		before := len(received)
		in(20, func(t Table) { more = t.ShedSome(10) })
		if n := len(received) - before; n > 10+randomCells {
			t.Errorf("one call of ShedSome(10) has shed %d keys", n)
		}
	}
	expect("all keys", strings.Join(all[2:], " "))
	put("x", 0)
	in(0, func(t Table) { t.Clear() })
	expect("a command's Clear", "")
}

// TestRetainedKeysAreHidden checks that expired keys are invisible while the
// store retains them, and that they stay until a command deletes them.
func TestRetainedKeysAreHidden(t *testing.T) {
	a := NewArena(slot.DefaultCount, 1)
	a.Retain(true)
	const s = slot.Slot(1)
	key := []byte("k")
	table := a.Lock(s, 0)
	table.Set(key, Entry{Type: String, Value: []byte("old"), ExpireAtMillis: 10})
	a.Unlock(s)
	a.Expire(10, 1000)

	table = a.Lock(s, 10)
	if _, found := table.Get(key); found || table.Len() != 1 {
		t.Errorf("found = %v, Len() = %d; want false and 1", found, table.Len())
	}
	if _, ok := table.Random(1); ok {
		t.Error("Random returns a hidden key")
	}
	table.KeepDue(true)
	if e, found := table.Get(key); !found || string(e.Value) != "old" {
		t.Errorf("with KeepDue, Get = %q, %v; want the old value and true", e.Value, found)
	}
	a.Unlock(s)

	table = a.Lock(s, 10)
	table.Set(key, Entry{Type: String, Value: []byte("new")})
	if e, _ := table.Get(key); string(e.Value) != "new" || e.ExpireAtMillis != 0 || table.Len() != 1 {
		t.Errorf("after Set: %q, expires at %d, %d keys; want the new value, no expiry and 1 key", e.Value, e.ExpireAtMillis, table.Len())
	}
	a.Unlock(s)
}
