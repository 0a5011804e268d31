// Package keysize estimates the memory of keys that are about to be written, on a server whose
// product and version may be unknown. Runs and copies decide by it whether data fits, so it errs
// on the high side. rdb.Estimator is the exact model of a known server.
// All sizes are in bytes.
package keysize

import "slotbench/internal/redis/rdb"

// Sizes that do not depend on a command's arguments.
const (
	TTL         = 56 // a time to live
	Counter     = 24
	HyperLogLog = 12 << 10 // at most
)

// What servers need in addition to the bytes of names and values. These are the largest figures
// measured on Redis 7.0 and Valkey 9.1, standalone and as a cluster.
const (
	keyOverhead    = 112 // a string with its entry in the table of keys
	packedOverhead = 12  // an element of a collection that is stored in one piece
	packedElements = 128 // the most elements of such a collection

	meanRounding  = 1.125 // by the allocator
	worstRounding = 1.25
	listSlack     = 1.4 // the spare room of short lists
	growingSlack  = 2   // a string that grows reserves up to this factor of its length
	opaqueGrowth  = 4   // of a DUMP payload whose elements cannot be counted
)

// elementOverhead is the same for an element of a collection that is not packed.
var elementOverhead = [rdb.Kinds]float64{rdb.Hash: 84, rdb.Set: 80, rdb.SortedSet: 108, rdb.List: 10, rdb.Stream: 32}

// Key returns the memory of a key without its value.
func Key(nameBytes float64) float64 { return keyOverhead + nameBytes }

// String returns the memory of a value that is written as a whole.
func String(bytes float64) float64 { return meanRounding * bytes }

// GrownString returns the memory of a string that has grown to a length.
func GrownString(bytes float64) float64 { return growingSlack * bytes }

// Elements returns the memory of some elements of a large collection, given their total length.
func Elements(kind rdb.Kind, count, bytes float64) float64 {
	if kind == rdb.List {
		return listSlack*bytes + count*elementOverhead[kind]
	}
	return String(bytes) + count*elementOverhead[kind]
}

// Element returns the memory of one element in a collection of a length. name is the size of a
// field or member, and value that of what a hash, a list or a stream stores.
func Element(kind rdb.Kind, length, name, value float64) float64 {
	const scoreBytes = 8
	switch packed := length <= packedElements; {
	case kind == rdb.Hash && packed && value <= rdb.MaxPackedBytes:
		return name + value + packedOverhead
	case kind == rdb.SortedSet && packed:
		return name + scoreBytes + packedOverhead
	case kind == rdb.Hash:
		return name + Elements(kind, 1, value)
	case kind == rdb.Set, kind == rdb.SortedSet:
		return name + Elements(kind, 1, 0)
	}
	return Elements(kind, 1, value)
}

// Built returns the memory of a key whose elements are all known, on a cluster node of Redis 7.0,
// which needs more than later servers. expiring is the chance that it has a time to live.
func Built(nameBytes int, expiring float64, value *rdb.Built) float64 {
	var server rdb.Info
	model, tables := rdb.NewEstimator(server, true), server.Tables()
	bytes := model.Built(nameBytes, false, value) + tables.KeyBytes
	return float64(bytes) + expiring*float64(tables.ExpiryBytes)
}

// Restored returns the memory of a key with a DUMP payload, in its least compact encoding and
// with the worst rounding. One key has no others with which an error could even out.
func Restored(nameBytes int, kind rdb.Kind, payload []byte) float64 {
	const spareBytes = 2 // for each element
	key := Key(float64(nameBytes))
	var size textCounter
	countable := kind == rdb.String || (kind != rdb.Stream && elementOverhead[kind] > 0)
	if !countable || rdb.WalkDump(&size, payload) != nil {
		return key + opaqueGrowth*float64(len(payload))
	}
	if kind == rdb.Hash {
		size.texts /= 2
	}
	return key + worstRounding*float64(size.bytes) + float64(size.texts)*(elementOverhead[kind]+spareBytes)
}

// textCounter is an rdb.Expirer that measures a value.
type textCounter struct{ texts, bytes int }

// Text counts a text.
func (c *textCounter) Text(text []byte) {
	c.texts++
	c.bytes += len(text)
}

// Score does nothing, since elementOverhead includes scores.
func (*textCounter) Score(float64) {}

// Expires does nothing.
func (*textCounter) Expires(int64) {}
