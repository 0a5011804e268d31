package redis_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	goredis "github.com/redis/go-redis/v9"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// The slot that a rig moves from node 0 to node 1, and its keys in each database.
const (
	rigTag  = "{b}"
	rigSlot = slot.Slot(3300)
	rigKeys = 30
)

// rig is a cluster with one slot full of keys. On Valkey it uses two databases.
type rig struct {
	*testing.T
	c         targets.Cluster
	databases []int
	ids       []string // of the primaries at the start
}

func newRig(t *testing.T, product string, replicas int) rig {
	r := rig{T: t, databases: []int{0}}
	o := redis.LaunchOptions{Product: product, Nodes: 3, Replicas: replicas}
	if product == "valkey" {
		r.databases = []int{0, 2}
		o.Args = []string{"--cluster-databases", "4"}
	}
	r.c = redistest.LaunchWith(t, o)
	if !redis.WithRemedies(r.c) {
		t.Error("the errors of a launched cluster have commands that nobody could run")
	}
	for node := range 3 {
		r.ids = append(r.ids, r.do(node, "CLUSTER", "MYID"))
	}
	r.write("new")
	return r
}

// forProducts runs a test on Redis and on Valkey.
func forProducts(t *testing.T, test func(t *testing.T, product string)) {
	testkit.Long(t)
	t.Parallel()
	peer.Binary(t)
	peer.Valkey.Binary(t)
	for _, product := range []string{"redis", "valkey"} {
		t.Run(product, func(t *testing.T) {
			t.Parallel()
			test(t, product)
		})
	}
}

func (r rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r rig) do(node int, words ...string) string {
	r.Helper()
	answer, err := r.c.Command(testkit.Context(r), node, words...)
	r.must(err)
	return answer
}

func (r rig) client(addr string, db int) *goredis.Client {
	client := goredis.NewClient(&goredis.Options{Addr: addr, DB: db, ReadTimeout: testkit.Timeout})
	r.Cleanup(func() { client.Close() })
	return client
}

func rigKey(i int) string { return rigTag + strconv.Itoa(i) }

// write sets all keys at node 0.
func (r rig) write(value string) {
	r.Helper()
	for _, db := range r.databases {
		client := r.client(r.c.Access().Addrs[0], db)
		for i := range rigKeys {
			r.must(client.Set(testkit.Context(r), rigKey(i), value, 0).Err())
		}
	}
}

// await waits until a condition holds.
func (r rig) await(check func(context.Context) error) {
	r.Helper()
	ctx := testkit.Context(r)
	testkit.Eventually(r, func() error { return check(ctx) })
}

// replicate waits until the replica of a node has all its keys.
func (r rig) replicate(node int) {
	r.Helper()
	offset := serverinfo.Parse(r.do(node, "INFO", "replication")).Int("master_repl_offset")
	r.await(func(context.Context) error {
		_, rest, _ := strings.Cut(serverinfo.Parse(r.do(node, "INFO", "replication"))["slave0"], "state=online,offset=")
		var reached int64
		if _, err := fmt.Sscanf(rest, "%d", &reached); err != nil || reached < offset {
			return fmt.Errorf("the replica of node %d is behind", node)
		}
		return nil
	})
}

// move moves the slot, and calls midway when a third of its keys in database 0
// have arrived.
func (r rig) move(midway func()) ([]targets.Moved, error) {
	batches := 0
	return r.c.Migrate(testkit.Context(r), []targets.Move{{Slot: rigSlot, From: 0, To: 1}}, targets.Migration{
		Batch: rigKeys / 3,
		Pace: func(context.Context, int64) error {
			if batches++; batches == 2 {
				midway()
			}
			return nil
		},
	})
}

// abandon leaves the slot open with one key of each database at node 1, as a
// program does that is killed.
func (r rig) abandon() {
	r.Helper()
	number := strconv.Itoa(int(rigSlot))
	r.do(1, "CLUSTER", "SETSLOT", number, "IMPORTING", r.ids[0])
	r.do(0, "CLUSTER", "SETSLOT", number, "MIGRATING", r.ids[1])
	addrs := r.c.Access().Addrs
	host, port, _ := strings.Cut(addrs[1], ":")
	for _, db := range r.databases {
		r.must(r.client(addrs[0], db).Migrate(testkit.Context(r), host, port, rigKey(0), db, testkit.Timeout).Err())
	}
}

func (r rig) restart(node int) {
	r.Helper()
	r.must(r.c.Signal(testkit.Context(r), node, targets.Kill))
	r.must(r.c.Start(testkit.Context(r), node))
}

// check demands that the slot has one owner, is open nowhere, and has no keys
// elsewhere. It returns how often clients read each value.
func (r rig) check() map[string]int {
	r.Helper()
	members, err := r.c.(targets.Restorable).Members(testkit.Context(r))
	r.must(err)
	values := map[string]int{}
	for _, m := range members {
		if m.Of != "" {
			continue
		}
		if len(m.Open) > 0 {
			r.Errorf("%s has open slots: %v", m.Addr(), m.Open)
		}
		for _, db := range r.databases {
			client := r.client(m.Addr(), db)
			if !slot.Holds(m.Owned, rigSlot) {
				if keys, err := client.ClusterCountKeysInSlot(testkit.Context(r), int(rigSlot)).Result(); err != nil || keys > 0 {
					r.Errorf("%s holds %d keys in database %d, but not the slot (%v)", m.Addr(), keys, db, err)
				}
				continue
			}
			for i := range rigKeys {
				r.await(func(ctx context.Context) error { // the cluster may be down for a moment
					value, err := client.Get(ctx, rigKey(i)).Result()
					if err == nil || errors.Is(err, goredis.Nil) {
						values[value]++
						return nil
					}
					return err
				})
			}
		}
	}
	return values
}

// checkWhole demands that clients read the given value of every key.
func (r rig) checkWhole(value string) {
	r.Helper()
	if values := r.check(); len(values) != 1 || values[value] != rigKeys*len(r.databases) {
		r.Errorf("clients read %v, want %q of all %d keys", values, value, rigKeys*len(r.databases))
	}
}

// follow runs the commands that an error recommends.
func (r rig) follow(advice error) {
	r.Helper()
	for _, id := range r.ids {
		if strings.Contains(advice.Error(), id) {
			r.Errorf("the advice names a node by its id: %v", advice)
		}
	}
	_, commands, _ := strings.Cut(advice.Error(), "is kept:\n")
	shell := exec.CommandContext(testkit.Context(r), "sh", "-c", commands)
	shell.Env = append(os.Environ(), "PATH="+filepath.Dir(peer.CLI(r))+string(os.PathListSeparator)+os.Getenv("PATH"))
	if out, err := shell.CombinedOutput(); err != nil || commands == "" {
		r.Fatalf("%v\nwhich gave %v: %s", advice, err, out)
	}
}

// TestMigrateMovesEveryDatabase moves a slot that has keys in two databases.
func TestMigrateMovesEveryDatabase(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	r := newRig(t, "valkey", 0)
	moved, err := r.move(func() {})
	if err != nil || len(moved) != 1 || moved[0].Keys != 2*rigKeys {
		t.Errorf("Migrate = %+v, %v; want one slot with %d keys", moved, err, 2*rigKeys)
	}
	r.checkWhole("new")
}

// TestMigrateFollowsAFailover replaces one node of a move by its replica when
// some keys have arrived. The move must end on the nodes that serve then.
func TestMigrateFollowsAFailover(t *testing.T) {
	forProducts(t, func(t *testing.T, product string) {
		for _, c := range []struct {
			name string
			node int
			kill bool
		}{{"source", 0, false}, {"destination", 1, false}, {"dead source", 0, true}, {"dead destination", 1, true}} {
			t.Run(c.name, func(t *testing.T) {
				r := newRig(t, product, 1)
				moved, err := r.move(func() {
					r.replicate(c.node)
					if c.kill {
						r.must(r.c.Signal(testkit.Context(t), c.node, targets.Kill))
					}
					r.must(r.c.Failover(testkit.Context(t), c.node))
				})
				if len(moved) != 1 || err == nil || !strings.Contains(err.Error(), "has taken over from") {
					t.Errorf("%d slots moved, error %v; want one, and an error that names the failover", len(moved), err)
				}
				r.checkWhole("new")
			})
		}
	})
}

// TestCloseSlotAfterFailovers replaces both nodes of an abandoned move. Redis 7
// then shows the slot as open nowhere.
func TestCloseSlotAfterFailovers(t *testing.T) {
	forProducts(t, func(t *testing.T, product string) {
		r := newRig(t, product, 1)
		r.abandon()
		r.must(r.c.Failover(testkit.Context(t), 1))
		r.must(r.c.Failover(testkit.Context(t), 0))
		r.must(r.c.(targets.Restorable).CloseSlot(testkit.Context(t), rigSlot, r.ids[0], r.ids[1]))
		r.checkWhole("new")
	})
}

// TestKeysBegunAgainAfterAFailover writes a list and a counter at a new primary, which does not
// know that they have left. The list must keep its elements, and the counter must be reported.
func TestKeysBegunAgainAfterAFailover(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const list, counter = rigTag + "list", rigTag + "counter"
	r := newRig(t, "redis", 1)
	ctx := testkit.Context(t)
	cluster := r.c.(targets.Restorable)
	r.do(0, "RPUSH", list, "a", "b")
	r.do(0, "SET", counter, "41")
	r.abandon()
	host, port, _ := strings.Cut(r.c.Access().Addrs[1], ":")
	r.do(0, "MIGRATE", host, port, "", "0", "60000", "KEYS", list, counter)
	members, err := cluster.Members(ctx)
	r.must(err)
	successor := r.client(lists.Find(members, func(m *targets.Member) bool { return m.Of == r.ids[0] }).Addr(), 0)
	r.replicate(0)
	r.must(r.c.Failover(ctx, 0))
	r.must(successor.RPush(ctx, list, "c").Err())
	r.must(successor.Incr(ctx, counter).Err())

	if err := cluster.CloseSlot(ctx, rigSlot, r.ids[0], r.ids[1]); !errors.Is(err, nodes.ErrLeftOpen) || !strings.Contains(err.Error(), list) {
		t.Fatalf("got %v, want an open slot, and the list's name", err)
	}
	r.must(successor.Del(ctx, list).Err())
	if err := cluster.CloseSlot(ctx, rigSlot, r.ids[0], r.ids[1]); !errors.Is(err, nodes.ErrOverwritten) || !strings.Contains(err.Error(), "(was 41)") {
		t.Errorf("got %v, want the counter's earlier value", err)
	}
	r.checkWhole("new")
	if got := r.do(1, "LINDEX", list, "0"); got != "a" {
		t.Errorf("the list begins with %q", got)
	}
}

// TestAdviceReunitesStrays closes a half moved slot on both nodes. CheckStrays must
// find the keys that nobody reads, and its commands must bring them back.
func TestAdviceReunitesStrays(t *testing.T) {
	forProducts(t, func(t *testing.T, product string) {
		peer.CLI(t)
		r := newRig(t, product, 0)
		r.abandon()
		for node := range 2 {
			r.do(node, "CLUSTER", "SETSLOT", strconv.Itoa(int(rigSlot)), "STABLE")
		}
		checker := r.c.(targets.StrayChecker)
		err := checker.CheckStrays(testkit.Context(t))
		if !errors.Is(err, nodes.ErrStrays) || !strings.Contains(err.Error(), fmt.Sprintf("left %d key", len(r.databases))) {
			t.Fatalf("CheckStrays = %v, want one stray in each database", err)
		}
		r.follow(err)
		r.checkWhole("new")
		r.must(checker.CheckStrays(testkit.Context(t)))
	})
}

// TestMigrateNoticesARestart restarts one node of a move without its data. The
// keys of the other node must stay readable, and Migrate must not report success.
func TestMigrateNoticesARestart(t *testing.T) {
	forProducts(t, func(t *testing.T, product string) {
		for node, name := range []string{"source", "destination"} {
			t.Run(name, func(t *testing.T) {
				r := newRig(t, product, 0)
				_, err := r.move(func() {
					r.restart(node)
					r.await(func(context.Context) error {
						if info := r.do(node, "CLUSTER", "INFO"); !strings.Contains(info, "cluster_state:ok") {
							return errors.New(info)
						}
						return nil
					})
				})
				if err == nil || errors.Is(err, nodes.ErrLeftOpen) {
					t.Errorf("got %v, want an error, and a closed slot", err)
				}
				want := []int{rigKeys / 3, rigKeys*len(r.databases) - rigKeys/3}[node]
				if values := r.check(); values["new"] != want {
					t.Errorf("clients read %v, want the %d keys of the other node", values, want)
				}
			})
		}
	})
}

// TestOldSnapshotReplacesNothing restarts the source from a snapshot with older
// values. They must not replace the values that have arrived, unless the user
// decides so by running the recommended commands.
func TestOldSnapshotReplacesNothing(t *testing.T) {
	forProducts(t, func(t *testing.T, product string) {
		peer.CLI(t)
		r := newRig(t, product, 0)
		r.write("old")
		r.do(0, "SAVE")
		r.write("new")
		_, err := r.move(func() { r.restart(0) })
		if !errors.Is(err, nodes.ErrLeftOpen) || !strings.Contains(err.Error(), "different values of 10 keys") {
			t.Fatalf("got %v, want a slot that is left open because of 10 keys", err)
		}
		for key := range strings.Lines(r.do(1, "CLUSTER", "GETKEYSINSLOT", strconv.Itoa(int(rigSlot)), "100")) {
			r.await(func(ctx context.Context) error { // as the error says, to keep the newer value
				_, err := r.c.Command(ctx, 0, "DEL", strings.TrimSpace(key))
				return err
			})
		}
		r.follow(err)
		if values := r.check(); values["new"] != rigKeys/3 || values[""] > 0 {
			t.Errorf("clients read %v, want every key, and %d new values", values, rigKeys/3)
		}
	})
}

// TestUncountedSlotStaysOpen takes away the right to count keys in mid-move. The
// slot must stay with its owner until the right is back.
func TestUncountedSlotStaysOpen(t *testing.T) {
	forProducts(t, func(t *testing.T, product string) {
		peer.CLI(t)
		r := newRig(t, product, 0)
		moved, err := r.move(func() { r.do(0, "ACL", "SETUSER", "default", "-cluster|countkeysinslot") })
		if len(moved) != 0 || !errors.Is(err, nodes.ErrLeftOpen) {
			t.Fatalf("%d slots moved, error %v; want none, and ErrLeftOpen", len(moved), err)
		}
		r.do(0, "ACL", "SETUSER", "default", "+@all")
		r.follow(err)
		r.checkWhole("new")
	})
}

// TestEqualDuplicatesAreReplaced leaves a key on both nodes, as MIGRATE does when its
// connection breaks and it tries again.
func TestEqualDuplicatesAreReplaced(t *testing.T) {
	forProducts(t, func(t *testing.T, product string) {
		r := newRig(t, product, 0)
		_, port, _ := strings.Cut(r.c.Access().Addrs[1], ":")
		moved, err := r.move(func() {
			key := r.do(0, "CLUSTER", "GETKEYSINSLOT", strconv.Itoa(int(rigSlot)), "1")
			r.do(0, "MIGRATE", "127.0.0.1", port, key, "0", "60000", "COPY")
		})
		if len(moved) != 1 || errors.Is(err, nodes.ErrLeftOpen) {
			t.Errorf("%d slots moved, error %v; want the move completed", len(moved), err)
		}
		r.checkWhole("new")
	})
}

func TestNoAtomicMoveBesideOtherDatabases(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Valkey.Binary(t)
	r := newRig(t, "valkey", 0)
	for move, want := range map[targets.Move]error{ // only node 0 has keys in database 2
		{Slot: rigSlot, From: 0, To: 1}: nodes.ErrOtherDatabases,
		{Slot: 8000, From: 1, To: 0}:    nodes.ErrOtherDatabases,
		{Slot: 8001, From: 1, To: 2}:    nil,
	} {
		moved, err := r.c.Migrate(testkit.Context(t), []targets.Move{move}, targets.Migration{Strategy: targets.Atomic})
		if !errors.Is(err, want) || (len(moved) == 0) != (want != nil) {
			t.Errorf("%+v: moved %v, and %v; want %v", move, moved, err, want)
		}
	}
}
