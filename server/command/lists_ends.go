package command

import (
	"bytes"
	"strconv"
	"strings"

	"slotbench/server/store"
)

func (c *Context) pushCommand(toHead, ifPresent bool) {
	l, ok := c.list(c.Args[1])
	if !ok {
		return
	}
	if ifPresent && l.length == 0 {
		c.Int(0)
		return
	}
	c.push(&l, c.Args[2:], toHead)
	c.Int(int64(l.length))
}

func (c *Context) popCommand(fromHead bool) {
	if len(c.Args) > 3 {
		c.wrongCount(c.Command)
		return
	}
	count, ok := c.popCount()
	if !ok {
		return
	}
	several := len(c.Args) == 3
	l, ok := c.list(c.Args[1])
	switch {
	case !ok:
	case l.length == 0 && several:
		c.NullArray()
	case l.length == 0:
		c.Null()
	case several && count == 0:
		c.Array(0)
	case several:
		c.popSeveral(&l, int(min(count, int64(l.length))), fromHead)
	default:
		c.popOne(&l, fromHead)
	}
}

// popOne removes the element at the head or the tail, and replies with it. The
// list must not be empty.
func (c *Context) popOne(l *list, fromHead bool) {
	c.replyEnd(l, fromHead)
	l.dropEnd(fromHead)
}

// replyEnd replies with the element at the head or the tail. The list must not
// be empty.
func (c *Context) replyEnd(l *list, head bool) {
	index := 0
	if !head {
		index = l.length - 1
	}
	l.each(index, 1, false, c.element)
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
func (c *Context) popSeveral(l *list, count int, fromHead bool) {
	if fromHead {
		c.elements(l, 0, count, false)
		l.keep(count, l.length)
	} else {
		c.elements(l, l.length-1, count, true)
		l.keep(0, l.length-count)
	}
}

// multiPop holds the arguments of LMPOP and ZMPOP, and of BLMPOP and BZMPOP.
type multiPop struct {
	keys  [][]byte
	last  bool // take the elements from the end of the list or sorted set
	count int64
}

// multiPop parses the arguments of LMPOP or ZMPOP, beginning with the number of
// keys at position `at`. The keys must be followed by one of the two keywords
// passed as first and last: LEFT or RIGHT for lists, and MIN or MAX for sorted
// sets. If ok is false, c.multiPop has replied with an error.
func (c *Context) multiPop(at int, first, last string) (m multiPop, ok bool) {
	n, ok := c.validInt(at, 1, noLimit, errNumKeys)
	if !ok {
		return m, false
	}
	if n >= int64(len(c.Args)-at-1) { // at least one argument must follow the keys
		c.Error(errSyntax)
		return m, false
	}
	end := at + 1 + int(n)
	m.keys = c.Args[at+1 : end]
	if m.last, ok = c.eitherArg(end, last, first); !ok {
		return m, false
	}
	for at = end + 1; at < len(c.Args); at += 2 {
		if m.count != 0 || !isWord(c.Args[at], "count") || at+1 == len(c.Args) {
			c.Error(errSyntax)
			return m, false
		}
		if m.count, ok = c.validInt(at+1, 1, noLimit, "ERR count should be greater than 0"); !ok {
			return m, false
		}
	}
	m.count = max(1, m.count)
	return m, true
}

func lMPop(c *Context) {
	if m, ok := c.multiPop(1, "left", "right"); ok && !c.popFirstList(m) {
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
func (c *Context) popFirstList(m multiPop) bool {
	for _, key := range m.keys {
		l, ok := c.list(key)
		if !ok {
			return true
		}
		if l.length > 0 {
			c.Array(2)
			c.Bulk(key)
			n := int(min(m.count, int64(l.length)))
			c.popSeveral(&l, n, !m.last)
			c.Effect(popName(!m.last), key, strconv.AppendInt(nil, int64(n), 10))
			return true
		}
	}
	return false
}

// moveEnds parses the two arguments LEFT or RIGHT of LMOVE and BLMOVE. If ok is
// false, moveEnds has replied with an error.
func (c *Context) moveEnds() (fromHead, toHead, ok bool) {
	if fromHead, ok = c.eitherArg(3, "left", "right"); ok {
		toHead, ok = c.eitherArg(4, "left", "right")
	}
	return fromHead, toHead, ok
}

func lMove(c *Context) {
	if fromHead, toHead, ok := c.moveEnds(); ok && !c.moveElement(fromHead, toHead) {
		c.Null()
	}
}

// moveElement moves an element from the list in the first argument to the list
// in the second, and replies with it. If a key has another type, it replies
// with an error. If the source list is empty, it returns false without a reply.
func (c *Context) moveElement(fromHead, toHead bool) bool {
	source, target := c.Args[1], c.Args[2]
	from, ok := c.list(source)
	if !ok {
		return true
	}
	if from.length == 0 {
		return false
	}
	to, ok := c.list(target)
	if !ok {
		return true
	}
	replyAt := len(c.Out)
	c.replyEnd(&from, fromHead)
	text := bulkText(c.Out[replyAt:])
	switch same := string(source) == string(target); {
	// Do not remove the only element, since that would delete the key and its
	// expiry.
	case same && from.length == 1:
		from.touch()
	// Remove the element first, since the list might not have room for one more.
	case same && (from.large == nil || !from.large.Split()):
		from.dropEnd(fromHead)
		to = c.listAgain(target)
		c.push(&to, [][]byte{text}, toHead)
	default:
		c.push(&to, [][]byte{text}, toHead)
		from = c.listAgain(source)
		from.dropEnd(fromHead)
	}
	return true
}

// listAgain looks up a list a second time. This is necessary after the table
// has changed.
func (c *Context) listAgain(key []byte) list {
	e, found := c.TableOf(key).Peek(key)
	return c.listOf(key, e, found)
}

// bulkText returns the contents of a bulk string reply. The result stays valid
// when the list changes.
func bulkText(reply []byte) []byte {
	return reply[bytes.IndexByte(reply, '\n')+1 : len(reply)-2]
}

func (c *Context) blockingPop(fromHead bool) {
	timeoutMillis, ok := c.TimeoutArg(len(c.Args) - 1)
	if !ok {
		return
	}
	keys := c.Args[1 : len(c.Args)-1]
	for _, key := range c.Candidates(keys) {
		l, ok := c.list(key)
		if !ok {
			return
		}
		if l.length > 0 {
			c.Array(2)
			c.Bulk(key)
			c.popOne(&l, fromHead)
			c.Effect(popName(fromHead), key)
			return
		}
	}
	if !c.Block(store.List, timeoutMillis, keys) {
		c.NullArray()
	}
}

func bLMove(c *Context) {
	if fromHead, toHead, ok := c.moveEnds(); ok {
		c.blockingMove(fromHead, toHead, 5)
	}
}

// blockingMove handles BLMOVE and BRPOPLPUSH. If the source list is empty, the
// client waits for an element. timeoutArg is the position of the timeout in the
// arguments.
func (c *Context) blockingMove(fromHead, toHead bool, timeoutArg int) {
	timeoutMillis, ok := c.TimeoutArg(timeoutArg)
	switch {
	case !ok:
	case c.moveElement(fromHead, toHead):
		if !c.failed {
			c.Effect(strings.ToUpper(c.Command.Name[len("b"):]), c.Args[1:timeoutArg]...)
		}
	case !c.Block(store.List, timeoutMillis, c.Args[1:2]):
		c.Null()
	}
}

func bLMPop(c *Context) {
	timeoutMillis, ok := c.TimeoutArg(1)
	if !ok {
		return
	}
	m, ok := c.multiPop(2, "left", "right")
	if !ok {
		return
	}
	keys := m.keys
	m.keys = c.Candidates(keys)
	if !c.popFirstList(m) && !c.Block(store.List, timeoutMillis, keys) {
		c.NullArray()
	}
}
