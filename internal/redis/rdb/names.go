package rdb

import "slices"

// Encoding is the internal encoding of a value on a server, as in OBJECT
// ENCODING.
type Encoding uint8

// The encodings.
const (
	EncodingUnknown Encoding = iota
	EncodingInt
	EncodingEmbedded
	EncodingRaw
	EncodingListpack
	EncodingListpackExpiring
	EncodingZiplist
	EncodingZipmap
	EncodingIntset
	EncodingQuicklist
	EncodingHashtable
	EncodingSkiplist
	EncodingStream
	EncodingModule
	EncodingArray
	EncodingTemplateListpack
	EncodingTemplateArray
	EncodingPathHash
	EncodingBTree // large sorted sets since Valkey 9.2
	Encodings     // number of encodings
)

var encodingNames = [Encodings]string{
	"unknown", "int", "embstr", "raw", "listpack", "listpackex", "ziplist", "zipmap", "intset",
	"quicklist", "hashtable", "skiplist", "stream", "module", "array",
	"template-listpack", "template-array", "pathhash", "btree",
}

// String returns the encoding's name.
func (e Encoding) String() string { return encodingNames[e] }

var kindNames = [...]string{"unknown", "string", "list", "set", "zset", "hash", "stream", "module", "array", "pathhash"}

// Kinds is the number of kinds.
const Kinds = len(kindNames)

// String returns the kind's name as in TYPE.
func (k Kind) String() string { return kindNames[k] }

// ParseKind returns the kind for a name that TYPE returns, such as zset. For
// any other name, it returns None.
func ParseKind(name string) Kind {
	if name == "sortedset" { // the name in redis-rdb-tools
		return SortedSet
	}
	return Kind(max(slices.Index(kindNames[:], name), int(None)))
}

// ParseEncoding returns the encoding for a name that OBJECT ENCODING returns.
// For any other name, it returns EncodingUnknown.
func ParseEncoding(name string) Encoding {
	return Encoding(max(slices.Index(encodingNames[:], name), int(EncodingUnknown)))
}
