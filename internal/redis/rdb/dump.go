package rdb

import "encoding/binary"

// A DUMP payload consists of a type byte, the value in the encoding of this
// type, and a footer. The footer holds the RDB version (16 bits) and the CRC64
// of everything before the checksum (64 bits), both little-endian.
const (
	versionBytes = 2
	crcBytes     = 8
	footerBytes  = versionBytes + crcBytes
)

// splitPayload returns the parts of a payload without checking them. value is
// nil if the payload is too short to have a type.
func splitPayload(payload []byte) (t Type, version uint16, value []byte) {
	footer := len(payload) - footerBytes
	if footer <= 0 {
		return 0, 0, nil
	}
	return Type(payload[0]), binary.LittleEndian.Uint16(payload[footer:]), payload[1:footer]
}

// appendFooter appends the footer of the payload that begins at dst[start].
func appendFooter(dst []byte, start int, version uint16) []byte {
	dst = binary.LittleEndian.AppendUint16(dst, version)
	return binary.LittleEndian.AppendUint64(dst, CRC64(0, dst[start:]))
}

// open returns the part of a payload before its footer, and the version in the
// footer.
func open(payload []byte) (body []byte, version uint16, err error) {
	if len(payload) < footerBytes {
		return nil, 0, ErrChecksum
	}
	body = payload[:len(payload)-footerBytes]
	version = binary.LittleEndian.Uint16(payload[len(body):])
	sum := binary.LittleEndian.Uint64(payload[len(body)+versionBytes:])
	known := version <= NewestRedis || version >= ValkeyVersion && version <= NewestValkey
	if !known || CRC64(0, payload[:len(body)+versionBytes]) != sum {
		return nil, 0, ErrChecksum
	}
	return body, version, nil
}

// KindOf returns the kind of the value in a DUMP payload, or None if it is
// unknown.
func KindOf(payload []byte) Kind {
	t, version, value := splitPayload(payload)
	if value == nil {
		return None
	}
	return layoutOf(t, version).kind
}

// PlainText returns the text of a payload that holds an unencoded string, as
// most do. The text aliases the payload; ReadDump would copy it. ok is false
// for all other payloads, including damaged ones; use ReadDump for these.
func PlainText(payload []byte) (text []byte, ok bool) {
	if len(payload) <= footerBytes || Type(payload[0]) != TypeString {
		return nil, false
	}
	text = payload[1 : len(payload)-footerBytes]
	n, size := ReadLength(text)
	text = text[size:]
	if size == 0 || n != uint64(len(text)) || n > MaxString {
		return nil, false
	}
	_, _, err := open(payload)
	return text, err == nil
}

// Dump is a payload that is being written. The caller appends the value after
// the type.
type Dump struct {
	Encoder
	start int
}

// BeginDump appends the start of a payload to dst.
func BeginDump(dst []byte, t Type) Dump {
	return Dump{Encoder{Chunk: Chunk{Data: append(dst, byte(t))}}, len(dst)}
}

// End returns dst with the complete payload.
func (d *Dump) End() []byte { return appendFooter(d.Data, d.start, Version) }

// AppendDump appends the payload of a value that is stored as a single string:
// a string value, or a value of a packed type.
func AppendDump(dst []byte, t Type, text []byte) []byte {
	d := BeginDump(dst, t)
	d.Text(text)
	return d.End()
}

// AppendPayload appends the DUMP payload of a value to dst. value holds the
// bytes of the value in a file, and version is the version of the file.
func AppendPayload(dst []byte, t Type, version uint16, value []byte) []byte {
	return appendFooter(append(append(dst, byte(t)), value...), len(dst), version)
}

// AppendEmptyDump appends a payload without a value, which FUNCTION DUMP returns
// if there are no functions.
func AppendEmptyDump(dst []byte) []byte { return appendFooter(dst, len(dst), Version) }

// IsEmptyDump reports whether a payload has no value, as is the case for the
// output of AppendEmptyDump. Like ReadDump, it returns ErrChecksum for a
// damaged payload.
func IsEmptyDump(payload []byte) (bool, error) {
	body, _, err := open(payload)
	return err == nil && len(body) == 0, err
}

// DumpSize returns the number of bytes that AppendDump appends.
func DumpSize(text []byte) int { return 1 + stringSize(text) + footerBytes }
