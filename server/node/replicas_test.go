package node

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// startRealReplica starts a real server that is a replica of the node at addr.
func startRealReplica(t *testing.T, addr string, args ...string) *peer.Conn {
	t.Helper()
	host, port, _ := net.SplitHostPort(addr)
	return peer.Dial(t, peer.Redis7.Start(t, append([]string{"--replicaof", host + " " + port, "--enable-debug-command", "yes"}, args...)...))
}

// fakeReplica is a connection on which a test plays the part of a replica, so
// that the test decides what is acknowledged.
type fakeReplica struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

// dialReplica connects to a node and introduces itself as a replica with the
// given capabilities.
func dialReplica(t *testing.T, addr string, capabilities ...string) *fakeReplica {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(testkit.Timeout))
	r := &fakeReplica{t, conn, bufio.NewReader(conn)}
	words := []string{"REPLCONF", "listening-port", "1234"}
	for _, capability := range capabilities {
		words = append(words, "capa", capability)
	}
	r.send(words...)
	r.line("+OK")
	return r
}

// syncFakeReplica does the same as dialReplica, and then requests and reads all
// data.
func syncFakeReplica(t *testing.T, addr string) *fakeReplica {
	t.Helper()
	r := dialReplica(t, addr, "eof", "psync2")
	r.send("PSYNC", "?", "-1")
	r.takeAll()
	r.acknowledge(0)
	return r
}

// takeAll reads a full sync up to its EOF mark. It returns the +FULLRESYNC
// line that answered PSYNC.
func (r *fakeReplica) takeAll() (resync string) {
	r.t.Helper()
	resync = r.line("+FULLRESYNC ")
	mark := strings.TrimPrefix(r.line("$EOF:"), "$EOF:")
	for data := ""; !strings.HasSuffix(data, mark); {
		part, err := r.in.ReadString(mark[len(mark)-1])
		if err != nil {
			r.t.Fatal(err)
		}
		data = data[max(0, len(data)-len(mark)):] + part
	}
	return resync
}

func (r *fakeReplica) send(args ...string) {
	r.t.Helper()
	if _, err := r.conn.Write(resp.AppendCommand(nil, args...)); err != nil {
		r.t.Fatal(err)
	}
}

// line returns the next line that is not empty. The test fails if the line does
// not start with prefix.
func (r *fakeReplica) line(prefix string) string {
	r.t.Helper()
	for {
		line, err := r.in.ReadString('\n')
		line = strings.TrimSpace(line)
		if err != nil || line != "" && !strings.HasPrefix(line, prefix) {
			r.t.Fatalf("%q (%v), want %s…", line, err, prefix)
		}
		if line != "" {
			return line
		}
	}
}

func (r *fakeReplica) acknowledge(offset int) { r.send("REPLCONF", "ACK", strconv.Itoa(offset)) }

// offsetOf returns the replication offset of a node.
func offsetOf(t *testing.T, c *peer.Conn) int {
	t.Helper()
	_, after, _ := strings.Cut(c.Text("INFO", "replication"), "master_repl_offset:")
	offset, err := strconv.Atoi(strings.SplitN(after, "\r", 2)[0])
	if err != nil {
		t.Fatal(err)
	}
	return offset
}

// TestWaitCountsReplicas checks that WAIT returns the number of replicas that
// have acknowledged the calling client's last change.
func TestWaitCountsReplicas(t *testing.T) {
	addr := startNode(t, func(c *server.Config) { c.Loops = 2 })
	writer, other := peer.Dial(t, addr), peer.Dial(t, addr)
	expect := func(c *peer.Conn, want string, args ...string) {
		t.Helper()
		if got := string(c.Do(args...)); got != want {
			t.Errorf("%q: %q, want %q", args, got, want)
		}
	}
	expect(writer, ":0\r\n", "WAIT", "0", "0")
	expect(writer, ":0\r\n", "WAIT", "1", "1")
	first, second := syncFakeReplica(t, addr), syncFakeReplica(t, addr)
	writer.Await("slave1:ip=127.0.0.1,port=1234,state=online", "INFO", "replication")

	expect(writer, "+OK\r\n", "SET", "k", "v")
	mine := offsetOf(t, writer)
	expect(writer, ":0\r\n", "WAIT", "1", "1")
	expect(other, ":2\r\n", "WAIT", "2", "0") // this client has changed nothing yet, so all replicas count
	writer.Send([]string{"WAIT", "2", "0"}, []string{"PING"})
	other.Await("blocked_clients:1", "INFO", "clients")
	first.acknowledge(mine)
	second.acknowledge(mine - 1)
	other.Await(fmt.Sprintf("offset=%d,", mine-1), "INFO", "replication")
	other.Await("blocked_clients:1", "INFO", "clients")
	second.acknowledge(mine)
	if got := string(writer.Receive()) + string(writer.Receive()); got != ":2\r\n+PONG\r\n" {
		t.Errorf("WAIT 2 and PING replied %q, want 2 and PONG", got)
	}

	other.Send([]string{"BLPOP", "l", "0"})
	writer.Await("blocked_clients:1", "INFO", "clients")
	expect(writer, ":1\r\n", "RPUSH", "l", "e")
	other.Receive()
	expect(other, ":0\r\n", "WAIT", "1", "1") // the client's BLPOP has removed an element, which is a change
	first.acknowledge(offsetOf(t, writer))
	expect(other, ":1\r\n", "WAIT", "1", "0")

	expect(writer, "+OK\r\n", "SET", "k", "v")
	id := strings.Trim(string(writer.Do("CLIENT", "ID")), ":\r\n")
	writer.Send([]string{"WAIT", "1", "0"})
	other.Await("blocked_clients:1", "INFO", "clients")
	expect(other, ":1\r\n", "CLIENT", "UNBLOCK", id)
	if got := string(writer.Receive()); got != ":0\r\n" {
		t.Errorf("WAIT after CLIENT UNBLOCK = %q, want 0", got)
	}
	if got := string(writer.Do("EVAL", "return redis.call('WAIT', 1, 0)", "0")); !strings.HasPrefix(got, "-") {
		t.Errorf("WAIT in a script = %q, want an error", got)
	}
	writer.Do("MULTI")
	writer.Do("SET", "k", "w")
	writer.Do("WAIT", "1", "0")
	expect(writer, "*2\r\n+OK\r\n:0\r\n", "EXEC")
}

// TestRedisAnswersWait checks WAIT with a real replica, which must acknowledge
// a change at once when it is asked.
func TestRedisAnswersWait(t *testing.T) {
	t.Parallel()
	addr := startNode(t, nil)
	ours, theirs := peer.Dial(t, addr), startRealReplica(t, addr)
	theirs.Await("master_link_status:up", "INFO", "replication")
	for i := range 100 {
		ours.Do("SET", "k", strconv.Itoa(i))
		if got := string(ours.Do("WAIT", "1", "0")); got != ":1\r\n" {
			t.Fatalf("WAIT = %q, want 1", got)
		}
		if got := theirs.Text("GET", "k"); got != strconv.Itoa(i) {
			t.Fatalf("after WAIT the replica has %s, not %d", got, i)
		}
	}
}

// TestWritesNeedReplicas checks the parameter min-replicas-to-write: a node
// must refuse writes if too few replicas are connected.
func TestWritesNeedReplicas(t *testing.T) {
	t.Parallel()
	addr := startNode(t, func(c *server.Config) {
		c.Primary.MinReplicas, c.Primary.MinReplicasLag = 1, 1
	})
	ours := peer.Dial(t, addr)
	ours.Await("-NOREPLICAS Not enough good replicas to write.", "SET", "k", "v")
	ours.Await("min_slaves_good_slaves:0", "INFO", "replication")
	theirs := startRealReplica(t, addr)
	ours.Await("+OK", "SET", "k", "v")
	ours.Await("min_slaves_good_slaves:1", "INFO", "replication")
	theirs.Do("REPLICAOF", "NO", "ONE")
	ours.Await("-NOREPLICAS", "SET", "k", "v")
	ours.Do("CONFIG", "SET", "min-slaves-to-write", "0")
	ours.Await("+OK", "SET", "k", "v")
}

// TestChangesBeginWithSelect checks that a SELECT precedes the first change
// after a full sync. Programs that read only the changes depend on it.
func TestChangesBeginWithSelect(t *testing.T) {
	addr := startNode(t, nil)
	writer := peer.Dial(t, addr)
	writer.Do("SET", "k", "v")
	for range 2 {
		r := syncFakeReplica(t, addr)
		writer.Do("SET", "k", "w")
		for _, line := range []string{"*2", "$6", "SELECT", "$1", "0", "*3", "$3", "SET", "$1", "k", "$1", "w"} {
			r.line(line)
		}
	}
}

// In TestReplicasShareASnapshot, three replicas request a full sync. The node
// must wait for the third one, and then send the same snapshot to all of them.
func TestReplicasShareASnapshot(t *testing.T) {
	addr := startNode(t, func(c *server.Config) { c.Primary.DelaySeconds, c.Primary.DelayReplicas = 10000, 3 })
	var replicas [3]*fakeReplica
	for i := range replicas {
		replicas[i] = dialReplica(t, addr, "eof")
		replicas[i].send("PSYNC", "?", "-1")
	}
	first := replicas[0].takeAll()
	for _, r := range replicas[1:] {
		if resync := r.takeAll(); resync != first {
			t.Errorf("replicas got different replies to PSYNC: %s and %s", first, resync)
		}
	}
	peer.Dial(t, addr).Await("sync_full:3", "INFO", "stats")
}

// TestPartialSynchronisation requests the changes from different offsets. If
// the backlog does not contain them, the node must send all data instead.
func TestPartialSynchronisation(t *testing.T) {
	addr := startNode(t, func(c *server.Config) { c.Primary.BacklogBytes = 16 << 10 })
	ours := peer.Dial(t, addr)
	before := dialReplica(t, addr, "eof", "psync2")
	before.send("PSYNC", strings.Repeat("0", 40), "1")
	id := strings.Fields(before.takeAll())[1]
	for range 20 {
		ours.Do("SET", "k", strings.Repeat("v", 1000))
	}
	ours.Do("SET", "last", "1")
	end := offsetOf(t, ours)
	for _, c := range []struct {
		asks, capabilities, want string
	}{
		{fmt.Sprintf("%s %d", id, end-10), "eof psync2", "+CONTINUE " + id + "\r\n"},
		{fmt.Sprintf("%s %d", id, end+1), "eof", "+CONTINUE\r\n"},
		{fmt.Sprintf("%s %d", id, end+1000000), "eof", "+FULLRESYNC " + id},
		{fmt.Sprintf("%s %d", id, 1), "eof", "+FULLRESYNC " + id},
		{fmt.Sprintf("%s %d", strings.Repeat("0", 40), end), "eof", "+FULLRESYNC " + id},
		{"? -1", "eof", "+FULLRESYNC " + id},
		{"? x", "eof", "-ERR value is not an integer or out of range"},
		{"? -1 FAILOVER", "eof", "-ERR PSYNC FAILOVER can't be sent to a master."},
	} {
		r := dialReplica(t, addr, strings.Fields(c.capabilities)...)
		r.send(append([]string{"PSYNC"}, strings.Fields(c.asks)...)...)
		if answer := r.line(c.want[:1]) + "\r\n"; !strings.HasPrefix(answer, c.want) {
			t.Errorf("PSYNC %s: %q, want %q", c.asks, answer, c.want)
		}
		_ = r.conn.Close()
	}
	ours.Await("sync_full:5\r\nsync_partial_ok:2\r\nsync_partial_err:4", "INFO", "stats")
}

// TestSynchronisationInInfo checks that INFO reports a full sync as a running
// save, as in Redis. CONFIG RESETSTAT must reset the number of full syncs.
func TestSynchronisationInInfo(t *testing.T) {
	t.Parallel()
	addr := startNode(t, func(c *server.Config) { c.Saving.SavePauseMicros = 300_000 })
	c := peer.Dial(t, addr)
	c.Text("SET", "k", "v")
	replica := dialReplica(t, addr, "eof", "psync2")
	replica.send("PSYNC", "?", "-1")
	c.Await("rdb_bgsave_in_progress:1", "INFO", "persistence")
	replica.takeAll()
	c.Await("rdb_bgsave_in_progress:0", "INFO", "persistence")
	c.Await("sync_full:1", "INFO", "stats")
	c.Text("CONFIG", "RESETSTAT")
	c.Await("sync_full:0", "INFO", "stats")
}

// TestSnapshotForReplicasIsWrittenToDir runs a node in a program whose working
// directory does not exist any more. With repl-diskless-sync no, the node must
// still be able to write the snapshot for a replica.
func TestSnapshotForReplicasIsWrittenToDir(t *testing.T) {
	removed := t.TempDir()
	t.Chdir(removed)
	if err := os.Remove(removed); err != nil {
		t.Fatal(err)
	}
	replica := dialReplica(t, startNode(t, func(c *server.Config) { c.Primary.Diskless = false }))
	replica.send("PSYNC", "?", "-1")
	replica.line("+FULLRESYNC ")
	replica.line("$")
}
