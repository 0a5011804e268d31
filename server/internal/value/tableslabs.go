package value

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// slabs allocates memory for the entries of a table. It divides large pieces of
// memory, the slabs, into chunks, each of which holds an entry. References to
// chunks are numbers instead of pointers, so that the garbage collector need
// not scan them. The size of a chunk follows from its entry. A free chunk has
// these fields:
//
//	0xFF | size | next, 5 bytes | previous, 5 bytes | size, 4 bytes
//
// The size is counted in granules of 4 bytes. If it does not fit into one byte,
// the second field is 0 and the last field contains it. next and previous are
// references: free chunks of the same size form a list, and are used again
// before new memory.
type slabs struct {
	list     []slab
	vacant   []uint32 // numbers of slabs that have no memory
	head     int      // number of the slab at whose end new chunks are allocated; -1: none
	emptying int      // number of the slab from which table.tidy moves the entries; -1: none

	bytes     int64 // size of all slabs
	usedBytes int64 // size of all chunks, including free ones
	freeBytes int64 // size of all free chunks

	free   []chunkRef               // head of the free list for each size, or noChunk; nil until a chunk is freed
	filled [sizeClasses / 64]uint64 // a bit for each list in free, which is 1 if the list is not empty

	firstSlabs [2]slab // see appendInline; a small table is tidied from one into the other
}

// slab is a piece of memory that is divided into chunks.
type slab struct {
	data []byte // the part that is already divided; the rest of its capacity is unused
	free int    // size of the free chunks in this slab
}

// chunkRef is the reference of a chunk. It contains the number of the slab, and
// the index of the chunk's first granule.
type chunkRef uint64

const (
	granuleBytes  = 4
	minChunkBytes = 12 // minimum chunk size; large enough for the fields of a free chunk
	slabBytes     = 256 << 10
	// ownSlabBytes is the largest size of a chunk that shares a slab with
	// others.
	ownSlabBytes = 64 << 10
	firstBytes   = 256 // initial size of the first slab

	granuleBits = 16 // slabBytes / granuleBytes
	refBytes    = 5
	noChunk     = chunkRef(1<<(8*refBytes) - 1)

	// sizeClasses is the number of lists of free chunks. Each list contains
	// chunks of one size, except for the last one, which contains all larger
	// chunks.
	sizeClasses = 256
	lastClass   = sizeClasses - 1
	// largeTries is the largest number of chunks that a search examines in the
	// last list.
	largeTries = 8

	freeMark = 0xFF
)

func newSlabs() slabs { return slabs{head: -1, emptying: -1} }

// at returns the memory from the beginning of a chunk to the end of its slab.
func (s *slabs) at(r chunkRef) []byte {
	return s.list[r>>granuleBits].data[r&(1<<granuleBits-1)*granuleBytes:]
}

// chunkBytes returns the size of a chunk that holds n bytes.
func chunkBytes(n int) int {
	return max(minChunkBytes, (n+granuleBytes-1)&^(granuleBytes-1))
}

// alloc allocates a chunk of n bytes. n must be a result of chunkBytes.
func (s *slabs) alloc(n int) chunkRef {
	if n > ownSlabBytes {
		return s.add(n, n)
	}
	if s.free != nil {
		if r, ok := s.reuse(n); ok {
			return r
		}
	}
	return s.cut(n)
}

// reserve begins a slab for chunks of n bytes in total, which saves growing it
// in small steps. There must be no s.head.
func (s *slabs) reserve(n int) {
	if n > firstBytes && n <= ownSlabBytes {
		s.head = int(s.add(0, n) >> granuleBits)
	}
}

// cut allocates a chunk of n bytes at the end of the slab s.head. If this slab
// is full, cut makes it larger or begins another one. The larger the table is,
// the more memory cut allocates at once.
func (s *slabs) cut(n int) chunkRef {
	ahead := max(firstBytes, int(min(s.bytes/8, slabBytes)))
	if s.head < 0 {
		r := s.add(n, min(slabBytes, max(n, ahead)))
		s.head = int(r >> granuleBits)
		return r
	}
	head := &s.list[s.head]
	at := len(head.data)
	switch {
	case at+n <= cap(head.data):
	case at+n <= slabBytes && cap(head.data) < slabBytes:
		before := cap(head.data)
		grown := piece(min(slabBytes, max(at+n, before+ahead)))
		head.data = append(grown, head.data...)
		s.bytes += int64(cap(head.data) - before)
	default:
		if rest := (cap(head.data) - at) &^ (granuleBytes - 1); rest >= minChunkBytes {
			r := s.extend(s.head, rest)
			s.release(r, rest)
		}
		s.head = -1
		return s.cut(n)
	}
	return s.extend(s.head, n)
}

// piece allocates memory for a slab. Go's allocator rounds the size n up, and
// piece keeps the extra capacity. A slab for several chunks never gets more
// than slabBytes, since a chunkRef cannot refer to more.
func piece(n int) []byte {
	p := slices.Grow([]byte(nil), n)
	if n <= slabBytes && cap(p) > slabBytes {
		p = p[:0:slabBytes]
	}
	return p
}

// extend allocates a chunk of n bytes at the end of a slab, which must have
// enough unused memory.
func (s *slabs) extend(number, n int) chunkRef {
	sl := &s.list[number]
	at := len(sl.data)
	sl.data = sl.data[:at+n]
	s.usedBytes += int64(n)
	return chunkRef(number)<<granuleBits | chunkRef(at/granuleBytes)
}

// add creates a slab with capacity room, and returns its first chunk, of n
// bytes.
func (s *slabs) add(n, room int) chunkRef {
	sl := slab{data: piece(room)}
	s.bytes += int64(cap(sl.data))
	if last := len(s.vacant) - 1; last >= 0 {
		number := s.vacant[last]
		s.vacant = s.vacant[:last]
		s.list[number] = sl
		return s.extend(int(number), n)
	}
	s.list = appendInline(s.list, s.firstSlabs[:], sl)
	return s.extend(len(s.list)-1, n)
}

// drop frees the memory of a slab. All entries in it must have been moved or
// removed, and its free chunks must not be in a list.
func (s *slabs) drop(number int) {
	sl := &s.list[number]
	s.bytes -= int64(cap(sl.data))
	s.usedBytes -= int64(len(sl.data))
	s.freeBytes -= int64(sl.free)
	*sl = slab{}
	s.vacant = append(s.vacant, uint32(number))
}

// release frees a chunk of n bytes.
func (s *slabs) release(r chunkRef, n int) {
	number := int(r >> granuleBits)
	s.list[number].free += n
	s.freeBytes += int64(n)
	if n > ownSlabBytes {
		s.drop(number)
		return
	}
	chunk := s.at(r)
	chunk[0], chunk[1] = freeMark, 0
	if granules := n / granuleBytes; granules < lastClass {
		chunk[1] = byte(granules)
	} else {
		binary.LittleEndian.PutUint32(chunk[minChunkBytes:], uint32(granules))
	}
	if number != s.emptying {
		s.linkFree(r, chunk, min(n/granuleBytes, lastClass))
	}
}

// freeChunkBytes returns the size of a free chunk.
func freeChunkBytes(chunk []byte) int {
	if chunk[1] != 0 {
		return int(chunk[1]) * granuleBytes
	}
	return int(binary.LittleEndian.Uint32(chunk[minChunkBytes:])) * granuleBytes
}

// The positions of the references in a free chunk.
const (
	nextAt = 2
	prevAt = nextAt + refBytes
)

func getRef(b []byte) chunkRef {
	return chunkRef(binary.LittleEndian.Uint32(b)) | chunkRef(b[4])<<32
}

func putRef(b []byte, r chunkRef) {
	binary.LittleEndian.PutUint32(b, uint32(r))
	b[4] = byte(r >> 32)
}

// linkFree adds a free chunk to the beginning of a list. class is the index of
// the list.
func (s *slabs) linkFree(r chunkRef, chunk []byte, class int) {
	for len(s.free) <= class {
		s.free = append(s.free, noChunk)
	}
	first := s.free[class]
	putRef(chunk[nextAt:], first)
	putRef(chunk[prevAt:], noChunk)
	if first != noChunk {
		putRef(s.at(first)[prevAt:], r)
	}
	s.free[class] = r
	s.filled[class/64] |= 1 << (class % 64)
}

// unlinkFree removes a free chunk from its list.
func (s *slabs) unlinkFree(chunk []byte) {
	class := min(freeChunkBytes(chunk)/granuleBytes, lastClass)
	next, prev := getRef(chunk[nextAt:]), getRef(chunk[prevAt:])
	if next != noChunk {
		putRef(s.at(next)[prevAt:], prev)
	}
	if prev != noChunk {
		putRef(s.at(prev)[nextAt:], next)
		return
	}
	s.free[class] = next
	if next == noChunk {
		s.filled[class/64] &^= 1 << (class % 64)
	}
}

// reuse allocates n bytes in a free chunk. The chunk must either have this
// size, or leave a remainder of at least minChunkBytes. reuse returns false if
// it finds no such chunk.
func (s *slabs) reuse(n int) (chunkRef, bool) {
	class := n / granuleBytes
	if class >= len(s.free) || s.free[class] == noChunk {
		class = s.nextFilled(class + minChunkBytes/granuleBytes)
	}
	if class < lastClass {
		r := s.free[class]
		s.take(r, s.at(r), n)
		return r, true
	}
	if len(s.free) < sizeClasses {
		return 0, false
	}
	r := s.free[lastClass]
	for try := 0; r != noChunk && try < largeTries; try++ {
		chunk := s.at(r)
		if rest := freeChunkBytes(chunk) - n; rest == 0 || rest >= minChunkBytes {
			s.take(r, chunk, n)
			return r, true
		}
		r = getRef(chunk[nextAt:])
	}
	return 0, false
}

// nextFilled returns the index of the first list that has a free chunk,
// beginning with class. If there is none, it returns lastClass.
func (s *slabs) nextFilled(class int) int {
	if class >= lastClass {
		return lastClass
	}
	word := class / 64
	rest := s.filled[word] &^ (1<<(class%64) - 1)
	for rest == 0 {
		word++
		if word == len(s.filled) {
			return lastClass
		}
		rest = s.filled[word]
	}
	return word*64 + bits.TrailingZeros64(rest)
}

// take allocates the first n bytes of a free chunk. The rest remains free.
func (s *slabs) take(r chunkRef, chunk []byte, n int) {
	had := freeChunkBytes(chunk)
	s.unlinkFree(chunk)
	s.list[r>>granuleBits].free -= had
	s.freeBytes -= int64(had)
	if had > n {
		s.release(r+chunkRef(n/granuleBytes), had-n)
	}
}

// A slab is emptied when the free bytes exceed both holesMin and 1/holesShare
// of the bytes in use.
const (
	holesShare = 8
	holesMin   = 1 << 10
)

// fragmented reports whether free chunks use so much memory that a slab should
// be emptied.
func (s *slabs) fragmented() bool {
	return s.freeBytes > holesMin && s.freeBytes > (s.usedBytes-s.freeBytes)/holesShare
}

// beginEmptying chooses the slab with the highest fraction of free space, and
// stores its number in s.emptying. It removes the free chunks of this slab from
// their lists, so that they are not used any more. chunkSize returns the size
// of a chunk that contains an entry.
func (s *slabs) beginEmptying(chunkSize func(chunk []byte) int) {
	best, share := -1, 0.0
	for i := range s.list {
		if n := len(s.list[i].data); n > 0 && n <= slabBytes {
			if part := float64(s.list[i].free) / float64(n); part > share {
				best, share = i, part
			}
		}
	}
	if best < 0 {
		return
	}
	s.emptying = best
	if s.head == best {
		s.head = -1
	}
	data := s.list[best].data
	for at := 0; at < len(data); {
		if chunk := data[at:]; chunk[0] == freeMark {
			s.unlinkFree(chunk)
			at += freeChunkBytes(chunk)
		} else {
			at += chunkSize(chunk)
		}
	}
}

// unshare turns a shallow copy into a deep one.
func (s *slabs) unshare() {
	s.list = appendInline(nil, s.firstSlabs[:], s.list...)
	s.vacant = slices.Clone(s.vacant)
	s.free = slices.Clone(s.free)
	for i := range s.list {
		if data := s.list[i].data; data != nil {
			s.list[i].data = append(piece(len(data)), data...)
			s.bytes += int64(cap(s.list[i].data) - cap(data))
		}
	}
}
