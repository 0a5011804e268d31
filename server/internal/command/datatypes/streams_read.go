package datatypes

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// maxUnblockedEntries limits how many entries a client receives when it is
// unblocked, unless it specified COUNT.
const maxUnblockedEntries = 1000

// A client that is blocked in XREADGROUP gets errStreamGone if the stream is
// deleted.
const errStreamGone = "UNBLOCKED the stream key no longer exists"

// streamKeys finds the keys of XREAD and XREADGROUP. They are the first half of
// the arguments after STREAMS, and the IDs are the second half.
func streamKeys(positions []int, args [][]byte) ([]int, bool) {
	for at := 1; at < len(args); at++ {
		switch arg := args[at]; {
		case handler.IsWord(arg, "block"), handler.IsWord(arg, "count"):
			at++
		case handler.IsWord(arg, "group"):
			at += 2
		case handler.IsWord(arg, "noack"):
		case handler.IsWord(arg, "streams"):
			n := len(args) - at - 1
			if n == 0 || n%2 != 0 {
				return positions, false
			}
			for i := range n / 2 {
				positions = append(positions, at+1+i)
			}
			return positions, true
		default:
			return positions, false
		}
	}
	return positions, false
}

// streamQuery holds the arguments of XREAD or XREADGROUP.
type streamQuery struct {
	blocks          bool
	timeoutMillis   int64
	most            int64 // largest number of entries for each stream; 0: no limit
	noAck           bool
	group, consumer []byte // nil for XREAD
	keys, ids       [][]byte
}

// parseStreamQuery parses the arguments of XREAD or XREADGROUP. If ok is false,
// parseStreamQuery has replied with an error.
func parseStreamQuery(c *handler.Call) (q streamQuery, ok bool) {
	grouped := c.Host.CommandName() == "xreadgroup"
	onlyGrouped := func(option string) {
		c.Errorf("ERR The %s option is only supported by XREADGROUP. You called XREAD instead.", option)
	}
	for at := 1; at < len(c.Args) && q.keys == nil; at++ {
		arg, more := c.Args[at], len(c.Args)-at-1
		switch {
		case handler.IsWord(arg, "block") && more > 0:
			if c.Host.InScript() {
				c.Errorf("ERR %s command is not allowed with BLOCK option from scripts", c.Args[0])
				return q, false
			}
			at++
			if q.timeoutMillis, ok = c.MillisArg(at, math.MaxInt64); !ok {
				return q, false
			}
			q.blocks = true
		case handler.IsWord(arg, "count") && more > 0:
			at++
			if q.most, ok = c.IntArg(at); !ok {
				return q, false
			}
			q.most = max(0, q.most)
		case handler.IsWord(arg, "streams") && more > 0:
			if more%2 != 0 {
				c.Error("ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.")
				return q, false
			}
			q.keys, q.ids = c.Args[at+1:at+1+more/2], c.Args[at+1+more/2:]
		case handler.IsWord(arg, "group") && more > 1:
			if !grouped {
				onlyGrouped("GROUP")
				return q, false
			}
			q.group, q.consumer = c.Args[at+1], c.Args[at+2]
			at += 2
		case handler.IsWord(arg, "noack"):
			if !grouped {
				onlyGrouped("NOACK")
				return q, false
			}
			q.noAck = true
		default:
			c.Error(handler.ErrSyntax)
			return q, false
		}
	}
	switch {
	case q.keys == nil:
		c.Error(handler.ErrSyntax)
	case grouped && q.group == nil:
		c.Error("ERR Missing GROUP option for XREADGROUP")
	default:
		return q, true
	}
	return q, false
}

// streamSource is one of the streams that XREAD or XREADGROUP reads.
type streamSource struct {
	key    []byte
	stream *value.Stream
	group  *value.StreamGroup // nil for XREAD
	after  rdb.StreamID       // read the entries after this ID
	unread bool               // read entries that the group has not yet read, and not the consumer's pending ones
}

// lookupStreamSource looks up the i-th stream of a query. If ok is false,
// lookupStreamSource has replied with an error.
func lookupStreamSource(c *handler.Call, q *streamQuery, i int) (s streamSource, ok bool) {
	s.key = q.keys[i]
	if s.stream, ok = lookupStream(c, s.key); !ok {
		return s, false
	}
	if q.group != nil {
		if s.stream != nil {
			s.group = s.stream.Group(q.group)
		}
		switch {
		case s.group != nil:
		case c.Host.Woken() != nil:
			c.Error("NOGROUP the consumer group this client was blocked on no longer exists")
			return s, false
		default:
			c.Errorf("NOGROUP No such key '%s' or consumer group '%s' in XREADGROUP with GROUP option",
				handler.CString(s.key), handler.CString(q.group))
			return s, false
		}
	}
	switch id := string(q.ids[i]); {
	case id == "$" && q.group != nil:
		c.Error("ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by " +
			"specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.")
		return s, false
	case id == "$":
		if s.stream != nil {
			s.after = s.stream.Last
		}
		return s, true
	case id == ">" && q.group == nil:
		c.Error("ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.")
		return s, false
	case id == ">":
		s.unread = true
		return s, true
	}
	s.after, ok = explicitID(c, q.ids[i], 0)
	s.unread = s.group != nil && s.after == rdb.MaxStreamID // the largest ID means the same as >, as in Redis
	return s, ok
}

// xRead handles XREAD and XREADGROUP.
func xRead(c *handler.Call) {
	q, ok := parseStreamQuery(c)
	if !ok {
		return
	}
	first, last := 0, len(q.keys)
	if woken := c.Host.Woken(); woken != nil {
		first = slices.IndexFunc(q.keys, func(key []byte) bool { return bytes.Equal(key, woken[0]) })
		last = first + 1
		if q.most == 0 {
			q.most = maxUnblockedEntries
		}
	}
	var few [8]streamSource
	sources := few[:0]
	for i := first; i < last; i++ {
		s, ok := lookupStreamSource(c, &q, i)
		if !ok {
			return
		}
		sources = append(sources, s)
	}
	head, streams := len(c.Out), 0
	for i := range sources {
		if readStream(c, &q, &sources[i], streams == 0) {
			streams++
		}
	}
	if q.group != nil {
		c.Host.NoEffect() // the effects on the groups were already recorded
	}
	switch {
	case streams > 0:
		c.CloseArray(head, streams)
	case !q.blocks || !blockForStreams(c, &q, sources):
		c.NullArray()
	}
}

// blockForStreams blocks the client until one of the streams has new entries.
// It returns false if the client cannot wait.
func blockForStreams(c *handler.Call, q *streamQuery, sources []streamSource) bool {
	args := c.Args
	if c.Host.Woken() == nil {
		c.Args = slices.Clone(args)
		for i := range sources {
			// Replace $ by the current last ID, since the stream will have grown when the command runs again.
			if at := len(args) - len(q.ids) + i; string(args[at]) == "$" {
				c.Args[at] = sources[i].after.Append(nil)
			}
		}
	}
	ifGone := ""
	if q.group != nil {
		ifGone = errStreamGone
	}
	blocked := c.Host.Block(store.Stream, q.timeoutMillis, q.keys, ifGone)
	c.Args = args
	return blocked
}

// readStream adds the entries of a stream to the reply. It returns false if
// there are none. `begins` means that no earlier stream had entries, so the
// reply must begin here.
func readStream(c *handler.Call, q *streamQuery, s *streamSource, begins bool) bool {
	if s.stream == nil {
		return false
	}
	if s.unread {
		s.after = s.group.Last
	}
	if (s.group == nil || s.unread) && (s.stream.Last.Compare(s.after) <= 0 || s.stream.LastEntry().Compare(s.after) <= 0) {
		return false
	}
	if begins {
		c.Map(0)
	}
	if c.Host.Proto() == 2 {
		c.Array(2)
	}
	c.Bulk(s.key)
	from, _ := s.after.Next()
	switch {
	case s.group == nil:
		streamEntries(c, s.stream.Between(from, rdb.MaxStreamID, false), cmp.Or(q.most, handler.NoLimit))
	case s.unread:
		deliver(c, q, s, from)
	default:
		redeliver(c, q, s, from)
	}
	return true
}

// groupMember returns the consumer with the given name, and creates it if
// necessary. If `record` is true, the creation is recorded as an effect. That
// is not needed when a later effect also creates the consumer on replicas.
func groupMember(c *handler.Call, s *streamSource, group, name []byte, record bool) *value.StreamConsumer {
	if consumer := s.group.Consumer(name); consumer != nil {
		consumer.SeenAtMillis = c.NowMillis
		return consumer
	}
	if record {
		c.Effect("XGROUP", []byte("CREATECONSUMER"), s.key, group, name)
	}
	return s.group.AddConsumer(name, c.NowMillis)
}

// deliver replies with the next entries that the group has not yet read. They
// become pending entries of the consumer.
func deliver(c *handler.Call, q *streamQuery, s *streamSource, from rdb.StreamID) {
	consumer := groupMember(c, s, q.group, q.consumer, q.noAck)
	head, n := c.OpenArray(), int64(0)
	for i := s.stream.Between(from, rdb.MaxStreamID, false); (q.most == 0 || n < q.most) && i.Next(); n++ {
		id := i.ID
		s.stream.Advance(s.group, id)
		streamEntry(c, &i)
		if !q.noAck {
			s.group.Deliver(id, consumer, c.NowMillis, 1)
			effectOfDelivery(c, s.key, s.group, id)
		}
	}
	c.CloseArray(head, int(n))
	if q.noAck { // otherwise, the recorded deliveries already contain the last ID
		effectOfReading(c, s.key, s.group)
	}
	c.TableOf(s.key).ChangedUnwatched(s.key)
}

// redeliver replies with the pending entries of the consumer.
func redeliver(c *handler.Call, q *streamQuery, s *streamSource, from rdb.StreamID) {
	consumer := groupMember(c, s, q.group, q.consumer, true)
	head, n := c.OpenArray(), int64(0)
	s.group.EachPending(from, consumer, func(d *value.Delivery) bool {
		if q.most > 0 && n == q.most {
			return false
		}
		n++
		if !replyEntry(c, s.stream, d.ID) {
			c.Array(2)
			c.StreamID(d.ID)
			c.NullArray()
			return true
		}
		d.AtMillis = c.NowMillis
		d.Count++
		effectOfDelivery(c, s.key, s.group, d.ID)
		return true
	})
	c.CloseArray(head, int(n))
	c.TableOf(s.key).ChangedUnwatched(s.key)
}

func xLen(c *handler.Call) {
	if s, ok := lookupStream(c, c.Args[1]); ok && s != nil {
		c.Int(int64(s.Length))
	} else if ok {
		c.Int(0)
	}
}

// xRange handles XRANGE or, if `reverse` is true, XREVRANGE. XREVRANGE replies
// in descending order, and has the end of the range as its first argument.
func xRange(c *handler.Call, reverse bool) {
	startAt, endAt := 2, 3
	if reverse {
		startAt, endAt = endAt, startAt
	}
	from, ok := streamBound(c, startAt, true)
	if !ok {
		return
	}
	to, ok := streamBound(c, endAt, false)
	if !ok {
		return
	}
	most := int64(math.MaxInt64)
	for at := 4; at < len(c.Args); at += 2 {
		if !handler.IsWord(c.Args[at], "count") || at+1 == len(c.Args) {
			c.Error(handler.ErrSyntax)
			return
		}
		if most, ok = c.IntArg(at + 1); !ok {
			return
		}
	}
	s, ok := lookupStream(c, c.Args[1])
	switch {
	case !ok:
	case s == nil:
		c.Array(0)
	case most <= 0:
		c.NullArray()
	default:
		streamEntries(c, s.Between(from, to, reverse), most)
	}
}
