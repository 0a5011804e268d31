package harm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
)

// failover promotes a replica with CLUSTER FAILOVER while its primary is
// healthy.
func (r *round) failover(ctx context.Context) error {
	s := r.harmed()
	_, addr, err := s.anyPrimary(ctx, r.random)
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

// kill kills a primary, and restarts it after a random delay.
func (r *round) kill(ctx context.Context) error {
	s := r.harmed()
	number, addr, err := s.anyPrimary(ctx, r.random)
	if err != nil {
		return err
	}
	if err := r.killWithoutLoss(ctx, s, number, addr); err != nil {
		r.note("%s is spared: %v", addr, err)
		return nil
	}
	away := r.upTo(3 * nodeTimeout)
	r.note("%s is killed, and stays down for %v", addr, away)
	return errors.Join(await.Pause(ctx, away), s.Start(ctx, number))
}

// killWithoutLoss kills a primary when its replica has all writes of the
// counters. What a copy has written last to a target's primary may be lost.
func (r *round) killWithoutLoss(ctx context.Context, s *side, number int, addr string) error {
	if r.replicas > 0 && !r.onTarget {
		r.writing.Lock()
		defer r.writing.Unlock()
		if err := awaitReplica(ctx, addr); err != nil {
			return err
		}
	}
	return s.Signal(ctx, number, targets.Kill)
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
func (r *round) stop(ctx context.Context) error {
	s := r.harmed()
	number, addr, err := s.anyPrimary(ctx, r.random)
	if err != nil {
		return err
	}
	longest := 3 * nodeTimeout
	if r.replicas > 0 {
		longest = nodeTimeout / 3
	}
	length := r.upTo(longest)
	r.note("%s is stopped for %v", addr, length)
	if err := s.Signal(ctx, number, targets.Pause); err != nil {
		return err
	}
	return errors.Join(await.Pause(ctx, length), s.Signal(context.WithoutCancel(ctx), number, targets.Resume))
}

// full limits a node's memory to slightly more than it uses, until the programs
// have ended.
func (r *round) full(ctx context.Context) error {
	const room = 200_000
	s := r.harmed()
	_, addr, err := s.anyPrimary(ctx, r.random)
	if err != nil {
		return err
	}
	return r.limitMemory(addr, room, "noeviction")
}

// limitMemory gives a server room for some more bytes, until the programs have
// ended.
func (r *round) limitMemory(addr string, roomBytes int64, policy string) error {
	info, err := trial.Info(addr)
	if err != nil {
		return err
	}
	r.note("%s has room for %d more bytes, with %s", addr, roomBytes, policy)
	set := func(limit int64, policy string) error {
		_, err := trial.Ask(addr, "CONFIG", "SET", "maxmemory", strconv.FormatInt(limit, 10), "maxmemory-policy", policy)
		return err
	}
	r.heals = append(r.heals, func() error { return set(0, "noeviction") })
	return set(info.Int("used_memory")+roomBytes, policy)
}

// cut cuts a few connections of the programs, each at a random byte. Short
// distances are as likely as long ones, since a slot move sends few bytes and a
// copy many.
func (r *round) cut(context.Context) error {
	const mostCuts, mostBits = 4, 18
	cuts := make([]cut, 1+r.random.IntN(mostCuts))
	for i := range cuts {
		cuts[i] = cut{inReplies: r.random.IntN(2) == 0, afterBytes: r.random.IntN(2 << r.random.IntN(mostBits))}
	}
	f := r.harmed().front
	f.change(func() { f.cuts = cuts })
	return nil
}

// misroute makes the port of a primary lead to another server of its cluster, until the
// programs have ended. In half of the cases the servers also hide their ids.
func (r *round) misroute(ctx context.Context) error { return r.misrouteOn(ctx, r.harmed()) }

func (r *round) misrouteOn(ctx context.Context, s *side) error {
	_, meant, err := s.anyPrimary(ctx, r.random)
	if err != nil {
		return err
	}
	reached := pick(r.random, slices.DeleteFunc(slices.Clone(s.Addrs), func(addr string) bool { return addr == meant }))
	hidesIDs := r.random.IntN(2) == 0
	r.note("the port of %s leads to %s; ids are hidden: %v", meant, reached, hidesIDs)
	s.front.change(func() { s.front.hidesIDs = hidesIDs })
	s.front.divert(meant, reached)
	return nil
}

// failSave makes a primary's RDB save fail, so that it refuses writes until the programs
// have ended. The server must survive that.
func (r *round) failSave(ctx context.Context) error { return r.failSaveOn(ctx, r.harmed()) }

func (r *round) failSaveOn(ctx context.Context, s *side) error {
	_, addr, err := s.anyPrimary(ctx, r.random)
	if err != nil {
		return err
	}
	folder, err := folderOf(addr)
	if err != nil {
		return err
	}
	r.note("%s cannot save", addr)
	file := filepath.Join(folder, "dump.rdb")
	r.heals = append(r.heals, func() error {
		if _, err := trial.Ask(addr, "CONFIG", "SET", "save", ""); err != nil {
			return fmt.Errorf("%s, which could not save, has ended: %w", addr, err)
		}
		return os.RemoveAll(file)
	})
	_, err = trial.Ask(addr, "CONFIG", "SET", "save", "3600 1")
	if err := errors.Join(err, os.RemoveAll(file), os.MkdirAll(filepath.Join(file, "in-the-way"), 0o700)); err != nil {
		return err
	}
	return trial.Await(ctx, wholeLimit, func() error {
		if info, err := trial.Info(addr); err != nil || info["rdb_last_bgsave_status"] == "err" {
			return err
		}
		_, err := trial.Ask(addr, "BGSAVE")
		return cmp.Or(err, errors.New("the save has not failed"))
	})
}

// reshard starts redis-cli --cluster reshard, which moves slots from one node
// to another.
func (r *round) reshard(ctx context.Context) error {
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
func (r *round) rebalance(ctx context.Context) error {
	view, err := trial.View(r.cluster.Addrs[0])
	if err != nil {
		return err
	}
	favoured := view.Primaries[r.random.IntN(len(view.Primaries))].ID
	return r.cli(ctx, "--cluster", "rebalance", r.cluster.Addrs[0], "--cluster-weight", favoured+"=1.3", "--cluster-threshold", "1")
}
