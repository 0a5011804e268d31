package keycopy

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

func (s *server) wantValues(want string, keys ...string) {
	s.t.Helper()
	var got []string
	for _, key := range keys {
		got = append(got, s.Value("GET", key).Text)
	}
	if strings.Join(got, " ") != want {
		s.t.Errorf("%q hold %q, want %q", keys, got, want)
	}
}

// TestWrittenByOthers repeats a copy after a client of the target has written to
// copied keys, which the source has changed or deleted.
func TestWrittenByOthers(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t)
	from, to := Running(source.nodes()), target.nodes()
	keys := []string{"changed", "deleted", "lock", "ours", "ours:deleted"}
	for rule, want := range map[Conflict]string{Fail: "own own v new ", Skip: "own own v new ", Replace: "new own v new "} {
		target.Text("FLUSHALL")
		source.Text("MSET", "changed", "v", "deleted", "v", "ours", "v", "ours:deleted", "v")
		source.Text("SET", "lock", "v", "EX", "3600")
		o := mirroring(t)
		mustCopy(t, from, to, o)
		target.Text("MSET", "changed", "own", "deleted", "own")
		target.Text("SET", "lock", "v", "EX", "7200")
		source.Text("MSET", "changed", "new", "ours", "new")
		source.Value("DEL", "deleted", "lock", "ours:deleted")
		if s := mustCopy(t, from, to, Options{Log: o.Log, Delete: true, DryRun: true}); s.Deleted != 1 || s.Kept != 1 || s.Keys != 1 {
			t.Errorf("dry run: %+v, want one key each to be deleted, kept and copied", s)
		}
		target.wantKeys(5)
		if o.OnConflict = rule; rule == Fail {
			refused(t, from, to, o, `already has the key "changed"`)
			o.OnConflict = Skip
		}
		if s := mustCopy(t, from, to, o); !s.Notices.Has(othersKeysKept) {
			t.Errorf("%s: the warnings are %q", rule, s.Warnings)
		}
		target.wantValues(want, keys...)
	}
}

func TestRestartedTargetWithOwnKeys(t *testing.T) {
	t.Parallel()
	source, target := start(t), restartable(t)
	source.Text("MSET", "same", "v", "deleted", "v", "missing", "v")
	o := logged(t)
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.restart()
	target.Text("MSET", "same", "own", "deleted", "own")
	source.Value("DEL", "deleted")
	o.OnConflict = Skip
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.wantValues("own own v", "same", "deleted", "missing")
}

// TestOwnValuesInOtherEncodings changes and deletes keys of every type, which the
// target encodes differently, and dumps in another order.
func TestOwnValuesInOtherEncodings(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	filled := start(t)
	filled.fill(5)
	for n, product := range peer.Servers {
		source := startOf(t, product)
		target := startOf(t, peer.Servers[(n+1)%len(peer.Servers)], "--rdbcompression", "no", "--hash-max-listpack-entries", "0", "--zset-max-listpack-entries", "0")
		mustCopy(t, Running(filled.nodes()), source.nodes(), Options{})
		large := []string{"SADD", "large"}
		for i := range 60_000 {
			large = append(large, "member:"+strconv.Itoa(i))
		}
		source.Value(large...)
		from, to := Running(source.nodes()), target.nodes()
		o := mirroring(t)
		mustCopy(t, from, to, o)
		for i, key := range source.Value("KEYS", "*").Elems {
			if i%3 == 0 && key.Text != "large" && !strings.HasPrefix(key.Text, "stream:") {
				source.Value("DEL", key.Text)
			} else {
				source.Value("EXPIRE", key.Text, "9000")
			}
		}
		mustCopy(t, from, to, o)
		compare(t, source, target)
	}
}

// TestUnprovedKeys continues a log without fingerprints, as earlier releases wrote.
func TestUnprovedKeys(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t)
	from, to := Running(source.nodes()), target.nodes()
	keys := []string{"ours", "ours:deleted", "changed", "deleted"}
	source.Text("MSET", "ours", "v", "ours:deleted", "v", "changed", "v", "deleted", "v")
	o := mirroring(t)
	mustCopy(t, from, to, o)
	text, err := os.ReadFile(o.Log)
	if err == nil {
		err = os.WriteFile(o.Log, regexp.MustCompile(`,"value":"\w+"`).ReplaceAll(text, nil), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	target.Text("MSET", "changed", "own", "deleted", "own")
	source.Text("SET", "ours", "new")
	source.Value("DEL", "ours:deleted", "deleted")
	refused(t, from, to, o, "--assume unchanged")
	target.Text("SET", "changed", "v")
	incomplete(t, from, to, o, `(1), such as "deleted"`)
	target.Text("SET", "changed", "own")
	source.Text("SET", "changed", "new")
	refused(t, from, to, o, "--assume unchanged")
	target.wantValues("new  own own", keys...)
	o.Assume = []string{AssumeUnchanged}
	mustCopy(t, from, to, o)
	target.wantValues("new  new ", keys...)
}

// TestRepeatsAreLimited writes a key again and again after the log has had its share.
func TestRepeatsAreLimited(t *testing.T) {
	j, err := scratchJournal()
	if err != nil {
		t.Fatal(err)
	}
	defer j.close(false)
	r, o := &repeats{logged: maxRepeats - 1}, newOwned()
	o.claim(&item{key: []byte("k")}, true)
	var got []int64
	for n := range int64(5) {
		if k, log := r.filter(LogKey{Name: []byte("k"), ExpireMillis: n + 1}); log {
			got = append(got, k.ExpireMillis)
		}
	}
	if err = r.flush(j, o); err == nil {
		err = j.earlier(func(k LogKey) error {
			got = append(got, k.ExpireMillis)
			return nil
		})
	}
	if want := []int64{1, 0, 4, 5}; err != nil || !slices.Equal(got, want) {
		t.Errorf("logged are the writes %v (%v), want %v", got, err, want)
	}
}

func TestUndoKeepsNewerValues(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t)
	source.Text("MSET", "a", "copied", "b", "copied")
	target.Text("MSET", "a", "old", "b", "old")
	o, to := logged(t), target.nodes()
	o.OnConflict = Replace
	o.Snapshot = t.TempDir()
	mustCopy(t, Running(source.nodes()), to, o)
	target.Text("SET", "a", "newer")
	before, _, err := Snapshot(o.Snapshot)
	if err != nil {
		t.Fatal(err)
	}
	refused(t, before, to, Options{}, `(1), such as "a"`)
	target.wantValues("newer copied", "a", "b")
	mustCopy(t, before, to, Options{OnConflict: Skip})
	target.wantValues("newer old", "a", "b")
	mustCopy(t, before, to, Options{OnConflict: Replace})
	mustCopy(t, before, to, Options{})
	target.wantValues("old old", "a", "b")
}

// TestWrittenByOthersWhileFollowing lets a client write to keys that the same run has copied or deleted.
func TestWrittenByOthersWhileFollowing(t *testing.T) {
	t.Parallel()
	keys := []string{"changed", "deleted", "recreated", "ours", "ours:deleted"}
	for name, c := range map[string]struct {
		rule         Conflict
		want, undone string // undone is "" without a snapshot
		replaced     int64
	}{
		"skip":                 {rule: Skip, want: "own own own new "},
		"skip with a snapshot": {rule: Skip, want: "own own own new ", undone: "own own own new "},
		"replace":              {rule: Replace, want: "new own new new ", undone: "own own own new ", replaced: 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := start(t, quickReplicas...), start(t, "--rdbcompression", "no")
			long := strings.Repeat("v", 100) // the two servers dump it differently
			source.Text("MSET", "changed", long, "deleted", long, "recreated", long, "ours", long, "ours:deleted", long)
			o := Options{OnConflict: c.rule}
			if c.undone != "" {
				o.Snapshot = t.TempDir()
			}
			_, end := startFollowing(t, Running(source.nodes()), target, o)
			source.Value("DEL", "recreated")
			for range 3 {
				source.Value("APPEND", "ours", "v")
				awaitLastChange(t, source, target)
			}
			target.Text("MSET", "changed", "own", "deleted", "own", "recreated", "own")
			source.Text("MSET", "changed", "new", "recreated", "new", "ours", "new")
			source.Value("DEL", "deleted", "ours:deleted")
			if s, err := end(); err != nil || s.Replaced != c.replaced || s.Deleted != 2 || !s.Notices.Has(othersKeysKept) {
				t.Fatalf("%+v, %v; want %d keys replaced, two deleted, and a warning", s, err, c.replaced)
			}
			target.wantValues(c.want, keys...)
			if c.undone != "" {
				target.undo(o.Snapshot)
				target.wantValues(c.undone, keys...)
			}
		})
	}
}
