package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/app/engine"
	"slotbench/internal/base/await"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets/products"
)

func clientOf(t *testing.T, addr string) *redis.Client {
	c := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: testkit.Timeout})
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// TestAttachedRedisStaysAsItWas runs on targets that hold another user's keys:
// a single server and a cluster, each with both drivers.
func TestAttachedRedisStaysAsItWas(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	server := peer.Binary(t)
	for _, test := range []struct {
		nodes, migrate int
		driver         string
	}{{1, 0, engine.DriverWire}, {3, 30, engine.DriverWire}, {1, 0, engine.DriverGoRedis}} {
		t.Run(fmt.Sprintf("%d nodes, %s", test.nodes, test.driver), func(t *testing.T) {
			t.Parallel()
			_, up := bringUp(t, "--target", products.Redis, "--binary", server, "--nodes", strconv.Itoa(test.nodes))
			first := clientOf(t, up.Addrs[0])
			if err := first.Set(t.Context(), "{06S}theirs", "stays", 0).Err(); err != nil { // this key is in slot 0
				t.Fatal(err)
			}
			settings := first.ConfigGet(t.Context(), "*").Val()
			owners := first.Do(t.Context(), "CLUSTER", "SLOTS").String()

			p := start(t, briefly("--target", "redis://"+up.Addrs[0])...)
			if code := p.wait(); code != exitUsage || !strings.Contains(p.stderr.String(), "--allow-data") {
				t.Errorf("without --allow-data: exit %d:\n%s", code, p.stderr.String())
			}
			p = start(t, briefly("--target", "redis://"+up.Addrs[0], "--allow-data",
				"--driver", test.driver, "--migrate", strconv.Itoa(test.migrate))...)
			if code := p.wait(); code != exitOK {
				t.Fatalf("exit %d:\n%s", code, p.stderr.String())
			}
			if r := p.record(); r.Totals.Requests == 0 || r.Totals.Errors != 0 || test.migrate > 0 && r.Migrations[0].Slots != test.migrate {
				t.Errorf("totals %+v, migrations %+v", r.Totals, r.Migrations)
			}

			var keys int64
			for _, addr := range up.Addrs {
				keys += clientOf(t, addr).DBSize(t.Context()).Val()
			}
			if got := first.Get(t.Context(), "{06S}theirs").Val(); keys != 1 || got != "stays" {
				t.Errorf("%d keys left, and the other user's key holds %q; want 1 key, holding \"stays\"", keys, got)
			}
			if now := first.ConfigGet(t.Context(), "*").Val(); !maps.Equal(now, settings) {
				t.Errorf("settings changed from %v to %v", settings, now)
			}
			if now := first.Do(t.Context(), "CLUSTER", "SLOTS").String(); now != owners {
				t.Errorf("slot owners changed from %v to %v", owners, now)
			}
		})
	}
}

// TestStallShowsInResponseTimes holds back all requests of a run for a time, and
// checks that the response times show the whole stall. A certain request begins
// the stall, so it lies within the measurement however slow the machine is. Assume a stall of duration S, N
// requests at rate λ, and a server that answers the waiting requests at rate C.
// The p99 of the response times is then S − 0.01·N·(1/λ − 1/C). Service times
// show the stall only for the few requests that were in flight.
//
// The test checks only a lower bound: the formula with infinite C. That bound
// holds on any machine, because a request that is due during the stall waits at
// least until the stall ends. The upper bound needs a quiet machine, so a
// separate script checks it.
func TestStallShowsInResponseTimes(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const rate, seconds, capacity = 4000.0, 4.0, 50_000.0
	const stall = 0.8        // seconds
	const stallAtRead = 2000 // the warm-up has at most 400 reads
	var gate sync.Mutex      // held during the stall
	reads := 0
	stallOnce := func(ctx context.Context, server io.Writer, client io.Reader) {
		chunk := make([]byte, 4096)
		for {
			n, err := client.Read(chunk)
			gate.Lock()
			before := reads
			reads += bytes.Count(chunk[:n], []byte("\r\nGET\r\n"))
			if before < stallAtRead && reads >= stallAtRead {
				_ = await.Pause(ctx, stall*1000*time.Millisecond)
			}
			gate.Unlock()
			if _, writeErr := server.Write(chunk[:n]); err != nil || writeErr != nil {
				return
			}
		}
	}
	proxy := testkit.Proxy(t, peer.Start(t), tcpproxy.Options{OnConnect: func(_ context.Context, conn *tcpproxy.Conn) bool {
		conn.Requests = stallOnce
		return true
	}})
	p := start(t, "run", "--target", "redis://"+proxy.Addr(), "--rate", "4000", "--arrival", "constant", "-c", "10", "-P", "1",
		"--duration", "4s", "--warmup", "100ms", "--keys", "2000", "--format", "json", "--out", "run",
		"--gate", "errors <= 100%") // a busy machine may never catch up after the stall
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	r := p.record()
	theory := stall - 0.01*rate*seconds*(1/rate-1/capacity)
	least := stall - 0.01*seconds - 2/rate
	p99, service := r.Totals.Response.P99/1e6, r.Totals.Service.P99/1e6
	t.Logf("stall %.3f s: response p99 %.3f s, in theory %.3f s; service p99 %.4f s", stall, p99, theory, service)
	if p99 < least {
		t.Errorf("response p99 %.3f s: after a stall of %.3f s it must be at least %.3f s", p99, stall, least)
	}
	if testkit.RealTime(t) && service > p99/2 {
		t.Errorf("service p99 %.3f s, want at most half the response p99: no more than 10 of %d requests were in flight during the stall", service, r.Totals.Requests)
	}
}

// TestReadsFromReplicas checks that replicas answer all reads, and primaries
// all writes.
func TestReadsFromReplicas(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := start(t, "run", "--target", products.Redis, "--binary", peer.Binary(t), "--nodes", "2", "--replicas", "1", "--migrate", "0",
		"--read-from", "replica", "--keys", "500", "--rate", "1000", "--duration", "500ms", "--warmup", "0s", "--format", "json", "--out", "run")
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	r := p.record()
	var answered, writes int64
	for _, replica := range r.Replicas {
		answered += replica.Ops
	}
	for _, op := range r.Operations {
		if op.Name == "SET" {
			writes += op.Requests
		}
	}
	if len(r.Replicas) != 2 || writes == 0 || answered != r.Totals.Requests-writes || r.Totals.Redirects.Moved != 0 || r.Config.ReadFrom != "replica" {
		t.Errorf("%d requests, %d writes, replicas answered %+v", r.Totals.Requests, writes, r.Replicas)
	}
}
