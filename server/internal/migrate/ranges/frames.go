package ranges

import (
	"encoding/binary"
	"errors"
	"slices"
	"strconv"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// Keys are sent in frames. If the target is a Valkey server, a frame has a SET
// or RESTORE command for each key. If it is a slotbench server, a frame is a
// single command with many keys, which is faster:
//
//	CLUSTER SYNCSLOTS KEYS entry…    kind form expiry:8 key:4 value:4 key value
//
// Each entry has the fields on the right, with their sizes in bytes. Numbers
// are little-endian. The kind is asString if the value is a String's text, and
// asDump if it is in the format of DUMP. The form is the store.Form of a
// String.
const (
	asString = iota
	asDump

	entryHead = 2 + 8 + 4 + 4
)

const (
	// frameBytes is the approximate size of a frame. It also limits the work
	// under a slot's lock.
	frameBytes = 64 << 10
	// frameRoom is the space at the beginning of a frame for its header.
	frameRoom = 64
	frameHead = "*4\r\n$7\r\nCLUSTER\r\n$9\r\nSYNCSLOTS\r\n$4\r\nKEYS\r\n"
)

// frame holds keys that are sent together.
type frame struct {
	bulk  bool // the target is a slotbench server
	bytes []byte
	keys  int
	dump  []byte // buffer for a value in the format of DUMP
}

// begin empties the frame for new keys. It reuses the frame's buffer. If f.end
// has given the buffer away, f.begin calls fresh for a new one.
func (f *frame) begin(fresh func() []byte) {
	if f.bytes == nil {
		f.bytes = fresh()
	}
	f.keys, f.bytes = 0, f.bytes[:0]
	if f.bulk {
		f.bytes = f.bytes[:frameRoom]
	}
}

// full reports whether the frame should be sent.
func (f *frame) full() bool { return len(f.bytes) >= frameBytes }

// roomFor returns about how many bytes a key and its value need in a frame.
func roomFor(key []byte, e store.Entry) int {
	const commandBytes = 128 // more than the other words of a command, or an entry's head
	return commandBytes + len(key) + value.DumpRoom(e)
}

// fits reports whether the frame can take a key without outgrowing a piece of
// the outbox.
func (f *frame) fits(key []byte, e store.Entry) bool {
	return len(f.bytes)+roomFor(key, e) <= pieceBytes-frameRoom
}

// add adds a key and its value to the frame.
func (f *frame) add(key []byte, e store.Entry) {
	f.keys++
	if !f.fits(key, e) { // growing by append would copy a large value several times
		f.bytes = append(make([]byte, 0, len(f.bytes)+roomFor(key, e)), f.bytes...)
	}
	if !f.bulk {
		f.bytes, f.dump = appendKey(f.bytes, f.dump, key, e)
		return
	}
	at := len(f.bytes)
	var head [entryHead]byte
	f.bytes = append(f.bytes, head[:]...)
	f.bytes = append(f.bytes, key...)
	from := len(f.bytes)
	kind := byte(asString)
	if e.Type == store.String {
		// One long copy cannot be interrupted, so a garbage collection would
		// stop the event loops until its end.
		for part := range slices.Chunk(e.Value, pieceBytes) {
			f.bytes = append(f.bytes, part...)
		}
	} else {
		kind = asDump
		f.bytes = value.AppendDump(f.bytes, e)
	}
	h := f.bytes[at:]
	h[0], h[1] = kind, byte(e.Form)
	binary.LittleEndian.PutUint64(h[2:], uint64(e.ExpireAtMillis))
	binary.LittleEndian.PutUint32(h[10:], uint32(len(key)))
	binary.LittleEndian.PutUint32(h[14:], uint32(len(f.bytes)-from))
}

// appendKey appends a command that creates a key with its value. dump is a
// scratch buffer. appendKey returns dst and dump, since both may have grown.
func appendKey(dst, dump, key []byte, e store.Entry) (_, _ []byte) {
	expiry := strconv.FormatInt(e.ExpireAtMillis, 10)
	switch {
	case e.Type != store.String:
		dump = value.AppendDump(dump[:0], e)
		dst = resp.AppendArray(dst, 6)
		dst = resp.AppendBulk(dst, "RESTORE")
		dst = resp.AppendBulk(dst, key)
		dst = resp.AppendBulk(dst, expiry) // 0 means no expiry
		dst = resp.AppendBulk(dst, dump)
		dst = resp.AppendBulk(dst, "REPLACE")
		return resp.AppendBulk(dst, "ABSTTL"), dump
	case e.ExpireAtMillis == 0:
		dst = resp.AppendArray(dst, 3)
	default:
		dst = resp.AppendArray(dst, 5)
	}
	dst = resp.AppendBulk(dst, "SET")
	dst = resp.AppendBulk(dst, key)
	dst = resp.AppendBulk(dst, e.Value)
	if e.ExpireAtMillis != 0 {
		dst = resp.AppendBulk(dst, "PXAT")
		dst = resp.AppendBulk(dst, expiry)
	}
	return dst, dump
}

// end completes the frame, and returns it as p[skip:]. The memory of p belongs
// to the caller from then on.
func (f *frame) end() (p []byte, skip int) {
	defer func() { f.bytes = nil }()
	if !f.bulk {
		return f.bytes, 0
	}
	var scratch [frameRoom]byte
	head := append(scratch[:0], frameHead...)
	head = append(head, '$')
	head = strconv.AppendInt(head, int64(len(f.bytes)-frameRoom), 10)
	head = append(head, "\r\n"...)
	skip = frameRoom - len(head)
	copy(f.bytes[skip:], head)
	return append(f.bytes, "\r\n"...), skip
}

var errFrame = errors.New("the other node sent keys that cannot be read")

// nextEntry decodes the first entry in p, and returns the rest of p. The key
// and a String's value alias p.
func nextEntry(p []byte, l *value.Limits) (key []byte, e store.Entry, rest []byte, err error) {
	if len(p) < entryHead {
		return nil, e, nil, errFrame
	}
	keyBytes, valueBytes := uint64(binary.LittleEndian.Uint32(p[10:])), uint64(binary.LittleEndian.Uint32(p[14:]))
	expiry := int64(binary.LittleEndian.Uint64(p[2:]))
	kind, form := p[0], store.Form(p[1])
	p = p[entryHead:]
	if keyBytes+valueBytes > uint64(len(p)) || expiry < 0 {
		return nil, e, nil, errFrame
	}
	key, text, rest := p[:keyBytes:keyBytes], p[keyBytes:keyBytes+valueBytes], p[keyBytes+valueBytes:]
	switch {
	case kind == asString && (form == store.Plain || form == store.Changed || form == store.Text) && len(text) <= store.MaxValueBytes:
		e = store.Entry{Type: store.String, Form: form, Value: text}
	case kind == asDump:
		if e, err = value.ReadDump(text, l); err != nil {
			return nil, e, nil, err
		}
	default:
		return nil, e, nil, errFrame
	}
	e.ExpireAtMillis = expiry
	return key, e, rest, nil
}
