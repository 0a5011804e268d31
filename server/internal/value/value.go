// Package value implements the values of keys. It contains the types for large
// collections. It converts every value to the bytes of RDB files and DUMP
// payloads, and back. It also decides which collections are packed, which means
// stored in a listpack or an intset instead of one of these types. The package
// contains no commands, takes no locks, reads no clock and opens no files.
//
// Hash, List, Set and SortedSet hold collections that are too large to be
// packed. Stream holds every stream, even a small one. These types store their
// elements in a few pieces of memory without pointers, so that the garbage
// collector has little to scan. They report the memory that they use. A
// collection may only be used while the lock of its slot is held.
package value

import (
	"fmt"

	"slotbench/server/internal/store"
)

// Limits holds the size limits of packed collections, as set in redis.conf.
type Limits struct {
	HashEntries, HashValueBytes           int
	ListSize                              int // limit per list node: -1 to -5 mean 4 to 64 KiB; a positive value counts elements
	SetIntsetEntries                      int
	SetEntries, SetValueBytes             int
	SortedSetEntries, SortedSetValueBytes int
	StreamNodeEntries, StreamNodeBytes    int // largest size of a node in a stream; 0: no limit
	SparseSketchBytes                     int // the parameter hll-sparse-max-bytes
	// Names70 makes OBJECT ENCODING return the names that Redis 7.0 uses. In
	// Redis 7.0, no set is a listpack, and every list is a quicklist. By
	// default, the names are those of Redis 7.2 and later.
	Names70 bool
}

// PackedListBytes is the largest size of a packed list. The default of
// list-max-listpack-size is higher. Here, larger lists are not packed, since a
// push at the head of a packed list must move all elements.
const PackedListBytes = 2 << 10

// A hash with a field or value beyond hash-max-listpack-value stays packed
// within these limits, with the form store.Hashtable. As a Hash, it would be in
// Go's heap, and a full cache that replaces such keys would keep the garbage
// collector busy. The limits are low, since a lookup walks the fields and a
// change may copy all bytes.
const (
	packedHashtableFields = 16
	packedHashtableBytes  = 8 << 10
)

// PacksHashtable reports whether a hash of this size may have the form
// store.Hashtable.
func PacksHashtable(fields, bytes int) bool {
	return fields <= packedHashtableFields && bytes <= packedHashtableBytes
}

// CloneObject returns a deep copy of a large collection.
func CloneObject(o store.Object) store.Object {
	switch o := o.(type) {
	case *List:
		return o.Clone()
	case *Set:
		return o.Clone()
	case *SortedSet:
		return o.Clone()
	case *Hash:
		return o.Clone()
	case *Stream:
		return o.Clone()
	}
	panic(fmt.Sprintf("value: a %T cannot be copied", o))
}
