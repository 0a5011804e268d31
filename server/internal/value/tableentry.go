package value

import (
	"bytes"
	"encoding/binary"
)

// A chunk with an entry begins with the length of the key and, in a Hash, the
// length of the value. The key and the value follow. A length below longLength
// is stored in one byte. For a greater length, this byte is lengthMark, and the
// next four bytes contain the length.
const (
	longLength = 254
	longBytes  = 5
	lengthMark = longLength
)

func lengthBytes(n int) int {
	if n < longLength {
		return 1
	}
	return longBytes
}

func putLength(b []byte, n int) int {
	if n < longLength {
		b[0] = byte(n)
		return 1
	}
	b[0] = lengthMark
	binary.LittleEndian.PutUint32(b[1:], uint32(n))
	return longBytes
}

func getLength(b []byte) (n, head int) {
	if b[0] != lengthMark {
		return int(b[0]), 1
	}
	return int(binary.LittleEndian.Uint32(b[1:])), longBytes
}

// lengths returns the lengths of the key and the value in a chunk. head is the
// position of the key.
func (t *table) lengths(chunk []byte) (key, value, head int) {
	key, head = getLength(chunk)
	if t.pairs {
		n, more := getLength(chunk[head:])
		return key, n, head + more
	}
	return key, 0, head
}

// chunkSize returns the size of a chunk that contains an entry.
func (t *table) chunkSize(chunk []byte) int {
	key, value, head := t.lengths(chunk)
	return chunkBytes(head + key + value)
}

func (t *table) isKey(r chunkRef, key []byte) bool {
	chunk := t.at(r)
	n, _, head := t.lengths(chunk)
	return n == len(key) && bytes.Equal(chunk[head:head+n], key)
}

// entry returns the key and the value in a chunk.
func (t *table) entry(r chunkRef) (key, value []byte) {
	chunk := t.at(r)
	k, v, head := t.lengths(chunk)
	end := head + k + v
	return chunk[head : head+k : head+k], chunk[head+k : end : end]
}

func (t *table) key(r chunkRef) []byte {
	key, _ := t.entry(r)
	return key
}

// entrySize returns the size of the chunk that an entry needs.
func (t *table) entrySize(key, value []byte) int {
	n := lengthBytes(len(key)) + len(key)
	if t.pairs {
		n += lengthBytes(len(value)) + len(value)
	}
	return chunkBytes(n)
}

// write stores an entry in a chunk.
func (t *table) write(r chunkRef, key, value []byte) {
	chunk := t.at(r)
	at := putLength(chunk, len(key))
	if t.pairs {
		at += putLength(chunk[at:], len(value))
	}
	at += copy(chunk[at:], key)
	copy(chunk[at:], value)
}
