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
			t.Fatalf("a write without a replica: %q", got)
		}
		c.Text("CONFIG", "SET", "min-replicas-to-write", "0")
		if got := c.Text("SET", "k", "v"); got != "OK" {
			t.Fatalf("a write that needs no replica: %q", got)
		}
	}
}

// TestSmallBacklog checks that a small repl-backlog-size is raised to 16 KiB,
// as in Redis, and that 0 is refused.
func TestSmallBacklog(t *testing.T) {
	c := peer.Dial(t, startNode(t, nil))
	c.Text("CONFIG", "SET", "repl-backlog-size", "100")
	if got := string(c.Do("CONFIG", "GET", "repl-backlog-size")); !strings.Contains(got, "\r\n16384\r\n") {
		t.Errorf("after 100 the size is %q", got)
	}
	if got := string(c.Do("CONFIG", "SET", "repl-backlog-size", "0")); !strings.Contains(got, "argument must be between 1 and") {
		t.Errorf("0: %q", got)
	}
}
