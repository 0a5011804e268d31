package datatypes

import (
	"math"
	"strconv"
	"strings"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/value"
)

// effectOfDelivery records the state of a pending entry as an XCLAIM, as Redis
// does.
func effectOfDelivery(c *handler.Call, key []byte, g *value.StreamGroup, id rdb.StreamID) {
	if !c.Host.Recording() {
		return
	}
	d := g.Delivered(id)
	var scratch [4][2*handler.MaxIntBytes + 1]byte
	c.Effect("XCLAIM", key, []byte(g.Name), []byte(g.Owner(d).Name), []byte("0"), id.Append(scratch[0][:0]),
		[]byte("TIME"), strconv.AppendInt(scratch[1][:0], d.AtMillis, 10),
		[]byte("RETRYCOUNT"), strconv.AppendInt(scratch[2][:0], int64(d.Count), 10),
		[]byte("FORCE"), []byte("JUSTID"), []byte("LASTID"), g.Last.Append(scratch[3][:0]))
}

// effectOfReading records a group's read position, as an XGROUP
// SETID. If the number of read entries is below -1 after an overflow, it
// records -1, which means unknown. Replicas refuse other negative numbers.
func effectOfReading(c *handler.Call, key []byte, g *value.StreamGroup) {
	if c.Host.Recording() {
		c.Effect("XGROUP", []byte("SETID"), key, []byte(g.Name), g.Last.Append(nil),
			[]byte("ENTRIESREAD"), strconv.AppendInt(nil, max(g.Read, value.UnknownRead), 10))
	}
}

// claim holds the arguments and the state of XCLAIM or XAUTOCLAIM. These
// commands give pending entries to a consumer.
type claim struct {
	source   streamSource
	minIdle  int64 // claim only entries that were last delivered at least this many milliseconds ago
	atMillis int64 // the entries count as delivered at this time
	// retries is the new delivery count. If it is -1, the count is incremented, or
	// stays the same if onlyIDs is true.
	retries  int64
	onlyIDs  bool
	changed  bool
	consumer *value.StreamConsumer // nil until the first entry is claimed
}

// findGroup looks up the stream and the group. If ok is false, findGroup has
// replied with an error.
func (l *claim) findGroup(c *handler.Call) (ok bool) {
	l.source.key = c.Args[1]
	l.source.stream, l.source.group, ok = streamGroup(c, c.Args[1], c.Args[2])
	return ok
}

// parseMinIdle parses the argument min-idle-time. If ok is false, parseMinIdle
// has replied with an error.
func (l *claim) parseMinIdle(c *handler.Call) (ok bool) {
	if l.minIdle, ok = handler.ParseInt(c.Args[4]); !ok {
		c.Errorf("ERR Invalid min-idle-time argument for %s", strings.ToUpper(c.Host.CommandName()))
	}
	l.minIdle = max(0, l.minIdle)
	return ok
}

// drop removes a pending entry that was deleted from the stream.
func (l *claim) drop(c *handler.Call, id rdb.StreamID) {
	effectOfDelivery(c, l.source.key, l.source.group, id) // replicas do not find the entry in the stream, and so drop it too
	l.source.group.Acknowledge(id)
	l.changed = true
}

// take gives an entry to the consumer, and replies with the entry. The entry
// must still be in the stream.
func (l *claim) take(c *handler.Call, id rdb.StreamID, deliveries uint64) {
	if l.consumer == nil {
		l.consumer = groupMember(c, &l.source, c.Args[2], c.Args[3], false)
	}
	switch {
	case l.retries >= 0:
		deliveries = uint64(l.retries)
	case !l.onlyIDs:
		deliveries++
	}
	l.source.group.Deliver(id, l.consumer, l.atMillis, deliveries)
	l.changed = true
	if l.onlyIDs {
		c.StreamID(id)
	} else {
		replyEntry(c, l.source.stream, id)
	}
	effectOfDelivery(c, l.source.key, l.source.group, id)
}

// end must be called after all entries were claimed. It reports the change to
// the store.
func (l *claim) end(c *handler.Call) {
	if l.changed {
		c.TableOf(l.source.key).ChangedUnwatched(l.source.key)
	}
	c.Host.NoEffect() // the effects of each entry were already recorded
}

// hasEntry reports whether the stream contains an entry with the given ID.
func hasEntry(s *value.Stream, id rdb.StreamID) bool {
	i := s.Between(id, id, false)
	return i.Next()
}

func xClaim(c *handler.Call) {
	l := claim{retries: -1}
	if !l.findGroup(c) || !l.parseMinIdle(c) {
		return
	}
	var ids []rdb.StreamID
	at := 5
	for ; at < len(c.Args); at++ {
		id, auto, ok := parseStreamID(c.Args[at], 0)
		if !ok || auto {
			break
		}
		ids = append(ids, id)
	}
	force, last, ok := parseClaimOptions(c, &l, at)
	if !ok {
		return
	}
	g := l.source.group
	advanced := last.Compare(g.Last) > 0
	switch {
	case !advanced:
	// This is the effect of an XREADGROUP. It does not say how many entries the
	// group has read, so Advance counts them.
	case c.Host.Replayed() && len(ids) == 1 && ids[0] == last:
		l.source.stream.Advance(g, last)
		l.changed = true
	default:
		g.Last, l.changed = last, true
	}
	head, n := c.OpenArray(), 0
	for _, id := range ids {
		d := g.Delivered(id)
		switch {
		case !hasEntry(l.source.stream, id):
			if d != nil {
				l.drop(c, id)
			}
			continue
		case d == nil && !force, d != nil && l.minIdle > 0 && c.NowMillis-d.AtMillis < l.minIdle:
			continue
		}
		deliveries := uint64(1)
		if d != nil {
			deliveries = d.Count
		}
		l.take(c, id, deliveries)
		n++
	}
	c.CloseArray(head, n)
	if advanced {
		effectOfReading(c, l.source.key, g)
	}
	l.end(c)
}

// parseClaimOptions parses the options of XCLAIM, which begin at position `at`. If
// ok is false, parseClaimOptions has replied with an error.
func parseClaimOptions(c *handler.Call, l *claim, at int) (force bool, last rdb.StreamID, ok bool) {
	l.atMillis = -1
	for ; at < len(c.Args); at++ {
		arg, more := c.Args[at], at+1 < len(c.Args)
		var number *int64
		switch {
		case handler.IsWord(arg, "force"):
			force = true
			continue
		case handler.IsWord(arg, "justid"):
			l.onlyIDs = true
			continue
		case handler.IsWord(arg, "lastid") && more:
			at++
			if last, ok = streamIDArg(c, at); !ok {
				return force, last, false
			}
			continue
		case (handler.IsWord(arg, "idle") || handler.IsWord(arg, "time")) && more:
			number = &l.atMillis
		case handler.IsWord(arg, "retrycount") && more:
			number = &l.retries
		default:
			c.Errorf("ERR Unrecognized XCLAIM option '%s'", handler.CString(arg))
			return force, last, false
		}
		at++
		if *number, ok = handler.ParseInt(c.Args[at]); !ok {
			c.Errorf("ERR Invalid %s option argument for XCLAIM", strings.ToUpper(string(arg)))
			return force, last, false
		}
		if handler.IsWord(arg, "idle") {
			l.atMillis = c.NowMillis - l.atMillis
		}
	}
	if l.atMillis < 0 || l.atMillis > c.NowMillis {
		l.atMillis = c.NowMillis
	}
	return force, last, true
}

const (
	claimedEntries = 100 // default COUNT for XAUTOCLAIM
	claimAttempts  = 10  // XAUTOCLAIM examines at most COUNT*claimAttempts entries
	maxClaimed     = math.MaxInt64 / 16
)

func xAutoClaim(c *handler.Call) {
	l := claim{retries: -1, atMillis: c.NowMillis}
	if !l.parseMinIdle(c) {
		return
	}
	next, ok := streamBound(c, 5, true)
	if !ok {
		return
	}
	left := int64(claimedEntries)
	for at := 6; at < len(c.Args); at++ {
		switch {
		case handler.IsWord(c.Args[at], "count") && at+1 < len(c.Args):
			at++
			if left, ok = c.ValidInt(at, 1, maxClaimed, "ERR COUNT must be > 0"); !ok {
				return
			}
		case handler.IsWord(c.Args[at], "justid"):
			l.onlyIDs = true
		default:
			c.Error(handler.ErrSyntax)
			return
		}
	}
	if !l.findGroup(c) {
		return
	}
	var claimed, deleted []rdb.StreamID
	d := l.source.group.NextDelivered(next)
	for tries := claimAttempts * left; d != nil && tries > 0 && left > 0; tries-- {
		id := d.ID
		switch {
		case !hasEntry(l.source.stream, id):
			l.drop(c, id)
			deleted = append(deleted, id)
			left--
		case l.minIdle == 0 || c.NowMillis-d.AtMillis >= l.minIdle:
			claimed = append(claimed, id)
			left--
		}
		d = nil
		if id != rdb.MaxStreamID {
			next, _ = id.Next()
			d = l.source.group.NextDelivered(next)
		}
	}
	next = rdb.StreamID{}
	if d != nil {
		next = d.ID
	}
	c.Array(3)
	c.StreamID(next)
	c.Array(len(claimed))
	for _, id := range claimed {
		l.take(c, id, l.source.group.Delivered(id).Count)
	}
	c.Array(len(deleted))
	for _, id := range deleted {
		c.StreamID(id)
	}
	l.end(c)
}
