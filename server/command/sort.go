package command

import (
	"bytes"
	"slices"

	"slotbench/server/store"
)

// sortCommands returns SORT and SORT_RO. They sort the elements of a list, a
// set or a sorted set.
func sortCommands() []Command {
	return []Command{
		{Name: "sort", Arity: -2, Flags: Write | DenyOOM | MovableKeys, First: 1, KeySpec: "RO ACCESS|OW UPDATE", Keys: sortKeys, Reaches: sortReaches,
			Run: sortKey, Categories: "set sortedset list dangerous"},
		{Name: "sort_ro", Arity: -2, Flags: ReadOnly | MovableKeys, First: 1, KeySpec: "RO ACCESS", Reaches: sortReaches, Run: sortKey,
			Categories: "set sortedset list dangerous"},
	}
}

// sortKeys returns the positions of the keys in the arguments of SORT: the key
// to sort, and the destination after STORE.
func sortKeys(positions []int, args [][]byte) ([]int, bool) {
	stored := 0
	for at := 2; at < len(args); at++ {
		switch {
		case isWord(args[at], "limit"):
			at += 2
		case isWord(args[at], "get"), isWord(args[at], "by"):
			at++
		case isWord(args[at], "store") && at+1 < len(args):
			at++
			stored = at
		}
	}
	return sourceAndDestination(positions, stored), true
}

// sourceAndDestination appends the positions of two keys: 1 for the source, and
// `stored` for the destination. If `stored` is 0, there is no destination.
func sourceAndDestination(positions []int, stored int) []int {
	positions = append(positions, 1)
	if stored > 0 {
		positions = append(positions, stored)
	}
	return positions
}

// sortReaches reports whether SORT must read further keys because of BY or GET.
// Their names depend on the sorted elements, so they may be in any slot.
func sortReaches(args [][]byte) bool {
	for at := 2; at+1 < len(args); at++ {
		if (isWord(args[at], "by") || isWord(args[at], "get")) && bytes.IndexByte(args[at+1], '*') >= 0 {
			return true
		}
	}
	return false
}

// sortOptions holds the options of SORT.
type sortOptions struct {
	by            []byte   // pattern of BY; nil: sort by the elements themselves
	get           [][]byte // patterns of GET; none: reply with the elements themselves
	store         []byte   // destination; nil: reply with the result
	offset, count int64    // arguments of LIMIT; count -1: all elements
	unsorted      bool     // the pattern of BY has no star, so do not sort
	desc, alpha   bool
}

func (c *Context) sortOptions() (o sortOptions, ok bool) {
	o.count = -1
	for at := 2; at < len(c.Args); at++ {
		left := len(c.Args) - at - 1
		switch word := c.Args[at]; {
		case isWord(word, "asc"):
			o.desc = false
		case isWord(word, "desc"):
			o.desc = true
		case isWord(word, "alpha"):
			o.alpha = true
		case isWord(word, "limit") && left >= 2:
			if o.offset, o.count, ok = c.IntArgs(at + 1); !ok {
				return o, false
			}
			at += 2
		case isWord(word, "store") && left >= 1 && c.Command.Flags&Write != 0:
			at++
			o.store = c.Args[at]
		case isWord(word, "by") && left >= 1:
			at++
			o.by = c.Args[at]
			switch hasStar := bytes.IndexByte(o.by, '*') >= 0; {
			case !hasStar:
				o.unsorted = true
			case c.Router != nil:
				c.Error("ERR BY option of SORT denied in Cluster mode.")
				return o, false
			}
		case isWord(word, "get") && left >= 1:
			at++
			if c.Router != nil {
				c.Error("ERR GET option of SORT denied in Cluster mode.")
				return o, false
			}
			o.get = append(o.get, c.Args[at])
		default:
			c.Error(errSyntax)
			return o, false
		}
	}
	return o, true
}

// bounds returns the range of elements that LIMIT selects: start <= i < end. n
// is the number of elements.
func (o sortOptions) bounds(n int) (start, end int) {
	from := min(max(o.offset, 0), int64(n))
	count := min(o.count, int64(n))
	if count < 0 {
		count = int64(n)
	}
	return int(from), int(min(from+count, int64(n)))
}

func sortKey(c *Context) {
	o, ok := c.sortOptions()
	if !ok {
		return
	}
	e, _ := c.Lookup(c.Args[1])
	if o.unsorted && e.Type == store.Set && (o.store != nil || c.mode == InScript || c.mode == InReadOnlyScript) {
		// Sort the elements anyway. A set has no fixed order, but a stored
		// result, or one in a script, must always be the same.
		o.unsorted, o.alpha, o.by = false, true, nil
	}
	// Do not record the command in the usual way, which fails if the set of
	// locked slots changes. SORT may lock further slots below. Therefore,
	// job.store records the command itself.
	c.noEffect()
	job := sortJob{Context: c, options: o}
	if !job.read(e) {
		return
	}
	if !o.unsorted && !job.order() {
		c.Error("ERR One or more scores can't be converted into double")
		return
	}
	start, end := o.bounds(len(job.items))
	job.items = job.items[start:end]
	if o.store != nil {
		job.store()
		return
	}
	job.reply()
}

// order sorts the elements. It returns false if the value of an element must be
// a number but is not.
func (j *sortJob) order() bool {
	o := j.options
	for i := range j.items {
		item := &j.items[i]
		item.by = item.element
		if o.by != nil {
			item.by = j.follow(o.by, item.element)
		}
		if item.by == nil || o.alpha {
			continue
		}
		var ok bool
		if item.score, ok = parseSortScore(item.by); !ok {
			return false
		}
	}
	slices.SortStableFunc(j.items, func(a, b sortItem) int {
		n := a.compare(b, o.alpha)
		if o.desc {
			return -n
		}
		return n
	})
	return true
}

// compare returns a negative number if a comes before b, 0 if they are equal,
// and a positive number otherwise.
func (a sortItem) compare(b sortItem, alpha bool) int {
	switch {
	case alpha && (a.by == nil || b.by == nil):
		return digit(a.by != nil) - digit(b.by != nil)
	case alpha:
		return bytes.Compare(a.by, b.by)
	case a.score < b.score:
		return -1
	case a.score > b.score:
		return 1
	}
	return bytes.Compare(a.element, b.element)
}

// each calls visit for each value of the result, in order. If GET leads to a
// key that does not exist, the value is nil.
func (j *sortJob) each(visit func(value []byte)) {
	for _, item := range j.items {
		if len(j.options.get) == 0 {
			visit(item.element)
		}
		for _, pattern := range j.options.get {
			visit(j.follow(pattern, item.element))
		}
	}
}

func (j *sortJob) results() int { return len(j.items) * max(1, len(j.options.get)) }

func (j *sortJob) reply() {
	j.Array(j.results())
	j.each(func(value []byte) {
		if value == nil {
			j.Null()
			return
		}
		j.Bulk(value)
	})
}

func (j *sortJob) store() {
	texts := make([][]byte, 0, j.results())
	j.each(func(value []byte) { texts = append(texts, slices.Clone(value)) })
	key := j.options.store
	changed := true
	if len(texts) == 0 {
		changed = j.TableOf(key).Delete(key)
	} else {
		made := j.listOf(key, store.Entry{}, false) // the list replaces the old value of the key
		j.push(&made, texts, false)
	}
	if changed {
		j.effectAsIs()
	}
	j.Int(int64(len(texts)))
}
