package keyset

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/redisclient"
)

// isLarge reports whether a key must wait for the end of the scan, when it is
// known whether memory is unexplained, and which keys are the largest.
func (s *scanner) isLarge(k *liveKey) bool {
	return k.mayBePartial() || k.ranked && k.HasBytes && k.Kind != rdb.String
}

// toleratedShare is the share of a busy server's data that may be unexplained
// before its long collections are measured further.
const toleratedShare = 0.02

// finishLarge measures the long collections further, sets the errors of their
// sizes, and reads what the reports say about the largest keys.
func (n *nodeScan) finishLarge(ctx context.Context, client redisclient.Client) error {
	var server *footprint.Server
	if len(n.large) > 0 {
		server = readFootprint(ctx, client)
	}
	n.leaveOutRoom(server)
	unexplained := func() float64 {
		if !n.readsAll(server) {
			return 0
		}
		server.Hold(n.keys, n.bytes, 0)
		return math.Abs(float64(server.Unexplained))
	}
	defer func() { setVariances(n.large, unexplained()) }()
	if !n.o.Rough && (!n.busy || unexplained() > toleratedShare*float64(n.bytes)) {
		size := func(k liveKey) uint64 {
			bytes, _ := n.corrected(&k)
			return bytes
		}
		n.bytes -= lists.SumOf(n.large, size)
		partial := pick(n.large, func(k *liveKey) bool { return k.mayBePartial() && k.visited < ExactElements })
		err := n.inEachDB(partial, func(client redisclient.Client, keys []*liveKey) error {
			return n.measure(ctx, client, keys, ExactElements)
		})
		n.bytes += lists.SumOf(n.large, size)
		if err != nil {
			return err
		}
	}
	return n.describeLargest(ctx)
}

// leaveOutRoom decides how much room the streams have. The keys that a filter has left out are not
// in the sum, so the streams may then keep more than they have.
func (n *nodeScan) leaveOutRoom(server *footprint.Server) {
	if server == nil || n.roomBytes == 0 || n.o.Like.withoutTables {
		return
	}
	if server.Hold(n.keys, n.bytes-n.roomBytes, 0); server.Compared {
		n.freedShare = freedShareOf(float64(n.roomBytes), float64(n.bytes), float64(server.Data()-server.Tables))
		n.bytes -= uint64(n.freedShare * float64(n.roomBytes))
	}
}

// inEachDB calls a function with the keys of each database, and a client for it.
func (n *nodeScan) inEachDB(keys []*liveKey, call func(redisclient.Client, []*liveKey) error) error {
	slices.SortStableFunc(keys, func(a, b *liveKey) int { return cmp.Compare(a.DB, b.DB) })
	for len(keys) > 0 {
		end := 1
		for end < len(keys) && keys[end].DB == keys[0].DB {
			end++
		}
		client := n.connect(keys[0].DB)
		err := call(client, keys[:end])
		_ = client.Close()
		if err != nil {
			return err
		}
		keys = keys[end:]
	}
	return nil
}

// leastDoubt is the smallest standard error of an extrapolated size, as a share
// of it. Two measurements can agree by chance.
const leastDoubt = 0.01

// setVariances sets the variance of each size that is an extrapolation. What a
// sample of elements has missed leaves no trace in the sample, only in the
// server's total. So the variances add up to at least the square of the
// unexplained bytes.
func setVariances(keys []liveKey, unexplained float64) {
	// If the length is unknown, equal measurements mostly mean that both visited
	// all elements.
	partial := pick(keys, func(k *liveKey) bool { return k.mayBePartial() && (k.Elements > 0 || k.wobble > 0) })
	bytes := lists.SumOf(partial, func(k *liveKey) float64 { return float64(k.Bytes) })
	for _, k := range partial {
		own := k.wobble + leastDoubt*float64(k.Bytes)
		k.BytesVariance = own*own + unexplained*unexplained*float64(k.Bytes)/bytes
	}
}

// sparedIdle is the idle time from which a key is not touched merely to complete
// a row of a report. A key that is in use loses little by it.
const sparedIdle = time.Hour

// mayTouch reports whether a key may get a question that would count as its use.
func (n *nodeScan) mayTouch(k *liveKey) bool {
	blind := n.o.withoutUse && !n.onReplica // this primary evicts by idle times that were not read
	idle, _ := k.Idle()
	return !n.touches || (idle < sparedIdle && !n.o.KeepsIdle && !blind)
}

// describeLargest reads the lengths of the keys that a ranking will list, and the
// consumer groups of the largest streams.
func (n *nodeScan) describeLargest(ctx context.Context) error {
	slices.SortStableFunc(n.large, func(a, b liveKey) int { return cmp.Compare(b.Bytes, a.Bytes) })
	listed := pick(n.large[:min(len(n.large), n.o.Ranked)], func(k *liveKey) bool { return k.Elements == 0 && n.mayTouch(k) })
	streams := pick(n.large, func(k *liveKey) bool {
		return k.Kind == rdb.Stream && k.Bytes >= max(notableStreamBytes, n.bytes/notableStreamDivisor) && n.mayTouch(k)
	})
	streams = streams[:min(len(streams), maxStreams)]
	switch {
	case len(listed)+len(streams) == 0:
	case n.onReplica:
		n.warnOfTouch("the lengths of the few largest keys on a replica")
	default:
		n.warnOfTouch("the lengths of the few largest keys, if they were used in the last hour,")
	}
	err := n.inEachDB(listed, func(client redisclient.Client, keys []*liveKey) error { return readLengths(ctx, client, keys) })
	if err != nil {
		return err
	}
	return n.inEachDB(streams, func(client redisclient.Client, keys []*liveKey) error {
		found, err := readStreams(ctx, client, keys)
		n.w.locked(func() { n.w.sums.Streams = append(n.w.sums.Streams, found...) })
		return err
	})
}
