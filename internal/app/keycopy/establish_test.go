package keycopy

import (
	"context"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// restartable starts a server that restart can restart.
func restartable(t *testing.T) *server {
	t.Helper()
	return start(t, append([]string{"--enable-debug-command", "yes", "--dir", t.TempDir()}, quickReplicas...)...)
}

// restart restarts a server with what it has saved.
func (s *server) restart() {
	s.t.Helper()
	before := s.infoField("run_id")
	s.Send([]string{"DEBUG", "CRASH-AND-RECOVER"})
	testkit.Until(s.t.(*testing.T), "the server is back", func() bool {
		c, err := resp.Dial(s.addr)
		if err != nil {
			return false
		}
		defer c.Close()
		info := c.Send([]string{"INFO"})
		return c.Err == nil && strings.Contains(info[0].Text, "\nloading:0") && !strings.Contains(info[0].Text, before)
	})
	s.Conn = peer.Dial(s.t, s.addr)
}

// replicate makes a server the replica of another, and waits until it is in step.
func (s *server) replicate(of *server) {
	s.t.Helper()
	host, port, _ := strings.Cut(of.addr, ":")
	s.Text("REPLICAOF", host, port)
	testkit.Until(s.t.(*testing.T), "the replica is online", func() bool {
		return s.infoField("master_link_status") == "up" && strings.Contains(of.infoField("slave0"), "online")
	})
}

func (s *server) wantKeys(want int) {
	s.t.Helper()
	if got := s.Text("DBSIZE"); got != strconv.Itoa(want) {
		s.t.Errorf("%s has %s keys, want %d", s.addr, got, want)
	}
}

func logged(t *testing.T) Options { return Options{Log: filepath.Join(t.TempDir(), "log")} }

// mirroring returns the options of a copy that may delete what earlier ones have written.
func mirroring(t *testing.T) Options {
	o := logged(t)
	o.Delete = true
	return o
}

// switching returns the options of a switch, which calls act at the first message
// that contains a text.
func switching(t *testing.T, text string, act func()) Options {
	o := logged(t)
	o.Follow = true
	o.Switch = &Switch{MaxLag: time.Minute, Pause: time.Minute}
	var once sync.Once
	o.Tell = func(told string) {
		t.Log(told)
		if strings.Contains(told, text) {
			once.Do(act)
		}
	}
	return o
}

// spoiledSource is a source that calls spoil when the target has the given number
// of keys, at the end of the first read.
func spoiledSource(t *testing.T, source, target *server, keys int, spoil func()) Source {
	return &losingSource{running{source.nodes()}, func() {
		testkit.Until(t, "the last batch is written", func() bool { return target.Text("DBSIZE") == strconv.Itoa(keys) })
		spoil()
	}}
}

func TestExpiryForbidden(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t)
	source.Text("SET", "session", "v", "EX", "3600")
	source.Text("SET", "forever", "v")
	for _, side := range []*server{source, target} {
		side.Text("ACL", "SETUSER", "default", "-pexpiretime")
	}
	o := logged(t)
	o.Verify = true
	s := mustCopy(t, Running(source.nodes()), target.nodes(), o)
	if got := target.Text("TTL", "session"); got == "-1" || target.Text("TTL", "forever") != "-1" || s.Verified.Same+s.Verified.Changed != 2 {
		t.Errorf("with PTTL: the session lives for %s s, verified %+v", got, s.Verified)
	}
	target.Value("EXPIRE", "forever", "3600")
	refused(t, Running(source.nodes()), target.nodes(), o, `"forever" with another value or expiry`)
	target.Text("ACL", "SETUSER", "default", "-pttl")
	refused(t, Running(source.nodes()), target.nodes(), o, "the target does not say when")
	source.Text("ACL", "SETUSER", "default", "-pttl")
	refused(t, Running(source.nodes()), target.nodes(), o, "the source does not say when")
}

func TestTypeForbidden(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t)
	source.Text("SET", "a", "v")
	source.Text("ACL", "SETUSER", "default", "-type")
	refused(t, Running(source.nodes()), target.nodes(), Options{Kinds: []rdb.Kind{rdb.String}}, "TYPE: NOPERM")
}

// TestTargetDropsKeys removes copied keys from a target that stays up, and that has
// keys of its own.
func TestTargetDropsKeys(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t)
	source.setKeys("key:", 100, "v")
	for _, test := range []struct {
		commands  [][]string
		rewritten int64
	}{
		{[][]string{{"FLUSHALL"}}, 100},
		{[][]string{{"DEL", "key:7"}, {"MSET", "x", "v", "y", "v"}}, 1},
		{[][]string{{"DEL", "key:7"}, {"SET", "x", "v"}}, 1},
		{[][]string{{"RENAME", "key:7", "x"}}, 1},
		{[][]string{{"DEL", "theirs:7"}}, 0},
	} {
		target.Text("FLUSHALL")
		target.setKeys("theirs:", 200, "v")
		from := spoiledSource(t, source, target, 300, func() { pipeline(target.Conn, test.commands) })
		s := mustCopy(t, from, target.nodes(), Options{})
		if has := len(target.Value("KEYS", "key:*").Elems); has != 100 || s.Rewritten != test.rewritten {
			t.Errorf("%v: the target has %d of 100 keys; %d were written again, want %d", test.commands, has, s.Rewritten, test.rewritten)
		}
	}
}

// TestTargetFromOlderSnapshot restarts the target between two copies. It then has
// an old value, and three keys that the copy had deleted, one with a client's value.
func TestTargetFromOlderSnapshot(t *testing.T) {
	t.Parallel()
	source, target := start(t), restartable(t)
	source.Text("MSET", "same", "v", "changed", "old", "deleted", "v", "reused", "v", "recreated", "old")
	o := mirroring(t)
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.Text("SAVE")
	source.Text("SET", "changed", "new")
	source.Value("DEL", "deleted", "reused", "recreated")
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.restart()
	target.Text("SET", "reused", "theirs")
	source.Text("SET", "recreated", "new")
	if s := mustCopy(t, Running(source.nodes()), target.nodes(), Options{Log: o.Log, Delete: true, DryRun: true}); s.Keys != 2 || s.Updated != 1 || s.Deleted != 2 {
		t.Errorf("dry run: %+v, want the counts of the copy", s)
	}
	s := incomplete(t, Running(source.nodes()), target.nodes(), o, `had deleted (1), such as "reused"`)
	if got := target.Text("GET", "changed"); got != "new" || s.Keys != 2 || s.Unchanged != 1 || s.Deleted != 2 {
		t.Errorf("the target has the %s value after %+v", got, s)
	}
	incomplete(t, Running(source.nodes()), target.nodes(), o, "reused")
	o.OnConflict = Skip
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.wantKeys(4)
}

// TestSourceFromOlderSnapshot restarts the source without one of its keys. However
// often the copy is repeated, the key must stay until the user gives it up.
func TestSourceFromOlderSnapshot(t *testing.T) {
	t.Parallel()
	source, target := restartable(t), start(t)
	source.setKeys("saved:", 100, "v")
	source.Text("SAVE")
	source.Text("SET", "unsaved", "v")
	o := mirroring(t)
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	source.restart()
	for range 2 {
		incomplete(t, Running(source.nodes()), target.nodes(), o, `such as "unsaved"`)
		target.wantKeys(101)
	}
	mustCopy(t, Running(source.nodes()), target.nodes(), Options{Log: o.Log, Delete: true, Assume: []string{AssumeDeleted}})
	source.Value("DEL", "saved:1")
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.wantKeys(99)
}

// TestSourceRestartsWhileFollowed loses a key whose change is still to be copied.
func TestSourceRestartsWhileFollowed(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := restartable(t), start(t)
	source.setKeys("saved:", 10, "v")
	source.Text("SAVE")
	source.Text("SET", "unsaved", "1")
	o := switching(t, "everything is copied", func() {
		source.Text("SET", "unsaved", "2")
		want := "offset=" + source.infoField("master_repl_offset") + ","
		testkit.Until(t, "the copy has heard of the change", func() bool {
			return strings.Contains(source.infoField("slave0"), want) || source.infoField("master_repl_offset") != want[7:len(want)-1]
		})
		source.restart()
	})
	incomplete(t, Running(source.nodes()), target.nodes(), o, `such as "unsaved"`)
	target.wantKeys(11)
}

// TestUnacknowledgedWrites breaks the connections while the target holds back the
// new values.
func TestUnacknowledgedWrites(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.setKeys("key:", 100, "old")
	o := switching(t, "", func() {})
	mustCopy(t, Running(source.nodes()), target.nodes(), Options{Log: o.Log})
	source.setKeys("key:", 100, "new")
	target.Text("CLIENT", "PAUSE", "60000", "WRITE")
	from, to := Running(source.nodes()), target.nodes()
	ended := make(chan error, 1)
	go func() {
		_, err := Copy(t.Context(), from, to, o)
		ended <- err
	}()
	testkit.Until(t, "a write waits", func() bool { return target.infoField("blocked_clients") != "0" })
	target.Value("CLIENT", "KILL", "TYPE", "normal")
	target.Text("CLIENT", "UNPAUSE")
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	if got := target.Text("GET", "key:7"); got != "new" {
		t.Errorf("clients may switch to a target with the %s value", got)
	}
}

// TestFlushBeforePause empties the target after all checks before the pause.
func TestFlushBeforePause(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.setKeys("key:", 100, "v")
	s := mustCopy(t, Running(source.nodes()), target.nodes(), switching(t, "holds writes", func() { target.Text("FLUSHALL") }))
	if target.wantKeys(100); s.Switched == nil || s.Switched.Tries != 2 {
		t.Errorf("switched: %+v, want a second try", s.Switched)
	}
}

// TestDatabaseBeforePause writes to a second database after all checks before the
// pause. The source must accept writes afterwards.
func TestDatabaseBeforePause(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.Text("SET", "a", "v")
	source.Text("SELECT", "1")
	o := switching(t, "holds writes", func() { source.Text("SET", "session", "v") })
	refused(t, Running(source.nodes()), target.nodes(), o, "database 1 has 1 key")
	source.Text("SET", "session", "w")
}

// TestSourceLosesItsRole changes the roles in the source after all checks before
// the pause.
func TestSourceLosesItsRole(t *testing.T) {
	for want, demote := range map[string]bool{"has become a replica": true, "now accepts writes itself": false} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			source, heir, target := start(t, quickReplicas...), start(t, quickReplicas...), start(t)
			source.Text("SET", "a", "v")
			heir.replicate(source)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			o := switching(t, "holds writes", func() {
				heir.Text("REPLICAOF", "NO", "ONE")
				testkit.Until(t, "the source misses its replica", func() bool { return source.infoField("connected_slaves") == "1" })
				if demote {
					source.replicate(heir)
				}
			})
			tell := o.Tell
			o.Tell = func(text string) {
				if tell(text); strings.Contains(text, "accepts writes again") {
					cancel()
				}
			}
			if s, err := Copy(ctx, Running(source.nodes()), target.nodes(), o); err == nil || s.Switched != nil {
				t.Errorf("Copy = %+v, %v; want no switch", s, err)
			}
		})
	}
}

// TestReplicaOfTarget stops the target's replica from applying writes. The copy
// must wait for it.
func TestReplicaOfTarget(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target, replica := start(t), start(t, quickReplicas...), start(t)
	source.setKeys("key:", 100, "v")
	replica.replicate(target)
	replica.Text("CLIENT", "PAUSE", "60000", "WRITE")
	waited := false
	mustCopy(t, Running(source.nodes()), target.nodes(), Options{Tell: func(text string) {
		if waited = strings.Contains(text, "replica "+replica.addr); waited {
			replica.Text("CLIENT", "UNPAUSE")
		}
	}})
	if replica.wantKeys(100); !waited {
		t.Error("the copy did not say that it waits for the replica")
	}
}

// TestRoomAfterLargeCommand asks a source for the size of its keys while it still
// subtracts the buffer of a large command, and without RANDOMKEY.
func TestRoomAfterLargeCommand(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t, "--maxmemory", "8mb")
	from, to := Running(source.nodes()), target.nodes()
	source.Text("ACL", "SETUSER", "default", "-randomkey")
	source.setKeys("key:", 1000, strings.Repeat("x", 10_000))
	refused(t, from, to, Options{}, "has room for")
}
