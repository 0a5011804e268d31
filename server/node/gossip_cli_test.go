package node

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// clusterCLI runs redis-cli --cluster, the tool for managing a cluster.
type clusterCLI struct {
	t    *testing.T
	cli  string
	addr string // address of any node in the cluster
}

// run runs a subcommand of redis-cli --cluster, and checks that its output
// contains every string in wants.
func (m clusterCLI) run(line string, wants ...string) {
	m.t.Helper()
	out := runTool(m.t, "yes\n", m.cli, append([]string{"--cluster"}, strings.Fields(line)...)...)
	for _, want := range wants {
		if !strings.Contains(out, want) {
			m.t.Fatalf("redis-cli --cluster %s: the output lacks %q:\n%s", line, want, out)
		}
	}
}

// awaitAgreement waits until each node lists the given number of nodes, and all
// agree on the slots.
func (m clusterCLI) awaitAgreement(addrs []string, nodes int) {
	m.t.Helper()
	clients := make([]*client, len(addrs))
	for i, addr := range addrs {
		clients[i] = dial(m.t, addr)
		awaitReply(m.t, clients[i], "CLUSTER INFO", fmt.Sprintf("cluster_known_nodes:%d\r\n", nodes))
	}
	ownersAt := func(c *client) string {
		owned := map[string]string{}
		for line := range strings.Lines(c.do("CLUSTER NODES")) {
			if fields := strings.Fields(line); len(fields) > 8 {
				owned[fields[0]] = strings.Join(fields[8:], " ")
			}
		}
		return fmt.Sprint(owned)
	}
	testkit.Until(m.t, "all nodes agree on the slots", func() bool {
		first := ownersAt(clients[0])
		return !slices.ContainsFunc(clients[1:], func(c *client) bool { return ownersAt(c) != first })
	})
	m.run("check "+m.addr, "All nodes agree about slots configuration", "All 16384 slots covered")
}

// move moves the given number of slots from one node to another.
func (m clusterCLI) move(slots int, from, to string) {
	m.t.Helper()
	m.run(fmt.Sprintf("reshard %s --cluster-from %s --cluster-to %s --cluster-slots %d --cluster-yes", m.addr, idOf(m.t, from), idOf(m.t, to), slots), fmt.Sprintf("Moving slot %d ", slots-1))
}

func idOf(t *testing.T, addr string) string {
	t.Helper()
	return dial(t, addr).do("CLUSTER MYID")[len("$40\r\n"):][:40]
}

// TestRedisCLIManagesACluster moves slots, adds nodes and removes them, all
// with redis-cli. No key may be lost.
func TestRedisCLIManagesACluster(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	all := startGossiping(t, 5, nil)
	addrs := all[:3]
	createCluster(t, addrs)
	m := clusterCLI{t, peer.Redis7.CLI(t), addrs[0]}
	var commands strings.Builder
	for i := range 300 {
		fmt.Fprintf(&commands, "SET key%d %d\n", i, i)
	}
	runTool(t, commands.String(), m.cli, "-c", "-p", portOf(t, m.addr))
	const keys = "300 keys in "
	dial(t, m.addr).expect("CONFIG GET cluster-databases", "*2\r\n"+bulk("cluster-databases")+bulk("1")) // valkey-cli sends this before it moves keys
	m.run("info "+m.addr, keys+"3 masters")

	m.move(40, addrs[0], addrs[1])
	m.awaitAgreement(addrs, 3)
	m.run("rebalance "+m.addr+" --cluster-threshold 0.3", "Moving ")
	m.awaitAgreement(addrs, 3)

	m.run("add-node "+all[3]+" "+m.addr, "New node added correctly")
	m.awaitAgreement(all[:4], 4)
	m.run("rebalance "+m.addr+" --cluster-use-empty-masters --cluster-simulate", "Rebalancing across 4 nodes", "to "+all[3])
	m.move(20, addrs[0], all[3])
	m.awaitAgreement(all[:4], 4)
	m.run("info "+m.addr, keys+"4 masters", " 20 slots")

	m.run(fmt.Sprintf("add-node %s %s --cluster-slave --cluster-master-id %s", all[4], m.addr, idOf(t, all[3])), "New node added correctly")
	awaitReply(t, dial(t, all[4]), "INFO replication", "master_link_status:up")
	m.awaitAgreement(all, 5)
	m.run("call "+m.addr+" PING", all[4]+": PONG")

	m.run(fmt.Sprintf("rebalance %s --cluster-weight %s=0", m.addr, idOf(t, all[3])), "Moving ")
	// Both nodes now follow the owner of their last slot, and refuse commands while they load its keys.
	emptied, replica := dial(t, all[3]), dial(t, all[4])
	awaitReply(t, emptied, "INFO replication", "master_link_status:up")
	primary := regexp.MustCompile(`master_port:\d+\r\n`).FindString(emptied.do("INFO replication"))
	awaitReply(t, replica, "INFO replication", primary+"master_link_status:up")
	for _, i := range []int{4, 3} {
		id := idOf(t, all[i])
		m.run("del-node "+m.addr+" "+id, "Sending CLUSTER RESET SOFT to the deleted node")
		m.awaitAgreement(all[:i], i)
	}
	m.run("info "+m.addr, keys+"3 masters")

	backup := t.TempDir()
	m.run("backup "+m.addr+" "+backup, "Backup created into")
	if saved, err := os.ReadDir(backup); err != nil || len(saved) != 4 { // one file for each primary, and nodes.json
		t.Errorf("the backup has %d files (%v), want 4", len(saved), err)
	}
}

// In TestRedisCLIRepairsACluster, a cluster has interrupted migrations and
// slots without an owner. redis-cli must be able to repair it.
func TestRedisCLIRepairsACluster(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addrs := startGossiping(t, 3, nil)
	createCluster(t, addrs)
	m := clusterCLI{t, peer.Redis7.CLI(t), addrs[0]}
	a, b := dial(t, addrs[0]), dial(t, addrs[1])
	a.expect("SET key3 value", "+OK\r\n") // slot 935
	a.expect("CLUSTER SETSLOT 935 MIGRATING "+idOf(t, addrs[1]), "+OK\r\n")
	b.expect("CLUSTER SETSLOT 935 IMPORTING "+idOf(t, addrs[0]), "+OK\r\n")
	b.expect("CLUSTER SETSLOT 7 IMPORTING "+idOf(t, addrs[0]), "+OK\r\n")
	m.run("fix "+m.addr, "Fixing open slot 7", "Fixing open slot 935")
	m.awaitAgreement(addrs, 3)
	for _, addr := range addrs {
		dial(t, addr).expect("CLUSTER DELSLOTSRANGE 100 120", "+OK\r\n")
	}
	m.run("fix "+m.addr, "Fixing slots coverage")
	m.awaitAgreement(addrs, 3)
	if got := runTool(t, "", m.cli, "-c", "-p", portOf(t, m.addr), "GET", "key3"); got != "value\n" {
		t.Errorf("after the repair GET returned %q, want value", got)
	}
}

// TestRedisCLIImportsAServer copies the keys of a single server into a cluster
// with redis-cli.
func TestRedisCLIImportsAServer(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	alone := startNode(t, nil)
	c := dial(t, alone)
	for i := range 50 {
		c.expect(fmt.Sprintf("SET key%d value", i), "+OK\r\n")
	}
	addrs := startGossiping(t, 3, nil)
	createCluster(t, addrs)
	m := clusterCLI{t, peer.Redis7.CLI(t), addrs[0]}
	m.run("import "+m.addr+" --cluster-from "+alone+" --cluster-copy", "Importing data from")
	m.run("info "+m.addr, "50 keys in 3 masters")
}
