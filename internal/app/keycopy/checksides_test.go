package keycopy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// refused fails the test unless a copy ends with an error that contains the
// wanted text.
func refused(t *testing.T, from Source, to *nodes.Nodes, o Options, want string) {
	t.Helper()
	if s, err := Copy(t.Context(), from, to, o); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Copy = %+v, %v; want an error with %q", s, err, want)
	}
}

// incomplete fails the test unless a copy runs to its end, and finds that it is
// not done for the wanted reason.
func incomplete(t *testing.T, from Source, to *nodes.Nodes, o Options, want string) *Summary {
	t.Helper()
	s, err := Copy(t.Context(), from, to, o)
	if _, is := errors.AsType[Incomplete](err); !is || !strings.Contains(err.Error(), want) || s.Switched != nil {
		t.Fatalf("Copy = %+v, %v; want Incomplete with %q", s, err, want)
	}
	return s
}

// TestCopyAndFailedSaves checks that keys can be rescued from a server that cannot save,
// that a copy does not wait for its changes, and that no keys go to such a server.
func TestCopyAndFailedSaves(t *testing.T) {
	sick := start(t)
	well := start(t)
	sick.Text("SET", "a", "1")
	sick.FailSave()
	mustCopy(t, Running(sick.nodes()), well.nodes(), Options{Verify: true})
	following := Options{Log: logged(t).Log, Follow: true}
	if _, err := Copy(t.Context(), Running(sick.nodes()), start(t).nodes(), following); !errors.Is(err, nodes.ErrCannotSave) {
		t.Errorf("following: got %v, want a refusal", err)
	}
	well.Text("SET", "b", "1")
	if _, err := Copy(t.Context(), Running(well.nodes()), sick.nodes(), Options{}); !errors.Is(err, nodes.ErrCannotSave) {
		t.Errorf("got %v, want a refusal", err)
	}
}

// TestSameServer uses one server as source and target, under two names.
func TestSameServer(t *testing.T) {
	server := start(t)
	server.Text("SET", "a", "1")
	_, port, _ := strings.Cut(server.addr, ":")
	other, err := redis.Connect(t.Context(), "redis://localhost:"+port, redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	refused(t, Running(server.nodes()), other, Options{OnConflict: Replace}, "source and target are the same")
}

// TestDeadShard copies from a cluster that keeps running with a third of its
// slots unserved. An earlier copy wrote keys of those slots to the target,
// where they must stay.
func TestDeadShard(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cluster, target := redistest.Launch(t, 3, "--cluster-require-full-coverage", "no"), start(t)
	fill := func(value string) {
		t.Helper()
		topology, err := cluster.Topology(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for i := range 300 {
			key := "key:" + strconv.Itoa(i)
			if owner := topology.Owner(slot.Of([]byte(key))); owner != slot.NoOwner {
				if _, err := cluster.Command(t.Context(), owner, "SET", key, value); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	fill("before")
	n, err := redis.Connect(t.Context(), "redis://"+cluster.Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	o := Options{Log: filepath.Join(t.TempDir(), "log"), Verify: true}
	if s := mustCopy(t, Running(n), target.nodes(), o); s.Keys != 300 || s.Unread != nil {
		t.Errorf("with all nodes up: got %+v, want 300 keys and no unread slots", s)
	}
	for i := range 3 { // change this limit on each node; its default is 15 s
		if _, err := cluster.Command(t.Context(), i, "CONFIG", "SET", "cluster-node-timeout", strconv.Itoa(peer.DetectionMillis)); err != nil {
			t.Fatal(err)
		}
	}
	if err := cluster.Signal(t.Context(), 2, targets.Kill); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the other nodes mark the node as failed", func() bool {
		topology, err := n.Topology(t.Context())
		return err == nil && topology.Slots(slot.NoOwner) > 0
	})
	fill("after")
	s := incomplete(t, Running(n), target.nodes(), o, "no node of the source serves slots 10923-16383")
	if s.Keys == 0 || s.Keys == 300 || s.Deleted != 0 || len(s.Unread) != 1 || s.Unread[0].Slots != "10923-16383" || s.Unread[0].Node != n.List()[2].Addr() {
		t.Errorf("with node 2 dead: got %+v, want some keys copied, none deleted, and that node's slots unread", s)
	}
	if has := target.Text("DBSIZE"); has != "300" {
		t.Errorf("the target has %s keys, want 300", has)
	}
	refused(t, Running(n), target.nodes(), Options{Log: o.Log, Follow: true, Switch: &Switch{time.Second, time.Second}}, "slots 10923-16383")
	source := start(t)
	refused(t, Running(source.nodes()), n, Options{}, "target: slots 10923-16383: node")
}

// TestShardDies kills a node of the source during a copy.
func TestShardDies(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	cluster, target := redistest.Launch(t, 3), start(t)
	n, err := redis.Connect(t.Context(), "redis://"+cluster.Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	topology, err := n.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3000 {
		key := "key:" + strconv.Itoa(i)
		if _, err := n.Do(t.Context(), topology.Owner(slot.Of([]byte(key))), "SET", key, "v"); err != nil {
			t.Fatal(err)
		}
	}
	o := Options{MaxRate: 10_000, Progress: new(Progress)} // the copy takes 4 s
	var copying sync.WaitGroup
	defer copying.Wait()
	to := target.nodes()
	copying.Go(func() { refused(t, Running(n), to, o, "of the source, which has slots 10923-16383, does not answer") })
	testkit.Until(t, "the copy has begun", func() bool { return o.Progress.Seen.Load() > 0 })
	_ = cluster.Signal(context.Background(), 2, targets.Kill)
}

// TestDeadPrimary copies from a cluster with a dead primary. The primary's
// replica is not allowed to replace it. The copy must read from the replica.
func TestDeadPrimary(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cluster := redistest.LaunchWith(t, redis.LaunchOptions{Nodes: 3, Replicas: 1,
		Args: []string{"--cluster-require-full-coverage", "no", "--cluster-replica-no-failover", "yes", "--repl-diskless-sync-delay", "0"}})
	target := start(t)
	n, err := redis.Connect(t.Context(), "redis://"+cluster.Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	topology, err := n.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for i := range 300 {
		key := "key:" + strconv.Itoa(i)
		if _, err := n.Do(t.Context(), topology.Owner(slot.Of([]byte(key))), "SET", key, "v"); err != nil {
			t.Fatal(err)
		}
	}
	testkit.Until(t, "the replica has everything", func() bool {
		info, err := n.Info(t.Context(), 2)
		return err == nil && info.ReplicaWithin(0)
	})
	for i := range n.List() {
		if _, err := n.Do(t.Context(), i, "CONFIG", "SET", "cluster-node-timeout", strconv.Itoa(peer.DetectionMillis)); err != nil {
			t.Fatal(err)
		}
	}
	if err := cluster.Signal(t.Context(), 2, targets.Kill); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the other nodes mark the node as failed", func() bool {
		topology, err := n.Topology(t.Context())
		return err == nil && topology.Slots(slot.NoOwner) > 0
	})
	s := incomplete(t, Running(n), target.nodes(), Options{Verify: true}, "no node of the source serves")
	if s.Keys != 300 || s.Verified.Same != 300 || len(s.Unread) != 1 || !s.Unread[0].FromReplica {
		t.Errorf("got %+v, verification %+v; want 300 identical keys and one shard read from its replica", s, s.Verified)
	}
}

// TestClocksDiffer copies keys that expire in half an hour to a server whose
// clock is an hour ahead. It then corrects the clock and copies them again.
func TestClocksDiffer(t *testing.T) {
	source, target := start(t), start(t)
	expires := time.Now().Add(30 * time.Minute).UnixMilli()
	source.Text("SET", "session", "v", "PXAT", strconv.FormatInt(expires, 10))
	source.Text("SET", "forever", "v")
	from, to := Running(source.nodes()), target.nodes()
	ahead := time.Hour + 30*time.Millisecond
	o := Options{Log: filepath.Join(t.TempDir(), "log"), Verify: true, clock: func(_ context.Context, n *nodes.Nodes, _ int) (time.Duration, error) {
		if n == to {
			return ahead, nil
		}
		return 0, nil
	}}
	check := func(want int64, warned int) {
		t.Helper()
		s := mustCopy(t, from, to, o)
		if got := target.Text("PEXPIRETIME", "session"); got != strconv.FormatInt(want, 10) || target.Text("PEXPIRETIME", "forever") != "-1" {
			t.Errorf("expires at %s, want %d", got, want)
		}
		if len(s.Warnings) != warned || s.Verified.Same != 2 {
			t.Errorf("got %+v, verification %+v; want %d warnings and 2 identical keys", s, s.Verified, warned)
		}
	}
	check(expires+time.Hour.Milliseconds(), 1)
	ahead = 100 * time.Millisecond
	check(expires, 0)
}

func TestCompareClocks(t *testing.T) {
	source := map[string]time.Duration{"a:1": 10 * time.Second, "a:2": 10*time.Second + 900*time.Millisecond, "a:3": 70 * time.Second}
	target := map[string]time.Duration{"b:1": 10 * time.Second, "b:2": 5 * time.Second}
	to := []slot.Node{{Host: "b", Port: 1}, {Host: "b", Port: 2}, {Host: "b", Port: 3}}
	k, text := compareAll(source, target, to)
	got := fmt.Sprint(k.source["a:1"], k.source["a:2"], k.source["a:3"], k.here,
		k.targetAhead(0), k.targetAhead(1), k.targetAhead(2), k.targetAhead(9))
	if got != "0 0 60000 -10000 0 -5000 0 0" {
		t.Errorf("clock offsets = %s, want 0 0 60000 -10000 0 -5000 0 0", got)
	}
	if want := "clocks differ from that of the source's node a:1: source node a:3 is 1m0s ahead, target node b:2 is 5s behind"; text != want {
		t.Errorf("message = %q, want %q", text, want)
	}
}

// TestFindLog checks that the log of a copy is found by the ids of its latest source, whatever
// the addresses were, and even after other nodes of the target have become the primaries.
func TestFindLog(t *testing.T) {
	source, target := start(t), start(t)
	dir := t.TempDir()
	run := func(origin Origin, target ...string) []LogLine {
		return []LogLine{
			{Event: EventBegin, Schema: LogSchema, Source: []string{origin.Node}, Target: target},
			{Event: EventOrigins, OfSource: &Lineage{Origins: []Origin{origin}}},
		}
	}
	same, other := Origin{Node: "x:1", Run: source.infoField("run_id")}, Origin{Node: source.addr, Run: "another"}
	for name, lines := range map[string][]LogLine{
		"other":     run(other, target.addr),
		"elsewhere": run(same, "x:2"),
		"former":    slices.Concat(run(same, target.addr), run(other, target.addr)),
		"found":     slices.Concat(run(other, "x:2"), run(same, "x:2", target.addr)),
	} {
		var text []byte
		for _, line := range lines {
			text = line.Append(text)
		}
		if err := os.WriteFile(filepath.Join(dir, "copy-"+name+".jsonl"), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := mustCopy(t, Running(source.nodes()), target.nodes(), Options{DefaultLog: filepath.Join(dir, "copy-former.jsonl")})
	if filepath.Base(s.Log) != "copy-found.jsonl" {
		t.Errorf("the copy has the log %s, want copy-found.jsonl", s.Log)
	}
}

// TestKeysOfRuns copies a server while a run of loadgen uses it. The copy must
// leave out the keys and locks of this run. It must include the keys that an
// earlier run left on the server.
func TestKeysOfRuns(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t)
	lock := admin.PrefixLock("slotbench:1:").Key
	for _, key := range []string{"slotbench:1:a", "slotbench:2:a", "slotbench:alone", "b", lock, admin.LockKey} {
		source.Text("SET", key, "x")
	}
	s := mustCopy(t, Running(source.nodes()), target.nodes(), Options{Verify: true})
	if s.Keys != 3 || s.LeftOut != 0 || s.Verified.Same != 3 || s.Verified.Different != 0 || len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0], "slotbench:1:") {
		t.Errorf("got %+v, verification %+v; want 3 identical keys and one warning about the active run's prefix", s, s.Verified)
	}
	source.Text("DEL", lock)
	if s := mustCopy(t, Running(source.nodes()), target.nodes(), Options{OnConflict: Skip}); s.Keys != 1 || len(s.Warnings) != 0 {
		t.Errorf("after the run: got %+v, want 1 key and no warnings", s)
	}
}

// A copy back to the source of a switch meets a server that answers reads, and holds each write.
func TestTimeoutAtAPausedTarget(t *testing.T) {
	t.Parallel()
	target := start(t)
	target.Text("CLIENT", "PAUSE", "600000", "WRITE")
	defer target.Text("CLIENT", "UNPAUSE")
	c := &copying{to: &route{all: target.nodes()}}
	wantError(t, c.explainNetworkError(t.Context(), nil, context.DeadlineExceeded), "first send it CLIENT UNPAUSE")
}
