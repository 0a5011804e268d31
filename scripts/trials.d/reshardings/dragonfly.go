package reshardings

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/dragonfly"
)

// onDragonfly is the value of -server for Dragonfly.
const onDragonfly = "dragonfly"

// launchDragonfly starts three nodes with two threads each.
func launchDragonfly(ctx context.Context) (*cluster, error) {
	command := trial.Find(onDragonfly)
	if command == nil {
		return nil, errors.New("there is no dragonfly: set DRAGONFLY to the program")
	}
	c, err := dragonfly.Launch(ctx, dragonfly.Options{Nodes: firstNodes, Binary: command[0], Args: append([]string{"--proactor_threads=2"}, command[1:]...)})
	if err != nil {
		return nil, err
	}
	return &cluster{trial.Over(c)}, nil
}

// killStates are the states of a migration in which the balancer is killed in turn: while
// it pushes the order, during the transfer, and before the migration is closed.
var killStates = []string{"in CONNECTING", "out SYNC", "out FINISHED"}

// migrations returns the direction and state of each migration that a node lists.
func (c *balanceCluster) migrations() (states []string) {
	for _, reply := range c.AskAll("DFLYCLUSTER", "SLOT-MIGRATION-STATUS") {
		for _, m := range reply.Elems {
			states = append(states, m.Elems[0].Text+" "+m.Elems[2].Text)
		}
	}
	return states
}

// killIn kills a balancer as soon as a migration that it has begun is in a state.
func (c *balanceCluster) killIn(ctx context.Context, balancer *trial.Command, state string) error {
	defer balancer.Kill()
	_ = balancer.AwaitPrinted(ctx, firstMoveLimit, "migrating") // it may end without a move
	for ctx.Err() == nil && !slices.Contains(c.migrations(), state) {
		if !balancer.EndsWithin(ctx, time.Millisecond) {
			continue
		}
		if balancer.Code() != 0 {
			return errors.New(balancer.String())
		}
		fmt.Printf("the balancer ended before %q was seen\n", state)
		return nil
	}
	balancer.Kill()
	fmt.Printf("killed at %q, which left [%s]\n", state, strings.Join(c.migrations(), ", "))
	return ctx.Err()
}

// checkDragonfly checks that no migration is open, and that the nodes are even by their own INFO.
func (c *balanceCluster) checkDragonfly() error {
	if open := c.migrations(); len(open) > 0 {
		return fmt.Errorf("migrations are open: %s", strings.Join(open, ", "))
	}
	var used []int64
	for _, info := range c.AskAll("INFO", "memory") {
		bytes, err := serverinfo.Parse(info.Text).Number("used_memory").Get()
		if err != nil {
			return err
		}
		used = append(used, bytes)
	}
	imbalance := float64(slices.Max(used)) * float64(len(used)) / float64(lists.Sum(used))
	fmt.Printf("used_memory is %v: max/mean %.3f\n", used, imbalance)
	if imbalance > maxImbalance {
		return fmt.Errorf("max/mean is %.3f, want %.2f", imbalance, maxImbalance)
	}
	return c.Err()
}
