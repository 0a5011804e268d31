package product

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"
)

// redisElectionTimeouts is the number of node timeouts between two elections of one Redis replica
// (Redis Cluster specification, "Replica election and promotion").
const redisElectionTimeouts = 4

// ElectionBackoff returns for how long after standing for election, won or lost, a server of some
// version cannot take over again. CLUSTER FAILOVER then only holds its primary's writes.
func (p Product) ElectionBackoff(version string, nodeTimeout time.Duration) time.Duration {
	if release := releaseOf(version); release != nil && p.ElectsOnOrderSince != nil && slices.Compare(release, p.ElectsOnOrderSince) >= 0 {
		return 0
	}
	return time.Duration(cmp.Or(p.ElectionTimeouts, redisElectionTimeouts)) * max(nodeTimeout, time.Second)
}

// BackoffText tells the user that a failover waits for the end of a replica's back-off.
func BackoffText(replica string, wait time.Duration) string {
	return fmt.Sprintf("waiting %.0f s until %s can stand for election again, since a failover would now only hold writes",
		math.Ceil(wait.Seconds()), replica)
}

// NodeTimeoutSetting says how long a node of a cluster may be silent before it counts as failed.
const NodeTimeoutSetting = "cluster-node-timeout"

// ParseNodeTimeout returns the value of NodeTimeoutSetting, or 0 if text holds none.
func ParseNodeTimeout(text string) time.Duration {
	millis, err := strconv.ParseInt(text, 10, 64)
	if err != nil || millis <= 0 {
		return 0
	}
	return time.Duration(min(millis, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond
}
