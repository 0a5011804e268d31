package claims

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results/costs"
)

// OperateRun holds the figures of a run of loadgen operate. A nil pointer means
// that there is no run.
type OperateRun costs.OperatingCosts

// ReadOperateRun reads the figures from the folder of a run.
func ReadOperateRun(folder string) (*OperateRun, error) {
	text, err := os.ReadFile(filepath.Join(folder, "operate.json"))
	if err != nil {
		return nil, fmt.Errorf("--run %s: want the folder of a run of loadgen operate: %w", folder, err)
	}
	run := new(OperateRun)
	if err := json.Unmarshal(text, run); err != nil {
		return nil, fmt.Errorf("--run %s: operate.json: %w", folder, err)
	}
	run.supplyTakeovers(folder)
	return run, nil
}

// operatingRows holds claims that only a measurement can settle.
func operatingRows(run *OperateRun) []claimRow {
	settle := "To settle it on your machines: "
	settledBy := func(command string, check func(*OperateRun, figures) (Verdict, string)) computation {
		return func(_ context.Context, f figures) (Verdict, string) {
			if verdict, truth := check(cmp.Or(run, &OperateRun{}), f); verdict != NotComputed {
				return verdict, truth
			}
			return NotComputed, settle + command + ", and then " + shell.Program("analyze") + " claims --run with its folder."
		}
	}
	return []claimRow{
		{"Consensus in the server has 71 % less operational overhead than gossip with an external tool",
			"commands to type for the same tasks, and the time that these take",
			settledBy("loadgen operate --control gossip,raft", (*OperateRun).overhead)},
		{"4,096 slots bring 12 % more throughput and 75 % less memory than 16,384",
			"the same server and load with both numbers of slots",
			settledBy("loadgen operate --control raft --cluster-slots 4096,16384", (*OperateRun).fewerSlots)},
		{"Slots are redistributed after a failure", "a primary is killed: who serves its slots then, and which writes are lost",
			settledBy("loadgen operate --control raft --tasks lose", (*OperateRun).failure)},
		{"64 nodes bring 42 % more throughput", "the same load on as many machines as nodes",
			notComputed(settle + "loadgen run --nodes 64 --rate 0, or --target with your own cluster; compare it with a " +
				"run on fewer nodes by loadgen compare.")},
	}
}

// claimedOverhead is the percentage that consensus is claimed to save. The claim
// does not say whether it means commands or time. It is therefore partly true
// if only one of the two falls by that much.
const claimedOverhead = 71

// pair is one task under both control planes.
type pair struct{ gossip, raft *costs.OperatorTask }

// pairs returns the tasks that one system has done with gossip and one with raft.
// If the run has several with gossip, the server that also ran raft is chosen.
func (run *OperateRun) pairs() (chosen []pair) {
	byTarget := map[string][]pair{}
	best := ""
	for i := range run.Tasks {
		g := &run.Tasks[i]
		r := lists.Find(run.Tasks, func(r *costs.OperatorTask) bool { return r.Control == "raft" && r.Task == g.Task && r.Error == "" })
		if g.Control != "gossip" || g.Error != "" || r == nil {
			continue
		}
		if len(byTarget) == 0 || g.Target == r.Target {
			best = g.Target
		}
		byTarget[g.Target] = append(byTarget[g.Target], pair{g, r})
	}
	return byTarget[best]
}

// unlike returns why the times of the two rows say nothing about the control
// planes, or "".
func (p pair) unlike() string {
	switch {
	case p.gossip.Strategy != p.raft.Strategy:
		return "slots moved " + p.gossip.Strategy + " with gossip and " + p.raft.Strategy + " with consensus"
	case p.gossip.IncludesWait() || p.raft.IncludesWait():
		return "they are mostly a fixed wait"
	}
	return ""
}

// overhead compares the costs of gossip and raft in the tasks that the run did
// with both. It returns NotComputed if there are no such tasks.
func (run *OperateRun) overhead(f figures) (Verdict, string) {
	type cost struct{ commands, seconds float64 }
	var g, r cost // the sums for gossip and for raft
	var reasons []string
	leftOut := 0
	pairs := run.pairs()
	for _, p := range pairs {
		g.commands += float64(len(p.gossip.Commands))
		r.commands += float64(len(p.raft.Commands))
		why := p.unlike()
		if why == "" {
			g.seconds += p.gossip.Seconds
			r.seconds += p.raft.Seconds
			continue
		}
		leftOut++
		if !slices.Contains(reasons, why) {
			reasons = append(reasons, why)
		}
	}
	if g.commands == 0 || g.seconds == 0 {
		return NotComputed, ""
	}
	fewer := f.set("fewer_commands_percent", 100*(1-r.commands/g.commands))
	shorter := f.set("less_time_percent", 100*(1-r.seconds/g.seconds))
	verdict := verdictOf(min(fewer, shorter) >= claimedOverhead)
	if verdict == False && max(fewer, shorter) >= claimedOverhead {
		verdict = Partly
	}
	change := fmt.Sprintf("%.0f %% fewer", fewer)
	if fewer < 0 {
		change = fmt.Sprintf("%.0f %% more", -fewer)
	}
	truth := fmt.Sprintf("This run compares consensus (%s) with gossip (%s) in %s. Consensus took %.0f instead of %.0f "+
		"commands (%s), and %.1f s instead of %.1f s.", sideName(pairs[0].raft), sideName(pairs[0].gossip),
		human.Counted(len(pairs), "task"), r.commands, g.commands, change, r.seconds, g.seconds)
	if leftOut > 0 {
		truth += fmt.Sprintf(" The times of %s are left out: %s.", human.Counted(leftOut, "task"), strings.Join(reasons, ", or "))
	}
	if pairs[0].gossip.Target != pairs[0].raft.Target {
		truth += " The servers differ too, so the control plane is not the only cause."
	}
	return verdict, truth
}

// sideName names the system of a row, with its version.
func sideName(t *costs.OperatorTask) string {
	return strings.TrimSuffix(t.Target+": "+t.Product, ": ")
}

// fewerSlots compares the costs with 4096 and with 16384 slots. It returns
// NotComputed unless the run contains both.
func (run *OperateRun) fewerSlots(f figures) (Verdict, string) {
	for _, few := range run.SlotCounts {
		for _, many := range run.SlotCounts {
			if few.Slots != 4096 || many.Slots != 16384 || few.Control != many.Control || few.Error+many.Error != "" || many.OpsPerSec == 0 || few.MemoryBytes == nil || many.MemoryBytes == nil {
				continue
			}
			more := f.set("more_throughput_percent", 100*(few.OpsPerSec/many.OpsPerSec-1))
			less := f.set("less_memory_percent", 100*(1 - *few.MemoryBytes / *many.MemoryBytes))
			return verdictOf(more >= 12 && less >= 75), fmt.Sprintf("In this run (%s), throughput changed by %+.1f %% and "+
				"a node's memory by %+.1f %%. Each throughput was measured once for a short time, so noise can explain a "+
				"difference.", few.Control, more, -less)
		}
	}
	return NotComputed, ""
}

// failure describes what happened when a node was lost. It returns NotComputed
// if the run contains no such loss.
func (run *OperateRun) failure(figures) (Verdict, string) {
	for _, t := range run.Tasks {
		lost := t.Task == costs.LoseNode || t.Task == costs.ReplaceNode
		if !lost || t.Unavailable == nil || t.Error != "" || t.Control != "raft" {
			continue
		}
		if !t.TakenOver {
			return Partly, fmt.Sprintf("In this run, no other node is recorded as taking over: the slots of the dead node had no "+
				"service for %.1f s, and %d acknowledged writes were lost. Slots without a replica wait for their node. They are "+
				"redistributed, without their keys, only with --reassign-lost-slots yes.", *t.Unavailable, t.Lost)
		}
		return Partly, fmt.Sprintf("In this run, a replica took all slots of the dead node after %.1f s, and %d "+
			"acknowledged writes were lost. Only slots without a replica are redistributed, without their keys, and only "+
			"with --reassign-lost-slots yes.", *t.Unavailable, t.Lost)
	}
	return NotComputed, ""
}
