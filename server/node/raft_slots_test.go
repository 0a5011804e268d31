package node

import (
	"math"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// TestRaftOpenSlotSurvivesFailover replaces one side of a migration that has moved
// one of two keys. Both keys must stay readable, even after the target has restarted.
func TestRaftOpenSlotSurvivesFailover(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, side := range []string{"source", "target"} {
		t.Run(side, func(t *testing.T) {
			t.Parallel()
			source, target, heir := startThree(t, withAppendOnly)
			replaced := map[string]**member{"source": &source, "target": &target}[side]
			heir.expect("CLUSTER REPLICATE "+(*replaced).id(), "+OK\r\n")
			awaitReply(t, heir.client, "INFO replication", "master_link_status:up")
			awaitReply(t, source.client, "MSET {foo}moved 1 {foo}left 2", "+OK") // slot 12182
			target.expect("CLUSTER SETSLOT 12182 IMPORTING "+source.id(), "+OK\r\n")
			source.expect("CLUSTER SETSLOT 12182 MIGRATING "+target.id(), "+OK\r\n")
			source.expect("MIGRATE "+strings.Replace(target.addr, ":", " ", 1)+" {foo}moved 0 60000", "+OK\r\n")
			heir.promote(t)
			*replaced = heir

			awaitReply(t, source.client, "GET {foo}moved", "-ASK 12182 "+target.addr)
			source.expect("GET {foo}left", bulk("2"))
			awaitReply(t, target.client, "CLUSTER NODES", "[12182-<-"+source.id()+"]")
			awaitReply(t, target.client, "INFO persistence", "aof_rewrite_in_progress:0") // after the full sync
			target.stop()
			target.start(t)
			awaitReply(t, target.client, "GET {foo}moved", "-MOVED")
			target.expect("ASKING", "+OK\r\n")
			target.expect("GET {foo}moved", bulk("1"))
		})
	}
}

// TestRaftFixKeepsKeys repairs an open slot with redis-cli, which sends DELSLOTS to
// both nodes. The source has more keys, and must end up with all of them.
func TestRaftFixKeepsKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cli := peer.Redis7.CLI(t)
	source, target, _ := startThree(t, withAppendOnly)
	awaitReply(t, source.client, "MSET {foo}a 1 {foo}b 2 {foo}c 3", "+OK") // slot 12182
	target.expect("CLUSTER SETSLOT 12182 IMPORTING "+source.id(), "+OK\r\n")
	source.expect("CLUSTER SETSLOT 12182 MIGRATING "+target.id(), "+OK\r\n")
	source.expect("MIGRATE "+strings.Replace(target.addr, ":", " ", 1)+" {foo}a 0 60000", "+OK\r\n")
	runTool(t, "", cli, "--cluster", "fix", source.addr, "--cluster-yes")
	awaitReply(t, source.client, "EXISTS {foo}a {foo}b {foo}c", ":3\r\n")
	target.expect("DBSIZE", ":0\r\n")

	source.expect("CLUSTER DELSLOTS 12182", "+OK\r\n")
	source.expect("DBSIZE", ":3\r\n")
	target.expect("CLUSTER ADDSLOTS 12182", "+OK\r\n")
	awaitReply(t, source.client, "DBSIZE", ":0\r\n")
}

// TestRaftPromotedReplicaDeletesDepartedKeys cuts a replica off from its primary's changes,
// moves a slot away, and promotes the replica.
func TestRaftPromotedReplicaDeletesDepartedKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target, heir := startThree(t, func(c *server.Config) { c.Cluster.TimeoutMillis = 5000 })
	replicate(t, heir, source)
	awaitReply(t, source.client, "SET {b}moved 1", "+OK") // slot 3300
	awaitKeys(t, heir.client, 2)
	awaitReply(t, heir.client, "CONFIG SET masterauth wrong", "+OK")
	awaitReply(t, source.client, "CLIENT KILL TYPE replica", ":")
	awaitReply(t, source.client, "CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE "+target.id(), "+OK")
	awaitReply(t, target.client, "GET {b}moved", bulk("1"))
	awaitKeys(t, source.client, 1)
	awaitKeys(t, heir.client, 2)

	source.stop()
	peer.Promote(t, func() { heir.try("CLUSTER FAILOVER FORCE") }, func() bool { return strings.Contains(heir.try("ROLE"), "master") })
	awaitReply(t, heir.client, "KEYS *", "*1\r\n"+bulk("key"))
}

// TestSourceGrantsNothingDuringAFailover holds a source's writes, as a manual failover
// does. Its replica and the target would both take the slot.
func TestSourceGrantsNothingDuringAFailover(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target, _ := startThree(t, func(c *server.Config) { c.Cluster.TimeoutMillis = 5000 })
	testkit.Eventually(t, func() error { return source.node.role.HoldWrites(math.MaxInt64) })
	awaitReply(t, source.client, "CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE "+target.id(), "+OK")
	awaitReply(t, source.client, "CLUSTER GETSLOTMIGRATIONS", "handing over to its replica")
	awaitReply(t, target.client, "GET {b}", "-MOVED")
}
