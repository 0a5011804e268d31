package keycopy

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/nodeidentity"
	"slotbench/targets/redis"
)

// startReplicaOf starts a replica, and waits until it has the primary's keys.
func startReplicaOf(t *testing.T, primary *server) *server {
	t.Helper()
	replica := start(t)
	host, port, _ := net.SplitHostPort(primary.addr)
	replica.Text("REPLICAOF", host, port)
	replica.Await("master_link_status:up", "INFO", "replication")
	return replica
}

// TestReplicaWithoutReplicationID checks that only a missing id on either side makes a
// replica suspect, and that it is then refused if the target has its keys.
func TestReplicaWithoutReplicationID(t *testing.T) {
	t.Parallel()
	primary := start(t, "--repl-diskless-sync-delay", "0")
	primary.setKeys("key", 10, "v")
	from, err := redis.Connect(t.Context(), "redis://"+startReplicaOf(t, primary).addr, redis.AttachOptions{Replicas: true, OneReplica: true})
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	for target, want := range map[*server]error{primary: errMayFollow, start(t): nil} {
		c := new(copying)
		if c.from, err = newRoute(t.Context(), from, "source"); err != nil {
			t.Fatal(err)
		}
		defer c.from.close()
		if c.to, err = newRoute(t.Context(), target.nodes(), "target"); err != nil {
			t.Fatal(err)
		}
		defer c.to.close()
		has, to, err := c.readSides(t.Context(), running{from})
		if err != nil || c.mayFollowTarget(t.Context(), has, to) {
			t.Fatalf("with replication ids, the source is suspect, or: %v", err)
		}
		delete(to.infos[0], "master_replid")
		if err := c.refuseSameKeys(t.Context(), running{from}, has.topology, c.mayFollowTarget(t.Context(), has, to)); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

// TestReaderEndpoint leads an address to a second replica after the first was checked.
func TestReaderEndpoint(t *testing.T) {
	t.Parallel()
	primary := start(t, "--repl-diskless-sync-delay", "0")
	primary.setKeys("key", 10, "v")
	first := startReplicaOf(t, primary)
	second := startReplicaOf(t, primary)
	var moved atomic.Bool
	endpoint := forward(t, func() string {
		if moved.Load() {
			return second.addr
		}
		return first.addr
	})
	from, err := redis.Connect(t.Context(), "redis://"+endpoint, redis.AttachOptions{Replicas: true, OneReplica: true})
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	for _, want := range []struct {
		err  error
		keys int
	}{{nil, 10}, {nodeidentity.ErrOtherReplica, 0}} {
		target := start(t)
		_, err := Copy(t.Context(), Running(from), target.nodes(), Options{})
		if keys := len(target.Keys()); !errors.Is(err, want.err) || keys != want.keys {
			t.Errorf("copied %d keys with error %v, want %v", keys, err, want)
		}
		moved.Store(true)
	}
}

// forward returns an address that leads each new connection to the server that pick chooses.
func forward(t *testing.T, pick func() string) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			upstream, err := net.Dial("tcp", pick())
			if err != nil {
				_ = client.Close()
				continue
			}
			go pipe(client, upstream)
			go pipe(upstream, client)
		}
	}()
	return listener.Addr().String()
}
