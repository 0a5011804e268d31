package plane

import (
	"encoding/binary"
	"hash/crc64"
	"os"
)

// draft is a newer version of a NodesFile's text. It is stored in a second
// file, which is overwritten in place and not synced. A power failure may
// damage any part of it, so it begins with checksums:
//
//	checksum of the text that it replaces, 8 bytes
//	checksum of its own text, 8 bytes
//	length of its own text, 8 bytes
//	its own text
//
// A draft is valid only while the NodesFile still has the text that it
// replaces.
type draft struct {
	path string
	file *os.File // nil: there is no such file
	text []byte   // nil: the NodesFile itself has the latest text
}

const (
	draftSuffix    = ".draft"
	draftHeaderLen = 24
)

var checksums = crc64.MakeTable(crc64.ECMA)

func checksum(text []byte) uint64 { return crc64.Checksum(text, checksums) }

// write replaces the draft. If the process is killed during the call, there may
// be no valid draft afterwards.
func (d *draft) write(old, text []byte) error {
	if d.file == nil {
		file, err := os.Create(d.path)
		if err != nil {
			return err
		}
		d.file = file
	}
	e := binary.BigEndian
	b := e.AppendUint64(make([]byte, 0, draftHeaderLen+len(text)), checksum(old))
	b = e.AppendUint64(b, checksum(text))
	b = e.AppendUint64(b, uint64(len(text)))
	_, err := d.file.WriteAt(append(b, text...), 0)
	if err == nil {
		d.text = text
	}
	return err
}

// recover reads the draft that an earlier process has left. It removes the
// draft if it is damaged, or was not written to replace the text `old`.
func (d *draft) recover(old []byte) {
	b, err := os.ReadFile(d.path)
	if err != nil {
		return // the usual case
	}
	d.text = parseDraft(b, old)
	if d.text == nil {
		_ = os.Remove(d.path) // the draft is not valid
	}
}

func parseDraft(b, old []byte) (text []byte) {
	if len(b) < draftHeaderLen {
		return nil
	}
	e := binary.BigEndian
	text = b[draftHeaderLen:]
	length := e.Uint64(b[16:])
	if length == 0 || length > uint64(len(text)) || e.Uint64(b) != checksum(old) || e.Uint64(b[8:]) != checksum(text[:length]) {
		return nil
	}
	return text[:length:length]
}

// remove removes the draft when the NodesFile has the same text or a newer one.
func (d *draft) remove() {
	if d.file != nil || d.text != nil {
		d.close()
		_ = os.Remove(d.path) // an error does no harm, since the draft is no longer valid
	}
	d.text = nil
}

func (d *draft) close() {
	if d.file != nil {
		_ = d.file.Close() // an error does no harm, since losing a draft is acceptable
		d.file = nil
	}
}
