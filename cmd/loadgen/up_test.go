package main

import (
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/targets/redis"
)

// reservePorts listens on n consecutive ports, below those that other tests get
// from package launch, and returns the first.
func reservePorts(t *testing.T, n int) (first int, listeners []net.Listener) {
	t.Helper()
	for range 100 {
		first = 10_000 + rand.IntN(1900)
		listeners = nil
		for port := first; port < first+n; port++ {
			if l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port)); err == nil {
				t.Cleanup(func() { _ = l.Close() })
				listeners = append(listeners, l)
			}
		}
		if len(listeners) == n {
			return first, listeners
		}
	}
	t.Fatalf("found no %d consecutive free ports", n)
	return 0, nil
}

func TestUpOnChosenPorts(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	first, listeners := reservePorts(t, 3)
	var want []string
	for _, l := range listeners {
		want = append(want, l.Addr().String())
	}
	_ = listeners[0].Close()
	_ = listeners[1].Close()

	p := start(t, "up", "--port", strconv.Itoa(first))
	inUse := "port " + strconv.Itoa(first+2) + " is in use"
	if code := p.wait(); code != exitFailed || !strings.Contains(p.stderr.String(), inUse) {
		t.Fatalf("exit %d, want %d with %q:\n%s", code, exitFailed, inUse, p.stderr.String())
	}

	_ = listeners[2].Close()
	_, up := bringUp(t, "--port", strconv.Itoa(first), "--demo")
	if !slices.Equal(up.Addrs, want) {
		t.Errorf("addresses = %v, want %v", up.Addrs, want)
	}
	nodes, err := redis.Connect(t.Context(), "redis://"+up.Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer nodes.Close()
	stats, err := nodes.Stats(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range stats {
		if s.Keys < 8000 {
			t.Errorf("%s has %d keys when the addresses are printed, want about a third of 30,000", s.Addr, s.Keys)
		}
	}
}

func TestUpLeavesItsSetupOutOfTheSlowLog(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	_, up := bringUp(t, "--nodes", "2", "--server-arg", "slowlog-log-slower-than 0")
	nodes, err := redis.Connect(t.Context(), "redis://"+up.Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer nodes.Close()
	log, err := nodes.Do(t.Context(), 1, "SLOWLOG", "GET", 128)
	if err != nil || strings.Contains(fmt.Sprint(log), "DFLYCLUSTER CONFIG") {
		t.Errorf("slow log: %v (error: %v)", log, err)
	}
}
