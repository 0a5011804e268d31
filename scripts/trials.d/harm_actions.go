package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"slotbench/internal/base/lists"
	"slotbench/scripts/trial"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// action is a part of a round, such as a copy, a failover or a signal to a
// program.
type action struct {
	name     string
	first    bool // may be the first action: it lasts long enough for a second action to overlap it
	replicas int  // required number of replicas per primary; -1: any
	moves    bool // the owners of slots may differ afterwards
	do       func(*harmRound, context.Context) error
}

func allActions() []action {
	all := []action{
		{"copy", true, -1, false, (*harmRound).copy},
		{"balance", true, -1, true, (*harmRound).balance},
		{"run", true, -1, false, (*harmRound).migrate},
		{"repair", true, -1, false, (*harmRound).repair},
		{"reshard", false, -1, true, (*harmRound).reshard},
		{"rebalance", false, -1, true, (*harmRound).rebalance},
		{"failover", false, 1, true, (*harmRound).failover},
		{"kill", false, -1, false, (*harmRound).kill},
		{"stop", false, -1, false, (*harmRound).stop},
		{"full", false, -1, false, (*harmRound).full},
	}
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGKILL} {
		all = append(all, action{unix.SignalName(s), false, -1, false, func(r *harmRound, _ context.Context) error {
			r.signal(r.commands[len(r.commands)-1], s)
			return nil
		}})
	}
	return all
}

func actionNames() []string { return lists.Map(allActions(), func(a action) string { return a.name }) }

// chooseActions returns the actions with the given names, or all if only is "".
func chooseActions(only string) ([]action, error) {
	all := allActions()
	if only == "" {
		return all, nil
	}
	wanted := strings.Split(only, ",")
	some := slices.DeleteFunc(all, func(t action) bool { return !slices.Contains(wanted, t.name) })
	if len(some) != len(wanted) || !slices.ContainsFunc(some, func(t action) bool { return t.first }) {
		return nil, fmt.Errorf("-only %s: choose from %s, and include at least one of copy, balance, run and repair", only, strings.Join(actionNames(), ", "))
	}
	return some, nil
}

// node chooses a random primary that owns slots, and returns its number and
// address.
func (r *harmRound) node(ctx context.Context) (number int, addr string, err error) {
	now, err := r.cluster.Topology(ctx)
	if err != nil {
		return 0, "", err
	}
	owners := primariesOf(now)
	if len(owners) == 0 {
		return 0, "", errors.New("no node has slots")
	}
	number = owners[r.random.IntN(len(owners))]
	return number, now.Nodes[number].Addr(), nil
}

// failover promotes a replica with CLUSTER FAILOVER while its primary is
// healthy.
func (r *harmRound) failover(ctx context.Context) error {
	_, addr, err := r.node(ctx)
	if err != nil {
		return err
	}
	replica, err := replicaOf(addr)
	if err != nil {
		return err
	}
	return r.cli(ctx, "-u", "redis://"+replica, "CLUSTER", "FAILOVER")
}

func replicaOf(primary string) (string, error) {
	view, err := trial.View(primary)
	if err != nil {
		return "", err
	}
	for _, replica := range view.Replicas {
		if replica.Of == view.Myself {
			return replica.Addr(), nil
		}
	}
	return "", fmt.Errorf("%s has no replica", primary)
}

// kill kills a primary, and restarts it after a random delay. If the primary has
// a replica, kill first waits until the replica has all data.
func (r *harmRound) kill(ctx context.Context) error {
	number, addr, err := r.node(ctx)
	if err != nil {
		return err
	}
	r.keys.writing.Lock()
	if r.replicas > 0 {
		err = awaitReplica(ctx, addr)
	}
	if err != nil {
		r.keys.writing.Unlock()
		r.note("%s is spared: %v", addr, err)
		return nil
	}
	err = r.cluster.Signal(ctx, number, targets.Kill)
	r.keys.writing.Unlock()
	if err != nil {
		return err
	}
	away := randomDuration(r.random, 3*harmNodeTimeout)
	r.note("%s is killed, and stays down for %v", addr, away)
	return errors.Join(nodes.Pause(ctx, away), r.cluster.Start(ctx, number))
}

// awaitReplica waits until the replica of a primary has received all data that
// the primary has now.
func awaitReplica(ctx context.Context, primary string) error {
	const limit = 20 * time.Second
	return trial.Await(ctx, limit, func() error {
		replica, err := replicaOf(primary)
		if err != nil {
			return err
		}
		source, errSource := trial.Info(primary)
		target, errTarget := trial.Info(replica)
		if err := cmp.Or(errSource, errTarget); err != nil {
			return err
		}
		link, got, want := target["master_link_status"], target.Int("slave_repl_offset"), source.Int("master_repl_offset")
		if link != "up" || got < want {
			return fmt.Errorf("the replica %s (link %s) is at offset %d of %d", replica, link, got, want)
		}
		return nil
	})
}

// stop pauses a primary's process. If the primary has a replica, the pause is
// too short for a takeover. After a takeover, the old primary would still
// accept writes for a moment, and then lose them.
func (r *harmRound) stop(ctx context.Context) error {
	number, addr, err := r.node(ctx)
	if err != nil {
		return err
	}
	longest := 3 * harmNodeTimeout
	if r.replicas > 0 {
		longest = harmNodeTimeout / 3
	}
	length := randomDuration(r.random, longest)
	r.note("%s is stopped for %v", addr, length)
	return errors.Join(r.cluster.Signal(ctx, number, targets.Pause), nodes.Pause(ctx, length), r.cluster.Signal(context.WithoutCancel(ctx), number, targets.Resume))
}

// full limits a node's memory to slightly more than it uses, until the programs
// have ended.
func (r *harmRound) full(ctx context.Context) error {
	const room = 200_000
	_, addr, err := r.node(ctx)
	if err != nil {
		return err
	}
	info, err := trial.Info(addr)
	if err != nil {
		return err
	}
	r.note("%s has room for %d more bytes", addr, room)
	set := func(limit int64) error {
		_, err := trial.Ask(addr, "CONFIG", "SET", "maxmemory", strconv.FormatInt(limit, 10))
		return err
	}
	r.heal = func() error { return set(0) }
	return set(info.Int("used_memory") + room)
}

// reshard starts redis-cli --cluster reshard, which moves slots from one node
// to another.
func (r *harmRound) reshard(ctx context.Context) error {
	view, err := trial.View(r.cluster.Addrs[0])
	if err != nil {
		return err
	}
	ends := r.random.Perm(len(view.Primaries))
	return r.cli(ctx, "--cluster", "reshard", r.cluster.Addrs[0], "--cluster-from", view.Primaries[ends[0]].ID,
		"--cluster-to", view.Primaries[ends[1]].ID, "--cluster-slots", strconv.Itoa(100+r.random.IntN(900)), "--cluster-yes")
}

// rebalance starts redis-cli --cluster rebalance, with a higher weight for one
// node.
func (r *harmRound) rebalance(ctx context.Context) error {
	view, err := trial.View(r.cluster.Addrs[0])
	if err != nil {
		return err
	}
	favoured := view.Primaries[r.random.IntN(len(view.Primaries))].ID
	return r.cli(ctx, "--cluster", "rebalance", r.cluster.Addrs[0], "--cluster-weight", favoured+"=1.3", "--cluster-threshold", "1")
}
