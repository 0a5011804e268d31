package main

import (
	"bytes"
	"context"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// resolveAllTo makes every name of this process resolve to 127.0.0.N, where N is the result.
func resolveAllTo(t *testing.T) *atomic.Int32 {
	lastByte := new(atomic.Int32)
	lastByte.Store(1)
	answer := func(conn net.Conn) {
		defer conn.Close()
		var prefix [2]byte
		_, _ = io.ReadFull(conn, prefix[:])
		size := int(prefix[0])<<8 | int(prefix[1])
		message := make([]byte, size)
		if _, err := io.ReadFull(conn, message); err != nil || size == 0 {
			return
		}
		const header, typeA = 12, 1
		end := header + bytes.IndexByte(message[header:], 0) + 5 // of the question
		message = message[:end]
		copy(message[2:], []byte{0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0})
		if message[end-3] == typeA {
			message[7] = 1
			message = append(message, 0xc0, header, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, byte(lastByte.Load()))
		}
		_, _ = conn.Write(append([]byte{byte(len(message) >> 8), byte(len(message))}, message...))
	}
	system := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = system })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go answer(theirs)
		return ours, nil
	}}
	return lastByte
}

// runDuring makes a run of five seconds, and calls change once the measurement has begun.
func runDuring(t *testing.T, server *peer.Conn, change func(), flags ...string) (rec *results.Record, output string) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "run")
	own := []string{"run", "--keys", "50", "--ratio", "1:1", "--rate", "400", "-c", "2", "--duration", "5s", "--warmup", "0s", "--files=false", "--out", dir}
	var out bytes.Buffer
	ended := make(chan int, 1)
	go func() { ended <- execute(append(own, flags...), &out, &out) }()
	testkit.Until(t, "the measurement has begun", func() bool {
		hits, _ := serverinfo.Parse(server.Text("INFO", "stats")).Number("keyspace_hits").Get()
		return hits > 30 || len(ended) > 0
	})
	change()
	<-ended
	rec, err := results.ReadRun(dir)
	if err != nil {
		t.Fatalf("%v:\n%s", err, &out)
	}
	return rec, strings.Join(strings.Fields(out.String()), " ")
}

func TestFailoverBehindAName(t *testing.T) {
	testkit.Long(t)
	for _, oldEnds := range []bool{true, false} { // an old primary that lives on fails no request
		lastByte := resolveAllTo(t)
		addr := peer.Start(t, "--repl-diskless-sync-delay", "0")
		_, port, _ := net.SplitHostPort(addr)
		old, replica := peer.Dial(t, addr), peer.Dial(t, peer.Start(t))
		replica.Do("CONFIG", "SET", "bind", "127.0.0.2")
		replica.Do("CONFIG", "SET", "port", port)
		replica.Do("REPLICAOF", "127.0.0.1", port)
		testkit.Until(t, "the replica is online", func() bool { return strings.Contains(old.Text("INFO", "replication"), "state=online") })
		rec, output := runDuring(t, old, func() {
			replica.Do("REPLICAOF", "NO", "ONE")
			if oldEnds {
				old.Send([]string{"SHUTDOWN", "NOSAVE", "NOW"})
			}
			lastByte.Store(2)
		}, "cache.test:"+port, "--keys", "5000") // too many to overwrite
		if rec.Partial != "" || len(rec.Events) != 1 || rec.Events[0].Successor != "127.0.0.2:"+port {
			t.Fatalf("the old primary ends: %v; partial %q, events %+v:\n%s", oldEnds, rec.Partial, rec.Events, output)
		}
		if o := rec.Events[0].Outage; o.NameChanged == nil || o.Promoted == nil || *o.NameChanged > *o.Promoted || o.LostWrites == nil {
			t.Errorf("the old primary ends: %v; outage %+v:\n%s", oldEnds, o, output)
		}
		if left := replica.Value("DBSIZE").Text; left != "0" || !strings.Contains(output, "name changed at") {
			t.Errorf("the old primary ends: %v; %s keys are left on the new one:\n%s", oldEnds, left, output)
		}
	}
}

func TestRunWaitsForItsServer(t *testing.T) {
	testkit.Long(t)
	for limit, givesUp := range map[string]bool{"0s": false, "500ms": true} {
		addr := peer.Start(t)
		server := peer.Dial(t, addr)
		stop := func() { server.Send([]string{"SHUTDOWN", "NOSAVE", "NOW"}) }
		rec, output := runDuring(t, server, stop, addr, "--keep", "--outage-limit", limit)
		if strings.Contains(rec.Partial, "--outage-limit") != givesUp || rec.Verdict.Status == results.Valid {
			t.Errorf("--outage-limit %s: partial %q:\n%s", limit, rec.Partial, output)
		}
	}
}

func TestProxyBeforeACluster(t *testing.T) {
	testkit.Long(t)
	node := peer.Start(t, "--cluster-enabled", "yes")
	admin := peer.Dial(t, node)
	admin.Do("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	testkit.Until(t, "the cluster serves", func() bool { return strings.Contains(admin.Text("CLUSTER", "INFO"), "cluster_state:ok") })
	proxy := testkit.Proxy(t, node, tcpproxy.Options{}).Addr()
	if got := reachWith(t, proxy).must(t, exitOK, "goes directly to "+node).rec.Nodes[0].Addr; got != node {
		t.Errorf("the load went to %s, want the node", got)
	}
	if got := reachWith(t, proxy, "--address-only").must(t, exitOK).rec.Nodes[0].Addr; got != proxy {
		t.Errorf("with --address-only, the load went to %s, want the proxy", got)
	}
	if output := reachWith(t, node).must(t, exitOK).output; strings.Contains(output, "goes directly") {
		t.Errorf("a node's own address counts as bypassed: %.2000s", output)
	}
	host, port, _ := net.SplitHostPort(proxy)
	for option, want := range map[string]bool{"--hide-histogram": true, "--cluster-mode": false} {
		var out bytes.Buffer
		code := execute([]string{"memtier", "-s", host, "-p", port, option, "--print"}, &out, &out)
		if code != exitOK || strings.Contains(out.String(), "--address-only") != want {
			t.Errorf("memtier %s exits with %d, and stands for:\n%s", option, code, &out)
		}
	}
}

func TestVersusOfOneServer(t *testing.T) {
	testkit.Long(t)
	addr := peer.Start(t)
	proxy := testkit.Proxy(t, addr, tcpproxy.Options{}).Addr()
	var out bytes.Buffer
	code := execute([]string{"run", addr, "--vs", proxy, "--turns", "50ms", "--runs", "2", "--duration", "200ms", "--warmup", "0s",
		"--rate", "500", "--keys", "50", "--out", t.TempDir()}, &out, &out)
	output := strings.Join(strings.Fields(out.String()), " ")
	if left := peer.Dial(t, addr).Value("DBSIZE").Text; code != exitOK || left != "0" || !strings.Contains(output, "the same server") {
		t.Errorf("exit code %d, %s keys left:\n%s", code, left, &out)
	}
}
