package migrate_test

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// cliLimit is the time limit for one call of redis-cli. It is long, since the
// machine may be busy.
const cliLimit = 60 * time.Second

// cli runs redis-cli and returns what it printed.
func cli(t *testing.T, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), cliLimit)
	defer cancel()
	output, err := exec.CommandContext(ctx, peer.Redis7.CLI(t), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("redis-cli %s: %v\n%s", strings.Join(args, " "), err, output)
	}
	return string(output)
}

// check runs redis-cli --cluster check, which must report the number of keys
// and no error.
func check(t *testing.T, m *member, keys int) {
	t.Helper()
	output := cli(t, "--cluster", "check", m.addr)
	for _, want := range []string{
		fmt.Sprintf("[OK] %d keys in 3 masters.", keys),
		"[OK] All nodes agree about slots configuration.",
		"[OK] All 16384 slots covered.",
	} {
		if !strings.Contains(output, want) {
			t.Errorf("redis-cli --cluster check does not say %q:\n%s", want, output)
		}
	}
	if strings.Contains(output, "[WARNING]") || strings.Contains(output, "[ERR]") {
		t.Errorf("redis-cli --cluster check:\n%s", output)
	}
}

// TestRedisCLI checks and reshards a cluster of three nodes with redis-cli. The
// keys that go-redis wrote before must still be readable afterwards.
func TestRedisCLI(t *testing.T) {
	peer.Redis7.CLI(t)
	const keys = 2000
	members := startCluster(t, 3)
	check(t, members[0], 0)
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{members[1].addr}})
	defer client.Close()
	ctx := t.Context()
	pipe := client.Pipeline()
	for i := range keys {
		pipe.Set(ctx, "key:"+strconv.Itoa(i), strings.Repeat("v", i), 0)
	}
	if _, err := pipe.Exec(ctx); err != nil {
		t.Fatal(err)
	}
	check(t, members[1], keys)
	before, _ := strconv.Atoi(members[0].conn.Text("DBSIZE"))
	cli(t, "--cluster", "reshard", members[2].addr, "--cluster-from", members[0].id, "--cluster-to", members[1].id,
		"--cluster-slots", "150", "--cluster-pipeline", "3", "--cluster-yes")
	check(t, members[2], keys)
	if after, _ := strconv.Atoi(members[0].conn.Text("DBSIZE")); after >= before {
		t.Errorf("the source has %d keys after the reshard, want fewer than %d", after, before)
	}
	if got := members[0].conn.Text("CLUSTER", "NODES"); !strings.Contains(got, "connected 150-5460\n") {
		t.Errorf("the source does not own exactly slots 150-5460:\n%s", got)
	}
	for i := range keys {
		key := "key:" + strconv.Itoa(i)
		if got, err := client.Get(ctx, key).Result(); err != nil || got != strings.Repeat("v", i) {
			t.Fatalf("GET %s = %.40q, %v; want the value set before the reshard", key, got, err)
		}
	}
}

// In TestWritesOfKeysInFlightWait, the target does not answer a MIGRATE.
// Meanwhile, the source must answer a read of the key. A write to the key must
// wait, and must run after the migration has failed.
func TestWritesOfKeysInFlightWait(t *testing.T) {
	ours := startNode(t, false)
	target := newSilent(t)
	ours.conn.Text("SET", "k", "old")
	ours.conn.Text("SET", "other", "o")
	failed := make(chan string, 1)
	idle := blocked(ours.conn)
	migrating, writing, reading := peer.Dial(t, ours.addr), peer.Dial(t, ours.addr), peer.Dial(t, ours.addr)
	go func() { failed <- string(migrating.Do("MIGRATE", target.host, target.port, "k", "0", "60000")) }()
	<-target.asked
	written := make(chan string, 1)
	go func() { written <- string(writing.Do("APPEND", "k", "+new")) }()
	testkit.Until(t, "the write is blocked", func() bool { return blocked(reading) != idle })
	if got := reading.Text("GET", "k"); got != "old" {
		t.Errorf("GET of a key in flight = %q, want old", got)
	}
	if got := reading.Text("APPEND", "other", "+"); got != "2" {
		t.Errorf("APPEND to a different key = %q, want 2", got)
	}
	select {
	case reply := <-written:
		t.Errorf("a write to a key in flight returned %q; want it to block", reply)
	default:
	}
	target.hangUp()
	if got := <-failed; got != "-IOERR error or timeout reading to target instance\r\n" {
		t.Errorf("MIGRATE = %q, want an IOERR for reading", got)
	}
	if got := <-written; got != ":7\r\n" {
		t.Errorf("the blocked APPEND returned %q, want 7", got)
	}
	if got := reading.Text("GET", "k"); got != "old+new" {
		t.Errorf("final GET = %q, want old+new", got)
	}
}

// blocked returns the number of blocked clients in the node's INFO. A client
// that waits for a key in flight is one of them.
func blocked(c *peer.Conn) (clients int) {
	_, text, _ := strings.Cut(c.Text("INFO", "clients"), "blocked_clients:")
	number, _, _ := strings.Cut(text, "\r\n")
	clients, _ = strconv.Atoi(number)
	return clients
}
