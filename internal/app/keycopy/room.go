package keycopy

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/known"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
)

// sampledKeys is the number of keys that are sampled on each node of the
// source. They show how many of the source's keys the target already has.
const sampledKeys = 100

// growthShare caps the growth between two checks that guardRoom takes into
// account, as a fraction of the node's maxmemory. Without the cap, a fast copy
// to a small server would stop long before the server is full.
const growthShare = 0.02

// buffersAge is how old the sizes of the clients' buffers in INFO can be.
const buffersAge = 1200 * time.Millisecond

// dataBytes returns the memory that a server's keys take.
func dataBytes(info serverinfo.Info) known.Value[int64] {
	if bytes, err := info.Number("used_memory_dataset").Get(); err == nil {
		return known.Is(bytes)
	}
	used, err := info.Number("used_memory").Get()
	return known.Of(used-max(0, info.Int("used_memory_overhead"), info.Int("used_memory_startup")), err)
}

// measureSource returns the memory that the keys of each node take.
//
// A server subtracts its clients' buffers from its memory, by sizes that it has
// noted earlier. Just after a large command, it therefore reports too little. If
// that could matter, measureSource asks again when the sizes have been renewed.
func (c *copying) measureSource(ctx context.Context, source running, t *slot.Topology, from []serverinfo.Info) ([]float64, error) {
	sizes := make([]float64, len(t.Nodes))
	most := make([]float64, len(t.Nodes))
	for i, node := range t.Serving() {
		bytes, err := dataBytes(from[i]).Get()
		if err != nil {
			c.warn(sizeUnknown.Newf("whether the keys fit is known only while they are written, since node %s of the source does not say "+
				"how large they are: %v", node.Addr(), err))
			continue
		}
		sizes[i] = float64(bytes)
		most[i] = float64(bytes + max(0, from[i].Int("mem_clients_normal")))
	}
	if c.tooLarge(t, most) == nil || c.tooLarge(t, sizes) != nil {
		return sizes, nil
	}
	if err := await.Pause(ctx, buffersAge); err != nil {
		return nil, err
	}
	infos, err := nodes.AskServing(t, func(i int) (serverinfo.Info, error) { return source.nodes.Info(ctx, i) })
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	for i := range t.Serving() {
		if bytes, err := dataBytes(infos[i]).Get(); err == nil {
			sizes[i] = max(sizes[i], float64(bytes))
		}
	}
	return sizes, nil
}

// checkRoom returns an error if the target has too little memory for the copy,
// which could make it evict other data. It compares the memory used by the
// source's keys with the free memory of the target's nodes.
//
// The memory that two products need for the same keys can differ by about a
// fifth. guardRoom covers such cases.
func (c *copying) checkRoom(ctx context.Context, source running, from side) error {
	sizes, err := c.measureSource(ctx, source, from.topology, from.infos)
	if err != nil || c.tooLarge(from.topology, sizes) == nil {
		return err
	}
	for i := range from.topology.Serving() {
		share, err := c.newShare(ctx, source, i)
		if err != nil {
			return fmt.Errorf("find out whether the keys fit in the target: %w", err)
		}
		sizes[i] *= share
	}
	return c.tooLarge(from.topology, sizes)
}

// checkFileRoom is like checkRoom, but for an RDB file, whose size is a lower
// bound on the memory that its keys need. It checks nothing if the target may
// already have some of the keys.
func (c *copying) checkFileRoom(from Source) error {
	f, isFile := from.(files)
	_, noLog := os.Stat(c.Log)
	mayHaveKeys := noLog == nil || c.OnConflict.resolves()
	filtered := !c.Names.IsZero() || c.Kinds != nil
	if !isFile || mayHaveKeys || filtered {
		return nil
	}
	one := slot.Even(slot.DefaultCount, make([]slot.Node, 1))
	return c.warnIfDry(c.tooLarge(one, []float64{float64(lists.SumOf(f, file.bytes))}))
}

// checkRoomKnown returns an error if the copy could evict keys of others, and
// would not see that coming.
func (c *copying) checkRoomKnown(ctx context.Context) error {
	err := unknownRoom(c.to.now.Load(), c.before)
	if err == nil || slices.Contains(c.Assume, AssumeRoom) || !c.mayHaveForeignKeys(ctx) {
		return nil
	}
	return fmt.Errorf("%w. It holds other keys, which it might evict: allow INFO memory or CONFIG GET there. %s",
		err, c.CommandLine.to("go on if the copy fits", "--assume", AssumeRoom))
}

// unknownRoom returns an error that names a serving node which may evict keys at
// an unknown point, or nil if there is none.
func unknownRoom(t *slot.Topology, stats []serverinfo.Stats) error {
	for i, node := range stats {
		if _, err := memoryfit.Of(node).Safe(0).Get(); err != nil && i < len(t.Nodes) && t.Slots(i) > 0 {
			return fmt.Errorf("the room on the target's node %s is unknown: %w", node.Addr, err)
		}
	}
	return nil
}

// warnIfDry returns err. In a dry run, it turns err into a warning.
func (c *copying) warnIfDry(err error) error {
	if err != nil && c.DryRun {
		c.warn(wouldFail.New(err.Error()))
		return nil
	}
	return err
}

// tooLarge returns an error that names a target node with too little memory, or
// nil if there is none. sizes holds the bytes that must be copied from each node
// of the source.
func (c *copying) tooLarge(t *slot.Topology, sizes []float64) error {
	to := c.to.now.Load()
	needs := make([]float64, len(to.Nodes))
	for i, bytes := range sizes {
		if bytes <= 0 || t.Slots(i) == 0 {
			continue
		}
		bytes /= float64(t.Slots(i))
		for s := range slot.Slot(slot.DefaultCount) {
			picked := c.Slots == nil || c.Slots[s]
			if owner := to.Owner(s); picked && t.Owner(s) == i && owner != slot.NoOwner {
				needs[owner] += bytes
			}
		}
	}
	for i := range min(len(needs), len(c.before)) {
		node := c.before[i]
		left, where := memoryfit.Of(node).Storable()
		if has, err := left.Get(); err == nil && needs[i] > has {
			return fmt.Errorf("the target's node %s has room for %s (%s), and what is to be copied takes about %s there: "+
				"give it more memory, or copy less with --match, --type or --slot", node.Addr, human.Bytes(has), where, human.Bytes(needs[i]))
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
	names, err := sampleNames(ctx, source.nodes, node)
	if err != nil {
		return 0, err
	}
	fresh := 0
	for _, name := range names {
		if !c.Names.Selects([]byte(name)) {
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
	return float64(fresh) / float64(max(1, len(names))), nil
}

// sampleNames returns the names of some keys of a node. Without RANDOMKEY, it takes
// the first ones of SCAN, which come in the order of their hashes.
func sampleNames(ctx context.Context, n *nodes.Nodes, node int) (names []string, err error) {
	for range sampledKeys {
		reply, err := n.Do(ctx, node, "RANDOMKEY")
		if nodes.IsErrorReply(err) {
			return scanNames(ctx, n, node)
		}
		name, ok := reply.(string)
		if !ok { // the node has no keys, or does not answer
			return names, err
		}
		names = append(names, name)
	}
	return names, nil
}

func scanNames(ctx context.Context, n *nodes.Nodes, node int) (names []string, err error) {
	reply, err := n.Do(ctx, node, "SCAN", 0, "COUNT", sampledKeys)
	if page, _ := reply.([]any); len(page) == 2 {
		found, _ := page[1].([]any)
		for _, name := range found {
			names = append(names, fmt.Sprint(name))
		}
	}
	return names, err
}

// errFull is the cancellation cause when the target runs out of memory.
type errFull struct{ error }

const adviceFull = "Give it more memory, then start the same command again"

// withEvictions returns the error for a copy that has stopped at a full target. If
// keys were evicted, it has their final number, since writes were still on their way.
func (c *copying) withEvictions(ctx context.Context, full error) error {
	now, _ := c.to.all.Stats(ctx) // a node that does not answer has no count
	var texts []string
	for i := range min(len(now), len(c.before)) {
		if keys := now[i].Evicted - c.before[i].Evicted; c.before[i].Evicted >= 0 && keys > 0 {
			texts = append(texts, evictedText(now[i].Addr, keys, c.shared))
		}
	}
	if texts == nil {
		return full
	}
	return errFull{fmt.Errorf("%s. %s", strings.Join(texts, "; "), adviceFull)}
}

// evictedText reports evictions. shared is whether the target held keys of others.
func evictedText(addr string, keys int64, shared bool) string {
	text := fmt.Sprintf("node %s of the target evicted %s during the copy", addr, human.Counted(keys, "key"))
	if shared {
		text += ", which may have been the target's own"
	}
	return text
}

// guardRoom ends the copy if a node of the target evicts keys or runs out of
// memory. If the target holds only keys of this copy, guardRoom lets it reach
// its maxmemory, which then harms no other data. The copy must use the returned
// context.
func (c *copying) guardRoom(ctx context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	c.shared = c.mayHaveForeignKeys(ctx)
	crowding := func(before, last, now serverinfo.Stats) string {
		if memoryfit.Of(before).Tight() {
			last.OSFreeBytes = now.OSFreeBytes // its budget slows the copy down in time
		}
		if !c.shared {
			return cmp.Or(memoryfit.Evicted(before, now), memoryfit.Exhausted(last, now))
		}
		last.UsedBytes = max(last.UsedBytes, now.UsedBytes-int64(growthShare*float64(now.LimitBytes)))
		return memoryfit.Crowding(before, last, now)
	}
	if !c.DryRun {
		c.budgets = newBudgets(c.before, c.shared)
	}
	stop := admin.WatchRoom(ctx, c.before, c.to.all.Stats, crowding, func(full error) {
		cancel(errFull{fmt.Errorf("%w. %s", full, adviceFull)})
	})
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// mayHaveForeignKeys reports whether the target has more keys than the copy has
// written, or does not say.
func (c *copying) mayHaveForeignKeys(ctx context.Context) bool {
	_, ours := c.owned.counts()
	keys, err := nodes.AskServing(c.to.now.Load(), func(i int) (int64, error) { return c.to.all.Keyspace(ctx, i).Total().Get() })
	return err != nil || lists.Sum(keys) > int64(ours)
}
