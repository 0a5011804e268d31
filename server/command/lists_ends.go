package command

import "strconv"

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
// keys at position `at`. The word `first` or `last` must follow the keys: LEFT
// or RIGHT for lists, and MIN or MAX for sorted sets. If ok is false,
// c.multiPop has replied with an error.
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
	if m, ok := c.multiPop(1, "left", "right"); ok && !c.popFirst(m) {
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

// popFirst removes elements from the first list that is not empty, and replies
// with them. If a key has another type, it replies with an error. If all lists
// are empty, it returns false without a reply.
func (c *Context) popFirst(m multiPop) bool {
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
