package command

import (
	"bytes"
	"math"
	"slices"

	"slotbench/internal/slot"
	"slotbench/server/store"
)

// sortJob holds the elements of a running SORT.
type sortJob struct {
	*Context
	options sortOptions
	items   []sortItem
	texts   []byte // memory for the texts of all elements
	name    []byte // memory for the name that target returns
}

// sortItem is an element of the sorted key.
type sortItem struct {
	element []byte
	by      []byte // text by which the element is sorted; nil: the key of BY does not exist
	score   float64
}

// SORT first locks only the slots of the keys to which its elements lead. These
// may change meanwhile. After maxReachTries attempts, SORT locks every slot.
const maxReachTries = 3

// read copies the elements of the sorted key. If they lead to further keys, it
// also locks the slots of those keys. If read returns false, it has replied
// with an error.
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
			missing = slices.Collect(slot.In([]slot.Range{{Last: slot.Slot(j.Store.Count() - 1)}}))
		}
		j.lockMore(missing)
		if o := j.options; o.store != nil && j.Flights.Await(o.store, func() {}) {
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
	eachElement(e, func(element []byte) bool {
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

// target returns the key to which a pattern leads for an element. If the
// pattern contains "->", field is the field of a hash. ok is false if the
// pattern has no star.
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

// follow returns the value to which a pattern leads: a String or a field of a
// hash. For the pattern "#", this is the element itself. If there is no such
// value, follow returns nil. The value is valid until the table changes.
func (j *sortJob) follow(pattern, element []byte) []byte {
	if string(pattern) == "#" {
		return element
	}
	key, field, ok := j.target(pattern, element)
	if !ok {
		return nil
	}
	switch e, _ := j.tableOf(j.Store.Count().Of(key)).Get(key); {
	case field != nil && e.Type == store.Hash:
		if v, found := fieldValue(e, field); found {
			return nonNil(v.Bytes(nil))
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

// missingSlots returns the slots that are not locked, but contain keys to which
// the elements lead.
func (j *sortJob) missingSlots() (missing []slot.Slot) {
	seen := make(map[slot.Slot]bool)
	for _, pattern := range append([][]byte{j.options.by}, j.options.get...) {
		for _, item := range j.items {
			key, _, ok := j.target(pattern, item.element)
			if !ok {
				break
			}
			if s := j.Store.Count().Of(key); !seen[s] && !j.holds(s) {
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
