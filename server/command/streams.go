package command

import (
	"bytes"
	"cmp"
	"math"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/server/store"
	"slotbench/server/value"
)

// streamCommands returns the stream commands. Their handlers are in these
// files:
//   - streams_add: adding and removing entries
//   - streams_read: XREAD, XREADGROUP and XRANGE
//   - streams_groups: consumer groups and their pending entries
//   - streams_claim: giving pending entries to another consumer
//   - streams_info: XINFO
func streamCommands() []Command {
	const group = 2 // position of the key in XGROUP and XINFO, which have a subcommand
	groupRow := func(name string, arity int, flags Flags, spec string, run func(*Context)) Command {
		return Command{Name: name, Arity: arity, Flags: flags, First: group, KeySpec: spec, Run: run}
	}
	return []Command{
		{Name: "xadd", Arity: -5, Flags: Write | DenyOOM | Fast, First: 1, KeySpec: "RW UPDATE", Run: xAdd},
		{Name: "xtrim", Arity: -4, Flags: Write, First: 1, KeySpec: "RW DELETE", Run: xTrim},
		{Name: "xdel", Arity: -3, Flags: Write | Fast, First: 1, KeySpec: "RW DELETE", Run: xDel},
		{Name: "xsetid", Arity: -3, Flags: Write | DenyOOM | Fast, First: 1, KeySpec: "RW UPDATE", Run: xSetID},
		{Name: "xlen", Arity: 2, Flags: ReadOnly | Fast, First: 1, KeySpec: "RO", Run: xLen},
		{Name: "xrange", Arity: -4, Flags: ReadOnly, First: 1, KeySpec: "RO ACCESS", Run: func(c *Context) { c.xRange(false) }},
		{Name: "xrevrange", Arity: -4, Flags: ReadOnly, First: 1, KeySpec: "RO ACCESS", Run: func(c *Context) { c.xRange(true) }},
		{Name: "xread", Arity: -4, Flags: ReadOnly | Blocking | MovableKeys, Keys: streamKeys, KeySpec: "RO ACCESS", Run: xRead},
		{Name: "xreadgroup", Arity: -7, Flags: Write | Blocking | MovableKeys, Keys: streamKeys, KeySpec: "RO ACCESS", Run: xRead},
		{Name: "xgroup", Arity: -2, Subcommands: []Command{
			groupRow("create", -5, Write|DenyOOM, "RW INSERT", xGroupCreate),
			groupRow("setid", -5, Write, "RW UPDATE", xGroupSetID),
			groupRow("destroy", 4, Write, "RW DELETE", xGroupDestroy),
			groupRow("createconsumer", 5, Write|DenyOOM, "RW INSERT", xGroupCreateConsumer),
			groupRow("delconsumer", 5, Write, "RW DELETE", xGroupDelConsumer),
		}},
		{Name: "xack", Arity: -4, Flags: Write | Fast, First: 1, KeySpec: "RW UPDATE", Run: xAck},
		{Name: "xpending", Arity: -3, Flags: ReadOnly, First: 1, KeySpec: "RO ACCESS", Run: xPending},
		{Name: "xclaim", Arity: -6, Flags: Write | Fast, First: 1, KeySpec: "RW UPDATE", Run: xClaim},
		{Name: "xautoclaim", Arity: -6, Flags: Write | Fast, First: 1, KeySpec: "RW DELETE", Run: xAutoClaim},
		{Name: "xinfo", Arity: -2, Subcommands: []Command{
			groupRow("stream", -3, ReadOnly, "RO ACCESS", xInfoStream),
			groupRow("groups", 3, ReadOnly, "RO ACCESS", xInfoGroups),
			groupRow("consumers", 4, ReadOnly, "RO ACCESS", xInfoConsumers),
		}},
	}
}

// stream looks up a stream. If the key does not exist, it returns nil. If the
// key has another type, ok is false, and c.stream has replied with an error.
func (c *Context) stream(key []byte) (s *value.Stream, ok bool) {
	e, found, ok := c.collection(key, store.Stream)
	if !found || !ok {
		return nil, ok
	}
	return e.Object.(*value.Stream), true
}

// existingStream looks up the stream whose key is c.Args[at]. If
// ok is false, existingStream has replied with an error. For a key that does not
// exist, the error message is the argument `missing`.
func (c *Context) existingStream(at int, missing string) (s *value.Stream, ok bool) {
	if s, ok = c.stream(c.Args[at]); ok && s == nil {
		c.Error(missing)
	}
	return s, s != nil
}

const errStreamID = "ERR Invalid stream ID specified as stream command argument"

// maxStreamIDBytes is the maximum length of an ID that Redis accepts. An ID can
// be long because of leading zeros.
const maxStreamIDBytes = 127

// parseStreamID parses an ID such as 1-2. If the sequence number is omitted, it
// defaults to seq. If it is "*", auto is true; the caller must refuse this
// where it is not permitted.
func parseStreamID(text []byte, seq uint64) (id rdb.StreamID, auto, ok bool) {
	if len(text) > maxStreamIDBytes {
		return id, false, false
	}
	millis, rest, hasSeq := bytes.Cut(cString(text), []byte("-"))
	id.Millis, ok = parseUint(millis)
	switch {
	case !ok || !hasSeq:
		id.Seq = seq
	case string(rest) == "*":
		auto = true
	default:
		id.Seq, ok = parseUint(rest)
	}
	return id, auto, ok
}

// parseUint parses a number by the rules of Redis's string2ull: a plus sign and
// leading zeros are permitted, and so is a minus sign that is followed by a zero.
func parseUint(text []byte) (n uint64, ok bool) {
	if n, isInt := parseInt(text); isInt {
		return uint64(n), n >= 0
	}
	return parseUnsigned(text)
}

// explicitID is like parseStreamID, but refuses "*" as the sequence number. If ok
// is false, explicitID has replied with an error.
func (c *Context) explicitID(text []byte, seq uint64) (id rdb.StreamID, ok bool) {
	id, auto, ok := parseStreamID(text, seq)
	if !ok || auto {
		c.Error(errStreamID)
		return id, false
	}
	return id, true
}

// streamIDArg parses c.Args[at] as an ID. If ok is
// false, streamIDArg has replied with an error.
func (c *Context) streamIDArg(at int) (id rdb.StreamID, ok bool) { return c.explicitID(c.Args[at], 0) }

// streamIDArgs parses c.Args[from:] as IDs. If ok is false, streamIDArgs has
// replied with an error.
func (c *Context) streamIDArgs(from int) (ids []rdb.StreamID, ok bool) {
	ids = make([]rdb.StreamID, len(c.Args)-from)
	for i := range ids {
		if ids[i], ok = c.streamIDArg(from + i); !ok {
			return nil, false
		}
	}
	return ids, true
}

// streamBound parses the start or the end of a range: -, + or an ID. If "("
// precedes the ID, the range does not include it. If ok is false, streamBound
// has replied with an error.
func (c *Context) streamBound(at int, start bool) (id rdb.StreamID, ok bool) {
	text, seq, step, which := c.Args[at], uint64(0), rdb.StreamID.Next, "start"
	if !start {
		seq, step, which = math.MaxUint64, rdb.StreamID.Previous, "end"
	}
	open := len(text) > 1 && text[0] == '('
	switch whole := cString(text); {
	case open:
		text = text[1:]
	case string(whole) == "-":
		return id, true
	case string(whole) == "+":
		return rdb.MaxStreamID, true
	}
	id, ok = c.explicitID(text, seq)
	if ok && open {
		if id, ok = step(id); !ok {
			c.Errorf("ERR invalid %s ID for the interval", which)
		}
	}
	return id, ok
}

// streamID writes an ID to the reply.
func (c *Context) streamID(id rdb.StreamID) {
	var scratch [2*maxIntBytes + 1]byte
	c.Out = resp.AppendBulk(c.Out, id.Append(scratch[:0]))
}

// streamEntry writes an iterator's current entry to the reply.
func (c *Context) streamEntry(i *value.StreamIterator) {
	c.Array(2)
	c.streamID(i.ID)
	c.Array(2 * i.Fields)
	for i.Fields > 0 {
		field, text := i.Field()
		c.element(field)
		c.element(text)
	}
}

// streamEntries replies with an array of an iterator's next entries. The
// argument `most` limits their number.
func (c *Context) streamEntries(i value.StreamIterator, most int64) {
	head, n := c.openArray(), 0
	for ; int64(n) < most && i.Next(); n++ {
		c.streamEntry(&i)
	}
	c.closeArray(head, n)
}

// replyEntry writes the entry with the given ID to the reply. If there is none,
// it returns false.
func (c *Context) replyEntry(s *value.Stream, id rdb.StreamID) bool {
	i := s.Between(id, id, false)
	if !i.Next() {
		return false
	}
	c.streamEntry(&i)
	return true
}

// streamIn returns the stream under a key, or nil if there is none. The look-up
// does not count as a use of the key.
func (c *Context) streamIn(key []byte) *value.Stream {
	e, _ := c.TableOf(key).Peek(key)
	s, _ := e.Object.(*value.Stream)
	return s
}

// rangeEntries estimates how many entries XRANGE or XREVRANGE will return. It
// is a function for Command.Work.
func rangeEntries(c *Context) (entries int) {
	s := c.streamIn(c.Args[1])
	if s == nil || s.Len() < loopWork/8 {
		return 0
	}
	first, last := 2, 3
	if c.Command.Name == "xrevrange" {
		first, last = last, first
	}
	c.withoutReply(func() {
		from, ok := c.streamBound(first, true)
		if to, valid := c.streamBound(last, false); ok && valid {
			entries = s.EstimateBetween(from, to)
		}
	})
	if len(c.Args) == 6 {
		most, _ := parseInt(c.Args[5])
		entries = int(min(int64(entries), max(most, 0)))
	}
	return entries
}

// unreadEntries estimates how many entries XREAD or XREADGROUP will return.
// It is a function for Command.Work.
func unreadEntries(c *Context) (entries int) {
	for _, at := range c.positions {
		s := c.streamIn(c.Args[at])
		if s == nil || s.Len() < loopWork/8 {
			continue
		}
		c.withoutReply(func() {
			q, ok := c.streamQuery()
			if !ok {
				return
			}
			from, _, given := parseStreamID(c.Args[at+len(q.ids)], 0)
			if g := s.Group(q.group); q.group != nil && g != nil && !given {
				from, given = g.Last, true
			}
			if given {
				entries += min(s.EstimateBetween(from, rdb.MaxStreamID), int(cmp.Or(q.most, noLimit)))
			}
		})
	}
	return entries
}

// pendingEntries returns a function for Command.Work. The function returns the
// number of pending entries of a consumer group. key is the position of the
// stream's key.
func pendingEntries(key int) func(*Context) int {
	return func(c *Context) int {
		if s := c.streamIn(c.Args[key]); s != nil {
			if g := s.Group(c.Args[key+1]); g != nil {
				return g.Pending()
			}
		}
		return 0
	}
}

// streamInfoSteps estimates the work of XINFO STREAM for Command.Work. The
// command is slow only if the client has given FULL and COUNT.
func streamInfoSteps(c *Context) int {
	s := c.streamIn(c.Args[2])
	switch {
	case s == nil:
		return 0
	case len(c.Args) == 6:
		return elementSteps * s.Len()
	}
	return s.Nodes()
}

// elementSteps is the work for each entry that XINFO STREAM returns, in the
// unit of Command.Work.
const elementSteps = 8
