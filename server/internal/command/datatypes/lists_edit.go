package datatypes

import (
	"math"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

func lSet(c *handler.Call) {
	l, ok := lookupList(c, c.Args[1])
	if !ok {
		return
	}
	if l.length == 0 {
		c.Error(handler.ErrNoKey)
		return
	}
	n, ok := c.IntArg(2)
	if !ok {
		return
	}
	at, inside := l.index(n)
	if !inside {
		c.Error("ERR index out of range")
		return
	}
	text := c.Args[3:4]
	if l.large == nil && l.fits(text) {
		edit(l.table, l.key, l.packed, listpack.Splice(l.packed, listpack.Seek(l.packed, at), 1, text...))
	} else {
		if l.large == nil {
			l.enlarge()
		}
		l.large.Set(at, text[0])
		l.changed()
	}
	c.OK()
}

func lInsert(c *handler.Call) {
	after, ok := c.EitherArg(2, "after", "before")
	if !ok {
		return
	}
	l, ok := lookupList(c, c.Args[1])
	if !ok {
		return
	}
	if l.length == 0 {
		c.Int(0)
		return
	}
	pivot := -1
	l.search(c.Args[3], false, l.length, func(index int) bool {
		pivot = index
		return false
	})
	if pivot < 0 {
		c.Int(-1)
		return
	}
	l.insert(pivot, after, c.Args[4:5])
	c.Int(int64(l.length) + 1)
}

// insert inserts a new element before or after the element at an index.
func (l *list) insert(index int, after bool, text [][]byte) {
	if l.large == nil && l.fits(text) {
		at := listpack.Seek(l.packed, index)
		if after {
			at = listpack.Next(l.packed, at)
		}
		edit(l.table, l.key, l.packed, listpack.Splice(l.packed, at, 0, text...))
		return
	}
	if l.large == nil {
		l.enlarge()
	}
	l.large.Insert(index, after, text[0])
	l.table.Changed(l.key)
}

func lRem(c *handler.Call) {
	count, ok := c.IntArg(2)
	if !ok {
		return
	}
	l, ok := lookupList(c, c.Args[1])
	if !ok {
		return
	}
	c.Int(int64(l.remove(c.Args[3], int(count))))
}

// remove removes elements that equal text, and returns how many it removed. If
// count is positive, it removes at most count elements, beginning at the head.
// If count is negative, it removes at most -count elements, beginning at the
// tail. If count is 0, it removes all of them.
func (l *list) remove(text []byte, count int) (removed int) {
	switch {
	case l.packed != nil:
		return l.removePacked(text, count)
	case l.large == nil:
		return 0
	}
	if removed = l.large.Remove(text, count); removed == l.length {
		l.table.Delete(l.key)
	} else if removed > 0 {
		l.changed()
	}
	return removed
}

func (l *list) removePacked(text []byte, count int) (removed int) {
	needle := listpack.NewNeedle(text)
	found, skip := needle.Count(l.packed), 0
	removed = found
	switch {
	case count > 0:
		removed = min(found, count)
	case count < 0 && count > math.MinInt:
		removed = min(found, -count)
		skip = found - removed
	}
	if removed == l.length {
		l.table.Delete(l.key)
	} else if removed > 0 {
		lp := l.table.Resize(l.key, len(l.packed), store.Plain)
		l.table.Resize(l.key, len(needle.Remove(lp, skip, removed)), store.Plain)
	}
	return removed
}

func lTrim(c *handler.Call) {
	start, stop, ok := c.IntArgs(2)
	if !ok {
		return
	}
	l, ok := lookupList(c, c.Args[1])
	if !ok {
		return
	}
	from, to := indexRange(start, stop, l.length)
	switch {
	case l.length == 0:
	case to-from == l.length: // nothing to remove, but WATCH treats it as a change
		l.touch()
		c.Host.NoEffect()
	default:
		l.keep(from, to)
	}
	c.OK()
}
