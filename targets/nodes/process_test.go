package nodes

import (
	"maps"
	"net/netip"
	"runtime"
	"strconv"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// A process of the right name and age is not enough, and the wrong age is no obstacle.
func TestSearchAsksWhoHoldsTheConnection(t *testing.T) {
	testkit.Linux(t, "it shows the connections of a process")
	start := func() (node, serverinfo.Info) {
		addr := netip.MustParseAddrPort(peer.Start(t))
		n := New(Options{}, []slot.Node{{Host: addr.Addr().String(), Port: int(addr.Port())}})
		t.Cleanup(func() { _ = n.Close() })
		info, err := n.Info(t.Context(), 0)
		if err != nil {
			t.Fatal(err)
		}
		return n.node(0), info
	}
	server, info := start()
	replica, twin := start()
	older := maps.Clone(info)
	older["uptime_in_seconds"] = "100000"
	var f processFinder
	if proc := f.find(t.Context(), server, older); int64(proc) != info.Int("process_id") {
		t.Errorf("found %v, want process %s", proc, info["process_id"])
	}
	if pid, err := f.search(t.Context(), server, twin, int(twin.Int("process_id"))); pid != 0 || err != nil {
		t.Errorf("took process %d for the server (%v)", pid, err)
	}

	peer.Dial(t, replica.Addr()).Text("REPLICAOF", server.Host, info["tcp_port"])
	peer.Dial(t, server.Addr()).Await("slave0:", "INFO", "replication")
	info, err := server.info(t.Context())
	if got := f.replicas(t.Context(), server, info); len(got) != 1 || int64(got[0]) != twin.Int("process_id") {
		t.Errorf("found the replicas %v (%v), want process %s", got, err, twin["process_id"])
	}
}

func FuzzClientPorts(f *testing.F) {
	f.Add("name=laddr=:1 addr=/a.sock:0")
	f.Fuzz(func(t *testing.T, text string) {
		if port, peerPort := clientPorts(text + " addr=[::1]:50000 laddr=[::1]:6379 fd=8"); port != 6379 || peerPort != 50000 {
			t.Errorf("got %d and %d", port, peerPort)
		}
	})
}

func TestChildrenCPUWithoutAProcess(t *testing.T) {
	stats := serverinfo.Parse("used_cpu_user:1\r\nused_cpu_sys:2\r\nused_cpu_user_children:4\r\nused_cpu_sys_children:8\r\n").Stats(0)
	if stats.CPU != 15*time.Second || stats.ChildrenCPU != 12*time.Second {
		t.Errorf("%s, of which %s in children; want 15s and 12s", stats.CPU, stats.ChildrenCPU)
	}
}

func TestCPUTimeIncludesThatOfForks(t *testing.T) {
	testkit.Long(t)
	addr := netip.MustParseAddrPort(peer.Start(t, "--enable-debug-command", "yes"))
	n := New(Options{}, []slot.Node{{Host: addr.Addr().String(), Port: int(addr.Port())}})
	defer n.Close()
	counted := func() (own, forks float64) {
		info, err := n.Info(t.Context(), 0)
		if err != nil {
			t.Fatal(err)
		}
		seconds := func(field string) float64 {
			value, _ := strconv.ParseFloat(info[field], 64) // a missing one fails the comparison
			return value
		}
		return seconds("used_cpu_user") + seconds("used_cpu_sys"), seconds("used_cpu_user_children") + seconds("used_cpu_sys_children")
	}
	c := peer.Dial(t, addr.String())
	c.Text("DEBUG", "POPULATE", "200000")
	const ticks = 0.05 // the kernel rounds each of four times down to 10 ms
	own, forks := counted()
	for ; forks < 3*ticks; own, forks = counted() {
		c.Text("BGSAVE")
		c.Await("rdb_bgsave_in_progress:0", "INFO", "persistence")
	}
	stats, err := n.Stats(t.Context())
	later, _ := counted()
	if err != nil || stats[0].CPU.Seconds() < own+forks-ticks || stats[0].CPU.Seconds() > later+forks+ticks {
		t.Errorf("%+v, %v; the server counts %.2f s, and %.2f s of its forks", stats, err, own, forks)
	}
}

func TestCPUTimeIsAsExactAsTheServersOwn(t *testing.T) {
	testkit.Long(t)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has a clock for the CPU time of another process")
	}
	addr := netip.MustParseAddrPort(peer.Start(t))
	n := New(Options{}, []slot.Node{{Host: addr.Addr().String(), Port: int(addr.Port())}})
	defer n.Close()
	before, err := n.Info(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	stats, err := n.Stats(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if got := stats[0].CPU; got < before.CPU() {
		t.Errorf("the CPU time is %s, but the server had already counted %s", got, before.CPU())
	}
}
