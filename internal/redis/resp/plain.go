package resp

import "encoding/binary"

// The prefixes of plain GET and SET commands, which PlainCommand compares eight
// bytes at a time.
const (
	getHead   = "*2\r\n$3\r\n"
	setHead   = "*3\r\n$3\r\n"
	nameAt    = 6
	getName   = "\r\nget\r\n$"
	setName   = "\r\nset\r\n$"
	lowerCase = 0x2020200000 // turns the letters of the command's name into lower case

	plainKeyAt  = nameAt + 8
	leastPlain  = len("*2\r\n$3\r\nGET\r\n$1\r\nk\r\n")
	plainDigits = 5 // largest number of digits in a length
)

func word(text string) uint64 { return binary.LittleEndian.Uint64([]byte(text)) }

var (
	getHeadWord, setHeadWord = word(getHead), word(setHead)
	getNameWord, setNameWord = word(getName), word(setName)
)

// PlainCommand reads a "GET key" or "SET key value" at the start of buf faster
// than a CommandReader, and with the same result. The key aliases buf. The
// value of a SET is buf[valueAt:size-2]; valueAt is 0 for a GET. If size is 0,
// buf does not begin with a complete command of this form, and the caller must
// use a CommandReader.
func PlainCommand(buf []byte) (key []byte, valueAt, size int) {
	if len(buf) < leastPlain {
		return nil, 0, 0
	}
	head, name := binary.LittleEndian.Uint64(buf), binary.LittleEndian.Uint64(buf[nameAt:])|lowerCase
	isSet := head == setHeadWord && name == setNameWord
	if !isSet && (head != getHeadWord || name != getNameWord) {
		return nil, 0, 0
	}
	n, at := plainLength(buf, plainKeyAt)
	if at == 0 || at+n+2 > len(buf) {
		return nil, 0, 0
	}
	key = buf[at : at+n : at+n]
	at += n + 2
	if !isSet {
		return key, 0, at
	}
	if at >= len(buf) || buf[at] != '$' {
		return nil, 0, 0
	}
	n, valueAt = plainLength(buf, at+1)
	if valueAt == 0 || valueAt+n+2 > len(buf) {
		return nil, 0, 0
	}
	return key, valueAt, valueAt + n + 2
}

// plainLength reads a positive length and its line ending. next is 0 if buf
// holds anything else there.
func plainLength(buf []byte, at int) (n, next int) {
	for first := at; at < len(buf) && at-first <= plainDigits; at++ {
		digit := buf[at] - '0'
		if digit > 9 {
			if buf[at] != '\r' || n == 0 {
				return 0, 0
			}
			return n, at + 2
		}
		n = n*10 + int(digit)
		if n == 0 { // "$0" and "$01" are left to a CommandReader
			return 0, 0
		}
	}
	return 0, 0
}
