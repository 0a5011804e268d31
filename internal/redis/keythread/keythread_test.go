package keythread

import (
	"context"
	"testing"

	"slotbench/internal/redis/redisclient"
)

// TestOf uses the threads that DEBUG OBJECT of Dragonfly 1.40.1 has reported.
func TestOf(t *testing.T) {
	for m, want := range map[Mapping][3]int{{4, ByKey}: {1, 2, 3}, {2, ByKey}: {1, 0, 1}, {3, ByTag}: {1, 1, 1}} {
		for i, key := range []string{"bloom", "bull:{mail}:0", "bull:{mail}:1"} {
			if got := m.Of([]byte(key)); got != want[i] {
				t.Errorf("%v: %s is on thread %d, want %d", m, key, got, want[i])
			}
		}
	}
}

// replying answers every command alike.
type replying struct {
	redisclient.Client
	value any
}

func (r replying) Do(context.Context, ...any) *redisclient.Reply { return redisclient.ReplyOf(r.value) }

func TestSettle(t *testing.T) {
	keys := []string{"a{sync}", "b{sync}", "c{sync}"} // the tag is on thread 2 of 4
	page := []any{keys[0], keys[1], keys[2]}
	for _, reply := range []any{"encoding:raw bucket_id:7 slot:0 shard:2 ttl:5s", []any{"1026", page}, []any{"3", page}} {
		e := Among(4, 4, ByKey, ByTag)
		e.Settle(t.Context(), replying{value: reply}, keys)
		if best, _ := e.Best(); best.Rule != ByTag {
			t.Errorf("after %v: %+v, want only the mapping by tag", reply, e)
		}
	}
}

func FuzzSettle(f *testing.F) {
	f.Add("1026", "a{sync}")
	f.Add(" shard:-1", "b{sync}")
	f.Fuzz(func(t *testing.T, text, key string) {
		for _, reply := range []any{text, []any{text, []any{key}}} {
			e := Among(1, 4, Rules...)
			if e.Settle(t.Context(), replying{value: reply}, []string{key}); !e.Valid() {
				t.Errorf("invalid evidence %+v", e)
			}
		}
	})
}
