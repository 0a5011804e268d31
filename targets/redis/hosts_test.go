package redis_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/targets/nodes/scripted"
	"slotbench/targets/redis"
)

// TestNodesAreReachedByTheirHostnames uses a cluster whose addresses in CLUSTER
// NODES cannot be reached, as in a private network.
func TestNodesAreReachedByTheirHostnames(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	var c *scripted.Cluster
	c = scripted.Start(t, 2, func(node int, words []string) []byte {
		switch words[0] + " " + strings.Join(words[1:min(2, len(words))], "") {
		case "INFO ":
			return resp.AppendBulk(nil, "cluster_enabled:1\r\nrun_id:"+c.Nodes[node].ID)
		case "CLUSTER INFO":
			return resp.AppendBulk(nil, "cluster_state:ok\r\n")
		case "CLUSTER NODES":
			return resp.AppendBulk(nil, fmt.Sprintf("node-0 127.0.0.9:%d@1,127.0.0.1 master - 0 0 0 connected 0-8191\nnode-1 127.0.0.9:%d@1,127.0.0.1 master - 0 0 0 connected 8192-16383\n",
				c.Nodes[0].Port, c.Nodes[1].Port))
		}
		return scripted.Unknown(words)
	})
	cluster, err := redis.Attach(ctx, "redis://"+c.Nodes[0].Addr(), redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close(ctx)
	access := cluster.Access()
	for i, node := range c.Nodes {
		if at := access.Dial(access.Addrs[i]); access.Addrs[i] == node.Addr() || at != node.Addr() {
			t.Errorf("node %d announces %s and is reached at %s, want %s", i, access.Addrs[i], at, node.Addr())
		}
	}
}

// TestUnreachableAddress checks that the error names the flag that solves the
// problem.
func TestUnreachableAddress(t *testing.T) {
	t.Parallel()
	var c *scripted.Cluster
	c = scripted.Start(t, 1, func(_ int, words []string) []byte {
		switch words[0] + " " + strings.Join(words[1:min(2, len(words))], "") {
		case "INFO ":
			return resp.AppendBulk(nil, "cluster_enabled:1\r\n")
		case "CLUSTER NODES":
			return resp.AppendBulk(nil, fmt.Sprintf("node-0 127.0.0.9:%d@1 myself,master - 0 0 0 connected 0-16383\n", c.Nodes[0].Port))
		}
		return scripted.Unknown(words)
	})
	_, err := redis.Attach(context.Background(), "redis://"+c.Nodes[0].Addr(), redis.AttachOptions{})
	if want := fmt.Sprintf("--map 127.0.0.9:%d=", c.Nodes[0].Port); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want it to contain %q", err, want)
	}
}
