//go:build linux

package bench

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/scripts/trials.d/trial"
)

const (
	setSlotCount = 3200                   // empty slots that move from the first node to the third
	gossipTail   = 100 * time.Millisecond // for the nodes to read the last messages
)

// setSlotSteps are the commands that move a slot: the node that gets each, and the node that it names.
var setSlotSteps = []struct {
	at     int
	action string
	names  int
}{{2, "IMPORTING", 0}, {0, "MIGRATING", 2}, {2, "NODE", 2}, {0, "NODE", 2}, {1, "NODE", 2}}

// slotGroup is the number of slots whose SETSLOTs share a pipeline.
type slotGroup int

func (g slotGroup) String() string { return fmt.Sprintf("pipeline %d", int(g)) }

// benchSetSlot prints what a SETSLOT costs a cluster, with the messages that it causes.
func benchSetSlot(ctx context.Context, o benchOptions) error {
	var rows [][]string
	for _, group := range matching(o, []slotGroup{1, 8, 32, 100}) {
		micros := make([][]float64, len(o.servers))
		for round, i := range o.turns() {
			progress("%s, round %d of %d: %s", group, round+1, o.rounds, o.servers[i].name)
			used, err := o.moveEmptySlots(ctx, o.servers[i], group)
			if err != nil {
				return fmt.Errorf("%s: %w", o.servers[i].name, err)
			}
			micros[i] = append(micros[i], float64(used.Microseconds())/float64(setSlotCount*len(setSlotSteps)))
		}
		row := []string{group.String()}
		for i := range o.servers {
			row = append(row, fmt.Sprintf("%.0f", lists.Median(micros[i])))
		}
		rows = append(rows, row)
	}
	progressEnd()
	fmt.Printf("SETSLOT: µs of CPU time of all three nodes for one command; medians of %d interleaved rounds\n", o.rounds)
	printRows(append([]string{"commands"}, o.serverNames()...), rows)
	return nil
}

// moveEmptySlots starts a cluster, and returns the CPU time that it needs for the moves.
func (o benchOptions) moveEmptySlots(ctx context.Context, p product, group slotGroup) (time.Duration, error) {
	var nodes benchGroup
	defer func() { nodes.stop() }()
	for range 3 {
		s, err := o.start(ctx, p, "--cluster-enabled", "yes")
		if err != nil {
			return 0, err
		}
		nodes = append(nodes, s)
	}
	cluster := trial.Servers(lists.Map(nodes, func(s *benchServer) *trial.Instance { return s.Instance }))
	if err := cluster.Form(ctx, "0-5460", "5461-10922", "10923-16383"); err != nil {
		return 0, err
	}
	before, errBefore := nodes.cpuTime()
	for first := 0; first < setSlotCount; first += int(group) {
		for _, step := range setSlotSteps {
			commands := make([][]string, group)
			for i := range commands {
				commands[i] = []string{"CLUSTER", "SETSLOT", strconv.Itoa(first + i), step.action, nodes[step.names].Node.ID}
			}
			if _, err := trial.Send(nodes[step.at].Client, commands...); err != nil {
				return 0, err
			}
		}
	}
	errTail := await.Pause(ctx, gossipTail)
	after, errAfter := nodes.cpuTime()
	return after - before, cmp.Or(errBefore, errTail, errAfter, trial.Whole(cluster.Addrs()))
}

// cpuTime returns the CPU time of all servers together.
func (g benchGroup) cpuTime() (sum time.Duration, err error) {
	for _, s := range g {
		used, err := s.cpuTime()
		if err != nil {
			return 0, err
		}
		sum += used
	}
	return sum, nil
}
