package command

import (
	"strings"

	"slotbench/server/store"
)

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
	if !c.popFirst(m) && !c.Block(store.List, timeoutMillis, keys) {
		c.NullArray()
	}
}
