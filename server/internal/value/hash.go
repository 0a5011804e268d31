package value

// Hash is a hash that is too large to be packed. Its fields are unordered.
type Hash struct{ table }

// NewHash returns a hash without fields.
func NewHash() *Hash { return &Hash{newTable(true)} }

// Get returns the value of a field. The value is valid until the hash changes.
func (h *Hash) Get(field []byte) (value []byte, ok bool) {
	_, r, ok := h.find(field, hashOf(field))
	if !ok {
		return nil, false
	}
	_, value = h.entry(r)
	return value, true
}

// Set sets the value of a field, and reports whether the field is new. It
// copies both arguments.
func (h *Hash) Set(field, value []byte) (added bool) { return h.set(field, value) }

// Delete removes a field, and reports whether the field existed.
func (h *Hash) Delete(field []byte) bool { return h.remove(field) }

// Each calls visit for every field until visit returns false. The arguments of
// visit are valid only during the call. visit must not change the hash.
func (h *Hash) Each(visit func(field, value []byte) bool) { h.visitAll(visit) }

// Scan calls visit for some of the fields; the want argument says roughly how
// many. It returns the cursor for the next call, or 0 at the end. A scan begins
// with cursor 0. It visits each field that exists during the whole scan at
// least once, even if the hash changes between the calls. visit must not change
// the hash.
func (h *Hash) Scan(cursor uint64, want int, visit func(field, value []byte)) (next uint64) {
	return h.scan(cursor, want, visit)
}

// Random returns a random field. pick must be a uniformly distributed random
// number. The hash must not be empty.
func (h *Hash) Random(pick uint64) (field, value []byte) { return h.entry(h.random(pick)) }

// Clone returns a deep copy.
func (h *Hash) Clone() *Hash {
	c := new(Hash)
	c.copyFrom(&h.table)
	return c
}
