package datatypes

import (
	"bytes"
	"cmp"
	"math"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// streamCommands returns the stream commands. Their handlers are in these
// files:
//   - streams_add: adding and removing entries
//   - streams_read: XREAD, XREADGROUP and XRANGE
//   - streams_groups: consumer groups and their pending entries
//   - streams_claim: giving pending entries to another consumer
//   - streams_info: XINFO
func streamCommands() []handler.Command {
	const group = 2 // position of the key in XGROUP and XINFO, which have a subcommand
	groupRow := func(name string, arity int, flags handler.Flags, spec string, run func(*handler.Call)) handler.Command {
		return handler.Command{Name: name, Arity: arity, Flags: flags, First: group, KeySpec: spec, Run: run}
	}
	return []handler.Command{
		{Name: "xadd", Arity: -5, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW UPDATE", Run: xAdd},
		{Name: "xtrim", Arity: -4, Flags: write, First: 1, KeySpec: "RW DELETE", Run: xTrim},
		{Name: "xdel", Arity: -3, Flags: write | fast, First: 1, KeySpec: "RW DELETE", Run: xDel},
		{Name: "xsetid", Arity: -3, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW UPDATE", Run: xSetID},
		{Name: "xlen", Arity: 2, Flags: readOnly | fast, First: 1, KeySpec: "RO", Run: xLen},
		{Name: "xrange", Arity: -4, Flags: readOnly, First: 1, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { xRange(c, false) }},
		{Name: "xrevrange", Arity: -4, Flags: readOnly, First: 1, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { xRange(c, true) }},
		{Name: "xread", Arity: -4, Flags: readOnly | blocking | movableKeys, Keys: streamKeys, KeySpec: "RO ACCESS", Run: xRead},
		{Name: "xreadgroup", Arity: -7, Flags: write | blocking | movableKeys, Keys: streamKeys, KeySpec: "RO ACCESS", Run: xRead},
		{Name: "xgroup", Arity: -2, Subcommands: []handler.Command{
			groupRow("create", -5, write|denyOOM, "RW INSERT", xGroupCreate),
			groupRow("setid", -5, write, "RW UPDATE", xGroupSetID),
			groupRow("destroy", 4, write, "RW DELETE", xGroupDestroy),
			groupRow("createconsumer", 5, write|denyOOM, "RW INSERT", xGroupCreateConsumer),
			groupRow("delconsumer", 5, write, "RW DELETE", xGroupDelConsumer),
		}},
		{Name: "xack", Arity: -4, Flags: write | fast, First: 1, KeySpec: "RW UPDATE", Run: xAck},
		{Name: "xpending", Arity: -3, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: xPending},
		{Name: "xclaim", Arity: -6, Flags: write | fast, First: 1, KeySpec: "RW UPDATE", Run: xClaim},
		{Name: "xautoclaim", Arity: -6, Flags: write | fast, First: 1, KeySpec: "RW DELETE", Run: xAutoClaim},
		{Name: "xinfo", Arity: -2, Subcommands: []handler.Command{
			groupRow("stream", -3, readOnly, "RO ACCESS", xInfoStream),
			groupRow("groups", 3, readOnly, "RO ACCESS", xInfoGroups),
			groupRow("consumers", 4, readOnly, "RO ACCESS", xInfoConsumers),
		}},
	}
}

// lookupStream looks up a stream. If the key does not exist, it returns nil. If the
// key has another type, ok is false, and lookupStream has replied with an error.
func lookupStream(c *handler.Call, key []byte) (s *value.Stream, ok bool) {
	e, found, ok := lookupCollection(c, key, store.Stream)
	if !found || !ok {
		return nil, ok
	}
	return e.Object.(*value.Stream), true
}

// existingStream looks up the stream whose key is c.Args[at]. If
// ok is false, existingStream has replied with an error. For a key that does not
// exist, the error message is the argument `missing`.
func existingStream(c *handler.Call, at int, missing string) (s *value.Stream, ok bool) {
	if s, ok = lookupStream(c, c.Args[at]); ok && s == nil {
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
	millis, rest, hasSeq := bytes.Cut(handler.CString(text), []byte("-"))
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
	if n, isInt := handler.ParseInt(text); isInt {
		return uint64(n), n >= 0
	}
	return handler.ParseUnsigned(text)
}

// explicitID is like parseStreamID, but refuses "*" as the sequence number. If ok
// is false, explicitID has replied with an error.
func explicitID(c *handler.Call, text []byte, seq uint64) (id rdb.StreamID, ok bool) {
	id, auto, ok := parseStreamID(text, seq)
	if !ok || auto {
		c.Error(errStreamID)
		return id, false
	}
	return id, true
}

// streamIDArg parses c.Args[at] as an ID. If ok is
// false, streamIDArg has replied with an error.
func streamIDArg(c *handler.Call, at int) (id rdb.StreamID, ok bool) {
	return explicitID(c, c.Args[at], 0)
}

// streamIDArgs parses c.Args[from:] as IDs. If ok is false, streamIDArgs has
// replied with an error.
func streamIDArgs(c *handler.Call, from int) (ids []rdb.StreamID, ok bool) {
	ids = make([]rdb.StreamID, len(c.Args)-from)
	for i := range ids {
		if ids[i], ok = streamIDArg(c, from+i); !ok {
			return nil, false
		}
	}
	return ids, true
}

// streamBound parses the start or the end of a range: -, + or an ID. If "("
// precedes the ID, the range does not include it. If ok is false, streamBound
// has replied with an error.
func streamBound(c *handler.Call, at int, start bool) (id rdb.StreamID, ok bool) {
	text := c.Args[at]
	seq := uint64(0)
	step := rdb.StreamID.Next
	which := "start"
	if !start {
		seq = math.MaxUint64
		step = rdb.StreamID.Previous
		which = "end"
	}
	open := len(text) > 1 && text[0] == '('
	switch whole := handler.CString(text); {
	case open:
		text = text[1:]
	case string(whole) == "-":
		return id, true
	case string(whole) == "+":
		return rdb.MaxStreamID, true
	}
	id, ok = explicitID(c, text, seq)
	if ok && open {
		if id, ok = step(id); !ok {
			c.Errorf("ERR invalid %s ID for the interval", which)
		}
	}
	return id, ok
}

// streamEntry writes an iterator's current entry to the reply.
func streamEntry(c *handler.Call, i *value.StreamIterator) {
	c.Array(2)
	c.StreamID(i.ID)
	c.Array(2 * i.Fields)
	for i.Fields > 0 {
		field, text := i.Field()
		replyElement(c, field)
		replyElement(c, text)
	}
}

// streamEntries replies with an array of an iterator's next entries. The
// argument `most` limits their number.
func streamEntries(c *handler.Call, i value.StreamIterator, most int64) {
	head, n := c.OpenArray(), 0
	for ; int64(n) < most && i.Next(); n++ {
		streamEntry(c, &i)
	}
	c.CloseArray(head, n)
}

// replyEntry writes the entry with the given ID to the reply. If there is none,
// it returns false.
func replyEntry(c *handler.Call, s *value.Stream, id rdb.StreamID) bool {
	i := s.Between(id, id, false)
	if !i.Next() {
		return false
	}
	streamEntry(c, &i)
	return true
}

// streamIn returns the stream under a key, or nil if there is none. The look-up
// does not count as a use of the key.
func streamIn(c *handler.Call, key []byte) *value.Stream {
	e, _ := c.TableOf(key).Peek(key)
	s, _ := e.Object.(*value.Stream)
	return s
}

// rangeEntries estimates how many entries XRANGE or XREVRANGE will return. It
// is a function for WorkRows.
func rangeEntries(c *handler.Call) (entries int) {
	s := streamIn(c, c.Args[1])
	if s == nil || s.Len() < handler.LoopWork/8 {
		return 0
	}
	first, last := 2, 3
	if c.Host.CommandName() == "xrevrange" {
		first, last = last, first
	}
	c.WithoutReply(func() {
		from, ok := streamBound(c, first, true)
		if to, valid := streamBound(c, last, false); ok && valid {
			entries = s.EstimateBetween(from, to)
		}
	})
	if len(c.Args) == 6 {
		most, _ := handler.ParseInt(c.Args[5])
		entries = int(min(int64(entries), max(most, 0)))
	}
	return entries
}

// unreadEntries estimates how many entries XREAD or XREADGROUP will return.
// It is a function for WorkRows.
func unreadEntries(c *handler.Call) (entries int) {
	for _, at := range c.KeyPositions {
		s := streamIn(c, c.Args[at])
		if s == nil || s.Len() < handler.LoopWork/8 {
			continue
		}
		c.WithoutReply(func() {
			q, ok := parseStreamQuery(c)
			if !ok {
				return
			}
			from, _, given := parseStreamID(c.Args[at+len(q.ids)], 0)
			if g := s.Group(q.group); q.group != nil && g != nil && !given {
				from, given = g.Last, true
			}
			if given {
				entries += min(s.EstimateBetween(from, rdb.MaxStreamID), int(cmp.Or(q.most, handler.NoLimit)))
			}
		})
	}
	return entries
}

// pendingEntries returns a function for WorkRows. The function returns the
// number of pending entries of a consumer group. key is the position of the
// stream's key.
func pendingEntries(key int) func(*handler.Call) int {
	return func(c *handler.Call) int {
		if s := streamIn(c, c.Args[key]); s != nil {
			if g := s.Group(c.Args[key+1]); g != nil {
				return g.Pending()
			}
		}
		return 0
	}
}

// streamInfoSteps estimates the work of XINFO STREAM for WorkRows. The
// command is slow only if the client has given FULL and COUNT.
func streamInfoSteps(c *handler.Call) int {
	s := streamIn(c, c.Args[2])
	switch {
	case s == nil:
		return 0
	case len(c.Args) == 6:
		return elementSteps * s.Len()
	}
	return s.Nodes()
}

// elementSteps is the work for each entry that XINFO STREAM returns, in the
// unit of WorkRows.
const elementSteps = 8
