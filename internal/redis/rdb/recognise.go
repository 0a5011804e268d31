package rdb

import (
	"bytes"
	"strings"
)

// IsDump reports whether the text begins with the magic number of an RDB
// file. A key could begin with the same text. To exclude that, there must be no
// line end before the first opcode.
func IsDump(head []byte) bool {
	const magicBytes = 9
	if _, _, ok := Magic(head); !ok {
		return false
	}
	return len(head) == magicBytes || bytes.IndexByte(head, 0) >= 0 || head[magicBytes] >= 0x80 ||
		(head[magicBytes] < ' ' && !strings.ContainsRune("\t\r\n", rune(head[magicBytes])))
}

// HasPreamble reports whether the text begins like an append-only file of
// Redis 4 to 6. Such a file begins with a dump that is marked as a preamble.
func HasPreamble(head []byte) bool {
	return IsDump(head) && bytes.Contains(head[:min(len(head), maxPreambleHead)], []byte("aof-preamble\xc0\x01"))
}

// maxPreambleHead is the number of leading bytes of a dump that are searched for the
// preamble marker.
const maxPreambleHead = 1 << 10
