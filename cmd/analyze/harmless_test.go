package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/load/recording"
	"slotbench/internal/load/tap"
	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
)

// recordDuring records a server until some traffic has ended MONITOR.
func recordDuring(t *testing.T, s liveServer, traffic func(), flags ...string) (code int, said string, r *recording.Recording) {
	t.Helper()
	dir := t.TempDir()
	s.Text("CONFIG", "RESETSTAT")
	var running sync.WaitGroup
	running.Go(func() {
		code, _, said = analyze(t, "", append([]string{"record", s.url, "--duration", "1m", "--out", dir}, flags...)...)
	})
	s.Await("monitor:calls=2,", "INFO", "commandstats") // the first only tries it
	traffic()
	running.Wait()
	r, err := recording.Open(dir)
	if err != nil {
		t.Fatal(err, said)
	}
	return code, said, r
}

// closeMonitor makes the server drop its MONITOR client, once that has been sent all lines.
func closeMonitor(s liveServer) {
	s.Text("PING")
	for line := range strings.Lines(s.Text("CLIENT", "LIST")) {
		if strings.Contains(line, "flags=O") {
			s.Text("CLIENT", "KILL", "ID", strings.TrimPrefix(strings.Fields(line)[0], "id="))
		}
	}
}

func TestACutRecordingOfAFullCacheKeepsItsKeys(t *testing.T) {
	t.Parallel()
	const pages = 300
	s := dialServer(t, peer.Start(t, "--maxmemory-policy", "allkeys-lru"))
	page := make([]byte, 100_000)
	rand.Read(page)
	all := []string{"EXISTS", "giant"}
	for i := range pages {
		all = append(all, strconv.Itoa(i))
		s.Text("SET", strconv.Itoa(i), string(page))
	}
	s.lua(`for i = 1, 2000 do r('RPUSH', 'giant', string.rep('x', i <= 1950 and 100 or 100000)) end`) // its head hides its size
	used := serverinfo.Parse(s.Text("INFO")).Int("used_memory")
	s.Text("CONFIG", "SET", "maxmemory", fmt.Sprint(used+2e6))
	code, said, r := recordDuring(t, s, func() {
		s.Text(all...)
		closeMonitor(s)
	}, "--keys", "touched")
	if code != exitFailed || !strings.Contains(said, "CUT SHORT, KEYS MISSING: saved") || r.Nodes[0].CommandsPerSecBefore == nil {
		t.Errorf("exit %d: %s", code, said)
	}
	if saved, left := overviewOf(t, r.Dumps()...).Keys, s.Text("DBSIZE"); saved != pages || left != strconv.Itoa(pages+1) {
		t.Errorf("%d keys are saved, and %s are left", saved, left)
	}
}

func TestReadersReportRefusedWrites(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, args := range [][]string{
		{"keys"}, {"top", "--monitor", "1ms"}, {"latency", "--duration", "1s"}, {"record", "--duration", "1ms", "--out", t.TempDir()},
	} {
		addr := peer.Start(t)
		s := dialServer(t, addr)
		s.Text("SET", "a", "1")
		s.Text("CONFIG", "SET", "maxmemory", "1")
		var mu sync.Mutex
		proxy := testkit.Proxy(t, addr, tcpproxy.Options{OnConnect: func(_ context.Context, conn *tcpproxy.Conn) bool {
			conn.Hold = func(context.Context) {
				mu.Lock()
				defer mu.Unlock()
				s.Do("SET", "b", "2")
			}
			return true
		}})
		_, out, said := analyze(t, "", append(args, "redis://"+proxy.Addr())...)
		if proxy.Close(); !strings.Contains(out+said, "refused (OOM)") {
			t.Errorf("%v: %s%s", args, out, said)
		}
	}
}

func TestSentinelsLeadToThePrimary(t *testing.T) {
	t.Parallel()
	addr := peer.Start(t)
	dialServer(t, addr).Text("MSET", "a", "1", "b", "2")
	host, port, _ := net.SplitHostPort(addr)
	sentinel := testkit.Proxy(t, addr, tcpproxy.Options{OnConnect: func(_ context.Context, conn *tcpproxy.Conn) bool {
		conn.Requests = func(_ context.Context, to io.Writer, from io.Reader) { // the server plays a Sentinel by scripts
			for commands := (aof.Reader{In: from}); ; {
				words, _, err := commands.Next()
				if err != nil {
					return
				}
				reply := cmp.Or(map[string]string{
					"info sentinel":                         `'sentinel_masters:1\r\nmaster0:name=shop,status=ok\r\n'`,
					"sentinel get-master-addr-by-name shop": fmt.Sprintf("{%q, %q}", host, port),
				}[strings.ToLower(string(bytes.Join(words, []byte(" "))))], "{err='ERR unknown command'}")
				_, _ = to.Write(resp.AppendCommand(nil, "EVAL", "return "+reply, "0"))
			}
		}
		return true
	}}).Addr()
	for _, url := range []string{"redis+sentinel://" + sentinel + "/shop", "redis://" + sentinel} {
		if keys := overviewOf(t, url).Keys; keys != 2 {
			t.Errorf("%s: %d keys", url, keys)
		}
		if probed, err := (inspect.Cluster{URL: url}).Members(t.Context()); err != nil || probed.List[0].Addr != addr {
			t.Errorf("%s: latency would probe %v: %v", url, probed.List, err)
		}
	}
}

func TestSnapshotWithAFieldThatExpires(t *testing.T) {
	t.Parallel()
	s := dialServer(t, peer.Valkey.Start(t, "--repl-diskless-sync-delay", "0"))
	s.Text("SET", "a", "1")
	s.Text("HSET", "session", "token", "x")
	s.Do("HEXPIRE", "session", "3600", "FIELDS", "1", "token")
	if keys := overviewOf(t, s.url, "--replication").Keys; keys != 2 {
		t.Errorf("%d keys", keys)
	}
}

func TestAReplicasRecordingLacksThePrimarysReads(t *testing.T) {
	t.Parallel()
	host, port, _ := net.SplitHostPort(peer.Start(t, "--repl-diskless-sync-delay", "600"))
	s := dialServer(t, peer.Start(t, "--replicaof", host, port))
	if _, said, r := recordDuring(t, s, func() { closeMonitor(s) }, "--keys", "touched"); !r.Notices.Has(tap.OfReplica) {
		t.Error(said)
	}
}
