package command

import "bytes"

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
// in the second one, and replies with it. If a key has another type, it replies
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
	text := replied(c.Out[replyAt:])
	switch same := string(source) == string(target); {
	// Do not remove the only element, since that would delete the key and its
	// expiry.
	case same && from.length == 1:
		from.touch()
	// Remove the element first, since the list might not have room for another
	// one.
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

// replied returns the text of the bulk string in a reply. The text stays valid
// when the list changes.
func replied(reply []byte) []byte {
	return reply[bytes.IndexByte(reply, '\n')+1 : len(reply)-2]
}
