package inspect

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// distancePings lets one request connect, and one meet a stall.
const distancePings = 3

// RoundTrip returns the time of the fastest of a few calls of ping, or 0 if one gets no reply. An
// error reply takes as long as any other.
func RoundTrip(ping func() error) time.Duration {
	trips := make([]time.Duration, distancePings)
	for i := range trips {
		began := time.Now()
		if err := ping(); err != nil && !redisclient.IsErrorReply(err) {
			return 0
		}
		trips[i] = time.Since(began)
	}
	return slices.Min(trips)
}

// RoundTrip returns the median round trip to the primaries.
func (c Cluster) RoundTrip(ctx context.Context, t *slot.Topology) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, sideTimeout)
	defer cancel()
	trips := make([]time.Duration, len(t.Nodes))
	_ = c.EachNode(ctx, t, func(i int, options redisclient.Options) error { // whoever reads a silent node reports it
		client := redisclient.New(options)
		defer client.Close()
		trips[i] = RoundTrip(func() error { return client.Do(ctx, "PING").Err() })
		return nil
	})
	return lists.Median(trips)
}
