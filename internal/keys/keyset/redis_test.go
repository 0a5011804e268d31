package keyset

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// realServer starts a server that owns all slots.
func realServer(t *testing.T, s *peer.Server) (client *redis.Client, port string) {
	t.Helper()
	addr := s.Start(t, "--cluster-enabled", "yes")
	_, port, _ = net.SplitHostPort(addr)
	client = redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: time.Minute, MaxRetries: -1})
	t.Cleanup(func() { client.Close() })
	ctx, cancel := context.WithTimeout(context.Background(), testkit.Timeout)
	defer cancel()
	if err := client.ClusterAddSlotsRange(ctx, 0, 16383).Err(); err != nil {
		t.Fatal(err)
	}
	// A single-node cluster refuses writes during its first two seconds.
	for again := time.Tick(20 * time.Millisecond); ; <-again {
		info, err := client.ClusterInfo(ctx).Result()
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(info, "cluster_state:ok") {
			return client, port
		}
	}
}

// TestSlotsOfARealServer compares the key count of each slot with the count
// that a real server reports. The keys are read in two forms: unquoted, and
// quoted as redis-cli prints them on a terminal.
func TestSlotsOfARealServer(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	client, port := realServer(t, peer.Redis7)
	ctx, cancel := context.WithTimeout(context.Background(), testkit.Timeout)
	defer cancel()
	var keys bytes.Buffer
	pipe := client.Pipeline()
	for i := range 6000 {
		key := []string{
			fmt.Sprintf("user:%d", i), fmt.Sprintf("cart:{u%d}:%d", i%50, i), fmt.Sprintf("{}x%d", i), fmt.Sprintf("{a{b%d}}", i),
			fmt.Sprintf("}{%d", i), fmt.Sprintf("\x00\xff%d\n\r\"\\é", i), fmt.Sprintf("\"%d\"", i), fmt.Sprintf("%d{", i),
		}[i%8]
		pipe.Set(ctx, key, "v", 0)
		keys.WriteString(key)
		keys.WriteByte(0)
	}
	if _, err := pipe.Exec(ctx); err != nil {
		t.Fatal(err)
	}
	counts := make([]*redis.IntCmd, slot.DefaultCount)
	pipe = client.Pipeline()
	for s := range counts {
		counts[s] = pipe.ClusterCountKeysInSlot(ctx, s)
	}
	if _, err := pipe.Exec(ctx); err != nil {
		t.Fatal(err)
	}
	equal := func(source string, s *Summary) {
		if s.Keys != 6000 || s.BadLines != 0 {
			t.Fatalf("%s: %d keys, bad lines %+v", source, s.Keys, s.Bad)
		}
		for at, got := range s.Bins.BySlot(Keys, slot.DefaultCount) {
			if want := counts[at].Val(); int64(got) != want {
				t.Fatalf("%s: slot %d has %d keys, the server says %d", source, at, got, want)
			}
		}
	}
	equal("NUL-separated keys", readString(t, keys.String(), Options{Format: NUL}))
	cli, err := exec.LookPath("redis-cli")
	if err != nil {
		t.Skipf("redis-cli not found: %v", err)
	}
	scan, err := exec.CommandContext(ctx, cli, "-p", port, "--no-raw", "--scan").Output()
	if err != nil {
		t.Fatal(err)
	}
	equal("redis-cli --no-raw --scan", readString(t, string(scan), Options{}))
}

// TestEveryFormatOfARealServer reads a real server's keys from its dump, its
// append-only directory, its replication stream, and SCAN. In each case, the
// key count of every slot must match the server's.
func TestEveryFormatOfARealServer(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, server *peer.Server) {
		client, port := realServer(t, server)
		ctx, cancel := context.WithTimeout(context.Background(), testkit.Timeout)
		defer cancel()
		pipe := client.Pipeline()
		for i := range 3000 {
			key := fmt.Sprintf("k:{%d}:%d", i%300, i)
			switch i % 4 {
			case 0:
				pipe.Set(ctx, key, strings.Repeat("v", i%200), time.Duration(i%8)*time.Hour)
			case 1:
				pipe.HSet(ctx, key, "f", i, "g", i)
			case 2:
				pipe.RPush(ctx, key, 1, 2, 3)
			default:
				pipe.ZAdd(ctx, key, redis.Z{Score: 1, Member: "m"})
			}
		}
		counts := make([]*redis.IntCmd, slot.DefaultCount)
		for s := range counts {
			counts[s] = pipe.ClusterCountKeysInSlot(ctx, s)
		}
		if _, err := pipe.Exec(ctx); err != nil {
			t.Fatal(err)
		}
		folder := client.ConfigGet(ctx, "dir").Val()["dir"]
		if err := client.Save(ctx).Err(); err != nil {
			t.Fatal(err)
		}
		if err := client.ConfigSet(ctx, "appendonly", "yes").Err(); err != nil {
			t.Fatal(err)
		}
		for again := time.Tick(10 * time.Millisecond); ; <-again {
			info := client.Info(ctx, "persistence").Val()
			if strings.Contains(info, "aof_rewrite_in_progress:0") && strings.Contains(info, "aof_rewrite_scheduled:0") {
				break
			}
		}
		if err := client.ConfigSet(ctx, "repl-diskless-sync-delay", "0").Err(); err != nil { // otherwise the server would wait for more replicas
			t.Fatal(err)
		}
		url := "redis://127.0.0.1:" + port
		for name, o := range map[string]Options{
			folder + "/dump.rdb": {}, folder + "/appendonlydir": {}, url: {Sample: 3}, url + "/0": {Replication: true},
		} {
			s, err := Read(ctx, []string{name}, o)
			if err != nil || s.Keys != 3000 {
				t.Errorf("%s: %d keys, %v", name, s.Keys, err)
				continue
			}
			for at, got := range s.Bins.BySlot(Keys, slot.DefaultCount) {
				if want := counts[at].Val(); int64(got) != want {
					t.Fatalf("%s: slot %d has %d keys, the server says %d", name, at, got, want)
				}
			}
			for _, kind := range []rdb.Kind{rdb.String, rdb.Hash, rdb.List, rdb.SortedSet} {
				if got := s.Values.Kind(kind).Keys; o.Sample == 0 && got != 750 {
					t.Errorf("%s: got %d keys of type %s, want 750", name, got, kind)
				}
			}
		}
	})
}
