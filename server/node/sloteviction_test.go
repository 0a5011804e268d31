package node

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// TestImportIntoACache moves a slot of large keys to a full cache of small keys, which
// are evicted more slowly than the large keys arrive. The move may cost the cache its
// own keys, but it must fail rather than end with moved keys evicted.
func TestImportIntoACache(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const ownKeys, ownBytes, movedBytes = 100_000, 100, 20_000
	for _, test := range []struct {
		name  string
		moved int
		fits  bool
	}{{"fits", 100, true}, {"too large", 1000, false}} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			addrs := startPair(t, func(c *server.Config) { c.Debug = "yes" })
			from := dial(t, addrs[0])
			// In this process, the memory of other tests would count for the limit.
			_, addr, _ := startChild(t, "--dir", t.TempDir(), "--bind", "127.0.0.1", "--cluster-enabled", "yes",
				"--maxmemory-policy", "allkeys-lru", "--maxmemory-eviction-tenacity", "0")
			to := dial(t, addr)
			peer.DialCluster(t, append(addrs, addr)...).Meet()
			awaitReply(t, to, "CLUSTER INFO", "cluster_state:ok")
			move := func(slot int) map[string]string {
				awaitReply(t, from, fmt.Sprintf("CLUSTER MIGRATESLOTS SLOTSRANGE %d %d NODE %s", slot, slot, idOf(t, addr)), "+OK")
				return awaitMoveEnd(t, from)
			}
			from.expect(fmt.Sprint("DEBUG POPULATE ", ownKeys, " {a} ", ownBytes), "+OK\r\n")
			if ended := move(15495); ended["state"] != "success" {
				t.Fatalf("migration = %v", ended)
			}
			to.expect(fmt.Sprint("CONFIG SET maxmemory ", infoField(t, to, "used_memory")), "+OK\r\n")
			from.expect(fmt.Sprint("DEBUG POPULATE ", test.moved, " {b} ", movedBytes), "+OK\r\n")

			ended, owner := move(3300), from
			if test.fits {
				owner = to
			} else if reason := awaitMoveEnd(t, to)["message"]; !strings.Contains(reason, "OOM") {
				t.Errorf("the target gives the reason %q, want OOM", reason)
			}
			if (ended["state"] == "success") != test.fits {
				t.Fatalf("migration = %v", ended)
			}
			owner.expect("CLUSTER COUNTKEYSINSLOT 3300", fmt.Sprintf(":%d\r\n", test.moved))
		})
	}
}
