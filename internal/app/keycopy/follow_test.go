package keycopy

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	goredis "github.com/redis/go-redis/v9"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// quickReplicas makes a server begin a full sync without a delay.
var quickReplicas = []string{"--repl-diskless-sync-delay", "0"}

// TestChangedKeys checks which names of keys are found in the commands of a
// replication stream.
func TestChangedKeys(t *testing.T) {
	s := new(changedKeys)
	for _, test := range []struct{ command, want string }{
		{"SET a 1", "a"}, {"MSET a 1 b 2", "a b"}, {"DEL a b", "a b"}, {"PING", ""}, {"MULTI", ""}, {"EXEC", ""},
		{"SUNIONSTORE to a b", "to"}, {"SMOVE a b m", "a b"}, {"PFCOUNT a", "a"}, {"publish a b", ""},
		{"module.set a b", "a b"},
		{"SELECT 1", ""}, {"SET a 1", ""}, {"MOVE a 0", "a 0"}, {"FLUSHDB", ""}, {"SWAPDB 0 1", "ALL"}, {"FLUSHALL ASYNC", "ALL"},
		{"select 0", ""}, {"GETDEL a", "a"}, {"FLUSHDB", "ALL"}, {"SWAPDB 2 1", ""},
		{"CLUSTER FLUSHSLOT 7", "[7]"}, {"CLUSTER FLUSHSLOT 7 SYNC", "[7]"}, {"SFLUSH 0 5 9 9 ASYNC", "[0-5 9]"}, {"TRIMSLOTS RANGES 2 0 200 7 7", "[0-200 7]"},
		{"CLUSTER SYNCSLOTS CONF SLOT-INFO 13:1:0", ""},
		{"HPEXPIREAT a 1 FIELDS 1 f", "a"}, {"HSETEX a PXAT 1 FIELDS 1 f v", "a"}, {"HGETDEL a FIELDS 1 f", "a"}, {"HDEL a f", "a"},
		{"MSETEX 2 a v b w PXAT 1", "a b"}, {"UNLINK a", "a"}, {"XADD a IDMP p i 1-0 f v", "a"},
	} {
		words := strings.Fields(test.command)
		args := make([][]byte, len(words))
		for i := range words {
			args[i] = []byte(words[i])
		}
		names, all := s.appendNames(nil, args)
		var got []string
		for _, name := range names {
			got = append(got, string(name))
		}
		if all {
			got = append(got, "ALL")
		}
		if s.emptied != nil {
			got = append(got, fmt.Sprint(s.emptied))
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: %q, want %q", test.command, got, test.want)
		}
	}
}

// TestLargeValuesAreCopiedRarely checks that a large value that changes
// constantly is copied only occasionally.
func TestLargeValuesAreCopiedRarely(t *testing.T) {
	c := newChanges()
	c.recordCopy([]byte("large"), heavyBytes)
	c.recordCopy([]byte("small"), heavyBytes-1)
	c.add([][]byte{[]byte("large"), []byte("small"), []byte("small")})
	if names, left := c.take(time.Now()); len(names) != 1 || names[0] != "small" || !left {
		t.Errorf("immediate take = %q, left %v; want only the small key, and true", names, left)
	}
	if names, left := c.take(time.Now().Add(time.Minute)); len(names) != 1 || names[0] != "large" || left {
		t.Errorf("take a minute later = %q, left %v; want only the large key, and false", names, left)
	}
}

// startFollowing starts a copy that follows its source, and returns once
// everything is copied. The returned function stops the copy as Ctrl-C would.
func startFollowing(t *testing.T, from Source, to *server, o Options) (p *Progress, end func() (*Summary, error)) {
	t.Helper()
	ctx, cancel := context.WithCancelCause(context.Background())
	o.Follow, o.Progress = true, new(Progress)
	if o.Log == "" {
		o.Log = filepath.Join(t.TempDir(), "log")
	}
	o.Tell = func(text string) { t.Log(text) }
	type result struct {
		s   *Summary
		err error
	}
	ended := make(chan *result, 1)
	nodes := to.nodes()
	go func() {
		s, err := Copy(ctx, from, nodes, o)
		ended <- &result{s, err}
	}()
	var r *result
	end = func() (*Summary, error) {
		if r == nil {
			cancel(errors.New("the test ends"))
			r = <-ended
		}
		return r.s, r.err
	}
	t.Cleanup(func() { _, _ = end() })
	testkit.Until(t, "everything is copied", func() bool {
		select {
		case r = <-ended:
			if o.Switch == nil {
				t.Fatalf("the copy ended early: %+v, %v", r.s, r.err)
			}
			return true
		default:
			return o.Switch == nil && o.Progress.Following.Load()
		}
	})
	return o.Progress, end
}

// awaitLastChange waits until the target has the last change of the source.
func awaitLastChange(t *testing.T, source, target *server) {
	t.Helper()
	stamp := strconv.FormatInt(time.Now().UnixNano(), 10)
	source.Text("SET", "stamp", stamp)
	testkit.Until(t, "the last change arrives", func() bool { return target.Value("GET", "stamp").Text == stamp })
}

// TestFollow changes keys of all types during and after the copy. It also
// interrupts the connection.
func TestFollow(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, product *peer.Server) {
		source, target := startOf(t, product, quickReplicas...), startOf(t, product)
		source.fill(11)
		_, end := startFollowing(t, Running(source.nodes()), target, Options{Delete: true, Without: []string{Databases}})
		for i := range 60 {
			source.Value("DEL", "stream:"+strconv.Itoa(i))
		}
		source.fill(12)
		source.Value("DEL", "many", "expires:3")
		source.Value("RENAME", "few", "renamed")
		source.Value("PEXPIREAT", "expires:4", "4000000000123")
		source.Value("MULTI")
		source.Value("SET", "in a transaction", "v")
		source.Value("SELECT", "1")
		source.Value("SET", "elsewhere", "v")
		source.Value("EXEC")
		source.Value("SELECT", "0")
		awaitLastChange(t, source, target)
		compare(t, source, target)
		if got := target.Text("PEXPIRETIME", "expires:4"); got != "4000000000123" {
			t.Errorf("expires:4 expires at %s, want 4000000000123", got)
		}
		source.Value("CLIENT", "KILL", "TYPE", "replica")
		source.Value("SADD", "few", "after the cut")
		awaitLastChange(t, source, target)
		compare(t, source, target)
		if full := source.infoField("sync_full"); full != "1" {
			t.Errorf("%s full syncs, want 1: a dropped connection must resume with a partial sync", full)
		}
		source.Text("FLUSHALL")
		source.Text("SET", "after", "v")
		awaitLastChange(t, source, target)
		testkit.Until(t, "the flushed keys are deleted", func() bool { return target.Text("DBSIZE") == "2" })
		if s, err := end(); err != nil || s.Followed == 0 {
			t.Errorf("copy returned %+v, %v; want followed changes and no error", s, err)
		}
	})
}

func (s *server) infoField(name string) string {
	for line := range strings.Lines(s.Text("INFO")) {
		if value, ok := strings.CutPrefix(strings.TrimSpace(line), name+":"); ok {
			return value
		}
	}
	return ""
}

// TestSwitch writes to the source until the copy pauses its writes for the
// switch. All acknowledged writes must be on the target.
func TestSwitch(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.fill(13)
	writer := peer.Dial(t, source.addr)
	var acknowledged atomic.Int64
	var done atomic.Bool
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for !done.Load() {
			writer.Do("SET", "counter", strconv.FormatInt(acknowledged.Load()+1, 10))
			acknowledged.Add(1)
		}
	}()
	log := filepath.Join(t.TempDir(), "log")
	_, end := startFollowing(t, Running(source.nodes()), target, Options{Log: log, Switch: &Switch{MaxLag: time.Second, Pause: time.Minute}})
	s, err := end()
	if err != nil || s.Switched == nil {
		t.Fatalf("copy returned %+v, %v; want a completed switch", s, err)
	}
	compare(t, source, target)
	if got := target.Text("GET", "counter"); got != strconv.FormatInt(acknowledged.Load(), 10) {
		t.Errorf("the target's counter is %s, want the last acknowledged value, %d", got, acknowledged.Load())
	}
	done.Store(true)
	source.Text("CLIENT", "UNPAUSE")
	<-stopped
	if _, err := Copy(context.Background(), Running(source.nodes()), target.nodes(), Options{Log: log}); err == nil || !strings.Contains(err.Error(), "to switch to the target") {
		t.Errorf("Copy after the switch: got %v, want a refusal", err)
	}
}

// TestFollowFlushedSlot empties a slot of the source. The replication stream
// then contains only one command.
func TestFollowFlushedSlot(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := startOf(t, peer.Valkey, append(quickReplicas, "--cluster-enabled", "yes")...), start(t)
	source.Text("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	testkit.Until(t, "the cluster is up", func() bool { return source.infoCluster("cluster_state") == "ok" })
	flushWhileFollowing := func(o Options) (end func() (*Summary, error)) {
		for _, key := range []string{"{a}1", "{a}2", "b"} {
			source.Text("SET", key, "v")
		}
		_, end = startFollowing(t, Running(source.nodes()), target, o)
		if reply := source.Value("CLUSTER", "FLUSHSLOT", fmt.Sprint(slot.Of([]byte("a")))); reply.Kind == resp.Error {
			t.Skip(reply.Text)
		}
		return end
	}
	o := logged(t)
	if _, err := flushWhileFollowing(o)(); err == nil || !strings.Contains(err.Error(), "was flushed") {
		t.Errorf("without Delete, the copy returned %v, want it to stop at the flush", err)
	}
	target.wantKeys(3)
	o.Delete = true
	end := flushWhileFollowing(o)
	testkit.Until(t, "the target has one key", func() bool { n, _ := target.Value("DBSIZE").Int(); return n == 1 })
	if _, err := end(); err != nil {
		t.Error(err)
	}
}

// infoCluster returns a field of CLUSTER INFO.
func (s *server) infoCluster(name string) string {
	return serverinfo.Parse(s.Text("CLUSTER", "INFO"))[name]
}

// TestFollowWithoutPSYNC follows a source whose user may not use PSYNC.
func TestFollowWithoutPSYNC(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t)
	source.Text("ACL", "SETUSER", "default", "-psync")
	_, err := Copy(context.Background(), Running(source.nodes()), target.nodes(), Options{Follow: true, Log: filepath.Join(t.TempDir(), "log")})
	if !errors.Is(err, errNoPSYNC) {
		t.Errorf("Copy returned %v, want errNoPSYNC", err)
	}
}

// TestFollowFailover promotes a replica that lacks a write. That write is
// already on the target, and must disappear there too.
func TestFollowFailover(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	first, second, target := start(t, quickReplicas...), start(t, quickReplicas...), start(t)
	first.Text("MSET", "a", "1", "b", "1")
	host, port, _ := strings.Cut(first.addr, ":")
	second.Text("REPLICAOF", host, port)
	testkit.Until(t, "the replica has everything", func() bool { return second.Value("GET", "b").Text == "1" })
	second.Text("REPLICAOF", "NO", "ONE")
	source := first.nodes()
	startFollowing(t, Running(source), target, Options{})
	first.Text("MSET", "a", "lost", "lost", "v")
	awaitLastChange(t, first, target)
	second.Text("SET", "b", "2")
	host, port, _ = strings.Cut(second.addr, ":")
	number, err := strconv.Atoi(port)
	if err != nil {
		t.Fatal(err)
	}
	source.Appoint(slot.Node{Host: host, Port: number})
	testkit.Until(t, "the target holds what the new primary has", func() bool {
		return target.Text("DBSIZE") == "2" && target.Text("GET", "a") == "1" && target.Text("GET", "b") == "2"
	})
	awaitLastChange(t, second, target)
}

// TestSwitchTakesTooLong stalls the target while writes to the source are
// paused. The source must accept writes again, and the copy must continue.
func TestSwitchTakesTooLong(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.Text("SET", "a", "1")
	ctx, cancel := context.WithCancelCause(context.Background())
	resumed := make(chan struct{})
	onSource, onTarget := peer.Dial(t, source.addr), peer.Dial(t, target.addr)
	var once sync.Once
	o := Options{Follow: true, Log: filepath.Join(t.TempDir(), "log"), Switch: &Switch{MaxLag: time.Minute, Pause: time.Second}, Tell: func(text string) {
		t.Log(text)
		switch {
		case strings.Contains(text, "holds writes"):
			onSource.Text("SET", "rest", "v")
			onTarget.Text("CLIENT", "PAUSE", "60000", "WRITE")
		case strings.Contains(text, "accepts writes again"):
			onTarget.Text("CLIENT", "UNPAUSE")
			once.Do(func() { close(resumed) })
		}
	}}
	from, to := Running(source.nodes()), target.nodes()
	ended := make(chan error, 1)
	go func() {
		_, err := Copy(ctx, from, to, o)
		ended <- err
	}()
	select {
	case <-resumed:
	case err := <-ended:
		t.Fatalf("the copy ended early: %v", err)
	}
	source.Text("SET", "a", "3") // the source does not reply while its writes are paused
	testkit.Until(t, "the copy resumes", func() bool { return target.Text("GET", "a") == "3" })
	cancel(errors.New("the test ends"))
	if err := <-ended; err == nil || !strings.Contains(err.Error(), "before clients could switch") {
		t.Errorf("an interrupted switch returned %v, want an error that says so", err)
	}
}

// TestFollowMovingSlots copies from a cluster whose slots move, while clients
// write to it.
func TestFollowMovingSlots(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cluster, target := redistest.Launch(t, 3, quickReplicas...), start(t)
	addr := cluster.Access().Addrs[0]
	n, err := redis.Connect(t.Context(), "redis://"+addr, redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() }) // runs after the copy has ended
	client := goredis.NewClusterClient(&goredis.ClusterOptions{Addrs: []string{addr}})
	defer client.Close()
	last := map[string]string{}
	write := func(value string) {
		for i := range 300 {
			key := "key:" + strconv.Itoa(i)
			if err := client.Set(t.Context(), key, value, 0).Err(); err != nil {
				t.Error(err)
			}
			last[key] = value
		}
	}
	write("before")
	startFollowing(t, Running(n), target, Options{})
	topology, err := n.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var moves []targets.Move
	for i := range 300 {
		s := slot.Of([]byte("key:" + strconv.Itoa(i)))
		if from := topology.Owner(s); from == 0 && len(moves) < 40 && !slices.ContainsFunc(moves, func(m targets.Move) bool { return m.Slot == s }) {
			moves = append(moves, targets.Move{Slot: s, From: 0, To: 1})
		}
	}
	moved := make(chan error, 1)
	go func() {
		_, err := cluster.Migrate(t.Context(), moves, targets.Migration{})
		moved <- err
	}()
	for round := 0; ; round++ {
		write("round " + strconv.Itoa(round))
		select {
		case err = <-moved:
		default:
			continue
		}
		break
	}
	if err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the target has the latest value of every key", func() bool {
		for key, value := range last {
			if target.Value("GET", key).Text != value {
				return false
			}
		}
		return target.Text("DBSIZE") == "300"
	})
}

// TestFollowTypes starts a copy with a filter for hashes only. Keys of other
// types that were copied before must stay. A hash that becomes a string must be
// deleted.
func TestFollowTypes(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.Text("MSET", "string", "1", "deleted", "1")
	source.Value("HSET", "hash", "f", "v")
	mustCopy(t, Running(source.nodes()), target.nodes(), Options{Kinds: []rdb.Kind{rdb.String}})
	source.Value("DEL", "deleted")
	startFollowing(t, Running(source.nodes()), target, Options{Kinds: []rdb.Kind{rdb.Hash}})
	source.Text("SET", "string", "2")
	source.Value("DEL", "hash")
	source.Text("SET", "hash", "a string now")
	source.Value("HSET", "last", "f", "v")
	testkit.Until(t, "the key that was a hash is deleted", func() bool {
		return target.Text("EXISTS", "last") == "1" && target.Text("EXISTS", "hash") == "0"
	})
	if got := target.Text("GET", "string"); got != "1" {
		t.Errorf("the filtered-out string is %q on the target, want its old value 1", got)
	}
}
