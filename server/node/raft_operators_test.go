package node

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// member is a node of a cluster by consensus that a test stops and starts.
type member struct {
	*client
	node   *Node
	config server.Config
	addr   string
	stop   func()
}

// startMember starts a node. change, which may be nil, edits its configuration.
func startMember(t *testing.T, join *member, change func(*server.Config)) *member {
	t.Helper()
	m := &member{config: testConfig(t)}
	m.config.ClusterEnabled = true
	m.config.Cluster.Control = server.ControlRaft
	m.config.Cluster.File = "raft.db"
	m.config.Cluster.TimeoutMillis = peer.DetectionMillis
	if join != nil {
		m.config.Cluster.Join = join.addr
	}
	if change != nil {
		change(&m.config)
	}
	m.start(t)
	return m
}

// start starts the node from its folder, at new ports unless it has withKeptPorts.
func (m *member) start(t *testing.T) {
	t.Helper()
	n := newNode(t, Config{Server: m.config})
	m.node = n
	m.addr = n.Addr()
	m.stop = peer.Run(t, n.Run)
	m.client = dialMember(t, m.addr, m.config.Password)
}

// dialMember connects to a node of a cluster by consensus. If the node's lease ends
// during a command, it closes the connection, and awaitReply opens another.
func dialMember(t *testing.T, addr, password string) *client {
	t.Helper()
	c := &client{t: t}
	c.redial = func() {
		c.conn = dial(t, addr).conn
		if password != "" {
			c.expect("AUTH "+password, "+OK\r\n")
		}
	}
	c.redial()
	return c
}

// withKeptPorts adds reserved ports to a change, which may be nil, so that a node restarts at its
// old address. A port that the kernel chose may go to any client while the node is down.
func withKeptPorts(t *testing.T, change func(*server.Config)) func(*server.Config) {
	return func(c *server.Config) {
		c.Port = testkit.Port(t)
		if change != nil {
			change(c)
		}
	}
}

func (m *member) id() string { return m.do("CLUSTER MYID")[5:45] }

func (m *member) meet(other *member) string {
	return m.do("CLUSTER MEET " + strings.Replace(other.addr, ":", " ", 1) + " 1")
}

// startThree starts three nodes that all vote. The first has all slots.
func startThree(t *testing.T, change func(*server.Config)) (a, b, c *member) {
	t.Helper()
	a = startMember(t, nil, change)
	b = startMember(t, a, change)
	c = startMember(t, a, change)
	for _, m := range []*member{a, b, c} {
		awaitReply(t, m.client, "CLUSTER INFO", "cluster_voters:3\r\n")
		awaitReply(t, m.client, "CLUSTER INFO", "cluster_state:ok")
	}
	return a, b, c
}

// replicate makes one node the replica of another, and writes a key to both.
func replicate(t *testing.T, replica, primary *member) {
	t.Helper()
	replica.expect("CLUSTER REPLICATE "+primary.id(), "+OK\r\n")
	awaitReply(t, replica.client, "INFO replication", "master_link_status:up")
	awaitReply(t, primary.client, "SET key value", "+OK")
	awaitReply(t, replica.client, "DBSIZE", ":1\r\n")
}

// TestRaftWipedPrimary starts the first node again with an empty folder. It must
// not become a second cluster, and its replica must keep the keys.
func TestRaftWipedPrimary(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	a, b, _ := startThree(t, withKeptPorts(t, nil))
	replicate(t, b, a)
	old := a.id()
	a.stop()
	a.config.Dir = t.TempDir()
	a.start(t)
	awaitReply(t, a.client, "GET key", "expects a member at this address")
	awaitReply(t, b.client, "ROLE", "master")
	awaitReply(t, b.client, "GET key", "value")
	b.expect("CLUSTER FORGET "+old, "+OK\r\n")
	if got := a.meet(b); got != "+OK\r\n" {
		t.Fatalf("CLUSTER MEET = %q, want OK", got)
	}
	awaitReply(t, a.client, "GET key", b.addr)
}

// TestRaftAllAddressesChange restarts all nodes at other ports.
func TestRaftAllAddressesChange(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, c := startThree(t, nil)
	for _, m := range []*member{a, b, c} {
		m.stop()
	}
	for _, m := range []*member{a, b, c} {
		m.config.Cluster.Join = ""
		m.start(t)
	}
	for _, m := range []*member{a, c} {
		awaitReply(t, b.client, "CLUSTER MEET "+strings.Replace(m.addr, ":", " ", 1)+" 1", "+OK")
	}
	awaitReply(t, c.client, "GET key", "-MOVED 12539 "+a.addr)
	awaitReply(t, a.client, "SET key value", "+OK")
}

// TestRaftResetNodeServesNoKeys removes a replica as redis-cli does.
func TestRaftResetNodeServesNoKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, _ := startThree(t, nil)
	replicate(t, b, a)
	a.expect("CLUSTER FORGET "+b.id(), "+OK\r\n")
	b.expect("CLUSTER RESET SOFT", "+OK\r\n")
	b.expect("DBSIZE", ":0\r\n")
	for range 2 {
		awaitReply(t, b.client, "CLUSTER INFO", "cluster_leader:"+b.id())
		if got := b.do("SET key other"); !strings.HasPrefix(got, "-CLUSTERDOWN") {
			t.Fatalf("SET at a node that has left = %q, want CLUSTERDOWN", got)
		}
		b.stop()
		b.start(t)
	}
}

// TestRaftLostMajority recovers a cluster at its last node, which is a replica.
// A lost node that comes back follows it.
func TestRaftLostMajority(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	a, b, c := startThree(t, nil)
	replicate(t, b, a)
	awaitReply(t, b.client, "CLUSTER RESET MAJORITY FORCE", "needs no recovery")
	a.stop()
	c.stop()
	awaitReply(t, b.client, "CLUSTER RESET MAJORITY", "WARNING")
	b.expect("CLUSTER RESET MAJORITY FORCE", "+OK\r\n")
	awaitReply(t, b.client, "GET key", "value")
	a.start(t)
	awaitReply(t, a.client, "GET key", "-MOVED 12539 "+b.addr)
	awaitReply(t, a.client, "DBSIZE", ":1\r\n")
}

// TestRaftForcedFailover promotes a replica that the leader would not choose.
func TestRaftForcedFailover(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, _ := startThree(t, func(c *server.Config) { c.Cluster.NoFailover = true })
	replicate(t, b, a)
	a.stop()
	awaitReply(t, b.client, "CLUSTER NODES", "master,fail")
	awaitReply(t, b.client, "CLUSTER FAILOVER", "please use CLUSTER FAILOVER FORCE")
	b.expect("CLUSTER FAILOVER FORCE", "+OK\r\n")
	awaitReply(t, b.client, "GET key", "value")
}

// TestRaftOpenMemberTakesNoOrders adds a node without a password to a cluster
// that has one.
func TestRaftOpenMemberTakesNoOrders(t *testing.T) {
	t.Parallel()
	a := startMember(t, nil, func(c *server.Config) { c.Password, c.Replica.Password = "secret", "secret" })
	b := startMember(t, a, func(c *server.Config) { c.Replica.Password = "secret" })
	awaitReply(t, b.client, "CLUSTER INFO", "cluster_known_nodes:2\r\n")
	if got := b.do("CLUSTER REPLICATE " + a.id()); !strings.Contains(got, "takes no orders") {
		t.Fatalf("an order without a password = %q, want a refusal", got)
	}
	b.expect("CONFIG SET requirepass secret", "+OK\r\n")
	b.expect("CLUSTER REPLICATE "+a.id(), "+OK\r\n")
}

// TestRaftNodesAskAtOnce lets three lone nodes form a cluster at the same time.
func TestRaftNodesAskAtOnce(t *testing.T) {
	for name, ask := range map[string]func(t *testing.T, all []*member, i int){
		"meet": func(_ *testing.T, all []*member, i int) { all[i].meet(all[(i+1)%3]) },
		"create": func(t *testing.T, all []*member, i int) {
			if status := postCreate(t, "c", all[i].addr, all[(i+1)%3].addr, all[(i+2)%3].addr); status != http.StatusCreated {
				t.Errorf("status %d, want 201", status)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := startLoners(t, 3)
			var asking sync.WaitGroup
			for i := range all {
				asking.Go(func() { ask(t, all, i) })
			}
			asking.Wait()
			for _, m := range all {
				awaitReply(t, m.client, "CLUSTER INFO", "cluster_known_nodes:3\r\n")
				awaitReply(t, m.client, "CLUSTER INFO", "cluster_state:ok")
			}
		})
	}
}

// TestRaftCreateAsRedisCLI sends the commands of redis-cli --cluster create. They
// fail on nodes that have all slots, and work after CLUSTER RESET.
func TestRaftCreateAsRedisCLI(t *testing.T) {
	t.Parallel()
	a, b := startMember(t, nil, nil), startMember(t, nil, nil)
	awaitReply(t, b.client, "CLUSTER ADDSLOTSRANGE 8000 16383", "already busy")
	if got := b.meet(a); !strings.Contains(got, "send CLUSTER RESET to each node") {
		t.Fatalf("CLUSTER MEET after a refused ADDSLOTS = %q, want a refusal", got)
	}
	for m, slots := range map[*member]string{a: "0 7999", b: "8000 16383"} {
		m.expect("CLUSTER RESET", "+OK\r\n")
		m.expect("CLUSTER ADDSLOTSRANGE "+slots, "+OK\r\n")
	}
	if got := b.meet(a); got != "+OK\r\n" {
		t.Fatalf("CLUSTER MEET = %q, want OK", got)
	}
	awaitReply(t, a.client, "GET key", "-MOVED 12539 "+b.addr)
}

// TestRaftOldLog starts a member with a backup of its log.
func TestRaftOldLog(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, c := startThree(t, nil)
	c.stop()
	path := filepath.Join(c.config.Dir, "raft.db")
	backup, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	c.start(t)
	moveSlots(t, a.client, b.client, "12539 12539")
	awaitReply(t, c.client, "GET key", b.addr)
	c.stop()
	if err := os.WriteFile(path, backup, 0o600); err != nil {
		t.Fatal(err)
	}
	c.start(t)
	awaitReply(t, c.client, "GET key", b.addr)
}
