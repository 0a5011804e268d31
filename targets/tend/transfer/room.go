package transfer

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/tend"
)

// sampledKeys is the number of keys that are sampled on each node of the
// source. They show how many of the source's keys the target already has.
const sampledKeys = 100

// growthShare caps the growth between two checks that guardRoom takes into
// account, as a fraction of the node's maxmemory. Without the cap, a fast copy
// to a small server would stop long before the server is full.
const growthShare = 0.02

// checkRoom returns an error if the target has too little memory for the copy,
// which could make it evict other data. It compares the memory used by the
// source's keys with the free memory of the target's nodes.
//
// The memory that two products need for the same keys can differ by about a
// fifth. guardRoom covers such cases.
func (c *copying) checkRoom(ctx context.Context, source running, from []nodes.Info) (err error) {
	t, err := source.nodes.Topology(ctx)
	if err != nil {
		return err
	}
	share := slices.Repeat([]float64{1}, len(t.Nodes)) // share of each source node's keys that the target must receive
	if c.tooLarge(t, from, share) == nil {
		return nil
	}
	for i := range share {
		if t.Slots(i) == 0 {
			continue
		}
		if share[i], err = c.newShare(ctx, source, i); err != nil {
			return nil // there is no estimate without RANDOMKEY, so only guardRoom protects the target
		}
	}
	return c.tooLarge(t, from, share)
}

// checkFileRoom is like checkRoom, but for an RDB file, whose size is a lower
// bound on the memory that its keys need. It checks nothing if the target may
// already have some of the keys.
func (c *copying) checkFileRoom(from Source) error {
	f, isFile := from.(file)
	if _, err := os.Stat(c.Log); !isFile || err == nil || c.OnConflict == Skip || c.OnConflict == Replace || c.Match != "" || c.Kinds != nil {
		return nil
	}
	info, err := os.Stat(f.path)
	if err != nil {
		return err
	}
	one := slot.Even(slot.DefaultCount, make([]slot.Node, 1))
	return c.warnIfDry(c.tooLarge(one, []nodes.Info{{"used_memory_dataset": strconv.FormatInt(info.Size(), 10)}}, []float64{1}))
}

// warnIfDry returns err. In a dry run, it turns err into a warning.
func (c *copying) warnIfDry(err error) error {
	if err != nil && c.DryRun {
		c.warn(err.Error())
		return nil
	}
	return err
}

// tooLarge returns an error that names a target node with too little memory, or
// nil if there is none. For source node i, share[i] is the fraction of its keys
// that must be copied.
func (c *copying) tooLarge(t *slot.Topology, from []nodes.Info, share []float64) error {
	to := c.to.now.Load()
	needs := make([]float64, len(to.Nodes))
	for i := range min(len(from), len(share)) {
		bytes := float64(from[i].Int("used_memory_dataset"))
		if bytes <= 0 || t.Slots(i) == 0 {
			continue
		}
		bytes *= share[i] / float64(t.Slots(i))
		for s := range slot.Slot(slot.DefaultCount) {
			if owner := to.Owner(s); t.Owner(s) == i && owner != slot.NoOwner && (c.Slots == nil || c.Slots[s]) {
				needs[owner] += bytes
			}
		}
	}
	for i := range min(len(needs), len(c.before)) {
		node := c.before[i]
		left, where := tend.BytesLeft(node)
		if has, err := left.Get(); err == nil && needs[i] > has {
			return fmt.Errorf("the target's node %s has room for %s (%s), and what is to be copied takes about %s there: "+
				"give it more memory, or copy less with --match, --type or --slot", node.Addr, tend.Mebibytes(has), where, tend.Mebibytes(needs[i]))
		}
	}
	return nil
}

// newShare estimates what fraction of a node's keys must be copied and is not
// on the target yet. For keys that the target already has, it assumes that the
// new value needs as much memory as the old one.
func (c *copying) newShare(ctx context.Context, source running, node int) (float64, error) {
	target := newRedirectingClient(ctx, c.to)
	defer target.close()
	asked, fresh := 0, 0
	for range sampledKeys {
		reply, err := source.nodes.Do(ctx, node, "RANDOMKEY")
		if err != nil {
			return 0, err
		}
		name, ok := reply.(string)
		if !ok {
			break // the node has no keys
		}
		asked++
		if c.Match != "" && !resp.MatchPattern([]byte(c.Match), []byte(name)) {
			continue
		}
		if c.Kinds != nil {
			kind, err := source.nodes.Do(ctx, node, "TYPE", name)
			if err != nil {
				return 0, err
			}
			if !slices.Contains(c.Kinds, rdb.ParseKind(fmt.Sprint(kind))) {
				continue
			}
		}
		there, err := target.ask([]byte(name), wordExists, []byte(name))
		if err != nil {
			return 0, err
		}
		if string(there.Text) == "0" {
			fresh++
		}
	}
	return float64(fresh) / float64(max(1, asked)), nil
}

// errFull is the cancellation cause when the target runs out of memory.
type errFull struct{ error }

// guardRoom ends the copy if a node of the target evicts keys or runs out of
// memory. If the target holds only keys of this copy, guardRoom checks only for
// evictions, since a full node then harms no other data. The copy must use the
// returned context.
func (c *copying) guardRoom(ctx context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	crowding := func(before, last, now targets.NodeStats) string {
		last.UsedBytes = max(last.UsedBytes, now.UsedBytes-int64(growthShare*float64(now.LimitBytes)))
		return tend.Crowding(before, last, now)
	}
	if c.foreignKeys() == 0 {
		crowding = func(before, _, now targets.NodeStats) string { return tend.Evicted(before, now) }
	}
	stop := tend.WatchRoom(ctx, c.before, c.to.all.Stats, crowding, func(full error) {
		cancel(errFull{fmt.Errorf("%w. Give it more memory, then start the same command again", full)})
	})
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// foreignKeys estimates how many keys the target has that the copy has not
// written.
func (c *copying) foreignKeys() (keys int64) {
	for _, node := range c.before {
		keys += max(0, node.Keys)
	}
	_, ours := c.owned.counts()
	return max(0, keys-int64(ours))
}
