package datatypes

import (
	"math"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/value"
)

// describedEntries is the number of entries that XINFO STREAM FULL shows in
// each list if the client has not given COUNT.
const describedEntries = 10

func xInfoStream(c *handler.Call) {
	s, ok := existingStream(c, 2, handler.ErrNoKey)
	if !ok {
		return
	}
	most, options := int64(describedEntries), c.Args[3:]
	full := len(options) > 0
	switch {
	case !full:
	case !handler.IsWord(options[0], "full"), len(options) != 1 && (len(options) != 3 || !handler.IsWord(options[1], "count")):
		c.WrongSubcommand()
		return
	case len(options) == 3:
		if most, ok = c.IntArg(5); !ok {
			return
		}
		if most < 0 {
			most = describedEntries
		}
		if most == 0 {
			most = math.MaxInt64
		}
	}
	fields := []any{
		"length", s.Len(), "radix-tree-keys", s.Nodes(), "radix-tree-nodes", s.RadixNodes(),
		"last-generated-id", s.Last, "max-deleted-entry-id", s.MaxDeleted,
		"entries-added", int64(s.Added), "recorded-first-entry-id", s.First,
	}
	if full {
		fields = append(fields, "entries", func() { streamEntries(c, s.Between(rdb.StreamID{}, rdb.MaxStreamID, false), most) },
			"groups", func() { fullGroups(c, s, most) })
	} else {
		fields = append(fields, "groups", len(s.Groups()),
			"first-entry", func() { endEntry(c, s, false) }, "last-entry", func() { endEntry(c, s, true) })
	}
	c.Fields(fields...)
}

// endEntry replies with the last entry of the stream if `last` is true, and
// otherwise with the first one. If the stream is empty, it replies with null.
func endEntry(c *handler.Call, s *value.Stream, last bool) {
	i := s.Between(rdb.StreamID{}, rdb.MaxStreamID, last)
	if i.Next() {
		streamEntry(c, &i)
	} else {
		c.Null()
	}
}

// orNull returns a value for Fields: n if it is known, and otherwise null.
func orNull(c *handler.Call, n int64, known bool) any {
	if known {
		return n
	}
	return c.Null
}

// fullGroups replies with a full description of all groups. Each list of
// pending entries is limited to `most` items.
func fullGroups(c *handler.Call, s *value.Stream, most int64) {
	c.Array(len(s.Groups()))
	for _, g := range s.Groups() {
		lag, lagKnown := s.Lag(g)
		c.Fields("name", g.Name, "last-delivered-id", g.Last,
			"entries-read", orNull(c, g.Read, g.Read != value.UnknownRead), "lag", orNull(c, lag, lagKnown),
			"pel-count", g.Pending(), "pending", func() { firstPending(c, g, nil, most) },
			"consumers", func() {
				c.Array(len(g.Consumers()))
				for _, consumer := range g.Consumers() {
					c.Fields("name", consumer.Name, "seen-time", consumer.SeenAtMillis, "pel-count", consumer.Pending(),
						"pending", func() { firstPending(c, g, consumer, most) })
				}
			})
	}
}

// firstPending replies with a group's first pending entries, up to the limit
// `most`. If the consumer `of` is not nil, only its entries are included.
func firstPending(c *handler.Call, g *value.StreamGroup, of *value.StreamConsumer, most int64) {
	head, n := c.OpenArray(), int64(0)
	g.EachPending(rdb.StreamID{}, of, func(d *value.Delivery) bool {
		if n == most {
			return false
		}
		n++
		if of == nil {
			c.Row(d.ID, g.Owner(d).Name, d.AtMillis, int64(d.Count))
		} else {
			c.Row(d.ID, d.AtMillis, int64(d.Count))
		}
		return true
	})
	c.CloseArray(head, int(n))
}

func xInfoGroups(c *handler.Call) {
	s, ok := existingStream(c, 2, handler.ErrNoKey)
	if !ok {
		return
	}
	c.Array(len(s.Groups()))
	for _, g := range s.Groups() {
		lag, lagKnown := s.Lag(g)
		c.Fields("name", g.Name, "consumers", len(g.Consumers()), "pending", g.Pending(),
			"last-delivered-id", g.Last,
			"entries-read", orNull(c, g.Read, g.Read != value.UnknownRead), "lag", orNull(c, lag, lagKnown))
	}
}

func xInfoConsumers(c *handler.Call) {
	_, g, ok := existingGroup(c, handler.ErrNoKey)
	if !ok {
		return
	}
	c.Array(len(g.Consumers()))
	for _, consumer := range g.Consumers() {
		c.Fields("name", consumer.Name, "pending", consumer.Pending(), "idle", max(0, c.NowMillis-consumer.SeenAtMillis))
	}
}
