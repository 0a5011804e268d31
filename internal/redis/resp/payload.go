package resp

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// markBytes is the length of the end mark, which terminates a payload whose
// size the primary does not know in advance.
const markBytes = 40

// MaxSyncLineBytes is the maximum length of a line during the handshake.
const MaxSyncLineBytes = 8 << 10

// ReadSyncLine returns the next line without its line ending. It skips empty
// lines, which primaries send while they prepare a reply.
func ReadSyncLine(r *bufio.Reader) (string, error) {
	for {
		line, err := r.ReadSlice('\n')
		if err == bufio.ErrBufferFull {
			return "", fmt.Errorf("the primary sends a line of more than %d bytes", MaxSyncLineBytes)
		}
		if err != nil {
			return "", err
		}
		if text := strings.TrimRight(string(line), "\r\n"); text != "" {
			return text, nil
		}
	}
}

// OpenSyncPayload reads the header of a full synchronisation and returns a
// reader for exactly its data. The second result is the data's length, or -1 if
// the primary does not announce it.
//
//	$<length>\r\n<data>
//	$EOF:<mark>\r\n<data><mark>
//
// After data in the second form, the primary sends nothing until the replica
// has acknowledged the data.
func OpenSyncPayload(r *bufio.Reader) (data io.Reader, bytes int64, err error) {
	head, err := ReadSyncLine(r)
	if err != nil {
		return nil, 0, err
	}
	if mark, ok := strings.CutPrefix(head, "$EOF:"); ok && len(mark) == markBytes {
		return &markedReader{from: r, mark: []byte(mark)}, -1, nil
	}
	if length, ok := strings.CutPrefix(head, "$"); ok {
		if n, err := strconv.ParseInt(length, 10, 64); err == nil && n >= 0 {
			return &exactReader{from: r, left: n}, n, nil
		}
	}
	if strings.HasPrefix(head, "-") {
		return nil, 0, fmt.Errorf("the primary aborted the full sync: %q", head)
	}
	return nil, 0, fmt.Errorf("the primary sends %q in place of its data", head)
}

// exactReader reads a known number of bytes. It returns an error if there are
// fewer.
type exactReader struct {
	from io.Reader
	left int64
}

func (e *exactReader) Read(p []byte) (int, error) {
	if e.left == 0 {
		return 0, io.EOF
	}
	n, err := e.from.Read(p[:min(int64(len(p)), e.left)])
	e.left -= int64(n)
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// markedReader reads up to a mark. It holds back the last bytes until it knows
// whether they are the mark.
type markedReader struct {
	from  io.Reader
	mark  []byte
	buf   []byte
	held  []byte // the part of buf that was read and not returned yet
	ended bool   // the mark was found; it is no longer part of held
}

// heldBytes is the size of a markedReader's buffer.
const heldBytes = 64 << 10

func (m *markedReader) Read(p []byte) (int, error) {
	for !m.ended && len(m.held) <= len(m.mark) {
		if err := m.fill(); err != nil {
			return 0, err
		}
	}
	give := len(m.held)
	if !m.ended {
		give -= len(m.mark)
	}
	if give == 0 {
		return 0, io.EOF
	}
	n := copy(p, m.held[:give])
	m.held = m.held[n:]
	return n, nil
}

// fill reads more data. The primary sends nothing after the mark, so the mark
// can only be at the end of the data.
func (m *markedReader) fill() error {
	if m.buf == nil {
		m.buf = make([]byte, heldBytes)
	}
	kept := copy(m.buf, m.held)
	n, err := m.from.Read(m.buf[kept:])
	m.held = m.buf[:kept+n]
	if bytes.HasSuffix(m.held, m.mark) {
		m.held, m.ended = m.held[:len(m.held)-len(m.mark)], true
		return nil
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return err
}
