package rdb

import (
	"math"
	"math/bits"
	"strconv"
	"strings"
)

// This file estimates what keys add to used_memory, without the Tables. It adds
// up the structures of the server that wrote the file, with the sizes that
// jemalloc allocates for them, on a 64-bit system.
//
// A file does not contain the history of its values. The estimate assumes that
// clients built each value incrementally, one command at a time, and did not
// change it afterwards (grown.go).

// The sizes of structures that all servers have, in bytes.
const (
	objectBytes      = 16
	pointerBytes     = 8
	dictBytes        = 56 // a hash table without its elements
	dictEntryBytes   = 24
	quicklistBytes   = 40
	quicklistNode    = 40
	zsetBytes        = 16
	skiplistBytes    = 32
	skiplistLevels   = 32
	skiplistLevel    = 16
	streamBytes      = 80
	streamNACKBytes  = 24
	radixTreeBytes   = 40 // an empty tree in Valkey 9.1
	radixTreeNode    = 27 // an average node in Valkey 9.1
	moduleValueBytes = 16
	embeddedString   = 4 // header and final zero byte of a string in an object
	smallestTable    = 4

	quicklistNodeBytes = 8 << 10 // a full node: list-max-listpack-size is -2
)

// StreamNodeBytes is the smallest size of a stream's last node, which still grows.
const StreamNodeBytes = 4096

// allocated returns the size that jemalloc allocates for n bytes: a multiple of
// 16 up to 128, and above that one of four sizes between powers of two.
func allocated(n uint64) uint64 {
	switch {
	case n <= 8:
		return 8
	case n <= 128:
		return (n + 15) &^ 15
	}
	step := uint64(1) << (bits.Len64(n-1) - 3)
	return (n + step - 1) &^ (step - 1)
}

// sdsBytes returns the size of a string with its header and final zero byte. The
// header is the smallest one that can hold the length.
func sdsBytes(length uint64) uint64 {
	switch {
	case length < 1<<5:
		return length + 2
	case length < 1<<8:
		return length + 4
	case length < 1<<16:
		return length + 6
	case length < 1<<32:
		return length + 10
	}
	return length + 18
}

// model holds the sizes of the structures in one version of a server.
type model struct {
	// keyInObject is true if the key and its expiry are part of the value's
	// object (Valkey 8.1, Redis 8.2).
	keyInObject bool
	// embeddedBytes is the largest size of an object that contains its key and
	// string. headBytes is the size of the object without them.
	embeddedBytes, headBytes uint64
	// entryBytes is the size of a key's entry in the table of the database.
	entryBytes uint64
	// smallLists is true if a list with one node is a listpack (7.2).
	smallLists bool
	// tables is true if the server has Valkey's hash tables with buckets,
	// instead of tables with linked entries.
	tables bool
	// compact is true if a field contains its value and a skiplist node its member, so
	// that their tables need no entry for each (Redis 8.6).
	compact bool
	// pendingByID is true if a further tree leads from each pending entry of a
	// stream to its groups (Redis 8.2).
	pendingByID bool
	// withoutLag is true if a stream and its groups have no counters for their lag, and
	// MEMORY USAGE counts only the bytes in use of its nodes (before Redis 7.0).
	withoutLag bool
	// omitsRoom is true if MEMORY USAGE leaves out the free room of a stream's last node (Redis 6.2, and since 8.6).
	omitsRoom bool
	// reported is true for Estimator.Reported.
	reported bool
	growth
}

// The versions in which structures changed, as 10000·major + 100·minor.
const (
	version62       = 60200
	version70       = 70000
	version72       = 70200
	version74       = 70400
	version81       = 80100
	version82       = 80200
	version86       = 80600
	version90       = 90000
	version91       = 90100
	formatOfRedis72 = 11
	formatOfRedis74 = 12
	formatOfRedis86 = 13
)

// LinksSlots reports whether the server that wrote the file links the keys of
// each slot in cluster mode, which takes extra memory per key. If so,
// Skimmer.Cluster must be set for files from cluster nodes.
func (i *Info) LinksSlots() bool { return i.version() < version74 }

// Tables is the memory that a node of a cluster needs to find its keys, beyond
// their own sizes.
type Tables struct {
	KeyBytes    uint64 // for each key
	ExpiryBytes uint64 // for each key that expires, on top of that
	SlotBytes   uint64 // for each slot with keys, and again if some of them expire
}

// Tables returns the memory of the tables in the server that wrote the file. A
// table doubles when it is full, and these figures hold just after it has.
func (i *Info) Tables() Tables {
	const slotTableBytes = 128
	switch m := newModel(i, true); {
	case m.tables:
		return Tables{KeyBytes: 18, ExpiryBytes: 18, SlotBytes: slotTableBytes}
	case m.keyInObject:
		// Measured with Redis 8.8. The last key of a bucket needs no entry, and KeyBytes
		// already covers most of the buckets in a slot's small table.
		return Tables{KeyBytes: 22, ExpiryBytes: 22, SlotBytes: 80}
	case !i.LinksSlots():
		return Tables{KeyBytes: 16, ExpiryBytes: 16 + dictEntryBytes, SlotBytes: slotTableBytes}
	}
	// The allocator rounds each entry up by 8 bytes, which MEMORY USAGE leaves out.
	return Tables{KeyBytes: 16 + 8, ExpiryBytes: 16 + allocated(dictEntryBytes)}
}

// SlotLinkBytes is what a key takes more in a cluster, if the server LinksSlots.
const SlotLinkBytes = 2 * pointerBytes

// version returns the version of the server that wrote the file. If the file
// does not state it, the result is the earliest server version that writes this
// format.
func (i *Info) version() int {
	switch named := parseVersion(i.Server); {
	case named > 0:
		return named
	case i.Product == Valkey:
		return version90
	case i.Version >= formatOfRedis86:
		return version86
	case i.Version >= formatOfRedis74:
		return version74
	case i.Version >= formatOfRedis72:
		return version72
	}
	return version70
}

func newModel(info *Info, cluster bool) model {
	version := info.version()
	m := model{
		entryBytes: dictEntryBytes, embeddedBytes: 64, headBytes: objectBytes,
		smallLists: version >= version72,
	}
	m.tables = info.Valkey(version) && version >= version81
	if m.tables || info.Product == Redis && version >= version82 {
		m.keyInObject, m.entryBytes = true, 0
	}
	if info.Product == Valkey && version >= version91 { // the object has no pointer to the string
		m.embeddedBytes, m.headBytes = 128, objectBytes-pointerBytes
	}
	if cluster && info.LinksSlots() {
		m.entryBytes += SlotLinkBytes // pointers to the next and the previous key of the slot
	}
	m.pendingByID = info.Product == Redis && version >= version82
	m.compact = info.Product == Redis && version >= version86
	m.withoutLag = info.Product == Redis && version < version70
	m.omitsRoom = m.compact || (m.withoutLag && version >= version62)
	m.growth = newGrowth(info, version)
	return m
}

// Valkey reports whether Valkey wrote the file. Some of its files are marked as
// Redis's.
func (i *Info) Valkey(version int) bool {
	return i.Product == Valkey || i.Version == formatOfRedis72 && version >= 80000
}

// Writer returns the product that wrote the file, whatever its format.
func (i *Info) Writer() Product {
	if i.Valkey(i.version()) {
		return Valkey
	}
	return Redis
}

// parseVersion parses a version: "7.0.15" is 70015. It returns 0 if text is
// invalid.
func parseVersion(text string) int {
	version, scale := 0, 10000
	for part := range strings.SplitSeq(text, ".") {
		n, err := strconv.Atoi(part)
		if err != nil || n < 0 || n > 99 || scale == 0 {
			break
		}
		version += n * scale
		scale /= 100
	}
	return version
}

// key returns the memory of a key without its value.
func (m *model) key(length int, expires bool) uint64 {
	if !m.keyInObject {
		return m.entryBytes + allocated(sdsBytes(uint64(length)))
	}
	return m.allocated(m.object(length, expires || length >= roomyKeyBytes)) - objectBytes
}

// An object with a key of at least roomyKeyBytes always has room for an expiry.
const roomyKeyBytes = 128

// allocated returns the size that jemalloc allocates for n bytes. The newer servers
// are modelled as their makers build them, and the older ones as Debian does.
func (m *model) allocated(n uint64) uint64 {
	if m.keyInObject {
		return allocatedByRedis(n)
	}
	return allocated(n)
}

// object returns the size of an object that contains its key.
func (m *model) object(length int, expires bool) uint64 {
	bytes := objectBytes + 1 + sdsBytes(uint64(length)) // one byte before the key holds the size of the key's header
	if expires {
		bytes += millisBytes
	}
	return bytes
}

// longestEmbedded is the length of the longest string that a server stores in
// its object. It applies to servers that store the key elsewhere.
const longestEmbedded = 44

// stringEncoding returns the encoding that the server chooses for a string.
// seen is the encoding of the string in the file.
func (m *model) stringEncoding(seen Encoding, key int, expires bool, length uint64) Encoding {
	switch {
	case seen == EncodingInt:
		return seen
	case m.keyInObject && m.embedded(key, expires && !m.compact, length) <= m.embeddedBytes, !m.keyInObject && length <= longestEmbedded:
		return EncodingEmbedded
	}
	return EncodingRaw
}

// embedded returns the size of an object that contains its key and string.
func (m *model) embedded(key int, expires bool, length uint64) uint64 {
	return m.object(key, expires) - objectBytes + m.headBytes + embeddedString + length
}

// string returns the memory used by a key that holds a string.
func (m *model) string(encoding Encoding, key int, expires bool, length uint64) uint64 {
	keyBytes := m.key(key, expires)
	switch {
	case encoding == EncodingInt:
		return objectBytes + keyBytes
	case encoding != EncodingEmbedded:
		return objectBytes + keyBytes + m.raw(length)
	case m.keyInObject:
		return m.allocated(m.embedded(key, expires, length))
	}
	return allocated(objectBytes+embeddedString+length) + keyBytes
}

// packed returns the memory of an object with a packed value.
func (m *model) packed(encoding Encoding, length uint64) uint64 {
	if encoding == EncodingListpackExpiring {
		return objectBytes + allocated(4*pointerBytes) + allocated(length)
	}
	return objectBytes + m.counted(length)
}

// list returns the memory of a list. nodes is the number of its nodes, and
// bytes is the size of their content.
func (m *model) list(nodes, bytes uint64, small bool) uint64 {
	if small {
		return objectBytes + bytes
	}
	return objectBytes + quicklistBytes + nodes*quicklistNode + bytes
}

// listpackEntry returns the size of an element in a listpack. length is the
// length of its text.
func listpackEntry(length uint64) uint64 {
	switch {
	case length < 64:
		return length + 2
	case length < 4096:
		return length + 4
	}
	return length + 10
}

// table returns the memory of a hash table for n elements, without the elements.
// steps is the number of rehash steps per insertion, or 0 if the table had its final size
// from the start. bare is true if the last element in each bucket needs no entry.
func (m *model) table(n, steps uint64, bare bool) uint64 {
	if m.tables {
		return hashtableBytes + bucketsBytes(n, steps)
	}
	places := tablePlaces(n)
	entries := n * m.allocated(dictEntryBytes)
	switch {
	case m.reported:
		entries = n * dictEntryBytes
	case bare:
		taken := float64(places) * (1 - math.Exp(-float64(n)/float64(places)))
		entries = (n - uint64(taken)) * 2 * pointerBytes
	}
	if smaller := places / 2; steps > 0 && smaller >= smallestTable && float64((n-smaller)*steps) <= filled*float64(smaller) {
		places += smaller
	}
	return dictBytes + pointerBytes*places + entries
}

// tablePlaces returns the number of buckets in a table for n elements.
func tablePlaces(n uint64) uint64 {
	if n <= smallestTable {
		return smallestTable
	}
	return 1 << bits.Len64(n-1)
}

// Valkey's hash tables have buckets of 7 elements. There are enough buckets for
// all elements if these are spread evenly. A full bucket is chained to an
// overflow bucket.
const (
	hashtableBytes = 80
	bucketBytes    = 64
	bucketElements = 7
)

func bucketsBytes(n, steps uint64) uint64 {
	count := uint64(1) << bits.Len64((max(n, 1)-1)/bucketElements)
	mean := float64(n) / float64(count)
	term, fits := math.Exp(-mean), 0.0
	for i := range bucketElements + 1 {
		fits += term
		term *= mean / float64(i+1)
	}
	if n <= bucketElements {
		fits = 1
	}
	bytes := uint64(bucketBytes * float64(count) * (2 - fits))
	if smaller := count / 2; steps > 0 && (n-smaller*bucketElements)*steps <= smaller {
		bytes += bucketBytes * smaller
	}
	return bytes
}

// member returns the memory of a member in a set.
func (m *model) member(length uint64) uint64 { return m.counted(sdsBytes(length)) }

func (m *model) set(n, bytes uint64) uint64 {
	steps := uint64(1)
	if m.smallLists {
		steps = m.stepsBeyond(packedElements, n)
	}
	return objectBytes + m.table(n, steps, m.smallLists) + bytes
}

// The sizes of structures in the hashes of Valkey, and of Redis since 8.6.
const (
	hashExpiryBytes    = 8   // additional size of a table whose fields may expire
	fieldEmbeddedBytes = 128 // largest size of a field that contains its value
	fieldExpiryBytes   = 10  // additional size of a field that expires
)

// field returns the memory of a hash field and its value.
func (m *model) field(field, value uint64, expires bool) uint64 {
	if !m.tables && !m.compact {
		return allocated(sdsBytes(field)) + allocated(sdsBytes(value))
	}
	head := sdsBytes(field)
	if expires {
		head += fieldExpiryBytes
	}
	if whole := head + embeddedString + value; whole <= fieldEmbeddedBytes {
		return m.counted(whole)
	}
	return m.counted(head+pointerBytes) + m.counted(sdsBytes(value))
}

func (m *model) hash(n, bytes uint64) uint64 {
	if m.tables {
		bytes += hashExpiryBytes
	}
	return objectBytes + m.table(n, m.stepsBeyond(packedFields, n), m.compact) + bytes
}

// levelShares holds how many of every 256 skiplist nodes have one level, two
// levels, and so on.
var levelShares = [...]uint64{192, 48, 12, 3, 1}

// scored returns the memory of a member in a sorted set.
func (m *model) scored(length uint64) uint64 {
	bytes, text := uint64(0), sdsBytes(length)
	for i, share := range levelShares {
		node := 24 + skiplistLevel*uint64(i+1)
		switch {
		case m.compact:
			bytes += share * m.allocated(node-pointerBytes+text)
		case m.tables:
			bytes += share * m.allocated(node-pointerBytes+1+text)
		default:
			bytes += share * (allocated(node) + allocated(text))
		}
	}
	return bytes / 256
}

func (m *model) sortedSet(n, bytes uint64) uint64 {
	steps := m.steps
	if m.smallLists {
		steps = m.stepsBeyond(packedElements, n)
	}
	if m.tables {
		steps *= 2 // Valkey looks for a member before it adds it
	}
	return objectBytes + zsetBytes + skiplistBytes + allocated(24+skiplistLevels*skiplistLevel) + m.table(n, steps, m.compact) + bytes
}

// allocatedByRedis returns the size that jemalloc allocates for n bytes in
// Redis's own build. Up to 64 bytes, the sizes are multiples of 8.
func allocatedByRedis(n uint64) uint64 {
	if n <= 64 {
		return (n + 7) &^ 7
	}
	return allocated(n)
}
