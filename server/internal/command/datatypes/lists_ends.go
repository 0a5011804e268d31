package datatypes

import (
	"bytes"
	"strconv"
	"strings"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

func pushCommand(c *handler.Call, toHead, ifPresent bool) {
	var l list
	if !l.lookUp(c, c.Args[1]) {
		return
	}
	if ifPresent && l.length == 0 {
		c.Int(0)
		return
	}
	pushElements(c, &l, c.Args[2:], toHead)
	c.Int(int64(l.length))
}

func popCommand(c *handler.Call, fromHead bool) {
	if len(c.Args) > 3 {
		c.WrongCount()
		return
	}
	count, ok := popCount(c)
	if !ok {
		return
	}
	several := len(c.Args) == 3
	var l list
	switch {
	case !l.lookUp(c, c.Args[1]):
	case l.length == 0 && several:
		c.NullArray()
	case l.length == 0:
		c.Null()
	case several && count == 0:
		c.Array(0)
	case several:
		popSeveral(c, &l, int(min(count, int64(l.length))), fromHead)
	default:
		popOne(c, &l, fromHead)
	}
}

// popOne removes the element at the head or the tail, and replies with it. The
// list must not be empty.
func popOne(c *handler.Call, l *list, fromHead bool) {
	replyEnd(c, l, fromHead)
	l.dropEnd(fromHead)
}

// replyEnd replies with the element at the head or the tail. The list must not
// be empty.
func replyEnd(c *handler.Call, l *list, head bool) { c.Bulk(l.textAtEnd(head, c.Scratch[:])) }

// textAtEnd returns the element at the head or the tail. A number is formatted in scratch.
func (l *list) textAtEnd(head bool, scratch []byte) []byte {
	if l.large != nil {
		return l.large.TextAtEnd(head, scratch)
	}
	return listpack.TextAtEnd(l.packed, head, scratch)
}

// dropEnd removes the element at the head or the tail.
func (l *list) dropEnd(head bool) {
	if head {
		l.keep(1, l.length)
	} else {
		l.keep(0, l.length-1)
	}
}

// popSeveral removes count elements at the head or the tail, and replies with
// them. The reply begins with the element that was at the very end.
func popSeveral(c *handler.Call, l *list, count int, fromHead bool) {
	if fromHead {
		replyElements(c, l, 0, count, false)
		l.keep(count, l.length)
	} else {
		replyElements(c, l, l.length-1, count, true)
		l.keep(0, l.length-count)
	}
}

// multiPop holds the arguments of LMPOP and ZMPOP, and of BLMPOP and BZMPOP.
type multiPop struct {
	keys  [][]byte
	last  bool // take the elements from the end of the list or sorted set
	count int64
}

// parseMultiPop parses the arguments of LMPOP or ZMPOP, beginning with the number of
// keys at position `at`. The keys must be followed by one of the two keywords
// passed as first and last: LEFT or RIGHT for lists, and MIN or MAX for sorted
// sets. If ok is false, parseMultiPop has replied with an error.
func parseMultiPop(c *handler.Call, at int, first, last string) (m multiPop, ok bool) {
	n, ok := c.ValidInt(at, 1, handler.NoLimit, handler.ErrNumKeys)
	if !ok {
		return m, false
	}
	if n >= int64(len(c.Args)-at-1) { // at least one argument must follow the keys
		c.Error(handler.ErrSyntax)
		return m, false
	}
	end := at + 1 + int(n)
	m.keys = c.Args[at+1 : end]
	if m.last, ok = c.EitherArg(end, last, first); !ok {
		return m, false
	}
	for at = end + 1; at < len(c.Args); at += 2 {
		if m.count != 0 || !handler.IsWord(c.Args[at], "count") || at+1 == len(c.Args) {
			c.Error(handler.ErrSyntax)
			return m, false
		}
		if m.count, ok = c.ValidInt(at+1, 1, handler.NoLimit, "ERR count should be greater than 0"); !ok {
			return m, false
		}
	}
	m.count = max(1, m.count)
	return m, true
}

func lMPop(c *handler.Call) {
	if m, ok := parseMultiPop(c, 1, "left", "right"); ok && !popFirstList(c, m) {
		c.NullArray()
	}
}

// popName returns the name of the command that removes elements at the given
// end.
func popName(fromHead bool) string {
	if fromHead {
		return "LPOP"
	}
	return "RPOP"
}

// popFirstList removes elements from the first list that is not empty, and
// replies with them. If a key has another type, it replies with an error. If
// all lists are empty, it returns false without a reply.
func popFirstList(c *handler.Call, m multiPop) bool {
	for _, key := range m.keys {
		l, ok := lookupList(c, key)
		if !ok {
			return true
		}
		if l.length > 0 {
			c.Array(2)
			c.Bulk(key)
			n := int(min(m.count, int64(l.length)))
			popSeveral(c, &l, n, !m.last)
			c.Effect(popName(!m.last), key, strconv.AppendInt(nil, int64(n), 10))
			return true
		}
	}
	return false
}

// moveEnds parses the two arguments LEFT or RIGHT of LMOVE and BLMOVE. If ok is
// false, moveEnds has replied with an error.
func moveEnds(c *handler.Call) (fromHead, toHead, ok bool) {
	if fromHead, ok = c.EitherArg(3, "left", "right"); ok {
		toHead, ok = c.EitherArg(4, "left", "right")
	}
	return fromHead, toHead, ok
}

func lMove(c *handler.Call) {
	if fromHead, toHead, ok := moveEnds(c); ok && !moveElement(c, fromHead, toHead) {
		c.Null()
	}
}

// moveElement moves an element from the list in the first argument to the list
// in the second, and replies with it. If a key has another type, it replies
// with an error. If the source list is empty, it returns false without a reply.
func moveElement(c *handler.Call, fromHead, toHead bool) bool {
	source, target := c.Args[1], c.Args[2]
	from, ok := lookupList(c, source)
	if !ok {
		return true
	}
	if from.length == 0 {
		return false
	}
	to, ok := lookupList(c, target)
	if !ok {
		return true
	}
	replyAt := len(c.Out)
	c.Out = handler.AppendBulk(c.Out, from.textAtEnd(fromHead, c.Scratch[:])) // even past c.OutLimit, since this copy is pushed
	text := bulkText(c.Out[replyAt:])
	switch same := string(source) == string(target); {
	// Do not remove the only element, since that would delete the key and its
	// expiry.
	case same && from.length == 1:
		from.touch()
	// Remove the element first, since the list might not have room for one more.
	case same && (from.large == nil || !from.large.Split()):
		from.dropEnd(fromHead)
		to = listAgain(c, target)
		pushElements(c, &to, [][]byte{text}, toHead)
	default:
		pushElements(c, &to, [][]byte{text}, toHead)
		from = listAgain(c, source)
		from.dropEnd(fromHead)
	}
	return true
}

// listAgain looks up a list a second time. This is necessary after the table
// has changed.
func listAgain(c *handler.Call, key []byte) list {
	e, _ := c.TableOf(key).Peek(key)
	return listOf(c, key, e)
}

// bulkText returns the contents of a bulk string reply. The result stays valid
// when the list changes.
func bulkText(reply []byte) []byte {
	return reply[bytes.IndexByte(reply, '\n')+1 : len(reply)-2]
}

func blockingPop(c *handler.Call, fromHead bool) {
	timeoutMillis, ok := c.TimeoutArg(len(c.Args) - 1)
	if !ok {
		return
	}
	keys := c.Args[1 : len(c.Args)-1]
	for _, key := range c.Candidates(keys) {
		l, ok := lookupList(c, key)
		if !ok {
			return
		}
		if l.length > 0 {
			c.Array(2)
			c.Bulk(key)
			popOne(c, &l, fromHead)
			c.Effect(popName(fromHead), key)
			return
		}
	}
	if !c.Host.Block(store.List, timeoutMillis, keys, "") {
		c.NullArray()
	}
}

func bLMove(c *handler.Call) {
	if fromHead, toHead, ok := moveEnds(c); ok {
		blockingMove(c, fromHead, toHead, 5)
	}
}

// blockingMove handles BLMOVE and BRPOPLPUSH. If the source list is empty, the
// client waits for an element. timeoutArg is the position of the timeout in the
// arguments.
func blockingMove(c *handler.Call, fromHead, toHead bool, timeoutArg int) {
	timeoutMillis, ok := c.TimeoutArg(timeoutArg)
	switch {
	case !ok:
	case moveElement(c, fromHead, toHead):
		if !c.Failed {
			c.Effect(strings.ToUpper(c.Host.CommandName()[len("b"):]), c.Args[1:timeoutArg]...)
		}
	case !c.Host.Block(store.List, timeoutMillis, c.Args[1:2], ""):
		c.Null()
	}
}

func bLMPop(c *handler.Call) {
	timeoutMillis, ok := c.TimeoutArg(1)
	if !ok {
		return
	}
	m, ok := parseMultiPop(c, 2, "left", "right")
	if !ok {
		return
	}
	keys := m.keys
	m.keys = c.Candidates(keys)
	if !popFirstList(c, m) && !c.Host.Block(store.List, timeoutMillis, keys, "") {
		c.NullArray()
	}
}
