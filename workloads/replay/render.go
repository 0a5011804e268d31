package replay

import (
	"bytes"
	"strconv"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// renderer makes the commands of held operations. A command consists of a head,
// a value that the stream makes when it sends the request, and a tail.
type renderer struct {
	slot       slot.Slot
	key        []byte // of the current copy
	head, tail []byte
	keyAt      int
	keyLen     int
	valueBytes int // -1 if there is no value
}

// copyMark stands between the number of a copy and the original key.
const copyMark = '~'

// appendKey appends the key of a copy. Copy 0 has the original key. In other
// copies, the copy's number comes first in the hashed part: in the hash tag if
// there is one, or else in the key. So keys with the same tag stay in one slot,
// and the slots of different copies are unrelated.
func appendKey(dst []byte, prefix string, key []byte, number int) []byte {
	dst = append(dst, prefix...)
	if number == 0 {
		return append(dst, key...)
	}
	if _, tagged := slot.Tag(key); tagged {
		at := bytes.IndexByte(key, '{') + 1
		dst, key = append(dst, key[:at]...), key[at:]
	}
	dst = strconv.AppendInt(dst, int64(number), 10)
	return append(append(dst, copyMark), key...)
}

// command renders an operation with r.key.
func (r *renderer) command(d *dispatcher, h *held) {
	args := d.args[h.args.from:h.args.to]
	r.begin(len(args))
	out := &r.head
	for i, arg := range args {
		if i == 1 {
			r.bulkKey(out, r.key, true)
			continue
		}
		if h.value > 0 && i == h.value {
			r.valueBytes = h.valueBytes
			*out = appendLength(*out, h.valueBytes)
			out = &r.tail
			*out = append(*out, "\r\n"...)
			continue
		}
		*out = resp.AppendBulk(*out, d.bytes[arg.from:arg.to])
	}
}

// set renders a SET of the first key, with a value.
func (r *renderer) set(valueBytes int) {
	r.begin(3)
	r.head = resp.AppendBulk(r.head, wordSet)
	r.bulkKey(&r.head, r.key, true)
	r.valueBytes = valueBytes
	r.head = appendLength(r.head, valueBytes)
	r.tail = append(r.tail, "\r\n"...)
}

func (r *renderer) begin(args int) {
	r.clear()
	r.head = resp.AppendArray(r.head, args)
}

func (r *renderer) clear() {
	r.head = r.head[:0]
	r.tail = r.tail[:0]
	r.keyAt = 0
	r.keyLen = 0
	r.valueBytes = -1
}

// bulkKey appends a key. The first key must be in the head, because it
// determines the slot of the request.
func (r *renderer) bulkKey(out *[]byte, key []byte, first bool) {
	*out = resp.AppendBulk(*out, key)
	if first {
		r.keyAt, r.keyLen = len(*out)-2-len(key), len(key)
	}
}

func appendLength(dst []byte, n int) []byte {
	dst = append(dst, '$')
	dst = strconv.AppendInt(dst, int64(n), 10)
	return append(dst, "\r\n"...)
}
