package datatypes

import (
	"math"
	"strconv"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// streamEdit holds the arguments of XADD or XTRIM, except for the fields of the
// entry.
type streamEdit struct {
	trims bool
	value.StreamTrim

	// The fields below are only for XADD.
	idAt       int // position of the ID in the arguments
	id         rdb.StreamID
	auto       bool // the ID is *: the server chooses both numbers
	autoSeq    bool // the ID is like 123-*: the server chooses the sequence number
	noMkStream bool // the option NOMKSTREAM: do not create the stream
}

// With ~ and without LIMIT, trimming removes at most trimmedNodes nodes' worth
// of entries, and never more than maxTrimmed entries.
const (
	trimmedNodes   = 100
	defaultTrimmed = 10_000
	maxTrimmed     = 1_000_000
)

// parseStreamEdit parses the arguments after the key. `adds` is true for XADD. If ok
// is false, parseStreamEdit has replied with an error.
func parseStreamEdit(c *handler.Call, adds bool) (e streamEdit, ok bool) {
	limited := false
	at := 2
	for ; at < len(c.Args) && e.idAt == 0; at++ {
		arg, more := c.Args[at], at+1 < len(c.Args)
		switch {
		case adds && string(arg) == "*":
			e.auto, e.idAt = true, at
		case (handler.IsWord(arg, "maxlen") || handler.IsWord(arg, "minid")) && more:
			if e.trims {
				c.Error("ERR syntax error, MAXLEN and MINID options at the same time are not compatible")
				return e, false
			}
			e.trims, e.ByID = true, handler.IsWord(arg, "minid")
			at++
			if sign := string(c.Args[at]); at+1 < len(c.Args) && (sign == "~" || sign == "=") {
				e.Nodes = sign == "~"
				at++
			}
			if e.ByID {
				e.From, ok = streamIDArg(c, at)
			} else {
				e.Keep, ok = c.IntBetween(at, 0, handler.NoLimit, "ERR The MAXLEN argument must be >= 0.")
			}
			if !ok {
				return e, false
			}
		case handler.IsWord(arg, "limit") && more:
			at++
			if e.Limit, ok = c.IntBetween(at, 0, handler.NoLimit, "ERR The LIMIT argument must be >= 0."); !ok {
				return e, false
			}
			limited = true
		case adds && handler.IsWord(arg, "nomkstream"):
			e.noMkStream = true
		case adds:
			if e.id, e.autoSeq, ok = parseStreamID(arg, 0); !ok {
				c.Error(errStreamID)
				return e, false
			}
			e.idAt = at
		default:
			c.Error(handler.ErrSyntax)
			return e, false
		}
	}
	switch {
	case e.Limit > 0 && !e.trims:
		c.Error("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy")
	case !adds && !e.trims:
		c.Error("ERR syntax error, XTRIM must be called with a trimming strategy")
	case c.Host.Replayed(): // an Applier removes as many entries as the primary has removed
		e.Limit = 0
		return e, true
	case limited && !e.Nodes:
		c.Error("ERR syntax error, LIMIT cannot be used without the special ~ option")
	default:
		if !limited && e.Nodes {
			e.Limit = defaultTrimmed
			if entries := c.Host.Limits().StreamNodeEntries; entries > 0 {
				e.Limit = min(int64(entries), maxTrimmed) * trimmedNodes
			}
			e.Limit = min(e.Limit, maxTrimmed)
		}
		return e, true
	}
	return e, false
}

// exactTrim returns the trimming options for the journal. With them, a replica
// removes exactly the entries that were removed here.
func (e *streamEdit) exactTrim(s *value.Stream) [][]byte {
	if e.ByID {
		return [][]byte{[]byte("MINID"), []byte("="), s.FirstKept().Append(nil)}
	}
	return [][]byte{[]byte("MAXLEN"), []byte("="), strconv.AppendUint(nil, s.Length, 10)}
}

func xAdd(c *handler.Call) {
	e, ok := parseStreamEdit(c, true)
	if !ok {
		return
	}
	pairs := c.Args[min(e.idAt+1, len(c.Args)):]
	if e.idAt == 0 || len(pairs) == 0 || len(pairs)%2 != 0 {
		c.WrongCount()
		return
	}
	if !e.auto && !e.autoSeq && e.id == (rdb.StreamID{}) {
		c.Error("ERR The ID specified in XADD must be greater than 0-0")
		return
	}
	key := c.Args[1]
	s, ok := lookupStream(c, key)
	if !ok {
		return
	}
	made := s == nil
	if made {
		if e.noMkStream {
			c.Null()
			return
		}
		s = value.NewStream()
	}
	if !nextStreamID(c, &e, s.Last) {
		return
	}
	textBytes := 0
	for _, text := range pairs {
		textBytes += len(text)
	}
	if !s.Fits(textBytes) {
		c.Error("ERR Elements are too large to be stored")
		return
	}
	s.Add(e.id, pairs, c.Host.Limits())
	removed := 0
	if e.trims {
		removed = s.Trim(e.StreamTrim)
	}
	if made {
		c.TableOf(key).Set(key, store.Entry{Type: store.Stream, Object: s})
	} else {
		c.TableOf(key).Changed(key)
	}
	c.StreamID(e.id)
	if (e.auto || e.autoSeq || e.trims && e.Nodes) && c.Host.Recording() {
		args := append(make([][]byte, 0, len(c.Args)+2), key)
		switch {
		case e.trims && !e.Nodes:
			args = append(args, c.Args[2:e.idAt]...)
		case removed > 0:
			args = append(args, e.exactTrim(s)...)
		}
		c.Effect("XADD", append(append(args, e.id.Append(nil)), pairs...)...)
	}
}

// nextStreamID chooses the missing parts of the ID of a new entry. The ID must
// be larger than `last`. If this is impossible, nextStreamID replies with an
// error and returns false.
func nextStreamID(c *handler.Call, e *streamEdit, last rdb.StreamID) bool {
	now := uint64(c.NowMillis)
	switch {
	case last == rdb.MaxStreamID:
		c.Error("ERR The stream has exhausted the last possible ID, unable to add more items")
		return false
	case e.auto && now > last.Millis:
		e.id = rdb.StreamID{Millis: now}
	case e.auto:
		e.id, _ = last.Next()
	case e.autoSeq && e.id.Millis == last.Millis && last.Seq < math.MaxUint64:
		e.id.Seq = last.Seq + 1
	}
	if e.id.Compare(last) <= 0 {
		c.Error("ERR The ID specified in XADD is equal or smaller than the target stream top item")
		return false
	}
	return true
}

func xTrim(c *handler.Call) {
	e, ok := parseStreamEdit(c, false)
	if !ok {
		return
	}
	key := c.Args[1]
	s, ok := lookupStream(c, key)
	if !ok {
		return
	}
	if s == nil {
		c.Int(0)
		return
	}
	removed := s.Trim(e.StreamTrim)
	if removed > 0 {
		c.TableOf(key).Changed(key)
		if e.Nodes && c.Host.Recording() {
			c.Effect("XTRIM", append([][]byte{key}, e.exactTrim(s)...)...)
		}
	}
	c.Int(int64(removed))
}

func xDel(c *handler.Call) {
	key := c.Args[1]
	s, ok := lookupStream(c, key)
	switch {
	case !ok:
		return
	case s == nil:
		c.Int(0)
		return
	}
	ids, ok := streamIDArgs(c, 2)
	if !ok {
		return
	}
	deleted := int64(0)
	for _, id := range ids {
		if s.Delete(id) {
			deleted++
		}
	}
	if deleted > 0 {
		c.TableOf(key).Changed(key)
	}
	c.Int(deleted)
}

func xSetID(c *handler.Call) {
	id, ok := streamIDArg(c, 2)
	if !ok {
		return
	}
	added, maxDeleted := int64(-1), rdb.StreamID{}
	for at := 3; at < len(c.Args); at += 2 {
		more := at+1 < len(c.Args)
		switch {
		case handler.IsWord(c.Args[at], "entriesadded") && more:
			if added, ok = c.IntBetween(at+1, 0, handler.NoLimit, "ERR entries_added must be positive"); !ok {
				return
			}
		case handler.IsWord(c.Args[at], "maxdeletedid") && more:
			if maxDeleted, ok = streamIDArg(c, at+1); !ok {
				return
			}
			if id.Compare(maxDeleted) < 0 {
				c.Error("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
				return
			}
		default:
			c.Error(handler.ErrSyntax)
			return
		}
	}
	key := c.Args[1]
	s, ok := existingStream(c, 1, handler.ErrNoKey)
	switch {
	case !ok:
		return
	case s.Length > 0 && id.Compare(s.LastEntry()) < 0:
		c.Error("ERR The ID specified in XSETID is smaller than the target stream top item")
		return
	case s.Length > 0 && added >= 0 && s.Length > uint64(added):
		c.Error("ERR The entries_added specified in XSETID is smaller than the target stream length")
		return
	}
	s.Last = id
	if added >= 0 {
		s.Added = uint64(added)
	}
	if maxDeleted != (rdb.StreamID{}) {
		s.MaxDeleted = maxDeleted
	}
	c.TableOf(key).ChangedUnwatched(key)
	c.OK()
}
