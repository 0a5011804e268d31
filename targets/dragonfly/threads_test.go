package dragonfly

import (
	"testing"

	"slotbench/internal/redis/product"
	"slotbench/targets/nodes/scripted"
)

func TestThreadsFitCPUsAndMemory(t *testing.T) {
	for _, c := range []struct {
		nodes, cpus int
		args        []string
		want        int
	}{
		{1, 0, nil, 1},
		{3, 2, nil, 1},
		{3, 8, nil, 2},
		{1, 128, nil, 64},
		{1, 8, []string{"--maxmemory=1gb"}, 4},
	} {
		if got := (Options{Nodes: c.nodes, CPUs: make([]int, c.cpus), Args: c.args}).threads(16 << 30); got != c.want {
			t.Errorf("%+v: %d threads", c, got)
		}
	}
}

func TestDescribesThreads(t *testing.T) {
	about, err := open(t, scripted.StartDragonfly(t, 2, 0), 0).Describe(t.Context())
	if err != nil || about.Settings[product.ThreadsSetting] != "1" {
		t.Errorf("settings %v, error %v; want one thread", about.Settings, err)
	}
}
