package keyset

import (
	"cmp"
	"context"
	"slices"

	"slotbench/internal/keys/partfile"
	"slotbench/internal/redis/redisclient"
)

// A summary describes the maxStreams largest streams, if they have at least
// notableStreamBytes. A running server is asked only about those with at least
// 1/notableStreamDivisor of its bytes.
const (
	maxStreams           = 8
	notableStreamBytes   = 32 << 10
	notableStreamDivisor = 200
)

// Stream says what a large stream holds.
type Stream struct {
	Key       partfile.Text `json:"key"`
	Bytes     uint64        `json:"bytes"`
	Entries   uint64        `json:"entries"`
	Groups    uint64        `json:"groups"`
	Consumers uint64        `json:"consumers"`
	Pending   uint64        `json:"pending"` // entries that were delivered to a group, and not acknowledged
}

// largestStreams returns the streams that a summary keeps, the largest first.
func largestStreams(all []Stream) []Stream {
	slices.SortFunc(all, func(a, b Stream) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Key, b.Key)) })
	return all[:min(len(all), maxStreams)]
}

// readStreams asks a server about some streams. It leaves out those about which
// the server does not answer.
func readStreams(ctx context.Context, client redisclient.Client, keys []*liveKey) (streams []Stream, err error) {
	if err := readLengths(ctx, client, keys); err != nil {
		return nil, err
	}
	for _, k := range keys {
		groups, err := client.Do(ctx, "xinfo", "groups", k.name).Slice()
		if redisclient.IsErrorReply(err) {
			continue
		} else if err != nil {
			return streams, err
		}
		s := Stream{Key: partfile.Text(k.name), Bytes: k.Bytes, Entries: k.Elements, Groups: uint64(len(groups))}
		for _, group := range groups {
			s.Consumers += redisclient.NumberIn(group, "consumers")
			s.Pending += redisclient.NumberIn(group, "pending")
		}
		streams = append(streams, s)
	}
	return streams, nil
}
