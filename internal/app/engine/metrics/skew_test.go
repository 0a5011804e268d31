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

// TestAPromotedReplicaIsTheSameShard checks that a promoted replica is counted
// together with its old primary. Skew compares shards, and the two belong to
// the same shard.
func TestAPromotedReplicaIsTheSameShard(t *testing.T) {
	move := func(end *slot.Topology, from, to, slots int) {
		for s := 0; slots > 0; s++ {
			if end.Owner(slot.Slot(s)) == from {
				end.SetOwner(slot.Slot(s), to)
				slots--
			}
		}
	}
	for name, c := range map[string]struct {
		mode  string
		moves [][3]int // each move has a source, a destination and a number of slots
		want  int      // the node that node 3 replaced
	}{
		"failed over":                    {targetstate.ModeCluster, [][3]int{{1, 3, 5461}}, 1},
		"failed over after a migration":  {targetstate.ModeCluster, [][3]int{{1, 2, 300}, {1, 3, 5161}}, 1},
		"added, with slots of one node":  {targetstate.ModeCluster, [][3]int{{1, 3, 100}}, 3},
		"added, with slots of two nodes": {targetstate.ModeCluster, [][3]int{{1, 3, 5461}, {0, 3, 1}}, 3},
		"added, without slots":           {targetstate.ModeCluster, nil, 3},
		"appointed by Sentinels":         {"standalone", nil, 0},
	} {
		r := runOn(3, c.mode)
		topology := slot.NewTopology(r.Target.Topology.Count(), append(r.Target.Topology.Nodes[:3:3], slot.Node{Host: "h", Port: 1}))
		for s := range int(topology.Count()) {
			topology.SetOwner(slot.Slot(s), r.Target.Topology.Owner(slot.Slot(s)))
		}
		for _, m := range c.moves {
			slots := m[2]
			if all := topology.Slots(m[0]); slots > all || slots > 5000 && all-slots < 5 {
				slots = all // all slots of the node, since nodes do not own exactly the same number
			}
			move(topology, m[0], m[1], slots)
		}
		if got := r.predecessor(topology, 3); got != c.want {
			t.Errorf("%s: node 3 took the place of %d, want %d", name, got, c.want)
		}
		if got := r.predecessor(topology, 1); got != 1 {
			t.Errorf("%s: the predecessor of node 1 is %d, want node 1 itself", name, got)
		}
	}
}

func TestSkewAfterSentinelsReplacedTheServer(t *testing.T) {
	r := runOn(1, "standalone")
	nodes := []results.Node{{Ops: 70, SlotsStart: int(r.Target.Topology.Count()), KeysStart: 10}, {Joined: true, Ops: 30}}
	skew := r.Skew(&Measurement{}, nodes, nil, 2000)
	if ops := skew.Ops; ops.Nodes != 1 || ops.Total != 100 || ops.MaxOverMean != 1 || skew.Keys.Nodes != 1 {
		t.Errorf("operations %+v, keys %+v; want a single shard with 100 operations", ops, skew.Keys)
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
// requests. In every fourth run, slots migrate halfway through.
func TestOnlyAHotNodeIsUneven(t *testing.T) {
	const runs = 200
	uneven := func(hotShare float64) (found int) {
		for seed := range runs {
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			nodes := make([]results.Node, 3+random.IntN(6))
			r := runOn(len(nodes), targetstate.ModeCluster)
			keys, requests := 1000<<random.IntN(8), 300<<random.IntN(8)
			moved := 0
			if seed%4 == 0 {
				moved = 500 // from the first node to the second
			}
			for i := range nodes {
				nodes[i].SlotsStart = r.Target.Topology.Slots(i)
				nodes[i].Slots = nodes[i].SlotsStart
			}
			nodes[0].Slots -= moved
			nodes[1].Slots += moved
			for i := range requests {
				s := rand.NewPCG(uint64(seed), uint64(random.IntN(keys))).Uint64() % uint64(slot.DefaultCount)
				owner := r.Target.Topology.Owner(slot.Slot(s))
				if (int(s) < moved && i > requests/2) || random.Float64() < hotShare {
					owner = 1
				}
				nodes[owner].Ops++
			}
			if ops := r.Skew(&Measurement{}, nodes, nil, int64(keys)).Ops; ops.MaxOverMean > ops.BandHigh {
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
