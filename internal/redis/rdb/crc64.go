package rdb

import (
	"encoding/binary"
	"hash/crc64"
)

// polynomial is Redis's "Jones" polynomial for CRC64, reflected.
const polynomial = 0x95ac9329ac4bc9b5

// crcTables[z][b] is the remainder of byte b followed by z zero bytes. With
// these tables, eight bytes need eight independent lookups. hash/crc64 uses this
// method only for inputs of 2 KiB or more, and recomputes the tables on every
// call.
var crcTables = makeCRCTables()

func makeCRCTables() *[8]crc64.Table {
	tables := &[8]crc64.Table{*crc64.MakeTable(polynomial)}
	for zeros := 1; zeros < 8; zeros++ {
		for b := range 256 {
			crc := tables[zeros-1][b]
			tables[zeros][b] = tables[0][byte(crc)] ^ crc>>8
		}
	}
	return tables
}

// foldedBytes is the number of bytes that one step of the fastest method
// processes. The method uses carry-less multiplication, which some processors
// lack, and is ten times as fast as the tables.
const foldedBytes = 64

// foldsBy holds two pairs of factors, which move 16 bytes forward: the first
// pair by foldedBytes, the second pair by 16 bytes. Each half of the 16 bytes
// has its own factor.
var foldsBy = [2][2]uint64{foldBy(8 * foldedBytes), foldBy(8 * 16)}

// foldBy returns x^(bits+63) and x^(bits-1), modulo the polynomial. The
// exponents are one less than bits+64 and bits, because a product of two
// reflected words is shifted by one bit.
func foldBy(bits int) (by [2]uint64) {
	power := uint64(1) << 63
	for n := range bits + 63 {
		if n == bits-1 {
			by[1] = power
		}
		power = power>>1 ^ power&1*polynomial
	}
	by[0] = power
	return by
}

// CRC64 updates a checksum with p and returns it. It is Redis's checksum, which
// starts at 0. For example, the checksum of "123456789" is e9c6d914c4b8d9ca.
func CRC64(crc uint64, p []byte) uint64 {
	if blocks := len(p) / foldedBytes; folds && blocks > 0 {
		var last [16]byte
		foldCLMUL(crc, &p[0], blocks, &foldsBy, &last)
		crc, p = tableCRC64(0, last[:]), p[blocks*foldedBytes:]
	}
	return tableCRC64(crc, p)
}

func tableCRC64(crc uint64, p []byte) uint64 {
	for len(p) >= 8 {
		crc ^= binary.LittleEndian.Uint64(p)
		crc = crcTables[7][byte(crc)] ^ crcTables[6][byte(crc>>8)] ^
			crcTables[5][byte(crc>>16)] ^ crcTables[4][byte(crc>>24)] ^
			crcTables[3][byte(crc>>32)] ^ crcTables[2][byte(crc>>40)] ^
			crcTables[1][byte(crc>>48)] ^ crcTables[0][crc>>56]
		p = p[8:]
	}
	if len(p) >= 4 {
		crc ^= uint64(binary.LittleEndian.Uint32(p))
		crc = crcTables[3][byte(crc)] ^ crcTables[2][byte(crc>>8)] ^
			crcTables[1][byte(crc>>16)] ^ crcTables[0][byte(crc>>24)] ^ crc>>32
		p = p[4:]
	}
	for _, b := range p {
		crc = crcTables[0][byte(crc)^b] ^ crc>>8
	}
	return crc
}
