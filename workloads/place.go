package workloads

import (
	"math/bits"
	"sync"

	"slotbench/internal/redis/slot"
)

// placeDigits is the number of octal digits that can move any key to any slot.
// CRC16 is linear: each bit of a digit changes the key's CRC by a fixed
// pattern. Six octal digits can produce every 16-bit value, wherever the digits
// are in the key. Five digits cannot.
const placeDigits = 6

// placing finds the digits that change a CRC16 by a given value, and reverses
// the effect of a zero byte on a CRC16.
type placing struct {
	digits [1 << 16]uint32 // index: change of the CRC; value: three bits for each digit, the last digit in the lowest bits
	high   [256]byte       // index: lower byte of a table entry; value: index of that entry
	table  [256]uint16     // table of CRC16 for a shift by one byte; index: upper byte
}

var placings = sync.OnceValue(newPlacing)

func newPlacing() *placing {
	p := &placing{}
	var vectors [3 * placeDigits]uint16 // effect of each bit of the digits on the CRC, beginning with the lowest bit of the last digit
	for bit := range vectors {
		text := make([]byte, bit/3+1)
		text[0] = 1 << (bit % 3)
		vectors[bit] = slot.CRC16(text)
	}
	crc := uint16(0)
	for n := uint32(1); n < 1<<len(vectors); n++ { // in Gray code, so that each step changes one bit
		crc ^= vectors[bits.TrailingZeros32(n)]
		digits := n ^ n>>1
		if old := p.digits[crc]; crc != 0 && (old == 0 || digits < old) {
			p.digits[crc] = digits
		}
	}
	for b := range p.table {
		p.table[b] = slot.CRC16([]byte{byte(b)})
		p.high[byte(p.table[b])] = byte(b)
	}
	return p
}

// place replaces the zeros at hashed[at:] with digits such that hashed maps to
// the given slot.
func (p *placing) place(hashed []byte, at int, want slot.Slot) {
	add := slot.CRC16(hashed) ^ uint16(want)
	for range len(hashed) - at - placeDigits { // undo the effect of the bytes after the digits
		before := p.high[byte(add)]
		add = uint16(before)<<8 | (add^p.table[before])>>8
	}
	digits := p.digits[add]
	for i := at + placeDigits - 1; i >= at; i-- {
		hashed[i] = '0' + byte(digits&7)
		digits >>= 3
	}
}
