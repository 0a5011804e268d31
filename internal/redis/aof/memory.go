package aof

import (
	"strconv"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

// dumped holds what a dump said about a collection, and what key.estimate made of it
// then. The dump knows more, such as consumer groups, so only changes are estimated.
type dumped struct {
	bytes, estimatedBytes       uint64
	encoding, estimatedEncoding rdb.Encoding
}

// packedHeadBytes is what a short text takes in a listpack beyond its length.
const packedHeadBytes = 2

// packedLength returns the length of an element, or less for an integer, which a listpack
// stores in binary.
func packedLength(text []byte, length uint64) uint64 {
	if n, isInteger := resp.ParseInt(text); isInteger {
		return rdb.PackedLength(n)
	}
	return length
}

// memory returns the memory and the encoding that a key would have in a dump.
func (k *key) memory(e *rdb.Estimator, nameBytes int) (uint64, rdb.Encoding) {
	bytes, encoding := k.estimate(e, nameBytes)
	if k.value == nil || k.value.dumped == nil || k.value.dumped.estimatedEncoding != encoding {
		return bytes, encoding
	}
	d := k.value.dumped
	if bytes >= d.estimatedBytes {
		return d.bytes + bytes - d.estimatedBytes, d.encoding
	}
	return uint64(float64(d.bytes) * float64(bytes) / float64(d.estimatedBytes)), d.encoding
}

// estimate is like memory, but uses only the elements.
func (k *key) estimate(e *rdb.Estimator, nameBytes int) (uint64, rdb.Encoding) {
	expires := k.expiry != never
	b := rdb.Built{Kind: rdb.String, Runs: []rdb.Run{{Count: 1, Bytes: k.length}}, Integers: k.integer}
	switch k.kind {
	case rdb.String:
		if k.hyperLogLog && k.length <= maxSparseBytes {
			return e.SparseLog(nameBytes, expires, k.length), rdb.EncodingRaw
		}
	case rdb.List, rdb.Set, rdb.Hash, rdb.SortedSet, rdb.Stream:
		if k.value != nil {
			b = k.value.built(e, k.kind)
		}
	}
	if b.Kind != k.kind { // the value of a module, or of a command without a handler
		return e.Built(nameBytes, expires, &b), rdb.EncodingUnknown
	}
	return e.Built(nameBytes, expires, &b), e.Encoding(nameBytes, expires, &b)
}

// built describes a collection as one whose elements have nearly equal lengths.
func (c *collection) built(e *rdb.Estimator, kind rdb.Kind) rdb.Built {
	b := rdb.Built{Kind: kind, Integers: kind == rdb.Set && !c.texts, Unpacked: c.large, Runs: []rdb.Run{{Count: max(c.peakLen, c.maxLen)}}}
	b.Expiring = uint64(len(c.expiries))
	b.Unpacked = !e.Packs(&b)
	n := max(c.maxLen, 1)
	var names, values, longest uint64
	for name, value := range c.members {
		length := uint64(len(name))
		longest = max(longest, length)
		if !b.Unpacked {
			length = packedLength([]byte(name), length)
		}
		names += length
		if kind == rdb.Hash {
			values += uint64(value)
		} else if kind == rdb.SortedSet && !b.Unpacked {
			score := strconv.AppendFloat(make([]byte, 0, 32), value, 'f', -1, 64)
			values += packedLength(score, uint64(len(score)))
		}
	}
	total := names + values
	switch {
	case c.members == nil:
		total = c.textBytes
	case kind == rdb.Hash:
		b.FieldBytes = names / n
		total -= n * b.FieldBytes
	case b.Integers && !b.Unpacked:
		total = n * longest
	}
	b.Runs = []rdb.Run{{Count: c.maxLen - total%n, Bytes: total / n}, {Count: total % n, Bytes: total/n + 1}}
	if kind == rdb.SortedSet && !b.Unpacked && total > n*packedBytes { // only the scores make them too long
		b.Runs = []rdb.Run{{Count: n, Bytes: packedBytes}}
	}
	return b
}
