package store

import (
	"encoding/binary"
	"unsafe"
)

// An entry is the object that holds a key and its value. It consists of these
// fields, with their lengths in bytes:
//
//	kind 1 | used 3 | key length 1 | value length 1 | longer lengths,
//	2 or 4 each | expiry 8, if kind has the flag | key | value
//
// If the value is an Object, the entry holds the number of that Object instead.
const (
	headBytes    = 6
	expiryBytes  = 8
	objectBytes  = 4   // length of the number that stands for an Object
	lengthShort  = 253 // largest length that fits into one byte
	length2      = 254 // in place of a length: two further bytes hold it
	length4      = 255 // in place of a length: four further bytes hold it
	maxTwoBytes  = 1<<16 - 1
	usedMask     = 1<<24 - 1
	wideFrom     = 1 << 10 // an entry of at least this size always has room for an expiry
	kindTypeBits = 3
	kindFormBits = 2
	kindForm     = kindTypeBits
	kindExpires  = 1 << (kindTypeBits + kindFormBits)
	kindObject   = 1 << (kindTypeBits + kindFormBits + 1)
)

// layout holds the positions of an entry's parts.
type layout struct {
	keyAt, keyBytes, valueBytes int
	expires                     bool // there is room for an expiry before the key
}

func (l layout) valueAt() int { return l.keyAt + l.keyBytes }
func (l layout) size() int    { return l.keyAt + l.keyBytes + l.valueBytes }

// layoutOf returns the layout of a new entry. If expires is true, the entry
// needs room for an expiry.
func layoutOf(keyBytes, valueBytes int, expires bool) layout {
	l := layout{keyAt: headBytes + lengthBytes(keyBytes) + lengthBytes(valueBytes), keyBytes: keyBytes, valueBytes: valueBytes}
	if expires || l.size() >= wideFrom {
		l.expires = true
		l.keyAt += expiryBytes
	}
	return l
}

// lengthBytes returns how many bytes a length needs beyond its first byte.
func lengthBytes(n int) int {
	switch {
	case n <= lengthShort:
		return 0
	case n <= maxTwoBytes:
		return 2
	}
	return 4
}

// putLength writes a length. It stores the first byte in *first and any extra
// bytes at the start of the slice, and returns the unused rest of the slice.
func putLength(first *byte, more []byte, n int) []byte {
	switch lengthBytes(n) {
	case 0:
		*first = byte(n)
		return more
	case 2:
		*first = length2
		binary.LittleEndian.PutUint16(more, uint16(n))
		return more[2:]
	}
	*first = length4
	binary.LittleEndian.PutUint32(more, uint32(n))
	return more[4:]
}

// entry points to an entry in the shard's memory.
type entry struct{ head *[8]byte }

func (s *shard) entry(ref reference) entry { return entry{(*[8]byte)(s.at(ref))} }

func (e entry) at(offset int) unsafe.Pointer { return unsafe.Add(unsafe.Pointer(e.head), offset) }

func (e entry) slice(from, n int) []byte { return unsafe.Slice((*byte)(e.at(from)), n) }

// layout returns the positions of the entry's parts.
func (e entry) layout() layout {
	l := layout{keyAt: headBytes, keyBytes: int(e.head[4]), valueBytes: int(e.head[5]), expires: e.expires()}
	if max(l.keyBytes, l.valueBytes) > lengthShort {
		l = e.longLayout(l)
	}
	if l.expires {
		l.keyAt += expiryBytes
	}
	return l
}

// longLayout completes a layout if the key's or the value's length needs more
// than one byte.
func (e entry) longLayout(l layout) layout {
	l.keyBytes, l.keyAt = e.longLength(l.keyBytes, l.keyAt)
	l.valueBytes, l.keyAt = e.longLength(l.valueBytes, l.keyAt)
	return l
}

// longLength decodes a length, given its first byte and the offset of its extra
// bytes. It also returns the offset that follows those bytes.
func (e entry) longLength(first, at int) (n, next int) {
	switch first {
	case length2:
		return int(binary.LittleEndian.Uint16(e.slice(at, 2))), at + 2
	case length4:
		return int(binary.LittleEndian.Uint32(e.slice(at, 4))), at + 4
	}
	return first, at
}

// write writes everything before the key. The expiry becomes 0. The caller
// writes the key and the value.
func (e entry) write(l layout, kind byte) {
	e.head[0] = kind &^ kindExpires
	more := putLength(&e.head[4], e.slice(headBytes, l.keyAt-headBytes), l.keyBytes)
	putLength(&e.head[5], more, l.valueBytes)
	if l.expires {
		e.head[0] |= kindExpires
		e.putExpiry(l, 0)
	}
}

func (e entry) key(l layout) []byte   { return e.slice(l.keyAt, l.keyBytes) }
func (e entry) value(l layout) []byte { return e.slice(l.valueAt(), l.valueBytes) }

// hasKey reports whether this is the entry of the given key.
func (e entry) hasKey(key []byte) bool {
	_, has := e.layoutFor(key)
	return has
}

// layoutFor returns the layout of the entry if this is the entry of the given
// key. Otherwise, has is false.
func (e entry) layoutFor(key []byte) (l layout, has bool) {
	if len(key) <= lengthShort && int(e.head[4]) != len(key) {
		return l, false
	}
	l = e.layout()
	return l, l.keyBytes == len(key) && string(e.key(l)) == string(key)
}

func (e entry) expiry(l layout) int64 {
	if !l.expires {
		return 0
	}
	return int64(binary.LittleEndian.Uint64(e.slice(l.keyAt-expiryBytes, expiryBytes)))
}

// putExpiry writes an expiry, if the entry has room for one.
func (e entry) putExpiry(l layout, atMillis int64) {
	if !l.expires {
		return
	}
	binary.LittleEndian.PutUint64(e.slice(l.keyAt-expiryBytes, expiryBytes), uint64(atMillis))
}

// used returns the time of the last use, in Unix seconds modulo 2^24. The
// result therefore wraps around every 194 days.
func (e entry) used() uint32 { return binary.LittleEndian.Uint32(e.head[:4]) >> 8 }

// setUsed records a use of the key. It writes only if the second has changed,
// so reads of a frequently used key rarely write to its cache line.
func (e entry) setUsed(nowMillis int64) {
	if second := uint32(nowMillis / 1000); (second^e.used())&usedMask != 0 {
		e.putUsed(second)
	}
}

func (e entry) putUsed(second uint32) {
	binary.LittleEndian.PutUint32(e.head[:4], second<<8|uint32(e.head[0]))
}

// usedAtMillis returns the time of the last use in Unix milliseconds. It
// assumes that this use was less than 194 days ago.
func (e entry) usedAtMillis(nowMillis int64) int64 {
	now := nowMillis / 1000
	return (now - int64((uint32(now)-e.used())&usedMask)) * 1000
}

func kindOf(t Type, f Form, object bool) byte {
	kind := byte(t) | byte(f)<<kindForm
	if object {
		kind |= kindObject
	}
	return kind
}

func (e entry) kindType() Type  { return Type(e.head[0] & (1<<kindTypeBits - 1)) }
func (e entry) form() Form      { return Form(e.head[0] >> kindForm & (1<<kindFormBits - 1)) }
func (e entry) hasObject() bool { return e.head[0]&kindObject != 0 }

// expires reports whether the entry has room for an expiry. The expiry itself
// may be 0, which means none.
func (e entry) expires() bool { return e.head[0]&kindExpires != 0 }

// object returns the number of the entry's Object. See objects.
func (e entry) object(l layout) uint32 {
	return binary.LittleEndian.Uint32(e.slice(l.valueAt(), objectBytes))
}

func (e entry) setObject(l layout, number uint32) {
	binary.LittleEndian.PutUint32(e.slice(l.valueAt(), objectBytes), number)
}
