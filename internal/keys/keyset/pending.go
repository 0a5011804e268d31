package keyset

// MEMORY USAGE is far off for the pending entries of streams (rdb/pending.go), and a queue whose
// consumers do not acknowledge consists of little else. So a scan reads them, and corrects the size.
// A stream that it may not ask keeps its size, and counts in Sizing.UnaskedBytes.

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/redisclient"
)

const (
	// leastPendingStreamBytes leaves out the streams that have at most a handful of pending entries.
	leastPendingStreamBytes = 8 << 10
	// pendingAtOnce is the number of pending entries in one pipeline, and of streams.
	pendingAtOnce = 1000
)

// mayHavePending reports whether a key is a stream whose size may need that correction.
func (n *nodeScan) mayHavePending(k *liveKey) bool {
	isMeasured := k.HasBytes && k.refused == "" && !n.o.Like.asReported
	return n.miscountsStreams && k.Kind == rdb.Stream && k.Bytes >= leastPendingStreamBytes && isMeasured
}

// correctPending corrects the streams among the large keys.
func (n *nodeScan) correctPending(ctx context.Context) error {
	streams := pick(n.large, n.mayHavePending)
	for _, k := range streams {
		k.Unasked = true
	}
	asked := lists.Where(streams, func(k *liveKey) bool {
		return n.mayTouch(k) || k.counted // reading its length has touched it already
	})
	if len(asked) > 0 {
		n.warnOfTouch("the consumer groups of large streams")
	}
	return n.inEachDB(asked, func(client redisclient.Client, keys []*liveKey) error {
		for some := range slices.Chunk(keys, pendingAtOnce) {
			if err := n.correctStreams(ctx, client, some); err != nil {
				return err
			}
		}
		return nil
	})
}

// pendingGroup is a consumer group whose pending entries are being read.
type pendingGroup struct {
	rdb.PendingList
	stream *liveKey
	name   any
	from   string // the id with which the next reply begins; "" after the last one
}

// correctStreams corrects some streams of one database.
func (n *nodeScan) correctStreams(ctx context.Context, client redisclient.Client, keys []*liveKey) error {
	groups, err := readPendingGroups(ctx, client, keys)
	if err == nil && n.estimator.NeedsPendingIDs() {
		err = readPending(ctx, client, groups)
	}
	if err != nil {
		return err
	}
	ofStream := map[*liveKey][]*rdb.PendingList{}
	for _, g := range groups {
		ofStream[g.stream] = append(ofStream[g.stream], &g.PendingList)
	}
	for k, pending := range ofStream {
		if !k.Unasked {
			n.resizeLarge(k, func() { k.takeExcess(n.estimator.PendingExcess(pending)) })
		}
	}
	return nil
}

// readPendingGroups returns the groups of some streams that have pending entries.
func readPendingGroups(ctx context.Context, client redisclient.Client, keys []*liveKey) (groups []*pendingGroup, err error) {
	var batch redisclient.Batch
	replies := lists.Map(keys, func(k *liveKey) *redisclient.Reply { return batch.Add("XINFO", "GROUPS", k.name) })
	if err := client.Send(ctx, batch); err != nil {
		return nil, err
	}
	for i, k := range keys {
		all, refusal := replies[i].Slice()
		k.Unasked = refusal != nil
		for _, fields := range all {
			if total := numberIn(fields, "pending"); total > 0 {
				groups = append(groups, &pendingGroup{PendingList: rdb.PendingList{Total: total}, stream: k, name: fieldIn(fields, "name"), from: "-"})
			}
		}
	}
	return groups, nil
}

// readPending reads the pending entries of some groups, up to ExactElements of each.
func readPending(ctx context.Context, client redisclient.Client, groups []*pendingGroup) error {
	for len(groups) > 0 {
		var batch redisclient.Batch
		for entries := uint64(0); len(batch) < len(groups) && entries < pendingAtOnce; {
			g := groups[len(batch)]
			batch.Add("XPENDING", g.stream.name, g.name, g.from, "+", pendingAtOnce)
			entries += g.Total
		}
		if err := client.Send(ctx, batch); err != nil {
			return err
		}
		for i, reply := range batch {
			groups[i].addPage(reply)
		}
		unfinished := lists.Where(groups[:len(batch)], func(g *pendingGroup) bool { return g.from != "" })
		groups = append(unfinished, groups[len(batch):]...)
	}
	return nil
}

// addPage adds a reply to XPENDING.
func (g *pendingGroup) addPage(reply *redisclient.Reply) {
	entries, refusal := reply.Slice()
	g.stream.Unasked = g.stream.Unasked || refusal != nil
	before := g.Len()
	for _, entry := range entries {
		if parts := words(nil, entry); len(parts) >= 2 {
			millis, sequence := parseStreamID(parts[0])
			g.Add(binaryStreamID(millis, sequence), parts[1])
			g.from = fmt.Sprintf("%d-%d", millis, sequence+1) // Redis before 6.2 has no exclusive ranges
		}
	}
	if g.Len()-before < pendingAtOnce || g.Len() >= ExactElements {
		g.from = ""
	}
}

// parseStreamID returns the two numbers of an id in a reply.
func parseStreamID(id string) (millis, sequence uint64) {
	left, right, _ := strings.Cut(id, "-")
	millis, _ = strconv.ParseUint(left, 10, 64) // every id has this form
	sequence, _ = strconv.ParseUint(right, 10, 64)
	return millis, sequence
}

func binaryStreamID(millis, sequence uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, millis), sequence)
}

// takeExcess takes the excess of its pending entries from a stream's size. They may have
// become more since it was measured, so the result has a lower bound.
func (k *liveKey) takeExcess(excess float64) {
	k.pendingExcess = excess
	k.Bytes = uint64(max(float64(k.Bytes)-excess, (1-rdb.MostPendingShare)*float64(k.Bytes)))
}
