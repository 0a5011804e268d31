package machine

import (
	"math"
	"slices"
	"testing"

	"slotbench/results"
)

// TestWaitsDoNotDependOnTheNumberOfCPUs plants the same situations on machines of all sizes.
// They use the first two CPUs, while the others are idle, or busy with other work.
func TestWaitsDoNotDependOnTheNumberOfCPUs(t *testing.T) {
	load := party{cpus: []int{0}, usedCPUs: 0.1}
	server := func(used, waited float64) party { return party{[]int{1}, used, waited} }
	for name, c := range map[string]struct {
		servers []party
		cpu     cpuShares // theirs
		want    results.CPUWaits
	}{
		"two neighbours":          {[]party{server(0.33, 0.67)}, cpuShares{busy: 1}, results.CPUWaits{OthersShare: 0.67}},
		"three servers on a CPU":  {slices.Repeat([]party{server(0.333, 0.667)}, 3), cpuShares{busy: 1}, results.CPUWaits{}},
		"a neighbour that yields": {[]party{server(0.3, 0)}, cpuShares{busy: 1}, results.CPUWaits{}},
		"the host":                {[]party{server(0.7, 0)}, cpuShares{0.7, 0.3}, results.CPUWaits{HostShare: 0.3}},
		"a server has ended":      {[]party{{}}, cpuShares{busy: 1}, results.CPUWaits{}},
	} {
		for _, size := range []int{2, 4, 16, 192} {
			for _, elsewhere := range []cpuShares{{}, {0.8, 0.2}} {
				cpus := map[int]cpuShares{0: {busy: load.usedCPUs}, 1: c.cpu}
				for cpu := 2; cpu < size; cpu++ {
					cpus[cpu] = elsewhere
				}
				got := attribute(append([]party{load}, c.servers...), cpus)
				if off := math.Abs(got.OthersShare-c.want.OthersShare) + math.Abs(got.HostShare-c.want.HostShare); !(off < 0.005) {
					t.Errorf("%s, %d CPUs, %+v elsewhere: got %+v, want %+v", name, size, elsewhere, got, c.want)
				}
			}
		}
	}
}

// In a default run, loadgen and its nodes wait long for each other, next to a little other work.
func TestOwnWaitsAreNoNoise(t *testing.T) {
	parties := slices.Repeat([]party{{[]int{0, 1}, 0.4, 0.3}}, 4)
	if got := attribute(parties, map[int]cpuShares{0: {busy: 0.82}, 1: {busy: 0.82}}); math.Abs(got.OthersShare-0.02) > 1e-9 {
		t.Errorf("got %+v, want the 2 %% that others used", got)
	}
}
