package main

import (
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/targets/nodes/scripted"
)

// TestSentinelFailoverBesideAnApplication has real servers, and a Sentinel that never finds a
// suitable replica. The application makes its only write when the first failover is ordered.
func TestSentinelFailoverBesideAnApplication(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Start(t, "--repl-diskless-sync-delay", "0", "--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lru")
	host, port, _ := net.SplitHostPort(addr)
	replica := peer.Dial(t, peer.Start(t, "--replicaof", host, port))
	application := peer.Dial(t, addr)
	application.Do("SET", "idle", "1")
	replica.Await(":1", "EXISTS", "idle")
	application.Await("state=online", "INFO", "replication")
	var orders atomic.Int32
	sentinel := scripted.Start(t, 1, func(_ int, words []string) []byte {
		switch {
		case words[0] != "SENTINEL":
			return scripted.Unknown(words)
		case words[1] != "FAILOVER":
			return scripted.Fields(host, port)
		case orders.Add(1) == 1:
			application.Do("SET", "order", "paid")
			replica.Await(":1", "EXISTS", "order")
		}
		return resp.AppendError(nil, "NOGOODSLAVE No suitable replica to promote")
	})
	for _, step := range []struct {
		flag   string
		exit   int
		orders int32
		says   []string
	}{
		{"--dry-run", exitOK, 0, []string{"can lose acknowledged writes of other clients", "The run would begin"}},
		{"--dry-run --keep --key-prefix app:", exitOK, 0, []string{"not all their writes can be told from the run's"}},
		{"--allow-eviction", exitUsage, 0, []string{"the run may evict their keys", "add --overwrite"}},
		{"--quiet=false", exitFailed, 1, []string{"note: a failover by Sentinel", "SENTINEL FAILOVER was not sent", `the key "*" in slot`}},
		{"--overwrite", exitUsage, 1, []string{"other clients write", "a run also measures a failover that you start yourself"}},
	} {
		p := start(t, append([]string{"run", "redis+sentinel://" + sentinel.Nodes[0].Addr() + "/main", "--allow-data", "--rate", "200", "--keys", "20",
			"--warmup", "0s", "--duration", "1s", "--files=false", "--event", "at=0s failover node=0"}, strings.Fields(step.flag)...)...)
		p.expectExit(step.exit)
		output := strings.Join(strings.Fields(p.stdout.String()+p.stderr.String()), " ")
		if orders.Load() != step.orders || slices.ContainsFunc(step.says, func(text string) bool { return !strings.Contains(output, text) }) {
			t.Errorf("%s: %d orders, want %d and %q in:\n%s", step.flag, orders.Load(), step.orders, step.says, output)
		}
	}
}

// TestRequestsThatNeverArrive sends a load through a proxy that answers its requests with nil, and
// passes all other commands on. It sends a PING for each, so that the total of commands is right.
func TestRequestsThatNeverArrive(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for swallows, exit := range map[bool]int{true: exitFailed, false: exitOK} {
		server := peer.Dial(t, peer.Start(t))
		var mu sync.Mutex
		proxy := scripted.Start(t, 1, func(_ int, words []string) []byte {
			mu.Lock()
			defer mu.Unlock()
			if swallows && (words[0] == "GET" || words[0] == "SET") {
				server.Do("PING")
				return resp.AppendNull(nil, 2)
			}
			return slices.Clone(server.Do(words...))
		})
		p := start(t, briefly("redis://"+proxy.Nodes[0].Addr(), "--driver", "go-redis", "--keys", "20", "-c", "2", "--requests", "100",
			"--timeout", testkit.Timeout.String(), "--gate", "errors < 1%")...)
		p.expectExit(exit)
		if r := p.record(); r.Counters.NoRequests != swallows || slices.Contains(r.Verdict.Codes, "requests_not_received") != swallows {
			t.Errorf("the proxy swallows: %t; counters %+v, verdict %+v", swallows, r.Counters, r.Verdict)
		}
	}
}
