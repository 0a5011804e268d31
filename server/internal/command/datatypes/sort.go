package datatypes

import (
	"bytes"
	"math"
	"slices"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// sortCommands returns SORT and SORT_RO. They sort the elements of a list, a
// set or a sorted set.
func sortCommands() []handler.Command {
	return []handler.Command{
		{Name: "sort", Arity: -2, Flags: write | denyOOM | movableKeys, First: 1, KeySpec: "RO ACCESS|OW UPDATE", Keys: sortKeys,
			Reaches: sortReaches,
			Run:     sortKey, Categories: "set sortedset list dangerous"},
		{Name: "sort_ro", Arity: -2, Flags: readOnly | movableKeys, First: 1, KeySpec: "RO ACCESS", Reaches: sortReaches,
			Run:        sortKey,
			Categories: "set sortedset list dangerous"},
	}
}

// sortKeys returns the positions of the keys in the arguments of SORT: the key
// to sort, and the destination after STORE.
func sortKeys(positions []int, args [][]byte) ([]int, bool) {
	stored := 0
	for at := 2; at < len(args); at++ {
		switch {
		case handler.IsWord(args[at], "limit"):
			at += 2
		case handler.IsWord(args[at], "get"), handler.IsWord(args[at], "by"):
			at++
		case handler.IsWord(args[at], "store") && at+1 < len(args):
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
		if (handler.IsWord(args[at], "by") || handler.IsWord(args[at], "get")) && bytes.IndexByte(args[at+1], '*') >= 0 {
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

func parseSortOptions(c *handler.Call) (o sortOptions, ok bool) {
	o.count = -1
	for at := 2; at < len(c.Args); at++ {
		left := len(c.Args) - at - 1
		switch word := c.Args[at]; {
		case handler.IsWord(word, "asc"):
			o.desc = false
		case handler.IsWord(word, "desc"):
			o.desc = true
		case handler.IsWord(word, "alpha"):
			o.alpha = true
		case handler.IsWord(word, "limit") && left >= 2:
			if o.offset, o.count, ok = c.IntArgs(at + 1); !ok {
				return o, false
			}
			at += 2
		case handler.IsWord(word, "store") && left >= 1 && c.Host.Writes():
			at++
			o.store = c.Args[at]
		case handler.IsWord(word, "by") && left >= 1:
			at++
			o.by = c.Args[at]
			switch hasStar := bytes.IndexByte(o.by, '*') >= 0; {
			case !hasStar:
				o.unsorted = true
			case c.Host.InCluster():
				c.Error("ERR BY option of SORT denied in Cluster mode.")
				return o, false
			}
		case handler.IsWord(word, "get") && left >= 1:
			at++
			if c.Host.InCluster() {
				c.Error("ERR GET option of SORT denied in Cluster mode.")
				return o, false
			}
			o.get = append(o.get, c.Args[at])
		default:
			c.Error(handler.ErrSyntax)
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

func sortKey(c *handler.Call) {
	o, ok := parseSortOptions(c)
	if !ok {
		return
	}
	e, _ := c.Lookup(c.Args[1])
	if o.unsorted && e.Type == store.Set && (o.store != nil || c.Host.InScript()) {
		// Sort the elements anyway. A set has no fixed order, but a stored
		// result, or one in a script, must always be the same.
		o.unsorted = false
		o.alpha = true
		o.by = nil
	}
	// SORT may lock further slots below, and the dispatcher would then misread those
	// slots' change counters as changes. So job.store records the command itself.
	c.Host.NoEffect()
	job := sortJob{Call: c, options: o}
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

// order sorts the elements. It returns false if a numeric sort meets a value
// that is not a number.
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
		return handler.BoolToInt(a.by != nil) - handler.BoolToInt(b.by != nil)
	case alpha:
		return bytes.Compare(a.by, b.by)
	case a.score < b.score:
		return -1
	case a.score > b.score:
		return 1
	}
	return bytes.Compare(a.element, b.element)
}

// each calls visit for each value of the result, in order. If a GET pattern
// refers to a key that does not exist, the value is nil.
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
		made := listOf(j.Call, key, store.Entry{}) // the list replaces the old value of the key
		pushElements(j.Call, &made, texts, false)
	}
	if changed {
		j.EffectAsIs()
	}
	j.Int(int64(len(texts)))
}

// sortJob holds the elements of a running SORT.
type sortJob struct {
	*handler.Call
	options sortOptions
	items   []sortItem
	texts   []byte // buffer for the bytes of all elements
	name    []byte // buffer for the key name that j.target returns
}

// sortItem is an element of the sorted key.
type sortItem struct {
	element []byte
	by      []byte // value to sort by; nil: the BY key does not exist
	score   float64
}

// SORT first locks only the slots of the keys that BY and GET derive from the
// elements. The elements may change while it takes those locks. After
// maxReachTries attempts, SORT locks every slot.
const maxReachTries = 3

// read copies the elements of the sorted key. If BY or GET derives further keys
// from them, it also locks the slots of those keys. If read returns false, it
// has replied with an error.
func (j *sortJob) read(e store.Entry) bool {
	for try := 0; ; try++ {
		if e.Type != store.None && e.Type != store.List && e.Type != store.Set && e.Type != store.SortedSet {
			j.WrongType()
			return false
		}
		j.load(e)
		if !sortReaches(j.Args) {
			return true
		}
		missing := j.missingSlots()
		if len(missing) == 0 {
			return true
		}
		if try == maxReachTries {
			missing = slices.Collect(slot.In([]slot.Range{{Last: slot.Slot(j.Host.Slots() - 1)}}))
		}
		if !j.Host.LockMore(missing) {
			return false
		}
		if o := j.options; o.store != nil && j.Host.InFlight(o.store) {
			j.Error("TRYAGAIN Multiple keys request during rehashing of slot")
			return false
		}
		e, _ = j.TableOf(j.Args[1]).Peek(j.Args[1]) // the key may have changed while its slot was not locked
	}
}

// load copies the elements of the sorted key. If they need not be sorted, it
// copies only those that LIMIT may select.
func (j *sortJob) load(e store.Entry) {
	j.items, j.texts = j.items[:0], []byte{} // not nil, since an empty element must not be nil
	o := j.options
	most := int64(math.MaxInt64)
	backward := o.unsorted && o.desc && e.Type != store.Set
	if o.unsorted && !backward && o.count >= 0 && o.count < math.MaxInt64-max(o.offset, 0) {
		most = max(o.offset, 0) + o.count
	}
	EachElement(e, func(element []byte) bool {
		if int64(len(j.items)) >= most {
			return false
		}
		at := len(j.texts)
		j.texts = append(j.texts, element...)
		j.items = append(j.items, sortItem{element: nonNil(j.texts[at:len(j.texts):len(j.texts)])})
		return true
	})
	if backward {
		slices.Reverse(j.items)
	}
}

// target returns the key that results from substituting an element into a
// pattern. If the pattern contains "->", it also returns the hash field. ok is
// false if the pattern has no star.
func (j *sortJob) target(pattern, element []byte) (key, field []byte, ok bool) {
	star := bytes.IndexByte(pattern, '*')
	if star < 0 {
		return nil, nil, false
	}
	rest := pattern[star+1:]
	if arrow := bytes.Index(rest, []byte("->")); arrow >= 0 && arrow+2 < len(rest) {
		rest, field = rest[:arrow], rest[arrow+2:]
	}
	j.name = append(append(append(j.name[:0], pattern[:star]...), element...), rest...)
	return j.name, field, true
}

// follow returns the value that a pattern refers to for an element: a String or
// a hash field. For the pattern "#", this is the element itself. If there is no
// such value, follow returns nil. The value is valid until the table changes.
func (j *sortJob) follow(pattern, element []byte) []byte {
	if string(pattern) == "#" {
		return element
	}
	key, field, ok := j.target(pattern, element)
	if !ok {
		return nil
	}
	switch e, _ := j.Host.LockedTable(key).Get(key); {
	case field != nil && e.Type == store.Hash:
		if text, found := fieldValue(&e, field, nil); found {
			return nonNil(text)
		}
	case field == nil && e.Type == store.String:
		return nonNil(e.Value)
	}
	return nil
}

// nonNil returns an empty slice instead of nil. For SORT, nil means that there
// is no value.
func nonNil(value []byte) []byte {
	if value == nil {
		return []byte{}
	}
	return value
}

// missingSlots returns the slots that the BY and GET keys need and that are not
// yet locked.
func (j *sortJob) missingSlots() (missing []slot.Slot) {
	seen := make(map[slot.Slot]bool)
	for _, pattern := range append([][]byte{j.options.by}, j.options.get...) {
		for _, item := range j.items {
			key, _, ok := j.target(pattern, item.element)
			if !ok {
				break
			}
			if s := j.Host.Slots().Of(key); !seen[s] && !j.Host.Holds(s) {
				seen[s] = true
				missing = append(missing, s)
			}
		}
	}
	return missing
}

// parseSortScore parses a number as SORT in Redis does.
func parseSortScore(text []byte) (float64, bool) {
	f, outside, ok := parseLooseDouble(text)
	return f, ok && !outside
}
