package node

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// TestConfigSetTakesEffectAtOnce checks that the write after a CONFIG SET
// already follows the new value.
func TestConfigSetTakesEffectAtOnce(t *testing.T) {
	c := peer.Dial(t, startNode(t, nil))
	for range 20 {
		c.Text("CONFIG", "SET", "min-replicas-to-write", "1")
		if got := string(c.Do("SET", "k", "v")); !strings.HasPrefix(got, "-NOREPLICAS") {
			t.Fatalf("SET with min-replicas-to-write 1 = %q, want NOREPLICAS", got)
		}
		c.Text("CONFIG", "SET", "min-replicas-to-write", "0")
		if got := c.Text("SET", "k", "v"); got != "OK" {
			t.Fatalf("SET with min-replicas-to-write 0 = %q, want OK", got)
		}
	}
}

// TestSmallBacklog checks that a small repl-backlog-size is raised to 16 KiB,
// as in Redis, and that 0 is refused.
func TestSmallBacklog(t *testing.T) {
	c := peer.Dial(t, startNode(t, nil))
	c.Text("CONFIG", "SET", "repl-backlog-size", "100")
	if got := string(c.Do("CONFIG", "GET", "repl-backlog-size")); !strings.Contains(got, "\r\n16384\r\n") {
		t.Errorf("repl-backlog-size is %q after being set to 100, want 16384", got)
	}
	if got := string(c.Do("CONFIG", "SET", "repl-backlog-size", "0")); !strings.Contains(got, "argument must be between 1 and") {
		t.Errorf("setting repl-backlog-size to 0 returned %q, want a range error", got)
	}
}
