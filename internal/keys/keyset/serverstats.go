package keyset

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// readServerSlotStats adds the server's own slot statistics (CLUSTER
// SLOT-STATS, or Dragonfly's DFLYCLUSTER GETSLOTINFO). The result complete
// reports whether they include memory usage. If not, readServerSlotStats adds
// only the operations, and the caller must still read the keys.
func (n *nodeScan) readServerSlotStats(ctx context.Context) (slots int64, complete bool, err error) {
	stats, err := askSlotStats(ctx, n.options)
	if stats == nil {
		return 0, false, err
	}
	if n.copies != nil {
		stats = slices.DeleteFunc(stats, func(s slotStat) bool { return n.copies[s.slot] })
	}
	keys, bytes := uint64(0), uint64(0)
	for i := range stats {
		if n.o.opsFromLog { // microseconds cannot be added to the commands of a log
			delete(stats[i].fields, "cpu-usec")
			delete(stats[i].fields, "total_reads")
			delete(stats[i].fields, "total_writes")
		}
		keys, bytes = lists.AddUp(keys, stats[i].fields["key-count"]), lists.AddUp(bytes, stats[i].fields["memory-bytes"])
	}
	complete = bytes > 0 || keys == 0 // a server may have the field for bytes, but be configured not to count them
	if complete {
		n.keys = keys
		n.picked = bytes
		n.sized = true
	}
	w := n.w
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range stats {
		if complete {
			w.addSlotStat(&stats[i])
		} else {
			w.addSlotOps(&stats[i])
		}
	}
	return int64(len(stats)), complete, nil
}

// askSlotStats returns a server's statistics of its slots. They are nil if the server
// has none, or if this user may not read them.
func askSlotStats(ctx context.Context, options redisclient.Options) ([]slotStat, error) {
	client := redisclient.New(options)
	defer client.Close()
	answer, err := client.Do(ctx, "CLUSTER", "SLOT-STATS", "SLOTSRANGE", 0, int(slot.DefaultCount)-1).Result()
	if redisclient.IsErrorReply(err) {
		answer, err = askSlotInfo(ctx, client)
	}
	switch {
	case redisclient.IsErrorReply(err):
		return nil, nil
	case err != nil:
		return nil, err
	}
	stats, err := slotStats(words(nil, answer))
	if err != nil {
		return nil, fmt.Errorf("statistics of slots: %w", err)
	}
	return append([]slotStat{}, stats...), nil // not nil for a server without slots
}

// SlotOps returns the operations or CPU microseconds that the primaries of a cluster
// have counted for each slot so far. All are 0 if the servers count neither.
func SlotOps(ctx context.Context, cluster inspect.Cluster) ([]float64, error) {
	t, err := cluster.Topology(ctx)
	if err != nil {
		return nil, err
	}
	ops := make([]float64, slot.DefaultCount)
	return ops, cluster.EachNode(ctx, t, func(i int, options redisclient.Options) error {
		stats, err := askSlotStats(ctx, options)
		for _, s := range stats {
			if t.Owner(slot.Slot(s.slot)) == i { // so no two goroutines write one element
				ops[s.slot] = float64(cmp.Or(s.fields["cpu-usec"], s.fields["total_reads"]+s.fields["total_writes"]))
			}
		}
		return err
	})
}

// askSlotInfo returns Dragonfly's statistics of all slots. It asks in parts, because
// one command blocks every thread while that reads its slots.
func askSlotInfo(ctx context.Context, client redisclient.Client) (parts []any, err error) {
	const perCommand = 1024
	all := slices.Collect(slot.In([]slot.Range{{Last: slot.Slot(slot.DefaultCount - 1)}}))
	for slots := range slices.Chunk(all, perCommand) {
		part, err := inspect.SlotInfo(ctx, client, slots).Result()
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
	}
	return parts, nil
}

// addSlotOps adds the operations of a slot. The keys of the slot are read
// separately.
func (w *worker) addSlotOps(s *slotStat) {
	micros := min(s.fields["cpu-usec"], MaxAmount)
	if micros == 0 { // this field is 0 if the server is configured not to count
		return
	}
	bins := w.ownBins()
	bins.Ops[s.slot] = lists.AddUp(bins.Ops[s.slot], micros)
	w.sums.HasOps, w.sums.OpsAreMicros = true, true
}

// words appends all elements of a nested reply to dst, in order.
func words(dst []string, answer any) []string {
	switch answer := answer.(type) {
	case []any:
		for _, element := range answer {
			dst = words(dst, element)
		}
	default:
		dst = append(dst, fmt.Sprint(answer))
	}
	return dst
}
