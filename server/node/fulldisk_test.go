package node

import (
	"bufio"
	"net"
	"strings"
	"syscall"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// TestFullDiskAcceptsNoSlots offers a slot, in both ways, to a node that cannot
// write its append-only file. The key must stay at the source until there is room.
func TestFullDiskAcceptsNoSlots(t *testing.T) {
	t.Parallel()
	a := startMember(t, nil, withAppendOnly)
	b := startMember(t, a, withAppendOnly)
	awaitReply(t, b.client, "CLUSTER INFO", "cluster_state:ok")
	awaitReply(t, a.client, "SET bar 2", "+OK") // slot 5061
	b.node.aof.setFault(syscall.ENOSPC)

	const refusal = "accepts no slots while it cannot write to disk"
	for _, order := range []string{"IMPORTING " + a.id(), "NODE " + b.id()} {
		if got := b.do("CLUSTER SETSLOT 5061 " + order); !strings.Contains(got, refusal) {
			t.Errorf("SETSLOT %s = %q, want %q", order, got, refusal)
		}
	}
	a.expect("CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE "+b.id(), "+OK\r\n")
	awaitReply(t, b.client, "CLUSTER GETSLOTMIGRATIONS", refusal)
	awaitReply(t, a.client, "CLUSTER GETSLOTMIGRATIONS", "failed")
	a.expect("GET bar", bulk("2"))
	awaitReply(t, b.client, "DBSIZE", ":0\r\n")
}

// TestRaftPrimaryWithFullDisk checks that a replica replaces a primary that cannot
// write its append-only file, and that health says so while it lasts.
func TestRaftPrimaryWithFullDisk(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, c := startThree(t, withAppendOnly)
	replicate(t, b, a)
	a.node.aof.setFault(syscall.ENOSPC)
	awaitReply(t, b.client, "SET later value", "+OK")
	awaitReply(t, b.client, "GET key", "value")
	c.awaitHealth(t, "cannot write its files")
	a.node.aof.setFault(nil)
	c.awaitHealth(t, `"status": "ok"`)
}

// TestUnstoredKeyIsNotConfirmed migrates a key to a node whose disk it fills. The
// source would delete the key after an OK.
func TestUnstoredKeyIsNotConfirmed(t *testing.T) {
	t.Parallel()
	config := testConfig(t)
	n := newNode(t, Config{Server: config})
	n.commands.AppendOnly = fullFile{n.aof}
	peer.Run(t, n.Run)
	dial(t, n.Addr()).expect("SET old value", "+OK\r\n")
	dump, err := resp.Decode(peer.Dial(t, n.Addr()).Do("DUMP", "old"))
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", n.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write(resp.AppendCommand(nil, "RESTORE-ASKING", "key", "0", dump.Text)); err != nil {
		t.Fatal(err)
	}
	if reply, err := bufio.NewReader(conn).ReadString('\n'); err == nil {
		t.Errorf("RESTORE-ASKING = %q, want a closed connection", reply)
	}
}

// fullFile is an append-only file whose next write fails.
type fullFile struct{ *appendOnly }

func (fullFile) Store() error { return syscall.ENOSPC }
