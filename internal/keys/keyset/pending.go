package keyset

// MEMORY USAGE is far off for the consumer groups of streams and their pending entries (rdb/pending.go). A short
// stream, or a queue whose consumers do not acknowledge, consists of little else. So a scan reads them, and corrects the size.
// A stream that it may not ask keeps its size, and counts in Sizing.UnaskedBytes.

import (
	"context"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/redisclient"
)

// pendingAtOnce is the number of pending entries in one pipeline.
const pendingAtOnce = 1000

// needsGroups reports whether a key is a stream whose size needs that correction.
func (n *nodeScan) needsGroups(k *liveKey) bool { return k.Kind == rdb.Stream && n.isMiscounted(k) }

// spares reports whether a question would count as a use of a stream whose size already shows that it has no group.
func (n *nodeScan) spares(k *liveKey) bool {
	sizeTells := n.isModelled && n.needsGroups(k)
	return n.touches && sizeTells && n.estimator.LacksGroups(k.usage())
}

// readGroups counts the pending entries of the streams among some keys, and corrects their sizes.
func (s *scanner) readGroups(ctx context.Context, keys []liveKey) error {
	streams := pick(keys, func(k *liveKey) bool { return s.needsGroups(k) || (k.Kind == rdb.Stream && s.o.Encodings) })
	var asked []*liveKey
	for _, k := range streams {
		if s.spares(k) {
			continue
		}
		if !s.noGroups && (s.mayTouch(k) || k.counted) { // reading its length has touched it already
			asked = append(asked, k)
		} else {
			k.Unasked = s.needsGroups(k)
		}
	}
	if len(asked) == 0 {
		return nil
	}
	s.warnOfTouch("the consumer groups of streams")
	groups, err := s.listGroups(ctx, asked)
	if err != nil {
		return err
	}
	if err := s.readPending(ctx, lists.Where(groups, func(g *pendingGroup) bool { return g.Total > 0 })); err != nil {
		return err
	}
	ofStream := map[*liveKey][]*rdb.PendingList{}
	for _, g := range groups {
		ofStream[g.stream] = append(ofStream[g.stream], &g.PendingList)
	}
	for k, pending := range ofStream {
		if !k.Unasked {
			k.groups = s.estimator.Groups(pending)
			k.takeExcess()
		}
	}
	return nil
}

// pendingGroup is a consumer group whose pending entries are being read.
type pendingGroup struct {
	rdb.PendingList
	stream *liveKey
	name   any
	from   string // the id with which the next reply begins; "" after the last one
}

// listGroups sets Key.Pending of some streams, and returns the groups of those whose sizes need them.
func (s *scanner) listGroups(ctx context.Context, keys []*liveKey) (groups []*pendingGroup, err error) {
	var batch redisclient.Batch
	replies := lists.Map(keys, func(k *liveKey) *redisclient.Reply { return batch.Add("XINFO", "GROUPS", k.name) })
	if err := s.client.Send(ctx, batch); err != nil {
		return nil, err
	}
	for i, k := range keys {
		all, refusal := replies[i].Slice()
		s.noGroups = s.noGroups || isDenied(refusal)
		k.Pending = lists.SumOf(all, func(fields any) uint64 { return redisclient.NumberIn(fields, "pending") })
		if !s.needsGroups(k) {
			continue
		}
		k.Unasked = isRefusal(refusal)
		for _, fields := range all {
			list := rdb.PendingList{Total: redisclient.NumberIn(fields, "pending"), Consumers: redisclient.NumberIn(fields, "consumers")}
			groups = append(groups, &pendingGroup{PendingList: list, stream: k, name: redisclient.FieldIn(fields, "name"), from: "-"})
		}
	}
	return groups, nil
}

// isDenied reports whether the server will refuse a command for every key.
func isDenied(err error) bool {
	text, _ := redisclient.ErrorReply(err)
	return redisclient.HasCode(err, "NOPERM") || product.MeansNoCommand(text)
}

// isRefusal reports whether an error about a stream hides its groups. It does not if the stream or the group
// was deleted meanwhile, or if the key was only guessed to be a stream.
func isRefusal(err error) bool {
	text, _ := redisclient.ErrorReply(err)
	isGone := redisclient.HasCode(err, "WRONGTYPE") || redisclient.HasCode(err, "NOGROUP") || strings.HasPrefix(text, "ERR no such key")
	return err != nil && !isGone
}

// readPending reads the first pending entries of some groups.
func (s *scanner) readPending(ctx context.Context, groups []*pendingGroup) error {
	most := uint64(pendingAtOnce)
	if s.estimator.OverstatesPending() {
		most = ExactElements
	}
	for len(groups) > 0 {
		var batch redisclient.Batch
		for entries := uint64(0); len(batch) < len(groups) && entries < pendingAtOnce; {
			g := groups[len(batch)]
			batch.Add("XPENDING", g.stream.name, g.name, g.from, "+", pendingAtOnce)
			entries += g.Total
		}
		if err := s.client.Send(ctx, batch); err != nil {
			return err
		}
		for i, reply := range batch {
			groups[i].addPage(reply, most)
		}
		unfinished := lists.Where(groups[:len(batch)], func(g *pendingGroup) bool { return g.from != "" })
		groups = append(unfinished, groups[len(batch):]...)
	}
	return nil
}

// addPage adds a reply to XPENDING. The reading ends once the group has this many entries.
func (g *pendingGroup) addPage(reply *redisclient.Reply, most uint64) {
	entries, refusal := reply.Slice()
	g.stream.Unasked = g.stream.Unasked || isRefusal(refusal)
	before := g.Len()
	for _, entry := range entries {
		if parts := words(nil, entry); len(parts) >= 2 {
			millis, sequence := parseStreamID(parts[0])
			g.Add(binaryStreamID(millis, sequence), parts[1])
			g.from = fmt.Sprintf("%d-%d", millis, sequence+1) // Redis before 6.2 has no exclusive ranges
		}
	}
	if g.Len()-before < pendingAtOnce || g.Len() >= most {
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

// takeExcess takes the excess of its groups from a stream's size. Their pending entries may have
// become more since it was measured, so the result has a lower bound.
func (k *liveKey) takeExcess() {
	k.Bytes = uint64(max(float64(k.Bytes)-k.groups.Excess, (1-rdb.MostPendingShare)*float64(k.Bytes)))
}
