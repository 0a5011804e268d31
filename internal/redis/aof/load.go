package aof

import "slotbench/internal/redis/rdb"

// Load adds a key from the dump at the beginning of an append-only file. The
// arguments t, version and value give the value's type, RDB version and encoded
// bytes. If value is nil, because it was too long, the elements are only
// counted.
func (s *Keyspace) Load(e *rdb.Entry, t rdb.Type, version uint16, value []byte) {
	s.put(e.DB, e.Key, s.loaded(e, t, version, value))
}

// loaded returns a key with a value from a dump.
func (s *Keyspace) loaded(e *rdb.Entry, t rdb.Type, version uint16, value []byte) key {
	if e.Kind == rdb.String {
		return key{kind: e.Kind, length: e.TextBytes, integer: e.Encoding == rdb.EncodingInt, shared: e.Shared, expiry: expiry(max(e.ExpireMillis, 0))}
	}
	c, complete := newCollection(e.Kind), false
	if value != nil && (c.members != nil || c.list != nil) {
		if c.members != nil && e.Elements <= uint64(max(0, s.maxElementBytes-s.elementBytes)/memberBytes) {
			c.members = make(map[string]float64, e.Elements)
		}
		r := loader{s: s, c: c, kind: e.Kind}
		_, _, err := rdb.Walk(&r, t, version, value)
		complete = err == nil && c.maxLen == e.Elements && r.text == nil
	}
	if !complete {
		s.stopTracking(c)
		c.minLen, c.maxLen = e.Elements, e.Elements
		if c.textBytes == 0 {
			c.textBytes, c.texts = e.MemoryBytes/2, true
		}
	}
	if e.Kind == rdb.Stream && value != nil { // most of a short stream's memory is unused
		c.textBytes = min(c.textBytes, uint64(len(value)))
	}
	k := key{kind: e.Kind, value: c, expiry: expiry(max(e.ExpireMillis, 0))}
	c.large = c.large || e.Encoding == rdb.EncodingHashtable || e.Encoding == rdb.EncodingSkiplist
	d := &dumped{bytes: e.MemoryBytes, encoding: e.Encoding}
	d.estimatedBytes, d.estimatedEncoding = k.estimate(s.estimator, len(e.Key))
	c.dumped = d
	return k
}

// loader adds the elements of a dumped value to a collection.
type loader struct {
	s    *Keyspace
	c    *collection
	kind rdb.Kind
	text []byte // a member awaiting its score, or a field awaiting its value
	last []byte // the last complete field
}

// Text adds an element, or a part of one: a member, a field or a value.
func (r *loader) Text(text []byte) {
	r.c.noteText(text, uint64(len(text)))
	switch {
	case r.kind == rdb.List:
		r.s.push(r.c, text, false)
	case r.c.members == nil:
	case r.kind == rdb.Set:
		r.s.set(r.c, text, 0)
	case r.text == nil:
		r.text = append([]byte{}, text...)
	default: // the value of a field
		r.s.set(r.c, r.text, float64(packedLength(text, uint64(len(text)))))
		r.last = r.text
		r.text = nil
	}
}

// Expires implements rdb.Expirer.
func (r *loader) Expires(atMillis int64) { r.c.expireField(r.last, expiry(max(atMillis, 0))) }

// Score sets the score of the last member.
func (r *loader) Score(score float64) {
	if r.c.members != nil {
		r.s.set(r.c, r.text, score)
	}
	r.text = nil
}
