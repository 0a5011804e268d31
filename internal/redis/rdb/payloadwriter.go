package rdb

import (
	"encoding/binary"
	"fmt"
	"io"
)

// PayloadWriter writes a file from the DUMP payloads of one server, in that server's version.
type PayloadWriter struct {
	w           *Writer
	createdUnix int64
	db          int // -1 before the first key
}

// NewPayloadWriter returns a PayloadWriter that writes to out.
func NewPayloadWriter(out io.Writer, createdUnix int64) *PayloadWriter {
	return &PayloadWriter{w: NewWriter(out, Format{Checksum: true}), createdUnix: createdUnix, db: -1}
}

// begin writes the start of the file, unless a key has been written.
func (p *PayloadWriter) begin(version uint16) {
	if p.db >= 0 {
		return
	}
	magic := "REDIS%04d"
	if version >= ValkeyVersion {
		magic = "VALKEY%03d"
	}
	p.w.buf = fmt.Appendf(p.w.buf, magic, version)
	_ = p.w.AuxInt("ctime", p.createdUnix) // the Writer keeps its error
}

// Add writes a key. expiryMillis is 0 for a key that never expires.
func (p *PayloadWriter) Add(db int, key string, expiryMillis int64, payload []byte) error {
	t, version, value := splitPayload(payload)
	if value == nil {
		return ErrChecksum
	}
	p.begin(version)
	w := p.w
	if db != p.db {
		p.db = db
		w.buf = AppendLength(append(w.buf, opSelectDB), uint64(db))
	}
	if expiryMillis != 0 {
		w.buf = binary.LittleEndian.AppendUint64(append(w.buf, opExpireMS), uint64(expiryMillis))
	}
	w.buf = AppendString(append(w.buf, byte(t)), []byte(key))
	w.plain(value)
	return w.err
}

// End writes the end of the file.
func (p *PayloadWriter) End() error {
	p.begin(Version)
	return p.w.End()
}
