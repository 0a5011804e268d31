// Package redistest launches real servers for tests. It skips a test if the
// server is not installed.
package redistest

import (
	"context"
	"os"
	"strconv"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/launch"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
)

// startLimit is the time limit for a server to start, even on a busy machine.
const startLimit = 60 * time.Second

// Main is the TestMain of a package that launches servers. It also runs the
// test program as a guard, the process that starts and ends a server.
func Main(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == launch.GuardArg {
		os.Exit(launch.Guard())
	}
	os.Exit(m.Run())
}

// Launch returns a launched target with the given number of nodes. The target
// is closed when the test ends.
func Launch(t testing.TB, nodes int, args ...string) targets.Cluster {
	t.Helper()
	return LaunchWith(t, redis.LaunchOptions{Nodes: nodes, Args: args})
}

// LaunchWith returns a launched target with the given options. Its servers are
// Valkey if the options name Valkey, otherwise Redis.
func LaunchWith(t testing.TB, o redis.LaunchOptions) targets.Cluster {
	t.Helper()
	if o.Product == "valkey" {
		return LaunchOn(t, peer.Valkey, o)
	}
	return LaunchOn(t, peer.Any, o)
}

// LaunchOn returns a launched target of the given server.
func LaunchOn(t testing.TB, s *peer.Server, o redis.LaunchOptions) targets.Cluster {
	t.Helper()
	o.Product, o.Binary = "redis", s.Binary(t)
	if s == peer.Valkey {
		o.Product = "valkey"
	}
	ctx, cancel := context.WithTimeout(context.Background(), startLimit)
	defer cancel()
	c, err := redis.Launch(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(context.Background()); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return c
}

// Start launches one server and returns its address. portOption names the
// server option that sets the port, and args holds any other server options.
// The TLS settings and password in access must match args. The server is
// stopped when the test ends.
func Start(t testing.TB, access nodes.Options, portOption string, args ...string) slot.Node {
	t.Helper()
	binary := peer.Binary(t)
	ctx, cancel := context.WithTimeout(context.Background(), startLimit)
	defer cancel()
	spec := func(port int) launch.Spec {
		own := []string{portOption, strconv.Itoa(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"}
		return launch.Spec{Path: binary, Args: append(own, args...)}
	}
	ready := func(ctx context.Context, p *launch.Process, port int) error {
		one := nodes.New(access, []slot.Node{{Host: "127.0.0.1", Port: port}})
		defer one.Close()
		return one.AwaitServing(ctx, 0, p.PID())
	}
	p, port, err := launch.OnFreePort(ctx, "127.0.0.1", spec, ready)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return slot.Node{Host: "127.0.0.1", Port: port}
}
