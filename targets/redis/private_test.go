package redis_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// TestPrivateServerRefusesStrangers includes a file that would let everybody in, and restarts the server.
func TestPrivateServerRefusesStrangers(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		included := filepath.Join(t.TempDir(), "redis.conf")
		if err := os.WriteFile(included, []byte("requirepass other\nuser default on nopass ~* &* +@all\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, args := range [][]string{nil, {"--include", included}} {
			c := redistest.LaunchOn(t, s, redis.LaunchOptions{Nodes: 1, Private: true, Args: args})
			ctx := testkit.Context(t)
			check := func(when string) {
				if reply := peer.Dial(t, c.Access().Addrs[0]).Value("GET", "key"); !strings.HasPrefix(reply.Text, "NOAUTH") {
					t.Errorf("%v, %s: a stranger gets %v", args, when, reply)
				}
				if _, err := c.Command(ctx, 0, "SET", "key", "value"); err != nil {
					t.Errorf("%v, %s: %v", args, when, err)
				}
			}
			check("at first")
			if err := c.Signal(ctx, 0, targets.Kill); err != nil {
				t.Fatal(err)
			}
			if err := c.Start(ctx, 0); err != nil {
				t.Fatal(err)
			}
			check("after a restart")
		}
	})
}
