package command

import (
	"math"

	"slotbench/internal/redis/rdb"
	"slotbench/server/value"
)

// describedEntries is the number of entries that XINFO STREAM FULL shows in
// each list if the client has not given COUNT.
const describedEntries = 10

func xInfoStream(c *Context) {
	s, ok := c.existingStream(2, errNoKey)
	if !ok {
		return
	}
	most, options := int64(describedEntries), c.Args[3:]
	full := len(options) > 0
	switch {
	case !full:
	case !isWord(options[0], "full"), len(options) != 1 && (len(options) != 3 || !isWord(options[1], "count")):
		c.wrongSubcommand()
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
		fields = append(fields, "entries", func() { c.streamEntries(s.Between(rdb.StreamID{}, rdb.MaxStreamID, false), most) },
			"groups", func() { c.fullGroups(s, most) })
	} else {
		fields = append(fields, "groups", len(s.Groups()),
			"first-entry", func() { c.endEntry(s, false) }, "last-entry", func() { c.endEntry(s, true) })
	}
	c.Fields(fields...)
}

// endEntry replies with the last entry of the stream if `last` is true, and
// otherwise with the first one. If the stream is empty, it replies with null.
func (c *Context) endEntry(s *value.Stream, last bool) {
	i := s.Between(rdb.StreamID{}, rdb.MaxStreamID, last)
	if i.Next() {
		c.streamEntry(&i)
	} else {
		c.Null()
	}
}

// orNull returns a value for Fields: n if it is known, and otherwise null.
func (c *Context) orNull(n int64, known bool) any {
	if known {
		return n
	}
	return c.Null
}

// fullGroups replies with a full description of all groups. Each list of
// pending entries is limited to `most` items.
func (c *Context) fullGroups(s *value.Stream, most int64) {
	c.Array(len(s.Groups()))
	for _, g := range s.Groups() {
		c.Fields("name", g.Name, "last-delivered-id", g.Last,
			"entries-read", c.orNull(g.Read, g.Read != value.UnknownRead), "lag", c.orNull(s.Lag(g)),
			"pel-count", g.Pending(), "pending", func() { c.firstPending(g, nil, most) },
			"consumers", func() {
				c.Array(len(g.Consumers()))
				for _, consumer := range g.Consumers() {
					c.Fields("name", consumer.Name, "seen-time", consumer.SeenAtMillis, "pel-count", consumer.Pending(),
						"pending", func() { c.firstPending(g, consumer, most) })
				}
			})
	}
}

// firstPending replies with a group's first pending entries, up to the limit
// `most`. If the consumer `of` is not nil, only its entries are included.
func (c *Context) firstPending(g *value.StreamGroup, of *value.StreamConsumer, most int64) {
	head, n := c.openArray(), int64(0)
	g.EachPending(rdb.StreamID{}, of, func(d *value.Delivery) bool {
		if n == most {
			return false
		}
		n++
		if of == nil {
			c.row(d.ID, g.Owner(d).Name, d.AtMillis, int64(d.Count))
		} else {
			c.row(d.ID, d.AtMillis, int64(d.Count))
		}
		return true
	})
	c.closeArray(head, int(n))
}

func xInfoGroups(c *Context) {
	s, ok := c.existingStream(2, errNoKey)
	if !ok {
		return
	}
	c.Array(len(s.Groups()))
	for _, g := range s.Groups() {
		c.Fields("name", g.Name, "consumers", len(g.Consumers()), "pending", g.Pending(),
			"last-delivered-id", g.Last,
			"entries-read", c.orNull(g.Read, g.Read != value.UnknownRead), "lag", c.orNull(s.Lag(g)))
	}
}

func xInfoConsumers(c *Context) {
	_, g, ok := c.existingGroup(errNoKey)
	if !ok {
		return
	}
	c.Array(len(g.Consumers()))
	for _, consumer := range g.Consumers() {
		c.Fields("name", consumer.Name, "pending", consumer.Pending(), "idle", max(0, c.NowMillis-consumer.SeenAtMillis))
	}
}
