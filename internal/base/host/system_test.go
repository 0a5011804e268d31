package host_test

import (
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"testing/fstest"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/base/host/hosttest"
)

type files map[string]string

// sixteen returns the files of a machine with 16 CPUs and control groups of version 2.
func sixteen() files {
	all := files{
		"proc/meminfo":        "MemTotal:       67108864 kB\nMemAvailable:    1000 kB\nSwapFree: 2 kB\n",
		"proc/self/status":    "Cpus_allowed:\tffffffff\nCpus_allowed_list:\t0-31\n",
		"proc/self/cgroup":    "0::/pod/app\n",
		"proc/self/mountinfo": "35 24 0:30 / /sys/fs/cgroup rw shared:9 - cgroup2 cgroup2 rw\n",

		"sys/devices/system/cpu/online":         "0-15\n",
		"sys/devices/system/node/online":        "0-1\n",
		"sys/devices/system/node/node0/cpulist": "0-3,8-11\n",
		"sys/devices/system/node/node1/cpulist": "4-7,12-15\n",
	}
	for cpu := range 16 {
		all[fmt.Sprintf("sys/devices/system/cpu/cpu%d/topology/thread_siblings_list", cpu)] = fmt.Sprintf("%d,%d\n", cpu%8, cpu%8+8)
	}
	return all
}

// system returns sixteen with other files laid over it.
func system(t *testing.T, layers ...files) host.System {
	root := fstest.MapFS{}
	for _, layer := range append([]files{sixteen()}, layers...) {
		for name, text := range layer {
			root[name] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	return hosttest.System(t, root)
}

var (
	version2 = files{
		"sys/fs/cgroup/pod/app/cpu.max":    "400000 100000\n",
		"sys/fs/cgroup/pod/app/memory.max": "max\n",
		"sys/fs/cgroup/pod/cpu.max":        "250000 100000\n",
		"sys/fs/cgroup/pod/cpu.stat":       "nr_throttled 7\nthrottled_usec 3000000\n",
		"sys/fs/cgroup/pod/memory.max":     "1073741824\n",
		"sys/fs/cgroup/pod/memory.current": "1073741000\n",
		"sys/fs/cgroup/pod/memory.stat":    "inactive_file 76\nactive_file 5\n",
	}
	// version1 is the view from inside a container, whose own group is what is mounted.
	version1 = files{
		"proc/self/cgroup": "5:cpu,cpuacct:/docker/1a/app\n4:memory:/docker/1a/app\n3:cpuset:/\n0::/\n",
		"proc/self/mountinfo": "1 0 0:1 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n" +
			"2 0 0:2 /docker/1a /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct\n" +
			"3 0 0:3 /docker/1a /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n",
		"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us":      "-1\n",
		"sys/fs/cgroup/cpu,cpuacct/app/cpu.cfs_quota_us":  "250000\n",
		"sys/fs/cgroup/cpu,cpuacct/app/cpu.cfs_period_us": "100000\n",
		"sys/fs/cgroup/cpu,cpuacct/app/cpu.stat":          "nr_throttled 7\nthrottled_time 3000000000\n",
		"sys/fs/cgroup/memory/app/memory.limit_in_bytes":  "9223372036854771712\n",
		"sys/fs/cgroup/memory/memory.limit_in_bytes":      "1073741824\n",
		"sys/fs/cgroup/memory/memory.usage_in_bytes":      "1073741000\n",
		"sys/fs/cgroup/memory/memory.stat":                "inactive_file 0\ntotal_inactive_file 76\ntotal_active_file 5\n",
	}
)

func TestMachine(t *testing.T) {
	for _, c := range []struct {
		files  files
		stored string
		cpus   int
	}{
		{nil, "16", 16},
		{version1, "16-quota", 3},
		{version2, "16-quota", 3},
		{files{"proc/self/status": "Cpus_allowed_list:\t3-6,12-13\n"}, "16-cpuset", 6},
	} {
		got := system(t, c.files).Machine(host.Self)
		if !reflect.DeepEqual(got, hosttest.Machine(c.stored)) || got.CPUs() != c.cpus || len(got.NUMANodes()) != 2 {
			t.Errorf("%s: %d CPUs in %+v", c.stored, got.CPUs(), got)
		}
	}
}

func TestCounters(t *testing.T) {
	for _, s := range []host.System{system(t, version1), system(t, version2)} {
		pools, complete := s.Pools(host.Self)
		want := []host.Pool{
			{Group: pools[0].Group, LimitBytes: 1 << 30, FreeBytes: 900, ReclaimableBytes: 5},
			{LimitBytes: 64 << 30, FreeBytes: 1000 << 10, ReclaimableBytes: 2 << 10},
		}
		if !complete || !slices.Equal(pools, want) || s.Throttled(host.Self) != 3*time.Second {
			t.Errorf("pools %+v, complete %v, quotas %+v", pools, complete, s.Quotas(host.Self))
		}
	}
}

// The limit of our own container says nothing about a process in another.
func TestGroupOutOfSight(t *testing.T) {
	for group, layer := range map[string]files{"4:memory:/docker/1ab": version1, "0::/../pod": version2} {
		if pools, complete := system(t, layer, files{"proc/7/cgroup": group}).Pools(7); complete || len(pools) != 1 {
			t.Errorf("%s: pools %+v, complete %v", group, pools, complete)
		}
	}
}

func TestCPUModel(t *testing.T) {
	for cpuinfo, want := range map[string]string{
		"model\t: 1\nmodel name\t: AMD EPYC 7B13\nmodel name\t: another\n": "AMD EPYC 7B13",
		"CPU implementer\t: 0x41\nCPU part\t: 0xd40\n":                     "ARM Neoverse-V1",
		"CPU implementer\t: 0x61\nCPU part\t: 0x022\n":                     "ARM implementer 0x61 part 0x022",
		"model: 1\n": "",
	} {
		if got := system(t, files{"proc/cpuinfo": cpuinfo}).Machine(host.Self).CPUModel; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestActualAgreesWithTheRuntime(t *testing.T) {
	if m := host.Actual(); len(host.CPUsOf(m.Cores)) != runtime.NumCPU() || m.MemoryBytes <= 0 {
		t.Errorf("got %+v on %d CPUs", m, runtime.NumCPU())
	}
}

func FuzzFiles(f *testing.F) {
	all := sixteen()
	maps.Copy(all, version2)
	all["proc/cpuinfo"] = "CPU part : 0xd40"
	delete(all, "proc/self/status") // procfs parses it
	names := slices.Sorted(maps.Keys(all))
	for i, name := range names {
		f.Add(uint(i), all[name])
	}
	f.Add(uint(0), `{"cores": [{"cpus": [0]}], "cpu_quota": 0.1}`)
	f.Fuzz(func(t *testing.T, i uint, text string) {
		m := system(t, all, files{names[i%uint(len(names))]: text}).Machine(host.Self)
		if m.CPUQuota < 0 || m.MemoryLimitBytes < 0 || (len(m.Cores) > 0 && m.CPUs() < 1) {
			t.Errorf("read %+v", m)
		}
		if m, err := host.Parse([]byte(text)); err == nil && m.CPUs() < 1 {
			t.Errorf("parsed %+v", m)
		}
	})
}
