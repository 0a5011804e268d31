package nodes

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

const (
	idA = "07c37dfeb235213a872192d90877d0cd55635b91"
	idB = "67ed2db8d677e59ec4a4cefb06858cf2a1a89fa1"
	idC = "292f8b365bb7edb5e285caf0b7e6ddc7265d2f4f"
)

// TestSettled checks that a node is settled only if it sees itself as the other
// nodes do: as a primary without slots.
func TestSettled(t *testing.T) {
	line := func(id, role, slots string) string { return id + " h:1 " + role + " 0 0 1 connected " + slots + "\n" }
	for _, test := range []struct {
		view string
		want bool
	}{
		{line(idA, "myself,master -", "") + line(idB, "master -", "0-9"), true},
		{line(idA, "myself,master -", "0-9"), false}, // it still claims the slots that its successor has
		{line(idA, "myself,slave "+idB, "") + line(idB, "master -", "0-9"), false},
	} {
		own, err := clusternodes.ParseView(test.view, "h")
		if err != nil {
			t.Fatal(err)
		}
		if got := isSettled(own, nil); got != test.want {
			t.Errorf("%s: isSettled = %v, want %v", test.view, got, test.want)
		}
	}
}

func TestNodesKeepTheirIndexes(t *testing.T) {
	n := New(Options{Cluster: true}, []slot.Node{{Host: "127.0.0.1", Port: 2}, {ID: idB, Host: "127.0.0.1", Port: 1}})
	defer n.Close()
	view := clusternodes.View{Primaries: []clusternodes.Primary{
		{Node: slot.Node{ID: idC, Host: "127.0.0.1", Port: 3}, Owned: []slot.Range{{First: 20, Last: 29}}},
		{Node: slot.Node{ID: idB, Host: "10.0.0.1", Port: 1}, Owned: []slot.Range{{First: 10, Last: 19}}},
		{Node: slot.Node{ID: idA, Host: "127.0.0.1", Port: 2}, Owned: []slot.Range{{First: 0, Last: 9}}},
	}}
	for range 2 {
		topology := n.topologyFrom(view)
		if len(topology.Nodes) != 3 || topology.Owner(5) != 0 || topology.Owner(15) != 1 || topology.Owner(25) != 2 ||
			topology.Owner(30) != slot.NoOwner || topology.Nodes[0].ID != idA {
			t.Errorf("nodes %v: slots 5, 15 and 25 belong to nodes %d, %d and %d; want 0, 1 and 2", topology.Nodes, topology.Owner(5), topology.Owner(15), topology.Owner(25))
		}
	}
}

func TestInfo(t *testing.T) {
	info := serverinfo.Parse("# Server\r\nredis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:9.1.2\r\n\r\n" +
		"# Keyspace\r\ndb0:keys=7,expires=1,avg_ttl=0\r\ndb12:keys=5,expires=0\r\ndbx:keys=100\r\n" +
		"used_cpu_sys:1.5\r\nused_cpu_user:0.250000\r\ntotal_forks:3\r\nno field\r\n")
	if product, version := info.Product(); product != "valkey" || version != "9.1.2" {
		t.Errorf("got %s %s, want valkey 9.1.2", product, version)
	}
	stats := info.Stats(0)
	if stats.Keys != 12 || stats.CPU != 1750*time.Millisecond || stats.ForkedSaves != 3 || stats.Evicted != -1 || stats.RSSBytes != -1 {
		t.Errorf("unexpected statistics: %+v", stats)
	}
	for text, want := range map[string]string{
		"redis_version:7.0.15":                                 "redis 7.0.15",
		"redis_version:7.4.0\ndragonfly_version:df-v1.40.1":    "dragonfly df-v1.40.1",
		"redis_version:8.0.0\nserver_name:slotbench":           "slotbench 8.0.0",
		"redis_version:8.0.0\nserver_name:redis\nprocess_id:1": "redis 8.0.0",
		"": "redis ",
	} {
		if product, version := serverinfo.Parse(text).Product(); product+" "+version != want {
			t.Errorf("%q is %s %s, want %s", text, product, version, want)
		}
	}
	for text, want := range map[string]time.Duration{
		"used_cpu_sys:x":                     -1,
		"used_cpu_sys:1\nused_cpu_user:NaN":  -1,
		"used_cpu_sys:1.25\nused_cpu_user:2": 3250 * time.Millisecond,
		"dragonfly_version:df-v1.40.1\nused_cpu_sys:1.3393\nused_cpu_user:0.782730":       1786123 * time.Microsecond,
		"dragonfly_version:df-v1.40.1\nused_cpu_sys:2.7\nused_cpu_user:0.0":               2000007 * time.Microsecond,
		"dragonfly_version:df-v1.40.1\nused_cpu_sys:2\nused_cpu_user:1":                   3 * time.Second,
		"dragonfly_version:df-v1.40.1\nused_cpu_user:1\nredis_version:7.4.0\nhz:100\nx:1": -1,
	} {
		if got := serverinfo.Parse(text).CPU(); got.Round(time.Microsecond) != want && (got >= 0 || want >= 0) {
			t.Errorf("%q: %v, want %v", text, got, want)
		}
	}
}

// TestIsServer checks that a process id reported by a server is only used if
// the process matches the server's other INFO fields.
func TestIsServer(t *testing.T) {
	name, created, _ := host.Local().Program(host.Self)
	for _, c := range []struct {
		executable, uptime string
		age                time.Duration
		want               bool
	}{
		{name, "100", 101 * time.Second, true},
		{filepath.Join("/usr/bin", name), "100", 98 * time.Second, true},
		{"", "100", 100 * time.Second, true},
		{"/usr/bin/other", "100", 100 * time.Second, false},
		{name, "100", 110 * time.Second, false},
		{name, "100", 10 * time.Second, false},
		{name, "", 0, false},
	} {
		info := serverinfo.Info{"executable": c.executable, "uptime_in_seconds": c.uptime}
		if got := isServer(os.Getpid(), info, created.Add(c.age)); got != c.want {
			t.Errorf("%+v: isServer = %v", c, got)
		}
	}
	n := node{Node: slot.Node{Host: "192.0.2.1", Port: 1}}
	if new(processFinder).find(t.Context(), n, serverinfo.Info{"process_id": strconv.Itoa(os.Getpid())}) != 0 {
		t.Error("got a local process for a remote node")
	}
}

func TestCommandNameHidesArguments(t *testing.T) {
	for want, args := range map[string][]any{
		"MIGRATE":         {"MIGRATE", "h", 1, "", 0, 5, "AUTH", "secret"},
		"CLUSTER SETSLOT": {"CLUSTER", "SETSLOT", 5, "STABLE"},
		"INFO":            {"INFO"},
	} {
		if got := commandName(args); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
