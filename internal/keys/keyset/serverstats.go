package keyset

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// readServerSlotStats adds the server's own slot statistics (CLUSTER
// SLOT-STATS, or Dragonfly's DFLYCLUSTER GETSLOTINFO). The result complete
// reports whether they include memory usage. If not, readServerSlotStats adds
// only the operations, and the caller must still read the keys.
func (w *worker) readServerSlotStats(ctx context.Context, options *redis.Options) (slots int64, complete bool, err error) {
	client := newClient(options)
	defer client.Close()
	answer, err := client.Do(ctx, "CLUSTER", "SLOT-STATS", "SLOTSRANGE", 0, int(slot.DefaultCount)-1).Result()
	if isErrorReply(err) {
		answer, err = client.Do(ctx, slotInfo()...).Result()
	}
	switch {
	case isErrorReply(err): // the server has no such statistics, or this user may not read them
		return 0, false, nil
	case err != nil:
		return 0, false, err
	}
	stats, err := slotStats(words(nil, answer))
	if err != nil {
		return 0, false, fmt.Errorf("statistics of slots: %w", err)
	}
	if w.copies != nil {
		stats = slices.DeleteFunc(stats, func(s slotStat) bool { return w.copies[s.slot] })
	}
	keys, bytes := uint64(0), uint64(0)
	for i := range stats {
		keys, bytes = lists.AddUp(keys, stats[i].fields["key-count"]), lists.AddUp(bytes, stats[i].fields["memory-bytes"])
	}
	complete = bytes > 0 || keys == 0 // a server may have the field for bytes, but be configured not to count them
	for i := range stats {
		if complete {
			w.addSlotStat(&stats[i])
		} else {
			w.addSlotOps(&stats[i])
		}
	}
	return int64(len(stats)), complete, nil
}

// slotInfo returns Dragonfly's command for the statistics of all slots.
func slotInfo() []any {
	args := []any{"DFLYCLUSTER", "GETSLOTINFO", "SLOTS"}
	for s := range int(slot.DefaultCount) {
		args = append(args, s)
	}
	return args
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
	case map[any]any:
		for name, value := range answer {
			dst = words(words(dst, name), value)
		}
	default:
		dst = append(dst, fmt.Sprint(answer))
	}
	return dst
}

// NodeBytes holds two figures for a running server: the sum of the sizes of its
// keys, and the memory that the server itself reports for them.
type NodeBytes struct {
	Addr             string
	Summed, Reported uint64
}

// otherMemory lists the INFO memory fields that count toward used_memory but do
// not belong to keys.
var otherMemory = []string{
	"used_memory_startup", "mem_clients_normal", "mem_cluster_links", "mem_aof_buffer", "used_memory_scripts_eval", "used_memory_functions",
}

// reportedBytes returns the memory that a server reports for its keys,
// including its hash tables. It returns 0 if the server does not report it.
func reportedBytes(ctx context.Context, options *redis.Options) uint64 {
	client := newClient(options)
	defer client.Close()
	text, err := client.Info(ctx, "memory").Result()
	if err != nil {
		return 0
	}
	return bytesOfKeys(text)
}

func bytesOfKeys(info string) uint64 {
	fields, collects := map[string]uint64{}, false
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name], _ = strconv.ParseUint(value, 10, 64)
		collects = collects || name == "mem_allocator" && value == "go"
	}
	if collects { // this server is our reference server: it counts keys exactly, but its used_memory includes garbage
		return fields["used_memory_dataset"]
	}
	if fields["used_memory_startup"] == 0 || fields["used_memory_dataset"] == 0 {
		return 0
	}
	// Since Redis 7.0, the replica buffers are part of the backlog, so they
	// must not be counted twice.
	other := max(fields["mem_total_replication_buffers"], fields["mem_replication_backlog"]+fields["mem_clients_slaves"])
	for _, name := range otherMemory {
		other += fields[name]
	}
	return fields["used_memory"] - min(fields["used_memory"], other)
}
