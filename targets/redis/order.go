package redis

import (
	"context"
	"strconv"
	"time"

	"slotbench/targets/nodes"
)

// A replica silently gives up CLUSTER FAILOVER after a time limit, which Valkey lets one change.
const (
	orderLimitSetting = "cluster-manual-failover-timeout"
	usualOrderLimit   = 5 * time.Second
	maxOrderLimit     = 10 * time.Minute // that we wait for
	// orderMargin is the time after that limit in which a server may not have noticed it yet.
	orderMargin     = time.Second
	usualOrderLasts = usualOrderLimit + orderMargin
)

// orderLasts returns the time after which an order to one of some servers has failed. It is
// never shorter than usual, which also holds for those that do not tell.
func orderLasts(ctx context.Context, servers *nodes.Nodes) time.Duration {
	longest := usualOrderLimit.Milliseconds()
	for i, server := range servers.List() {
		if !server.Away {
			text, _ := servers.Setting(ctx, i, orderLimitSetting)
			millis, _ := strconv.ParseInt(text, 10, 64)
			longest = max(longest, millis)
		}
	}
	return time.Duration(min(longest, maxOrderLimit.Milliseconds()))*time.Millisecond + orderMargin
}

// order is a CLUSTER FAILOVER that a replica has accepted.
type order struct {
	ends        time.Time // by then it has succeeded or failed
	stoodBefore time.Time // the replica's entry in elections, before the order replaced it
	before      *start    // nil if unknown
}

// start is the state of a shard just before an order.
type start struct {
	epoch         int64 // the replica's current epoch, which it raises to stand for election
	primaryOffset int64 // it stands only once it has applied this much, or more
}

// readStart returns nil unless both servers tell their part.
func readStart(ctx context.Context, primary, replica *nodes.Nodes) *start {
	epoch, hasEpoch := epochOf(ctx, replica)
	offset, hasOffset := offsetOf(ctx, primary, "master_repl_offset")
	if !hasEpoch || !hasOffset {
		return nil
	}
	return &start{epoch: epoch, primaryOffset: offset}
}

// ledToNoElection reports whether an order that has ended is proven to have timed out on the replica's
// lag. The epoch alone would not prove that, since the back-off begins a moment before it rises.
func (o order) ledToNoElection(ctx context.Context, replica *nodes.Nodes) bool {
	if o.before == nil {
		return false
	}
	offset, hasOffset := offsetOf(ctx, replica, "slave_repl_offset")
	epoch, hasEpoch := epochOf(ctx, replica)
	return hasOffset && offset < o.before.primaryOffset && hasEpoch && epoch == o.before.epoch
}

func epochOf(ctx context.Context, server *nodes.Nodes) (epoch int64, known bool) {
	state, _ := server.ClusterInfo(ctx, 0)
	epoch, err := state.Number("cluster_current_epoch").Get()
	return epoch, err == nil
}

func offsetOf(ctx context.Context, server *nodes.Nodes, field string) (offset int64, known bool) {
	info, _ := server.Info(ctx, 0, "replication")
	offset, err := info.Number(field).Get()
	return offset, err == nil
}
