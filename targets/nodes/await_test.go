package nodes

import (
	"context"
	"strings"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/targets/nodes/scripted"
)

// TestRestartedServerIsReachedImmediately stops a server, sends it many
// requests, and restarts it. The first request after the restart must reach the
// server.
func TestRestartedServerIsReachedImmediately(t *testing.T) {
	servers := scripted.Start(t, 1, func(_ int, words []string) []byte {
		if words[0] != "INFO" {
			return scripted.Unknown(words)
		}
		return resp.AppendBulk(nil, "process_id:7\r\nloading:0\r\n")
	})
	n := New(Options{}, servers.Nodes)
	defer n.Close()
	servers.Leave(0)
	ctx := context.Background()
	for range 3 * poolSize {
		if _, err := n.Info(ctx, 0); err == nil || !strings.Contains(err.Error(), "refused") {
			t.Fatalf("got error %v, want connection refused", err)
		}
	}
	servers.Return(t, 0)
	if info, err := n.Info(ctx, 0); err != nil || info["process_id"] != "7" {
		t.Errorf("first Info after the restart = %v, %v; want process_id 7", info, err)
	}
	if err := n.AwaitServing(ctx, 0, 7); err != nil {
		t.Error(err)
	}
}
