//go:build unix

package redis_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

func TestFirstServerKnowsTheStrategies(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		want := []targets.Strategy{targets.KeyByKey}
		if slices.Contains(peer.Newer, s) {
			want = append(want, targets.Atomic)
		}
		c := redistest.LaunchOn(t, s, redis.LaunchOptions{Nodes: 3, Replicas: 1, Partitions: true, FirstOnly: true})
		d, err := c.Describe(testkit.Context(t))
		if err != nil || !d.Can.Migrate || !slices.Equal(d.Can.Strategies, want) {
			t.Errorf("got %+v, %v; want the strategies %v", d.Can, err, want)
		}
		if addrs := c.Access().Addrs; len(addrs) != 1 {
			t.Errorf("servers %v; want one", addrs)
		}
	})
}

func TestAnIncludedFileLeavesTheUsersFolderAlone(t *testing.T) {
	const settings = `dir "%[1]s"
pidfile "%[1]s/pid"
cluster-config-file "%[1]s/nodes.conf"
port 0
requirepass secret
masterauth secret
maxmemory-policy allkeys-lru
`
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		data := t.TempDir()
		file := filepath.Join(t.TempDir(), "redis.conf")
		if err := os.WriteFile(file, fmt.Appendf(nil, settings, data), 0o600); err != nil {
			t.Fatal(err)
		}
		c := redistest.LaunchOn(t, s, redis.LaunchOptions{Nodes: 3, FirstOnly: true, Args: []string{"--include", file}})
		server := peer.Dial(t, c.Access().Addrs[0])
		server.Text("SAVE")
		if written, err := os.ReadDir(data); err != nil || len(written) > 0 {
			t.Errorf("the user's folder has %v, %v", written, err)
		}
		if got := server.Value("CONFIG", "GET", "masterauth").Elems[1].Text; got != "" {
			t.Errorf("a replica would send the password %q, which its primary refuses", got)
		}
		if got := server.Value("CONFIG", "GET", "maxmemory-policy").Elems[1].Text; got != "allkeys-lru" {
			t.Errorf("the policy is %s, want that of the file", got)
		}
	})
}

func TestOneNodeWithAReplica(t *testing.T) {
	testkit.Long(t)
	type restarter interface {
		LaunchedReplicas(int) []slot.Node
		SignalReplica(context.Context, slot.Node, targets.Signal) error
		StartReplica(context.Context, slot.Node) error
	}
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		for cluster, mode := range map[bool]string{false: "cluster_enabled:0", true: "cluster_enabled:1"} {
			c := redistest.LaunchOn(t, s, redis.LaunchOptions{Nodes: 1, Replicas: 1, Cluster: cluster})
			primary := peer.Dial(t, c.Access().Addrs[0])
			if info := primary.Text("INFO"); !strings.Contains(info, mode) || !strings.Contains(info, "connected_slaves:1") {
				t.Fatalf("want %s and a replica:\n%s", mode, info)
			}
			ctx, servers := testkit.Context(t), c.(restarter)
			replica := servers.LaunchedReplicas(0)[0]
			if info := peer.Dial(t, replica.Addr()).Text("INFO", "commandstats"); !strings.Contains(info, "cmdstat_del") {
				t.Errorf("no write has reached the replica yet:\n%s", info)
			}
			primary.Text("SET", "key", "value")
			if err := errors.Join(servers.SignalReplica(ctx, replica, targets.Kill), servers.StartReplica(ctx, replica)); err != nil {
				t.Fatal(err)
			}
			restarted := peer.Dial(t, replica.Addr())
			restarted.Await("master_link_status:up", "INFO", "replication")
			restarted.Await("keys=1", "INFO", "keyspace")
		}
	})
}
