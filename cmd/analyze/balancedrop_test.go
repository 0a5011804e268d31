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
	"slotbench/internal/testkit"
)

// relayWhile passes data on until passes returns false for some.
func relayWhile(passes func([]byte) bool) tcpproxy.Relay {
	return func(_ context.Context, to io.Writer, from io.Reader) {
		data := make([]byte, 64<<10)
		for {
			n, err := from.Read(data)
			if err != nil || !passes(data[:n]) {
				return
			}
			_, _ = to.Write(data[:n]) // the other direction notices the end
		}
	}
}

// loseReplyToOrder ends a connection in place of the reply that accepts an atomic migration.
func loseReplyToOrder(_ context.Context, conn *tcpproxy.Conn) bool {
	var ordered atomic.Bool
	conn.Requests = relayWhile(func(data []byte) bool {
		has := func(word string) bool { return bytes.Contains(data, []byte("\n"+word+"\r")) }
		ordered.Store((has("IMPORT") || has("MIGRATESLOTS")) && !has("MULTI") && !has("DRYRUN"))
		return true
	})
	conn.Replies = relayWhile(func(data []byte) bool { return !ordered.Load() || data[0] == '-' })
	return true
}

func TestBalanceMissesTheEndOfAnAtomicMove(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, []*peer.Server{peer.Redis8, peer.Valkey}, func(t *testing.T, server *peer.Server) {
		c := startLoadedCluster(t, server)
		direct := []string{"balance", c.url, "--apply", "--by", "keys", "--weights", "2,3,3", "--tolerance", "10%",
			"--max-latency", "off", "--log", filepath.Join(t.TempDir(), "log")}
		var mapped []string
		for _, node := range c.Cluster {
			addr := net.JoinHostPort("127.0.0.1", node.Value("CONFIG", "GET", "port").Elems[1].Text)
			mapped = append(mapped, "--map", addr+"="+testkit.Proxy(t, addr, tcpproxy.Options{OnConnect: loseReplyToOrder}).Addr())
		}
		code, stdout, stderr := analyze(t, "", append(direct, mapped...)...)
		if code != exitFailed || !strings.HasPrefix(stdout, "The outcome for") || !strings.Contains(stderr, "CLUSTER NODES shows") ||
			strings.Contains(stderr, "half moved") {
			t.Errorf("exit %d, want a failure with an unknown outcome: %s%s", code, stdout, stderr)
		}
		testkit.Until(t, "the servers move the slots", func() bool { return len(c.Cluster[0].Value("KEYS", "*").Elems) < 30 })
		analyzeOK(t, "", direct...)
	})
}
