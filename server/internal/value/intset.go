package value

import (
	"encoding/binary"
	"math"
)

// An intset is a set of integers in Redis's format. It consists of the width,
// which is the length of each member (2, 4 or 8 bytes), the number of members,
// and the members in ascending order. The first two fields have 4 bytes each.
// All numbers are little-endian. The width does not decrease when large members
// are removed.
//
// The functions do not check whether the bytes are a valid intset. Most of them
// do not allocate memory; the caller does.

// IntsetHead is the length of an intset without members.
const IntsetHead = 8

// IntsetNew appends an intset without members to dst.
func IntsetNew(dst []byte) []byte { return append(dst, 2, 0, 0, 0, 0, 0, 0, 0) }

// IntsetLen returns the number of members.
func IntsetLen(is []byte) int { return int(binary.LittleEndian.Uint32(is[4:])) }

func intsetWidth(is []byte) int { return int(is[0]) }

// intWidth returns the width that an integer needs.
func intWidth(n int64) int {
	switch {
	case n >= math.MinInt16 && n <= math.MaxInt16:
		return 2
	case n >= math.MinInt32 && n <= math.MaxInt32:
		return 4
	}
	return 8
}

// readInt returns the i-th member. width is the width of the intset.
func readInt(is []byte, width, i int) int64 {
	b := is[IntsetHead+i*width:]
	switch width {
	case 2:
		return int64(int16(binary.LittleEndian.Uint16(b)))
	case 4:
		return int64(int32(binary.LittleEndian.Uint32(b)))
	}
	return int64(binary.LittleEndian.Uint64(b))
}

func writeInt(is []byte, width, i int, n int64) {
	b := is[IntsetHead+i*width:]
	switch width {
	case 2:
		binary.LittleEndian.PutUint16(b, uint16(n))
	case 4:
		binary.LittleEndian.PutUint32(b, uint32(n))
	default:
		binary.LittleEndian.PutUint64(b, uint64(n))
	}
}

// IntsetAt returns the i-th member in ascending order.
func IntsetAt(is []byte, i int) int64 { return readInt(is, intsetWidth(is), i) }

// IntsetFind returns the index of a member. If the member is absent, IntsetFind
// returns the index at which it would have to be inserted.
func IntsetFind(is []byte, n int64) (i int, found bool) {
	low, high, width := 0, IntsetLen(is), intsetWidth(is)
	if high > 0 && n > readInt(is, width, high-1) { // a frequent case, since members are often added in ascending order
		return high, false
	}
	for low < high {
		middle := int(uint(low+high) / 2)
		switch at := readInt(is, width, middle); {
		case at == n:
			return middle, true
		case at < n:
			low = middle + 1
		default:
			high = middle
		}
	}
	return low, false
}

// IntsetHas reports whether an intset contains a member.
func IntsetHas(is []byte, n int64) bool {
	_, found := IntsetFind(is, n)
	return found
}

// IntsetGrown returns the length that an intset will have after a new member is
// added.
func IntsetGrown(is []byte, n int64) int {
	return IntsetHead + (IntsetLen(is)+1)*max(intsetWidth(is), intWidth(n))
}

// IntsetInsert inserts a member that the intset does not contain. Before the
// call, the caller must extend the slice to the length that IntsetGrown returns.
func IntsetInsert(is []byte, n int64) {
	count, width := IntsetLen(is), intsetWidth(is)
	if wide := intWidth(n); wide > width { // the new member is either the smallest or the largest
		shift := 0
		if n < 0 {
			shift = 1
		}
		for i := count - 1; i >= 0; i-- {
			writeInt(is, wide, i+shift, readInt(is, width, i))
		}
		is[0] = byte(wide)
		writeInt(is, wide, count*(1-shift), n)
	} else {
		at, _ := IntsetFind(is, n)
		from := IntsetHead + at*width
		copy(is[from+width:], is[from:IntsetHead+count*width])
		writeInt(is, width, at, n)
	}
	binary.LittleEndian.PutUint32(is[4:], uint32(count+1))
}

// IntsetAdd adds a member, and reports whether the member is new. It returns
// the intset, which may have moved to other memory. The caller must own the
// intset's memory.
func IntsetAdd(is []byte, n int64) ([]byte, bool) {
	if IntsetHas(is, n) {
		return is, false
	}
	is = append(is, make([]byte, IntsetGrown(is, n)-len(is))...)
	IntsetInsert(is, n)
	return is, true
}

// IntsetCut removes the i-th member, and returns the shortened intset, which
// uses the same memory.
func IntsetCut(is []byte, i int) []byte {
	width, count := intsetWidth(is), IntsetLen(is)
	from := IntsetHead + i*width
	copy(is[from:], is[from+width:IntsetHead+count*width])
	binary.LittleEndian.PutUint32(is[4:], uint32(count-1))
	return is[:IntsetHead+(count-1)*width]
}

// IntsetRemove removes a member, and reports whether the intset contained it.
// It returns the intset, which uses the same memory. The caller must own this
// memory.
func IntsetRemove(is []byte, n int64) ([]byte, bool) {
	i, found := IntsetFind(is, n)
	if !found {
		return is, false
	}
	return IntsetCut(is, i), true
}
