package run

import (
	"fmt"
	"slices"
	"testing"

	"slotbench/internal/app/run/system"
	"slotbench/internal/base/host"
	"slotbench/internal/base/host/hosttest"
	"slotbench/internal/base/notice"
	"slotbench/targets/products"
)

func resolveOn(t *testing.T, m host.Machine, o system.Options) *Setup {
	t.Helper()
	runner := NewRunner(quiet{})
	runner.Machine = m
	s, err := runner.Resolve(Options{System: o})
	if err != nil {
		t.Fatalf("%+v: %v", o, err)
	}
	return s
}

func TestSystemsGetEqualCores(t *testing.T) {
	for _, name := range []string{"2", "16", "16-cpuset", "192"} {
		for _, quota := range []float64{0, 1.5, 6.5, 100} {
			for _, n := range []int{1, 2, 3, 4, 8, 15, 16, 96, 128, 191, 192} {
				m := hosttest.Machine(name)
				m.CPUQuota = quota
				t.Run(fmt.Sprintf("%s CPUs, quota %g, %d cores", name, quota, n), func(t *testing.T) { checkEqualCores(t, m, n) })
			}
		}
	}
}

func checkEqualCores(t *testing.T, m host.Machine, n int) {
	all := host.CPUsOf(m.Cores)
	enough := n+1 <= len(all) && (m.CPUQuota == 0 || float64(n+1) <= m.CPUQuota)
	first := resolveOn(t, m, system.Options{Cores: n}).Plan
	for _, o := range []system.Options{{Target: products.Dragonfly}, {Target: products.Redis}, {Target: products.Valkey, Nodes: 1}} {
		o.Cores = n
		s := resolveOn(t, m, o)
		if nodes, each := s.System.Threads(); nodes*each != n || (nodes == 1) != (n == 1 || o.Target != products.Redis) {
			t.Errorf("%s: %d nodes × %d threads", o.Target, nodes, each)
		}
		if p := s.Plan; p.ServerCPUs != first.ServerCPUs || p.ClientCPUs != first.ClientCPUs || p.Threads != first.Threads {
			t.Errorf("%s has other CPUs than the reference", o.Target)
		}
	}
	if shared := first.CoresShared != ""; shared == enough {
		t.Fatalf("shared: %q", first.CoresShared)
	}
	if !enough {
		return
	}
	servers, _ := host.ParseCPUs(first.ServerCPUs)
	load, _ := host.ParseCPUs(first.ClientCPUs)
	both := slices.Compact(slices.Sorted(slices.Values(slices.Concat(servers, load))))
	if m.CPUQuota > 0 && m.CPUQuota <= float64(len(all)-1) { // other containers have the same CPUs
		if notices := resolveOn(t, m, system.Options{Cores: n}).coresNotices(); len(both) > 0 || !notices.Has(coresUnpinned) {
			t.Errorf("pinned to %v under a quota, with the notices %v", both, notices)
		}
	} else if len(servers) != n || len(load) == 0 || len(both) != n+len(load) || slices.ContainsFunc(both, func(cpu int) bool { return !slices.Contains(all, cpu) }) {
		t.Errorf("servers on %v, loadgen on %v", servers, load)
	}
	if m.CPUQuota > 0 && float64(n+first.Threads) > m.CPUQuota {
		t.Errorf("%d threads of loadgen exceed the quota", first.Threads)
	}
}

func TestCoresAreWholeAndOfOneNUMANode(t *testing.T) {
	for want, o := range map[string]system.Options{
		"4 nodes × 1 thread on CPUs 0-1,8-9; loadgen has 4 threads on CPUs 2-7,10-15":  {Cores: 4},
		"1 node × 1 thread on CPU 0; loadgen has 8 threads on CPUs 4-7,12-15":          {Cores: 1, OtherCores: []int{1, 8, 16}},
		"2 nodes × 2 threads on CPUs 4-7; loadgen has 4 threads on CPUs 0-3,8-11":      {Cores: 4, ServerCPUs: "4-7", ServerArgs: []string{"io-threads 2"}},
		"1 node × 8 threads on CPUs 0-3,8-11; loadgen has 8 threads on CPUs 4-7,12-15": {Cores: 8, Target: products.Dragonfly},
	} {
		if got := resolveOn(t, hosttest.Machine("16"), o).chosenCores().String(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestUnevenCoresAreNoticed(t *testing.T) {
	for nodes, want := range map[int]int{2: 0, 3: 1, 9: 1} {
		if got := resolveOn(t, hosttest.Machine("16"), system.Options{Cores: 8, Nodes: nodes}).coresNotices(); len(got) != want {
			t.Errorf("%d nodes: %v", nodes, got)
		}
	}
}

func TestCPUsThatBreakTheRuleAreNoticed(t *testing.T) {
	for code, o := range map[notice.Code]system.Options{coresSiblings.Code: {Cores: 15}, coresUneven.Code: {Cores: 2, ServerCPUs: "0-1,8-9"}} {
		s := resolveOn(t, hosttest.Machine("16"), o)
		if got := s.coresNotices(); len(got) != 1 || got[0].Code != code || s.Plan.Migrate != 0 {
			t.Errorf("%+v: %v, and %d slots migrate", o, got, s.Plan.Migrate)
		}
	}
}
