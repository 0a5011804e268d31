package reshardings

import (
	"context"
	"errors"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
)

// change is something that an operator does to a cluster.
type change struct {
	name, product string
	replicas      int // only a failover has any
	atomic, loses bool
	// act makes the change. first and second are the ids of the first two nodes.
	act func(ctx context.Context, s *cluster, first, second string) error
}

const firstSlots = 5461 // all that the first of three nodes has

// someSlots is the number of slots that the other changes move; -slots sets it.
var someSlots int

var changes = []change{
	{name: "redis-cli", product: "redis7", act: func(ctx context.Context, s *cluster, first, second string) error {
		_, err := manage(ctx, "reshard", s.Addrs[0], "--cluster-from", first, "--cluster-to", second, "--cluster-slots", strconv.Itoa(someSlots), "--cluster-yes")
		return err
	}},
	{name: "atomic", product: "valkey", atomic: true, act: func(ctx context.Context, s *cluster, _, second string) error {
		return moveAtomically(ctx, s, someSlots, second)
	}},
	{name: "loss", product: "valkey", atomic: true, loses: true, act: func(ctx context.Context, s *cluster, _, second string) error {
		if err := moveAtomically(ctx, s, someSlots, second); err != nil {
			return err
		}
		_, err := trial.Ask(s.Addrs[1], "FLUSHALL")
		return err
	}},
	{name: "scale-in", product: "valkey", atomic: true, act: func(ctx context.Context, s *cluster, first, second string) error {
		if err := moveAtomically(ctx, s, firstSlots, second); err != nil {
			return err
		}
		_, err := manage(ctx, "del-node", s.Addrs[1], first)
		return errors.Join(err, await.Pause(ctx, time.Second), s.Signal(ctx, 0, targets.Kill))
	}},
	{name: "failover", product: "valkey", replicas: 1, act: func(ctx context.Context, s *cluster, _, _ string) error {
		return s.Failover(ctx, 0)
	}},
}

// moveAtomically moves the lowest slots of the first node, and waits until it has given them up.
func moveAtomically(ctx context.Context, s *cluster, slots int, to string) error {
	if _, err := trial.Ask(s.Addrs[0], "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", strconv.Itoa(slots-1), "NODE", to); err != nil {
		return err
	}
	return trial.Await(ctx, waitLimit, func() error {
		view, err := trial.View(s.Addrs[0])
		if err == nil && view.Owner(0) != to {
			err = errors.New("the slots have not moved")
		}
		return err
	})
}
