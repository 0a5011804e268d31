package aof

import (
	"hash/maphash"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
)

// The limits of a Keyspace.
const (
	// MaxKeys is the largest number of keys that exist at the same time.
	// Further keys are ignored.
	MaxKeys = 5 << 20
	// MaxKeyBytes is the largest total size of the keys' names.
	MaxKeyBytes = 1 << 30
	// MaxElementBytes limits the memory for the names of elements,
	// approximately. Above this limit, a collection that grows keeps only its
	// element count.
	MaxElementBytes = 512 << 20
)

// Keyspace applies the commands of an append-only file to a model of the keys.
// When all commands have been applied, it holds the type, the expiry, the number of
// elements and the approximate memory of each key. It stores no values, except
// the members of sets and sorted sets and the names of fields, because these
// show when a collection becomes empty and its key disappears.
//
// Its memory is limited. When the names take more than MaxElementBytes, the
// model only has the smallest and largest possible number of elements, and
// marks keys that may not exist.
//
//	keyspace.go    databases and keys
//	collection.go  the elements of a collection
//	load.go        values from dumps and from RESTORE
//	memory.go      sizes and encodings
//	do.go          the table of commands; *commands.go contain their effects
type Keyspace struct {
	dbs      map[int]database
	selected int // number of the selected database

	keys, keyBytes  int
	elementBytes    int
	maxKeys         int // MaxKeys, or less in tests
	maxElementBytes int
	missed          bool
	unfollowed      map[string]uint64
	emptied         slotSet // slots whose keys s.sweep will remove; nil if there are none
	estimator       *rdb.Estimator
	seed            maphash.Seed
	found           []keyspec.Key // the keys of the current command; reused
}

// database holds the keys of a database by name.
type database map[string]key

// key describes a key of the model.
type key struct {
	value       *collection // nil for strings and values of modules
	length      uint64      // length of a string
	expiry      expiry
	kind        rdb.Kind
	shared      bool // as in rdb.Entry
	hyperLogLog bool
	roughLength bool // the length depends on the value, as that of a counter does
	integer     bool // whether a string is an integer
	unsure      bool // the key may not exist, because of a command without a handler
}

// mayBeGone reports whether the key may not exist, because a command whose
// effect is not known exactly may have emptied it.
func (k *key) mayBeGone() bool {
	return k.unsure || k.value != nil && k.value.minLen == 0 && k.kind != rdb.Stream
}

// NewKeyspace returns a Keyspace without keys. It estimates memory as Redis 7.0
// uses it, unless SizeWith sets another version.
func NewKeyspace() *Keyspace {
	return &Keyspace{
		dbs: map[int]database{}, maxKeys: MaxKeys, maxElementBytes: MaxElementBytes,
		estimator: rdb.NewEstimator(rdb.Info{}, false), seed: maphash.MakeSeed(), unfollowed: map[string]uint64{},
	}
}

// Hold sets the memory limit for tracked elements. The default is
// MaxElementBytes.
func (s *Keyspace) Hold(elementBytes int) { s.maxElementBytes = elementBytes }

// SizeWith sets the model of the memory of keys. It must precede Load.
func (s *Keyspace) SizeWith(e *rdb.Estimator) { s.estimator = e }

// Select selects the database for the following commands.
func (s *Keyspace) Select(db int) { s.selected = db }

// DB returns the selected database.
func (s *Keyspace) DB() int { return s.selected }

// Missed reports whether keys were ignored because of MaxKeys or MaxKeyBytes.
func (s *Keyspace) Missed() bool { return s.missed }

// FoundKey describes a key of the Keyspace.
type FoundKey struct {
	DB           int
	Name         string
	Kind         rdb.Kind
	Elements     uint64 // largest possible number of elements
	Bytes        uint64 // approximate memory
	TextBytes    uint64 // the length of a string, if HasTextBytes is set
	HasTextBytes bool
	Encoding     rdb.Encoding
	Shared       bool  // as in rdb.Entry
	ExpireMillis int64 // Unix time; 0: never
	// Unsure means that the key may not exist, because a command whose effect is
	// not known exactly may have emptied it.
	Unsure bool
}

// Each calls the given function for every key, in no particular order. The
// FoundKey is valid only during that call. endMillis is when the log ends.
func (s *Keyspace) Each(endMillis int64, do func(*FoundKey)) {
	if s.emptied != nil {
		s.sweep()
	}
	var f FoundKey
	for db, keys := range s.dbs {
		for name, k := range keys {
			f = FoundKey{DB: db, Name: name, Kind: k.kind, Elements: 1, Unsure: k.mayBeGone(), Shared: k.shared, ExpireMillis: k.end(endMillis)}
			if c := k.value; c != nil {
				f.Elements = c.maxLen
			}
			f.TextBytes = k.length
			f.HasTextBytes = k.kind == rdb.String && !k.roughLength && !k.unsure && !s.missed
			f.Bytes, f.Encoding = k.memory(s.estimator, len(name))
			do(&f)
		}
	}
}

// db returns a database, which it creates if necessary.
func (s *Keyspace) db(number int) database {
	keys := s.dbs[number]
	if keys == nil {
		keys = database{}
		s.dbs[number] = keys
	}
	return keys
}

// find returns a key of the selected database.
func (s *Keyspace) find(name []byte) (key, bool) {
	k, there := s.dbs[s.selected][string(name)]
	return k, there
}

// taken reports whether a key certainly exists. Commands such as RENAMENX do
// nothing if their destination exists, and a log only contains them if they did
// something. So if the destination is uncertain, it did not exist, and taken
// returns false.
func (s *Keyspace) taken(db int, name []byte) bool {
	k, there := s.dbs[db][string(name)]
	return there && !k.mayBeGone()
}

// source returns a key that a logged command moves or copies. The key must have
// existed, so its unsure flag is cleared.
func (s *Keyspace) source(name []byte) (key, bool) {
	k, there := s.find(name)
	k.unsure = false
	if k.value != nil {
		k.value.minLen = max(k.value.minLen, min(k.value.maxLen, 1))
	}
	return k, there
}

// put sets the value of a key and replaces the old one.
func (s *Keyspace) put(db int, name []byte, k key) {
	keys := s.db(db)
	old, there := keys[string(name)]
	switch {
	case there:
		if old.value != k.value {
			s.stopTracking(old.value)
		}
	case s.keys >= s.maxKeys || s.keyBytes+len(name) > MaxKeyBytes:
		s.missed = true
		s.stopTracking(k.value)
		return
	default:
		s.keys++
		s.keyBytes += len(name)
	}
	keys[string(name)] = k
}

// remove removes a key and its value.
func (s *Keyspace) remove(db int, name []byte) {
	if k, there := s.dbs[db][string(name)]; there {
		s.stopTracking(k.value)
		s.drop(db, name)
	}
}

// drop removes a key, but keeps its value, which another key has taken over.
func (s *Keyspace) drop(db int, name []byte) {
	delete(s.dbs[db], string(name))
	s.keys--
	s.keyBytes -= len(name)
}

// flush empties a database.
func (s *Keyspace) flush(db int) {
	for name, k := range s.dbs[db] {
		s.stopTracking(k.value)
		s.keys--
		s.keyBytes -= len(name)
	}
	delete(s.dbs, db)
}

// change returns a key's collection for a command that adds elements. It
// creates the collection if the key does not exist. It replaces a key of
// another type, since the server must have deleted that key earlier.
func (s *Keyspace) change(name []byte, kind rdb.Kind) *collection {
	if k, there := s.find(name); there && k.kind == kind && k.value != nil {
		if k.unsure {
			k.unsure = false
			s.dbs[s.selected][string(name)] = k
		}
		return k.value
	}
	c := newCollection(kind)
	s.put(s.selected, name, key{value: c, kind: kind})
	return c
}

// existing returns a key's collection for a command that removes elements. It
// returns nil if the key does not exist or has another type.
func (s *Keyspace) existing(name []byte, kind rdb.Kind) *collection {
	k, there := s.find(name)
	if !there || k.kind != kind || k.value == nil {
		return nil
	}
	return k.value
}

// removeIfEmpty removes a key if its collection is empty.
func (s *Keyspace) removeIfEmpty(name []byte) {
	if k, there := s.find(name); there && k.value != nil && k.value.maxLen == 0 && k.kind != rdb.Stream {
		s.remove(s.selected, name)
	}
}

// collection returns the collection of a key, or an empty one if the key has
// none.
func (s *Keyspace) collection(name []byte) *collection {
	if k, there := s.find(name); there && k.value != nil {
		return k.value
	}
	return &collection{}
}
