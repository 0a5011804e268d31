package keycopy

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// The limits for comparing clocks.
const (
	clockReadings  = 5           // readings per server; the one with the fastest reply is used
	clockTolerance = time.Second // smaller differences are ignored
)

// clocks holds each server's clock offset from a reference clock, which is that
// of the source's first node. Offsets are in milliseconds, rounded to whole
// seconds. An offset below clockTolerance is 0.
//
// A server stores expiry times as timestamps. If the clocks differ, the copy
// converts each timestamp, so that the key keeps its remaining time to live.
type clocks struct {
	source map[string]int64 // by address
	target []int64          // by index of the target's node
	here   int64            // for this machine's clock
}

// targetAhead returns how far a target node's clock is ahead of the reference
// clock. For a node added after the comparison, it returns the first node's
// offset.
func (k *clocks) targetAhead(node int) int64 {
	switch {
	case len(k.target) == 0:
		return 0
	case node >= len(k.target):
		node = 0
	}
	return k.target[node]
}

// aheadMillis returns the difference between two clocks, rounded like the
// values in clocks.
func aheadMillis(clock, of time.Duration) int64 {
	if (clock - of).Abs() < clockTolerance {
		return 0
	}
	return (clock - of).Round(time.Second).Milliseconds()
}

// compareClocks compares the clocks of source and target. Keys then keep their
// remaining time to live even if the clocks differ. Expiry times in a file are
// not converted, since the clock of the server that wrote the file is unknown.
//
// The result reports whether the conversion of expiry times has changed.
func (c *copying) compareClocks(ctx context.Context, from Source) (changed bool, err error) {
	if _, undo := from.(snapshot); undo { // the expiry times in a snapshot come from the target's own clock
		return false, nil
	}
	to := c.to.now.Load()
	target, err := c.clocksOf(ctx, c.to.all, to)
	source, isRunning := from.(running)
	var clocks map[string]time.Duration
	if isRunning && err == nil {
		var t *slot.Topology
		if t, err = source.nodes.Topology(ctx); err == nil {
			clocks, err = c.clocksOf(ctx, source.nodes, t)
		}
	}
	if isTemporary(err) {
		return false, fmt.Errorf("compare the clocks: %w", err)
	}
	if err != nil {
		c.warn(clocksUnknown.Newf("the clocks of both sides could not be compared, so keys may expire early or late on the target (%v)", err))
		return false, nil
	}
	k, differ := compareAll(clocks, target, to.Nodes)
	if !isRunning {
		if differ != "" {
			c.warn(clocksDiffer.New(differ + ". Keys from the file expire according to the target's clock"))
		}
		return false, nil
	}
	if differ != "" {
		c.warn(clocksDiffer.New(differ + ". Keys keep their remaining TTL. Once the clocks are right, start the same command again, which corrects the expiries"))
	}
	changed = !k.same(&c.clocks, to.Nodes)
	c.clocks = k
	return changed, nil
}

// same reports whether k and other convert all expiry times in the same way.
func (k *clocks) same(other *clocks, to []slot.Node) bool {
	for addr := range k.source {
		if k.source[addr] != other.source[addr] {
			return false
		}
	}
	for i := range to {
		if k.targetAhead(i) != other.targetAhead(i) {
			return false
		}
	}
	return k.here == other.here
}

// compareAll compares the clocks of all nodes with a reference clock: that of
// the source's first node, or of this machine if the source has no nodes. The
// result differ is a message listing the nodes whose clocks differ.
func compareAll(source, target map[string]time.Duration, to []slot.Node) (k clocks, differ string) {
	k = clocks{source: map[string]int64{}, target: make([]int64, len(to))}
	base, whose := time.Duration(0), "this machine's"
	var texts []string
	for i, addr := range slices.Sorted(maps.Keys(source)) {
		if i == 0 {
			base, whose = source[addr], "that of the source's node "+addr
		}
		k.source[addr] = aheadMillis(source[addr], base)
		if k.source[addr] != 0 {
			texts = append(texts, aheadText("source node "+addr, k.source[addr]))
		}
	}
	k.here = aheadMillis(0, base)
	for i, node := range to {
		clock, asked := target[node.Addr()]
		if !asked {
			continue
		}
		k.target[i] = aheadMillis(clock, base)
		if k.target[i] != 0 {
			texts = append(texts, aheadText("target node "+node.Addr(), k.target[i]))
		}
	}
	if len(texts) == 0 {
		return k, ""
	}
	return k, fmt.Sprintf("clocks differ from %s: %s", whose, firstFew(texts, 3))
}

func aheadText(who string, millis int64) string {
	way := "ahead"
	if millis < 0 {
		way, millis = "behind", -millis
	}
	return fmt.Sprintf("%s is %v %s", who, time.Duration(millis)*time.Millisecond, way)
}

// clockOf returns how far a server's clock is ahead of this machine's clock.
func clockOf(ctx context.Context, n *nodes.Nodes, i int) (ahead time.Duration, err error) {
	fastest := time.Duration(math.MaxInt64)
	for range clockReadings {
		one, took, err := n.ClockAhead(ctx, i)
		if nodes.IsErrorReply(err) {
			one, took, err = clockInInfo(ctx, n, i, err)
		}
		if err != nil {
			return 0, err
		}
		if took < fastest {
			fastest, ahead = took, one
		}
	}
	if fastest > clockTolerance {
		return 0, fmt.Errorf("TIME takes %v", fastest)
	}
	return ahead, nil
}

// clockInInfo is like Nodes.ClockAhead, for a server that refuses TIME. It returns
// that refusal if INFO has no time either.
func clockInInfo(ctx context.Context, n *nodes.Nodes, i int, refusal error) (ahead, took time.Duration, err error) {
	begun := time.Now()
	info, err := n.Info(ctx, i, "server")
	if err != nil {
		return 0, 0, err
	}
	took = time.Since(begun)
	micros, err := info.Number("server_time_usec").Get()
	if err != nil {
		return 0, 0, refusal
	}
	return time.UnixMicro(micros).Sub(begun.Add(took / 2)), took, nil
}

// clocksOf returns, by address, how far each primary's clock is ahead of this
// machine's.
func (c *copying) clocksOf(ctx context.Context, n *nodes.Nodes, t *slot.Topology) (map[string]time.Duration, error) {
	clock := c.clock
	if clock == nil {
		clock = clockOf
	}
	clocks, err := nodes.AskServing(t, func(i int) (time.Duration, error) { return clock(ctx, n, i) })
	ahead := map[string]time.Duration{}
	for i, node := range t.Serving() {
		ahead[node.Addr()] = clocks[i]
	}
	return ahead, err
}
