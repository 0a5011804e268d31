package value

// Set is a set that is too large to be packed. Its members are unordered.
type Set struct{ table }

// NewSet returns an empty set.
func NewSet() *Set { return &Set{newTable(false)} }

// Has reports whether the set contains member.
func (s *Set) Has(member []byte) bool {
	_, _, ok := s.find(member, hashOf(member))
	return ok
}

// Add adds a member, and reports whether the member is new. It copies the
// argument.
func (s *Set) Add(member []byte) bool { return s.set(member, nil) }

// Remove removes a member, and reports whether the set contained it.
func (s *Set) Remove(member []byte) bool { return s.remove(member) }

// Each calls visit for every member until visit returns false. The argument of
// visit is valid only during the call. visit must not change the set.
func (s *Set) Each(visit func(member []byte) bool) {
	s.visitAll(func(member, _ []byte) bool { return visit(member) })
}

// Scan calls visit for about want members. It returns the cursor for the next
// call, or 0 at the end. A scan begins with cursor 0. It visits each member
// that exists during the whole scan at least once, even if the set changes
// between the calls. visit must not change the set.
func (s *Set) Scan(cursor uint64, want int, visit func(member []byte)) (next uint64) {
	return s.scan(cursor, want, func(member, _ []byte) { visit(member) })
}

// Random returns a random member, which is valid until the set changes. pick
// must be a uniformly distributed random number. The set must not be empty.
func (s *Set) Random(pick uint64) []byte { return s.key(s.random(pick)) }

// Clone returns a deep copy.
func (s *Set) Clone() *Set {
	c := new(Set)
	c.copyFrom(&s.table)
	return c
}
