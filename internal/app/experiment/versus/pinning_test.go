package versus

import (
	"slices"
	"testing"

	"slotbench/internal/base/host"
	"slotbench/internal/base/host/hosttest"
)

func pinned(m host.Machine, nodes, threads int, serverArgs ...string) (servers, load []int) {
	var side Side
	side.Options.System.Nodes = nodes
	side.Options.System.ServerArgs = serverArgs
	side.Options.Client.Threads = threads
	separateCPUs([]*Side{&side}, m)
	servers, _ = host.ParseCPUs(side.Options.System.ServerCPUs)
	load, _ = host.ParseCPUs(side.Options.Client.CPUs)
	return servers, load
}

func TestSeparateCPUs(t *testing.T) {
	for _, c := range []struct {
		machine            string
		threads            int
		arg, servers, load string
	}{
		{"1", 1, "hz 20", "", ""},
		{"2", 1, "hz 20", "0", "1"},
		{"2", 1, "io-threads 2", "", ""},
		{"2", 1, "io-threads-do-reads yes", "0", "1"},
		{"4", 1, "hz 20", "0-1", "2"},
		{"16", 2, "hz 20", "0-1,8-9", "2-3"},
		{"16", 3, "hz 20", "0-3,8-11", "5-7"},
		{"16", 4, "io-threads 4", "0-3,8-11", "4-7"},
		{"16", 6, "hz 20", "0-3,8-11", "4-7,12-13"},
		{"16", 2, "--proactor_threads=6", "0-5,8-13", "6-7"},
		{"16-quota", 1, "hz 20", "", ""},
		{"16-cpuset", 1, "hz 20", "4-5,12-13", "6"},
		{"64", 16, "io-threads 8", "0-47", "48-63"},
		{"192", 8, "io-threads 8", "0-39,96-135", "40-47"},
	} {
		servers, load := pinned(hosttest.Machine(c.machine), 1, c.threads, c.arg)
		wantServers, _ := host.ParseCPUs(c.servers)
		wantLoad, _ := host.ParseCPUs(c.load)
		if !slices.Equal(servers, wantServers) || !slices.Equal(load, wantLoad) {
			t.Errorf("%+v: servers on %v, load on %v", c, servers, load)
		}
	}
	oneCore := host.Machine{Cores: []host.Core{{CPUs: []int{0, 1}}}}
	if servers, load := pinned(oneCore, 1, 1); !slices.Equal(append(servers, load...), []int{0, 1}) {
		t.Errorf("one core: servers on %v, load on %v", servers, load)
	}
}

func TestNoCoreIsShared(t *testing.T) {
	sizes := []int{1, 2, 3, 4, 7, 16, 48, 200}
	for _, name := range hosttest.Names {
		m := hosttest.Machine(name)
		for _, nodes := range sizes {
			for _, threads := range sizes {
				servers, load := pinned(m, nodes, threads)
				for _, core := range m.Cores {
					onCore := func(cpu int) bool { return slices.Contains(core.CPUs, cpu) }
					if slices.ContainsFunc(servers, onCore) && slices.ContainsFunc(load, onCore) {
						t.Errorf("machine %s: %d nodes and %d threads share %+v", name, nodes, threads, core)
					}
				}
			}
		}
	}
}
