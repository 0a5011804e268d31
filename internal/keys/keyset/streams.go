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
			s.Consumers += numberIn(group, "consumers")
			s.Pending += numberIn(group, "pending")
		}
		streams = append(streams, s)
	}
	return streams, nil
}

// fieldIn returns a field of a reply that is a list of names and values, or nil.
func fieldIn(reply any, name string) any {
	fields, _ := reply.([]any)
	for i := 0; i+1 < len(fields); i += 2 {
		if fields[i] == name {
			return fields[i+1]
		}
	}
	return nil
}

// numberIn is fieldIn for a count. It returns 0 if there is no such number.
func numberIn(reply any, name string) uint64 {
	n, _ := fieldIn(reply, name).(int64)
	return uint64(max(n, 0))
}
