package main

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// TestAMigrationCountsTheKeysOfOthers moves half of a node's slots and returns them, under ten
// times as many test keys as the application has. A CRC16 count of those is the witness.
func TestAMigrationCountsTheKeysOfOthers(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	_, up := bringUp(t, "--nodes", "2")
	first := clientOf(t, up.Addrs[0])
	var keys, moving int64
	for i := 0; keys < 200; i++ {
		key := fmt.Sprint("app:", i)
		at := slot.Of([]byte(key))
		if at >= 8192 {
			continue
		}
		if err := first.Set(t.Context(), key, "v", 0).Err(); err != nil {
			t.Fatal(err)
		}
		keys++
		if at < 4096 {
			moving++
		}
	}
	p := start(t, "run", "redis://"+up.Addrs[0], "--allow-data", "--keys", "2000", "--rate", "200", "--duration", "1s", "--warmup", "0s",
		"--timeout", "30s", "--format", "json", "--event", "at=0s migrate slots=0-4095 to="+up.Addrs[1])
	p.wait()
	want := map[string][2]int64{up.Addrs[0]: {keys, keys - moving}, up.Addrs[1]: {0, moving}}
	const locks = 2 // the run's own, which may be on either node
	isNear := func(got *int64, want int64) bool { return got != nil && *got >= want && *got <= want+locks }
	for _, node := range p.record().Nodes {
		if !isNear(node.OthersKeysStart, want[node.Addr][0]) || !isNear(node.OthersKeys, want[node.Addr][1]) {
			t.Errorf("%s: want %v keys of others before and after:\n%+v", node.Addr, want[node.Addr], node)
		}
	}
}
