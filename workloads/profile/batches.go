package profile

import (
	"slices"

	"slotbench/internal/load/traffic"
)

// In pipelines of 50 on Redis 7.0, the first command took up to three times as long as
// traffic.Pipelined allows, since the CPU's caches were cold. So did up to three of the others.
const (
	hiccupFactor    = 3
	hiccupsPerBatch = 4
)

// batches counts the groups of requests that a client sent together, by the times in a log.
type batches struct {
	gaps    int64 // before a request that does not follow its client's last at once
	hiccups int64 // the short ones among these gaps, after which a pipeline went on

	// Of the line before:
	client   []byte
	micros   int64
	bytes    int
	shortGap bool
}

func (b *batches) add(c *traffic.Command, micros int64, inTransaction bool) {
	sameClient, nanos := slices.Equal(b.client, c.Client), 1000*(micros-b.micros)
	switch {
	case inTransaction:
	case !sameClient || !traffic.Pipelined(nanos, b.bytes):
		b.gaps++
		b.shortGap = sameClient && traffic.Pipelined(nanos/hiccupFactor, b.bytes)
	case b.shortGap:
		b.hiccups++
		b.shortGap = false
	}
	b.client = append(b.client[:0], c.Client...)
	b.micros = micros
	b.bytes = len(c.Arguments)
}

// count returns the number of groups. If nearly all gaps are short, they are no hiccups, but the
// round trips of a fast client on the server's machine.
func (b *batches) count() int64 {
	if long := b.gaps - b.hiccups; b.hiccups <= hiccupsPerBatch*long {
		return long
	}
	return b.gaps
}
