package datatypes

import (
	"strconv"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// streamGroup looks up a stream and one of its consumer groups. If ok is false,
// streamGroup has replied with an error.
func streamGroup(c *handler.Call, key, name []byte) (s *value.Stream, g *value.StreamGroup, ok bool) {
	if s, ok = lookupStream(c, key); !ok {
		return nil, nil, false
	}
	if s != nil {
		g = s.Group(name)
	}
	if g == nil {
		c.Errorf("NOGROUP No such key '%s' or consumer group '%s'", handler.CString(key), handler.CString(name))
	}
	return s, g, g != nil
}

// groupEdit holds the options of XGROUP CREATE or XGROUP SETID.
type groupEdit struct {
	read     int64 // number of entries that the group has read; -1: unknown
	mkStream bool
}

// parseGroupEdit parses the options of XGROUP CREATE or XGROUP SETID. If ok is
// false, parseGroupEdit has replied with an error.
func parseGroupEdit(c *handler.Call, creates bool) (e groupEdit, ok bool) {
	e.read = -1
	for at := 5; at < len(c.Args); at++ {
		switch arg := c.Args[at]; {
		case creates && handler.IsWord(arg, "mkstream"):
			e.mkStream = true
		case handler.IsWord(arg, "entriesread") && at+1 < len(c.Args):
			at++
			if e.read, ok = c.IntBetween(at, -1, handler.NoLimit, "ERR value for ENTRIESREAD must be positive or -1"); !ok {
				return e, false
			}
		default:
			c.WrongSubcommand()
			return e, false
		}
	}
	return e, true
}

const errGroupWithoutKey = "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM " +
	"option to create an empty stream automatically."

// existingGroup returns the stream and the group in the arguments of XGROUP or
// XINFO. If ok is false, existingGroup has replied with an error. For a key that
// does not exist, the error message is the argument `missing`.
func existingGroup(c *handler.Call, missing string) (s *value.Stream, g *value.StreamGroup, ok bool) {
	if s, ok = existingStream(c, 2, missing); !ok {
		return nil, nil, false
	}
	if g = s.Group(c.Args[3]); g == nil {
		c.Errorf("NOGROUP No such consumer group '%s' for key name '%s'", handler.CString(c.Args[3]), handler.CString(c.Args[2]))
	}
	return s, g, g != nil
}

// XGROUP CREATE can have at most maxCreateArgs arguments. XGROUP SETID must
// have setIDArgs arguments or, with an option, setIDOptionArgs.
const (
	maxCreateArgs              = 8
	setIDArgs, setIDOptionArgs = 5, 7
)

func xGroupCreate(c *handler.Call) {
	e, ok := parseGroupEdit(c, true)
	if !ok {
		return
	}
	key := c.Args[2]
	s, ok := lookupStream(c, key)
	if !ok {
		return
	}
	if s == nil && !e.mkStream {
		c.Error(errGroupWithoutKey)
		return
	}
	if len(c.Args) > maxCreateArgs {
		c.WrongSubcommand()
		return
	}
	var last rdb.StreamID
	if string(c.Args[4]) != "$" {
		if last, ok = streamIDArg(c, 4); !ok {
			return
		}
	} else if s != nil {
		last = s.Last
	}
	made := s == nil
	if made {
		s = value.NewStream()
	}
	if s.AddGroup(c.Args[3], last, e.read) == nil {
		c.Error("BUSYGROUP Consumer Group name already exists")
		return
	}
	if made {
		c.TableOf(key).Set(key, store.Entry{Type: store.Stream, Object: s})
	} else {
		c.TableOf(key).ChangedUnwatched(key)
	}
	c.OK()
}

func xGroupSetID(c *handler.Call) {
	e, ok := parseGroupEdit(c, false)
	if !ok {
		return
	}
	s, g, ok := existingGroup(c, errGroupWithoutKey)
	if !ok {
		return
	}
	if n := len(c.Args); n != setIDArgs && n != setIDOptionArgs {
		c.WrongSubcommand()
		return
	}
	last := s.Last
	switch text := string(c.Args[4]); text {
	case "$":
	case "-":
		last = rdb.StreamID{}
	case "+":
		last = rdb.MaxStreamID
	default:
		if last, ok = streamIDArg(c, 4); !ok {
			return
		}
	}
	g.Last, g.Read = last, e.read
	c.TableOf(c.Args[2]).ChangedUnwatched(c.Args[2])
	c.OK()
}

func xGroupDestroy(c *handler.Call) {
	s, ok := existingStream(c, 2, errGroupWithoutKey)
	if !ok {
		return
	}
	removed := s.RemoveGroup(c.Args[3])
	if removed {
		c.TableOf(c.Args[2]).Changed(c.Args[2]) // clients that are blocked for this group get an error
	}
	c.OneOrZero(removed)
}

func xGroupCreateConsumer(c *handler.Call) {
	_, g, ok := existingGroup(c, errGroupWithoutKey)
	if !ok {
		return
	}
	created := g.AddConsumer(c.Args[4], c.NowMillis) != nil
	if created {
		c.TableOf(c.Args[2]).ChangedUnwatched(c.Args[2])
	}
	c.OneOrZero(created)
}

func xGroupDelConsumer(c *handler.Call) {
	_, g, ok := existingGroup(c, errGroupWithoutKey)
	if !ok {
		return
	}
	if g.Consumer(c.Args[4]) == nil {
		c.Int(0)
		return
	}
	c.Int(int64(g.RemoveConsumer(c.Args[4])))
	c.TableOf(c.Args[2]).ChangedUnwatched(c.Args[2])
}

func xAck(c *handler.Call) {
	s, ok := lookupStream(c, c.Args[1])
	if !ok {
		return
	}
	var g *value.StreamGroup
	if s != nil {
		g = s.Group(c.Args[2])
	}
	if g == nil {
		c.Int(0)
		return
	}
	ids, ok := streamIDArgs(c, 3)
	if !ok {
		return
	}
	acknowledged := int64(0)
	for _, id := range ids {
		if g.Acknowledge(id) {
			acknowledged++
		}
	}
	if acknowledged > 0 {
		c.TableOf(c.Args[1]).ChangedUnwatched(c.Args[1])
	}
	c.Int(acknowledged)
}

// pendingQuery holds the arguments of XPENDING after the name of the group.
type pendingQuery struct {
	minIdle  int64
	from, to rdb.StreamID
	most     int64
	consumer []byte // nil: entries of all consumers
}

// parsePendingQuery parses the arguments of XPENDING. If ok is false, it
// has replied with an error.
func parsePendingQuery(c *handler.Call) (q pendingQuery, ok bool) {
	if n := len(c.Args); n < 6 || n > 9 {
		c.Error(handler.ErrSyntax)
		return q, false
	}
	at := 3
	if handler.IsWord(c.Args[at], "idle") {
		if q.minIdle, ok = c.IntArg(at + 1); !ok {
			return q, false
		}
		at += 2
		if len(c.Args) < 8 {
			c.Error(handler.ErrSyntax)
			return q, false
		}
	}
	if q.most, ok = c.IntArg(at + 2); !ok {
		return q, false
	}
	if q.from, ok = streamBound(c, at, true); !ok {
		return q, false
	}
	if q.to, ok = streamBound(c, at+1, false); !ok {
		return q, false
	}
	if at+3 < len(c.Args) {
		q.consumer = c.Args[at+3]
	}
	return q, true
}

func xPending(c *handler.Call) {
	var q pendingQuery
	if len(c.Args) > 3 {
		var ok bool
		if q, ok = parsePendingQuery(c); !ok {
			return
		}
	}
	_, g, ok := streamGroup(c, c.Args[1], c.Args[2])
	if !ok {
		return
	}
	if len(c.Args) == 3 {
		pendingSummary(c, g)
		return
	}
	var consumer *value.StreamConsumer
	if q.consumer != nil {
		if consumer = g.Consumer(q.consumer); consumer == nil {
			c.Array(0)
			return
		}
	}
	head, n := c.OpenArray(), int64(0)
	g.EachPending(q.from, consumer, func(d *value.Delivery) bool {
		if n >= q.most || d.ID.Compare(q.to) > 0 {
			return false
		}
		idle := c.NowMillis - d.AtMillis
		if q.minIdle != 0 && idle < q.minIdle {
			return true
		}
		n++
		c.Array(4)
		c.StreamID(d.ID)
		c.BulkString(g.Owner(d).Name)
		c.Int(max(0, idle))
		c.Int(int64(d.Count))
		return true
	})
	c.CloseArray(head, int(n))
}

// pendingSummary replies with the number of pending entries, the lowest and the
// highest ID, and each consumer's pending count.
func pendingSummary(c *handler.Call, g *value.StreamGroup) {
	c.Array(4)
	c.Int(int64(g.Pending()))
	if g.Pending() == 0 {
		c.Null()
		c.Null()
		c.NullArray()
		return
	}
	c.StreamID(g.NextDelivered(rdb.StreamID{}).ID)
	c.StreamID(g.LastDelivered().ID)
	head, n := c.OpenArray(), 0
	for _, consumer := range g.Consumers() {
		if consumer.Pending() > 0 {
			c.Array(2)
			c.BulkString(consumer.Name)
			c.BulkString(strconv.Itoa(consumer.Pending()))
			n++
		}
	}
	c.CloseArray(head, n)
}
