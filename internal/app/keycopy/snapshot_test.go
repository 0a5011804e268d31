package keycopy

import (
	"strings"
	"testing"

	"slotbench/internal/redis/glob"
)

func (s *server) undo(folder string) {
	t := s.t.(*testing.T)
	t.Helper()
	before, _, err := Snapshot(folder)
	if err != nil {
		t.Fatal(err)
	}
	mustCopy(t, before, s.nodes(), Options{})
}

// TestSnapshotOfASwitch changes the source after the first pass. A tenant was moved before, with another filter.
func TestSnapshotOfASwitch(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.Text("MSET", "tenant", "old", "changed", "old", "deleted", "old")
	target.Text("SET", "theirs", "old")
	o := switching(t, "everything is copied", func() {
		source.Text("MSET", "tenant", "new", "changed", "new", "theirs", "new", "added", "newer")
		source.Value("DEL", "tenant", "deleted")
	})
	from, to := Running(source.nodes()), target.nodes()
	mustCopy(t, from, to, Options{Names: glob.Selection{Match: []string{"tenant"}}})
	source.Value("DEL", "tenant")
	mustCopy(t, from, to, Options{Log: o.Log})
	source.Text("SET", "added", "new")
	o.OnConflict = Replace
	o.Snapshot = t.TempDir()
	if s := mustCopy(t, from, to, o); s.Deleted != 1 || s.Replaced != 1 || s.Followed != 4 {
		t.Errorf("%+v, want one key deleted and one replaced, in four changes", s)
	}
	keys := []string{"tenant", "changed", "deleted", "theirs", "added"}
	target.wantValues("old new  new newer", keys...)
	target.undo(o.Snapshot)
	target.wantValues("old old old old newer", keys...)
}

// TestRefusedValueDeletesNothing lets values grow beyond what the target takes.
func TestRefusedValueDeletesNothing(t *testing.T) {
	t.Parallel()
	source, target := start(t, "--rdbcompression", "no"), start(t, "--proto-max-bulk-len", "1mb")
	from, to := Running(source.nodes()), target.nodes()
	source.Text("SET", "ours", "old")
	target.Text("SET", "theirs", "old")
	o := logged(t)
	mustCopy(t, from, to, o)
	large := strings.Repeat("x", 1<<20+1)
	source.Text("MSET", "ours", large, "theirs", large)
	o.OnConflict = Replace
	for range 2 { // the log must not take the refused value for written
		s := incomplete(t, from, to, o, "cannot hold 2 keys")
		if s.Keys+s.Replaced+s.Updated+s.Deleted != 0 || s.Refused[0].Outdated != 1 {
			t.Errorf("%+v, want no change, and one outdated key", s)
		}
		target.wantValues("old old", "ours", "theirs")
	}
	source.Text("MSET", "ours", "new", "theirs", "new")
	o.OnConflict = Skip
	mustCopy(t, from, to, o)
	target.wantValues("new old", "ours", "theirs")
}
