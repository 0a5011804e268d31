package persist

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/ancestry"
)

// A node may store with its data where they stand in their replication history.
// A snapshot has the position in an auxiliary field, and an increment in
// annotations. Redis skips both.
//
//	SELECT 0                  each process begins with it
//	#HISTORY:id 100 100 ...   the position, at first and after each new id
//	SET a 1                   a command moves the offset on by its size
//	#OFFSET:141               stands for commands that are not stored, such as PING
//
// So the position is exact wherever the file is cut off. A SELECT that no
// position follows comes from a server that did not count, and ends the evidence.
const (
	historyAnnotation = "#HISTORY:"
	offsetAnnotation  = "#OFFSET:"
)

// PositionOf returns the position of a snapshot's data. It is unknown if the
// header has none.
func PositionOf(file rdb.Info) ancestry.Position {
	if p := ancestry.Parse(file.Ancestry); p.Known() || file.ReplicationID == "" {
		return p
	}
	return ancestry.Position{ID: file.ReplicationID, Offset: file.ReplicationOffset, Changed: file.ReplicationOffset}
}

// ReadPosition reads the header of a snapshot, and returns the position of its
// data.
func ReadPosition(in io.Reader) ancestry.Position {
	r := rdb.NewReader(in, false)
	_, _ = r.Next() // whoever loads the keys reports an error
	return PositionOf(r.Info())
}

// appendPosition appends the annotation with the position of the data, if that is
// due. offset is where the journal's next bytes begin.
func (w *aofWriter) appendPosition(pieces [][]byte, offset int64) [][]byte {
	if !w.renamed.Swap(false) || w.config.Position == nil {
		return pieces
	}
	p := w.config.Position()
	w.counting = p.Known() && w.config.Journal.Feeds(w.reader) // after a full sync, p describes other data
	if !w.counting {
		return pieces
	}
	return append(w.appendSelect(pieces), fmt.Appendf(nil, "%s%s\r\n", historyAnnotation, p.At(offset)))
}

// appendOffset appends the annotation that names the offset of the next command.
func appendOffset(text []byte, offset int64) []byte {
	return fmt.Appendf(text, "%s%d\r\n", offsetAnnotation, offset)
}

// aofCounter follows the position of the data while an append-only file is read.
type aofCounter struct {
	position ancestry.Position
	selected bool // a SELECT has come, and no position since
}

// annotated takes in the annotations before a command.
func (c *aofCounter) annotated(lines []byte) {
	for line := range bytes.Lines(lines) {
		line := strings.TrimSpace(string(line))
		if text, found := strings.CutPrefix(line, historyAnnotation); found {
			c.position = ancestry.Parse(text)
			c.selected = false
		} else if text, found := strings.CutPrefix(line, offsetAnnotation); found {
			offset, err := strconv.ParseInt(text, 10, 64)
			if err != nil || offset < c.position.Offset {
				c.position = ancestry.Position{}
			} else if c.position.Known() {
				c.position.Offset = offset
			}
		}
	}
}

// applied takes in a command, whose size does not include annotations.
func (c *aofCounter) applied(name string, size int) {
	switch {
	case strings.EqualFold(name, "select"):
		c.selected = true
	case c.selected || !c.position.Known():
		c.position = ancestry.Position{}
	default:
		c.position.Offset += int64(size)
		c.position.Changed = c.position.Offset
	}
}
