package rdb

import (
	"encoding/binary"
	"math"
)

// Chunk is a part of a file. It never begins or ends in the middle of a string.
type Chunk struct {
	Data []byte
	// Long holds the positions in Data of the strings that Writer tries to
	// compress, in ascending order. The strings in Data are not compressed.
	Long []uint32
}

// Encoder appends keys and values to a Chunk. After a key, or at the start of a
// DUMP payload, write the value with the calls listed for its type:
//
//	TypeString             Text
//	TypeSet, TypeHash      Count of members or pairs, then a Text for each string
//	TypeSortedSet          Count, then Text and Score alternately
//	TypeListNodes          Count of nodes, then a Node for each
//	the packed types       Text with the whole value
type Encoder struct {
	Chunk
	// Notes makes the Encoder fill in Chunk.Long.
	Notes bool
	// Full, if not nil, is called before a string is written if Data has reached
	// FullBytes. It must replace the Chunk with a new one, which may be empty.
	// This keeps memory use low even for large values.
	Full func()
}

// FullBytes is the smallest size of Data at which Encoder calls Full.
const FullBytes = 1 << 20

// compressedFrom is the smallest length of a string that may be compressed.
const compressedFrom = 21

// Key begins an entry of a file. The value must follow. expireAtMillis is in
// Unix time; 0 means never.
func (e *Encoder) Key(t Type, key []byte, expireAtMillis int64) {
	if expireAtMillis != 0 {
		e.Data = binary.LittleEndian.AppendUint64(append(e.Data, opExpireMS), uint64(expireAtMillis))
	}
	e.Data = append(e.Data, byte(t))
	e.Text(key)
}

// Idle writes the next key's idle time. Key must follow.
func (e *Encoder) Idle(seconds uint64) { e.Data = AppendLength(append(e.Data, opIdle), seconds) }

// Frequency writes the next key's LFU counter. Key must follow.
func (e *Encoder) Frequency(counter uint8) { e.Data = append(e.Data, opFrequency, counter) }

// Count writes the number of elements that follow.
func (e *Encoder) Count(n int) { e.Data = AppendLength(e.Data, uint64(n)) }

// Text writes a string.
func (e *Encoder) Text(text []byte) {
	if e.Full != nil && len(e.Data) >= FullBytes {
		e.Full()
	}
	if e.Notes && len(text) >= compressedFrom {
		e.Long = append(e.Long, uint32(len(e.Data)))
	}
	e.Data = AppendString(e.Data, text)
}

// Score writes a score.
func (e *Encoder) Score(score float64) {
	e.Data = binary.LittleEndian.AppendUint64(e.Data, math.Float64bits(score))
}

// Node writes a node of a list: a single element if plain is set, otherwise a
// listpack.
func (e *Encoder) Node(p []byte, plain bool) {
	if plain {
		e.Data = append(e.Data, nodePlain)
	} else {
		e.Data = append(e.Data, nodePacked)
	}
	e.Text(p)
}
