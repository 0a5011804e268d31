package node

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/server"
)

// TestRaftPrimaryWithOldSnapshot restarts a primary, within the node timeout,
// from a snapshot that lacks a key. Its replica has the key, and must keep it.
func TestRaftPrimaryWithOldSnapshot(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for name, savesFirst := range map[string]bool{"saved with a replica": false, "saved before it had one": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b, _ := startThree(t, func(c *server.Config) { c.Cluster.TimeoutMillis = 5000 })
			awaitReply(t, a.client, "SET key old", "+OK")
			if savesFirst {
				a.expect("SAVE", "+OK\r\n")
			}
			replicate(t, b, a)
			if !savesFirst {
				a.expect("SAVE", "+OK\r\n")
			}
			awaitReply(t, a.client, "SET later value", "+OK")
			awaitReply(t, b.client, "DBSIZE", ":2\r\n")
			a.stop()
			a.start(t)
			awaitReply(t, a.client, "DBSIZE", ":2\r\n")
			awaitReply(t, b.client, "GET later", "value")
		})
	}
}

// TestRaftPrimaryWithOldAppendOnlyFile restarts a primary, within the node timeout,
// from a backup of its folder that lacks a key. Its replica must keep the key.
func TestRaftPrimaryWithOldAppendOnlyFile(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, _ := startThree(t, withAppendOnly)
	replicate(t, b, a)
	restore := a.backUp(t)
	awaitReply(t, a.client, "SET later value", "+OK")
	awaitReply(t, b.client, "DBSIZE", ":2\r\n")
	a.stop()
	restore()
	a.start(t)
	awaitReply(t, a.client, "DBSIZE", ":2\r\n")
	awaitReply(t, b.client, "GET later", "value")
}

// TestRaftOldSnapshotWithoutFailover restarts a primary whose replica may not replace
// it. The primary must serve again, although the replica is ahead.
func TestRaftOldSnapshotWithoutFailover(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, _ := startThree(t, func(c *server.Config) { c.Cluster.NoFailover = true })
	replicate(t, b, a)
	a.expect("SAVE", "+OK\r\n")
	awaitReply(t, a.client, "SET later value", "+OK")
	awaitReply(t, b.client, "DBSIZE", ":2\r\n")
	a.stop()
	a.start(t)
	awaitReply(t, a.client, "GET key", "value")
}

// TestRaftMemberAtAnotherPort starts members from their folders at other ports,
// where their logs have other default names.
func TestRaftMemberAtAnotherPort(t *testing.T) {
	t.Parallel()
	defaultName := func(c *server.Config) { c.Cluster.File = "" }
	a := startMember(t, nil, defaultName)
	b := startMember(t, a, defaultName)
	awaitReply(t, b.client, "CLUSTER INFO", "cluster_known_nodes:2\r\n")
	beside := startMember(t, nil, func(c *server.Config) { // running nodes may share a folder
		c.Dir = a.config.Dir
		defaultName(c)
	})
	beside.stop()
	for _, m := range []*member{b, a} {
		id := m.id()
		m.stop()
		_, port, _ := net.SplitHostPort(m.addr)
		const name = "raft-1.db" // the system may choose the old port again, but never 1
		if err := os.Rename(filepath.Join(m.config.Dir, "raft-"+port+".db"), filepath.Join(m.config.Dir, name)); err != nil {
			t.Fatal(err)
		}
		m.config.Cluster.Join = ""
		n, err := New(Config{Server: m.config})
		if err == nil {
			_ = n.Close()
		}
		if err == nil || !strings.Contains(err.Error(), "--cluster-config-file "+name) {
			t.Fatalf("New at another port = %v, want an error that names %s", err, name)
		}
		m.config.Cluster.File = name
		m.start(t)
		if got := m.id(); got != id {
			t.Errorf("id = %s, want %s", got, id)
		}
	}
}

func TestIsOwnAddress(t *testing.T) {
	for _, c := range []struct {
		host, bind string
		port       int
		want       bool
	}{
		{"127.0.0.2", "127.0.0.2", 7001, true},
		{"127.0.0.1", "* -::*", 7001, true},
		{"::1", "127.0.0.1 -::1", 7001, true},
		{"127.0.0.2", "127.0.0.2", 7002, false},
		{"127.0.0.3", "127.0.0.2", 7001, false},
		{"192.0.2.1", "*", 7001, false},
		{"nodes.example", "*", 7001, false},
	} {
		addr := net.JoinHostPort(c.host, strconv.Itoa(c.port))
		if got := isOwnAddress(addr, strings.Fields(c.bind), 7001); got != c.want {
			t.Errorf("isOwnAddress(%s, %q, 7001) = %t, want %t", addr, c.bind, got, c.want)
		}
	}
}

// TestRaftSnapshotIsForgotten recovers a lost majority at a primary that began
// with a snapshot long ago. That snapshot must not count against it.
func TestRaftSnapshotIsForgotten(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, c := startThree(t, nil)
	awaitReply(t, a.client, "SET key old", "+OK")
	a.expect("SAVE", "+OK\r\n")
	a.stop()
	a.start(t)
	awaitReply(t, a.client, "GET key", "old")
	d := startMember(t, a, nil)
	awaitReply(t, d.client, "CLUSTER INFO", "cluster_state:ok")
	replicate(t, d, a)
	awaitReply(t, a.client, "SET later value", "+OK")
	awaitReply(t, d.client, "DBSIZE", ":2\r\n")
	b.stop()
	c.stop()
	awaitReply(t, a.client, "CLUSTER RESET MAJORITY FORCE", "+OK")
	awaitReply(t, a.client, "GET later", "value")
}
