package inspect

import (
	"context"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// SlotInfo returns the reply to DFLYCLUSTER GETSLOTINFO, with an entry for each slot in the given order.
//
// Dragonfly writes each word of that reply to the socket by itself, unless it has parsed a second
// command by then. It interrupts parsing after 200 µs, which a long list of slots takes, or a busy
// machine. So the slots are given as ranges, and the command has a PING on either side.
func SlotInfo(ctx context.Context, client redisclient.Client, slots []slot.Slot) *redisclient.Reply {
	ask := func(words []any) *redisclient.Reply {
		var batch redisclient.Batch
		batch.Add("PING")
		reply := batch.Add(append([]any{"DFLYCLUSTER", "GETSLOTINFO", "SLOTS"}, words...)...)
		batch.Add("PING")
		_ = client.Send(ctx, batch) // a reply that is missing holds the reason
		return reply
	}
	ranges := runsOf(slots)
	reply := ask(lists.Map(ranges, func(r slot.Range) any { return r.String() }))
	if len(ranges) < len(slots) && lacksRanges(reply.Err()) {
		return ask(lists.Map(slots, func(s slot.Slot) any { return int(s) }))
	}
	return reply
}

// runsOf joins consecutive slots to ranges, and keeps their order.
func runsOf(slots []slot.Slot) (ranges []slot.Range) {
	for _, s := range slots {
		if n := len(ranges); n > 0 && ranges[n-1].Last+1 == s {
			ranges[n-1].Last = s
		} else {
			ranges = append(ranges, slot.Range{First: s, Last: s})
		}
	}
	return ranges
}

// lacksRanges reports whether an error is that of an older Dragonfly or reference server, which wants single slots.
func lacksRanges(err error) bool {
	text, _ := redisclient.ErrorReply(err)
	return strings.Contains(text, "not an integer") || strings.Contains(text, "Invalid slot id")
}
