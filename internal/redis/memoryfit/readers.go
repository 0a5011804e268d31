package memoryfit

import (
	"fmt"
	"math"
	"strings"

	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// What a reader may cost a cache that is full, and evicts keys anyway, as shares of its
// maxmemory. Together they stay below 2 %.
const (
	backlogShare = 0.01
	replyShare   = 0.007
)

// unknownReplyBytes may wait on a node that hides its memory: 2 % of a small cache of 50 MB.
const unknownReplyBytes = 1 << 20

// ForReplies returns how many bytes may wait in a reader's output buffers, which count toward
// maxmemory. That is half of the room, since other clients write meanwhile, and a reader needs
// time to stop. It is +Inf without a limit.
func (r Room) ForReplies() float64 {
	left, err := r.Left(0).Get()
	if err != nil {
		return unknownReplyBytes
	}
	return max((left-float64(r.node.BacklogRoomBytes))/2, r.evictable(replyShare), spareBytes)
}

// ForOneReply returns the size of the largest reply that cannot be divided. Its size is known, so it
// needs no reserve. It is +Inf if the room is unknown: the application sends such values too.
func (r Room) ForOneReply() float64 {
	if r.unknown != nil {
		return math.Inf(1)
	}
	return 2 * r.ForReplies()
}

// evictable returns a share of maxmemory, or 0 if the node would refuse writes instead of evicting.
func (r Room) evictable(share float64) float64 {
	if !r.CanEvict() || (strings.HasPrefix(r.node.Policy, "volatile-") && r.node.Expiring <= 0) {
		return 0
	}
	return share * float64(r.node.LimitBytes)
}

// BacklogCost says what PSYNC may cost a server, or returns "". The first replica gives a server a
// replication backlog, which counts toward maxmemory, and stays for repl-backlog-ttl. If the cost
// is grave, only --allow-eviction lets a command send PSYNC.
func BacklogCost(addr string, info serverinfo.Info) (cost string, grave bool) {
	r := Of(info.Stats(0))
	left, err := r.Left(0).Get()
	size := float64(info.Int("repl_backlog_size"))
	switch {
	case info["repl_backlog_active"] == "1" || info.Traits().Refuses("PSYNC"):
		return "", false
	case err != nil:
		return addr + " does not report its memory, so the backlog that replication leaves there may not fit", false
	case size <= max(0, left):
		return "", false
	}
	cost = fmt.Sprintf("%s has %s of %s free, and replication leaves a backlog of up to %s there, so it may evict ",
		addr, human.Bytes(max(0, left)), human.Bytes(r.node.LimitBytes), human.Bytes(size))
	if size <= r.evictable(backlogShare) {
		return cost + human.Percent(size/float64(r.node.LimitBytes)) + " of its data", false
	}
	return cost + "keys or refuse writes", true
}
