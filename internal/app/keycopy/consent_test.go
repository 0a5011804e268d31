package keycopy

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/glob"
	"slotbench/internal/testkit"
)

// followUntilError calls act when a copy has begun to follow its source, and returns the error that ends the copy.
func followUntilError(t *testing.T, source, target *server, o Options, act func()) error {
	t.Helper()
	told := switching(t, "everything is copied", act)
	o.Follow = true
	o.Tell = told.Tell
	o.Log = told.Log
	_, err := Copy(t.Context(), Running(source.nodes()), target.nodes(), o)
	return err
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("the error is %v, want %q", err, part)
	}
}

func TestFollowStopsAtAClientsValue(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.Text("SET", "cart", "old")
	err := followUntilError(t, source, target, Options{}, func() {
		target.Text("SET", "cart", "client")
		source.Text("SET", "cart", "straggler")
	})
	wantError(t, err, `already has the key "cart"`)
	target.wantValues("client", "cart")
}

// TestClientWritesThePreviousValue lets a client take back the last change that the copy has followed.
func TestClientWritesThePreviousValue(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.Text("SET", "stock", "1")
	_, end := startFollowing(t, Running(source.nodes()), target, Options{})
	source.Text("SET", "stock", "2")
	for range 2 { // the first stamp may be in the same round
		awaitLastChange(t, source, target)
	}
	target.Text("SET", "stock", "1")
	source.Text("SET", "stock", "3")
	_, err := end()
	wantError(t, err, `already has the key "stock"`)
	target.wantValues("1", "stock")
}

func TestFollowWithoutDumpOnTheTarget(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	target.Text("ACL", "SETUSER", "default", "-dump")
	source.Text("SET", "a", "old")
	err := followUntilError(t, source, target, Options{}, func() { source.Text("SET", "a", "new") })
	wantError(t, err, "--assume unchanged")
	target.wantValues("old", "a")

	target.Text("FLUSHALL")
	_, end := startFollowing(t, Running(source.nodes()), target, Options{Assume: []string{AssumeUnchanged}})
	source.Text("SET", "a", "newer")
	if _, err := end(); err != nil {
		t.Error(err)
	}
	target.wantValues("newer", "a")
}

// TestTargetGoesBackWhileFollowing restarts the target with a value that the copy has replaced several times, and one of a client.
func TestTargetGoesBackWhileFollowing(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := start(t, quickReplicas...), restartable(t)
	source.Text("MSET", "ours", "v", "theirs", "v")
	_, end := startFollowing(t, Running(source.nodes()), target, Options{OnConflict: Skip})
	target.Text("SET", "theirs", "client")
	target.Text("SAVE")
	for range 3 {
		source.Value("APPEND", "ours", "v")
		awaitLastChange(t, source, target)
	}
	target.restart()
	testkit.Until(t, "the last value is back", func() bool { return target.Text("GET", "ours") == "vvvv" })
	if _, err := end(); err != nil {
		t.Error(err)
	}
	target.wantValues("client", "theirs")
}

// TestFollowStopsAtAFlush changes a key just before, so that a round may find it missing.
func TestFollowStopsAtAFlush(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	for _, flush := range [][]string{{"FLUSHALL"}, {"FLUSHDB"}, {"SWAPDB", "0", "1"}} {
		target.Text("FLUSHALL")
		source.setKeys("key:", 5, "v")
		err := followUntilError(t, source, target, Options{}, func() { pipeline(source.Conn, [][]string{{"SET", "key:1", "w"}, flush}) })
		wantError(t, err, "--delete --assume deleted")
		target.wantKeys(5)
	}
}

// TestDeletionWaitsForTheStream has a watcher that hears of a flush only after a round has found a key missing.
func TestDeletionWaitsForTheStream(t *testing.T) {
	w := new(watcher)
	w.begun.Store(true)
	f := &follower{c: new(copying), changed: newChanges(), watchers: map[string]*watcher{"a:1": w}}
	f.c.source.primaries = []primary{{Origin: Origin{Node: "a:1", Offset: 50}}}
	go func() {
		f.recordFlush()
		w.offset.Store(50)
	}()
	_, err := f.withoutFlushed(t.Context(), [][]byte{[]byte("key")})
	wantError(t, err, "has emptied the source")
}

// TestFollowAfterAnEarlierCopy begins with a copied key that the source has deleted since.
func TestFollowAfterAnEarlierCopy(t *testing.T) {
	t.Parallel()
	source, target := restartable(t), start(t)
	source.Text("MSET", "before", "v", "meanwhile", "v", "stays", "v")
	o := logged(t)
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	source.Value("DEL", "before")
	o.Follow = true
	incomplete(t, Running(source.nodes()), target.nodes(), o, "--delete")

	o.OnConflict = Skip
	_, end := startFollowing(t, Running(source.nodes()), target, o)
	source.Value("DEL", "meanwhile")
	source.Text("DEBUG", "CHANGE-REPL-ID")
	source.Value("CLIENT", "KILL", "TYPE", "replica") // so that all keys are read again
	awaitLastChange(t, source, target)
	if _, err := end(); err != nil {
		t.Error(err)
	}
	target.wantValues("v  v", "before", "meanwhile", "stays")
}

func TestSourceStaysPaused(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		exclude string
		otherDB bool
		stays   bool
	}{
		"everything is copied":     {exclude: "none", stays: true},
		"a filter leaves a key":    {exclude: "b"},
		"another database is left": {exclude: "none", otherDB: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := start(t, quickReplicas...), start(t)
			source.Text("MSET", "a", "v", "b", "v")
			if c.otherDB {
				source.Value("MOVE", "b", "1")
			}
			source.Text("CONFIG", "SET", "slowlog-log-slower-than", "0", "slowlog-max-len", "10000")
			o := switching(t, "", func() {})
			o.Names = glob.Selection{Exclude: []string{c.exclude}}
			o.Without = []string{Databases}
			w := mustCopy(t, Running(source.nodes()), target.nodes(), o).Switched
			var pauses []string
			for _, entry := range source.Value("SLOWLOG", "GET", "-1").Elems {
				if words := entry.Elems[3].Elems; len(words) == 4 && strings.EqualFold(words[1].Text, "PAUSE") {
					pauses = append(pauses, words[2].Text)
				}
			}
			source.Text("CLIENT", "UNPAUSE")
			const yearMillis = "31536000000"
			if slices.Contains(pauses, yearMillis) != c.stays || slices.Contains(w.StaysPaused, source.addr) != c.stays || (w.Until.Sub(w.At) > time.Hour) != c.stays {
				t.Errorf("the source got pauses of %v ms, and the switch is %+v", pauses, w)
			}
		})
	}
}

func TestOtherDatabasesNeedConsent(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	source, target := start(t, append([]string{"--dir", folder}, quickReplicas...)...), start(t)
	source.Text("MSET", "a", "v", "job", "v")
	_, end := startFollowing(t, Running(source.nodes()), target, Options{})
	source.Value("MOVE", "job", "1")
	_, err := end()
	wantError(t, err, "--without databases")

	source.Text("SAVE")
	for _, from := range []Source{Running(source.nodes()), Files(filepath.Join(folder, "dump.rdb"))} {
		target.Text("FLUSHALL")
		refused(t, from, target.nodes(), Options{}, "--without databases")
		target.wantKeys(0)
		mustCopy(t, from, target.nodes(), Options{Without: []string{Databases}})
		target.wantKeys(1)
	}
}

// TestDeletedKeyComesBack restarts the target with a key that a copy had deleted. Deleting it again needs Delete too.
func TestDeletedKeyComesBack(t *testing.T) {
	t.Parallel()
	source, target := start(t), restartable(t)
	source.Text("MSET", "a", "v", "deleted", "v")
	o := mirroring(t)
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.Text("SAVE")
	source.Value("DEL", "deleted")
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.restart()
	incomplete(t, Running(source.nodes()), target.nodes(), Options{Log: o.Log}, "--delete")
	target.wantKeys(2)
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.wantKeys(1)
}

func TestCommandsInRefusals(t *testing.T) {
	line := CommandLine{Words: strings.Fields("loadgen copy a b --log=old --assume room --on-conflict fail")}
	want := "To go on, run `loadgen copy a b --assume room --on-conflict fail --log 'my log' --assume deleted`"
	if got := line.to("go on", "--log", "my log", "--assume", "deleted"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestDeletionOfAnEqualKey follows onto a target that has the source's keys already.
func TestDeletionOfAnEqualKey(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	for _, s := range []*server{source, target} {
		s.Text("MSET", "session", "v", "job", "v", "gone on both", "v")
	}
	_, end := startFollowing(t, Running(source.nodes()), target, Options{})
	target.Value("DEL", "gone on both")
	source.Value("DEL", "gone on both")
	awaitLastChange(t, source, target)
	source.Value("DEL", "session")
	_, err := end()
	wantError(t, err, `has deleted the key "session"`)

	_, end = startFollowing(t, Running(source.nodes()), target, Options{OnConflict: Replace})
	source.Value("DEL", "job")
	if _, err := end(); err != nil {
		t.Error(err)
	}
	target.wantValues("v ", "session", "job")
}

// TestSecondSwitch goes back to the source after a switch, and deletes a key there.
func TestSecondSwitch(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.Text("MSET", "a", "v", "job", "v")
	o := switching(t, "", func() {})
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	source.Text("CLIENT", "UNPAUSE")
	source.Value("DEL", "job")
	refused(t, Running(source.nodes()), target.nodes(), o, "--assume unswitched")

	o.Assume = []string{AssumeUnswitched}
	o.Delete = true
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	source.Text("CLIENT", "UNPAUSE")
	target.wantValues("v ", "a", "job")
}
