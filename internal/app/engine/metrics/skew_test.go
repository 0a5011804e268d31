package metrics

import (
	"math/rand/v2"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

func TestTopShare(t *testing.T) {
	loads := make([]uint64, 200)
	for i := range loads {
		loads[i] = 1
	}
	loads[7], loads[9] = 101, 51
	// The loads add up to 350. The top 1% is 2 slots, and the top 10% is 20.
	if one, ten := topShare(loads, 1), topShare(loads, 10); one != 152.0/350 || ten != 170.0/350 {
		t.Errorf("top 1%% has load %g and top 10%% has %g; want 152 and 170", one*350, ten*350)
	}
	if got := topShare(make([]uint64, 10), 1); got != 0 {
		t.Errorf("topShare without any load = %g; want 0", got)
	}
}

// TestSkewIsThatOfOneSlotMap has 60, 30 and 30 requests in a slot of each of three nodes.
// The replies of the nodes play no part.
func TestSkewIsThatOfOneSlotMap(t *testing.T) {
	const first, second, third = 0, 8000, 16000
	r := runOn(3, targetstate.ModeCluster)
	m := &Measurement{Result: results.Result{Slots: make([]int64, slot.DefaultCount)}}
	m.Result.Slots[first], m.Result.Slots[second], m.Result.Slots[third] = 60, 30, 30
	nodes := []results.Node{{KeysStart: 10}, {KeysStart: 10, Ops: 70}, {KeysStart: 10}, {Joined: true, Ops: 50}}
	s := r.Skew(m, nodes, nil, 1000)
	if s.Ops.MaxOverMean != 1.5 || s.Ops.Nodes != 3 || s.Ops.Total != 120 || s.Keys.MaxOverMean != 1 {
		t.Errorf("operations %+v, keys %+v; want 1.5 and 1", s.Ops, s.Keys)
	}
	for name, c := range map[string]struct {
		owners [3]int // of the three slots
		away   int
		want   float64 // 0: unknown
	}{
		"nothing moved":       {[3]int{0, 1, 2}, 3, 1.5},
		"a node was emptied":  {[3]int{0, 0, 2}, 3, 2.25},
		"a replica took over": {[3]int{3, 1, 2}, 0, 1.5},
		"a node was added":    {[3]int{0, 1, 3}, -1, 2},
		"a node is down":      {[3]int{0, 1, slot.NoOwner}, 2, 0},
	} {
		end := slot.NewTopology(slot.DefaultCount, make([]slot.Node, 4))
		for i, at := range []slot.Slot{first, second, third} {
			end.SetOwner(at, c.owners[i])
		}
		if c.away >= 0 {
			end.Nodes[c.away].Away = true
		}
		if got := SkewAfter(&s, end, 1000); (got == nil) != (c.want == 0) || (got != nil && got.MaxOverMean != c.want) {
			t.Errorf("%s: %+v, want %g", name, got, c.want)
		}
	}
}

// TestSkewCountsPrimariesAndReplicas has primaries with 700 and 100 requests, and a replica
// of each with 100. So one shard has 800 of 1,000.
func TestSkewCountsPrimariesAndReplicas(t *testing.T) {
	r := runOn(2, targetstate.ModeCluster)
	m := &Measurement{DriverNodes: []string{":7000", ":7001", ":7002", ":7003"}}
	m.Result.Nodes = []results.NodeResult{{Ops: 700}, {Ops: 100}, {Ops: 100}, {Ops: 100}}
	m.Result.Slots = make([]int64, slot.DefaultCount)
	m.Result.Slots[5], m.Result.Slots[16000] = 700+100, 100+100
	s := r.Skew(m, []results.Node{{Ops: 700}, {Ops: 100}}, nil, 1000)
	if s.Ops.MaxOverMean != 1.6 || s.Ops.Nodes != 2 || s.Ops.Total != 1000 {
		t.Errorf("got %+v, want 1.6 for 1,000 requests on 2 nodes", s.Ops)
	}
}

func TestAnEmptyPrimaryIsNoChance(t *testing.T) {
	owners := slot.Even(slot.DefaultCount, make([]slot.Node, 3))
	owners.Nodes = append(owners.Nodes, slot.Node{})
	if s := skewOfPrimaries(owners, []int64{2000, 2000, 2000, 0}, 6000); s.BandHigh < 1.03 || s.BandHigh > 1.1 {
		t.Errorf("chance gives up to %.3f, want that of four equal nodes", s.BandHigh)
	}
}

// runOn returns a Run on a target whose nodes own equal shares of the slots.
func runOn(nodes int, mode string) Run {
	list := make([]slot.Node, nodes)
	for i := range list {
		list[i].Port = 7000 + i
	}
	target := targetstate.Target{About: targets.Description{Mode: mode}, Topology: slot.Even(slot.DefaultCount, list)}
	return Run{Target: target}
}

// TestOnlyAHotNodeIsUneven sends uniform requests to hashed keys, in runs of 300 to 38,400
// requests.
func TestOnlyAHotNodeIsUneven(t *testing.T) {
	const runs = 200
	uneven := func(hotShare float64) (found int) {
		for seed := range runs {
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			nodes := make([]results.Node, 3+random.IntN(6))
			r := runOn(len(nodes), targetstate.ModeCluster)
			keys, requests := 1000<<random.IntN(8), 300<<random.IntN(8)
			m := &Measurement{Result: results.Result{Slots: make([]int64, slot.DefaultCount)}}
			for range requests {
				s := rand.NewPCG(uint64(seed), uint64(random.IntN(keys))).Uint64() % uint64(slot.DefaultCount)
				if random.Float64() < hotShare {
					s = 0
				}
				m.Result.Slots[s]++
			}
			if ops := r.Skew(m, nodes, nil, int64(keys)).Ops; ops.MaxOverMean > ops.BandHigh {
				found++
			}
		}
		return found
	}
	uniform, hot := uneven(0), uneven(0.2)
	t.Logf("of %d runs, %d uniform ones are uneven, and %d with a hot node", runs, uniform, hot)
	if uniform > runs*8/100 || hot < runs*95/100 {
		t.Error("want at most 8 % and at least 95 %")
	}
}
