package run

import (
	"fmt"
	"testing"

	"slotbench/internal/app/run/system"
	"slotbench/internal/base/host/hosttest"
	"slotbench/internal/redis/tuning"
	"slotbench/targets/products"
	"slotbench/workloads"
)

func TestWhatIsTypedOutranksWhatIsRemembered(t *testing.T) {
	spec, err := workloads.Load("uniform")
	if err != nil {
		t.Fatal(err)
	}
	spec.Run.Nodes = 2
	spec.Run.Server = []string{"io-threads 2", "maxmemory 1gb"}
	spec.Run.Recorded = &tuning.Server{Settings: map[string]string{"io-threads": "2", "maxmemory": "5"}}
	unconfigured := *spec
	unconfigured.Run.Server = nil
	for _, c := range []struct {
		spec  *workloads.Spec
		typed system.Options
		want  string // nodes, threads, options, and the recorded settings that still count
	}{
		{spec, system.Options{}, "2 2 [io-threads 2 maxmemory 1gb] map[]"},
		{spec, system.Options{Cores: 8}, "8 1 [maxmemory 1gb] map[]"},
		{spec, system.Options{Cores: 8, Nodes: 1}, "1 8 [maxmemory 1gb] map[]"},
		{spec, system.Options{Cores: 8, ServerArgs: []string{"io-threads 4"}}, "2 4 [maxmemory 1gb io-threads 4] map[]"},
		{spec, system.Options{TotalMemoryBytes: 1e9}, "2 2 [io-threads 2] map[]"},
		{spec, system.Options{Cores: 2, TotalMemoryBytes: 1e9, Target: products.Dragonfly}, "1 2 [] map[]"},
		{&unconfigured, system.Options{Cores: 4}, "4 1 [] map[maxmemory:5]"},
		{&unconfigured, system.Options{TotalMemoryBytes: 1e9}, "2 1 [] map[io-threads:2]"},
	} {
		runner := NewRunner(quiet{})
		runner.Machine = hosttest.Machine("16")
		s, err := runner.Resolve(Options{System: c.typed, Given: c.spec})
		if err != nil {
			t.Errorf("%+v: %v", c.typed, err)
			continue
		}
		nodes, threads := s.System.Threads()
		if got := fmt.Sprint(nodes, threads, s.System.ServerArgs, s.recordedSettings()); got != c.want {
			t.Errorf("%+v:\ngot  %s\nwant %s", c.typed, got, c.want)
		}
	}
}
