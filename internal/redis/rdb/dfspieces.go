package rdb

import (
	"errors"
	"fmt"
	"io"
	"iter"
)

// Dragonfly writes the record of a big value in pieces. Other records and their pieces
// may lie between them, and nothing marks the last one: only parsing the record finds
// its end. So each open value has a Skimmer of its own, in a coroutine that pauses
// when it runs out of bytes. The pieces are not collected.

// maxOpenValues limits the values that have begun and not ended. Each has a buffer of
// windowBytes. Dragonfly opens one for the save itself, and one for each write that
// waits for its key to be saved.
const maxOpenValues = 128

// pieces holds the open values of a file.
type pieces struct {
	open  map[uint64]*openValue // by id
	spare [][]byte              // the buffers of values that have ended
}

// openValue is a record of which only some pieces have been read.
type openValue struct {
	skimmer Skimmer
	room    []byte // where the paused skimmer wants its next bytes; nil once it has ended
	filled  int    // how many it has got there

	pause  func(room []byte) bool
	resume func() (room []byte, paused bool)
	stop   func()
}

// Read pauses the coroutine until the next bytes are in p.
func (v *openValue) Read(p []byte) (int, error) {
	if !v.pause(p) {
		return 0, io.EOF
	}
	return v.filled, nil
}

// skim is the coroutine. It reads one record.
func (v *openValue) skim(pause func([]byte) bool) {
	v.pause = pause
	s := &v.skimmer
	op := s.w.byte()
	for ; op == opExpireMS || op == opKeyFlags; op = s.w.byte() {
		s.opcode(op)
	}
	s.value(Type(op))
}

// feed passes n bytes of w to the skimmer. It returns an error unless all belong to its record.
func (v *openValue) feed(w *window, n uint64) error {
	for n > 0 && v.room != nil {
		v.filled = copy(v.room, w.bytes(int(min(n, uint64(len(v.room))))))
		if w.err != nil {
			return w.err
		}
		n -= uint64(v.filled)
		v.room, _ = v.resume()
	}
	own := &v.skimmer.w
	if v.room == nil && (n > 0 || own.at < len(own.buf)) {
		own.fail(errors.New("a piece that goes beyond the end of its value"))
	}
	return own.err
}

// beginValue opens a value. It belongs to the database of its first piece.
func (s *Skimmer) beginValue(id uint64) {
	if len(s.pieces.open) == maxOpenValues {
		s.w.fail(fmt.Errorf("the pieces of more than %d big values are interleaved: save the snapshot under fewer writes, or with SAVE RDB", maxOpenValues))
		return
	}
	v := &openValue{}
	v.skimmer = Skimmer{As: s.As, w: window{in: v}, info: s.info, model: s.model, entry: Entry{DB: s.entry.DB}}
	if s.keeps != nil {
		v.skimmer.KeepWhole()
	}
	if last := len(s.pieces.spare) - 1; last >= 0 {
		v.skimmer.w.buf = s.pieces.spare[last]
		s.pieces.spare = s.pieces.spare[:last]
	}
	v.resume, v.stop = iter.Pull(v.skim)
	v.room, _ = v.resume()
	if s.pieces.open == nil {
		s.pieces.open = map[uint64]*openValue{}
	}
	s.pieces.open[id] = v
}

// piece reads a piece. If it is the last of its value, piece makes that the current
// key, and returns true.
func (s *Skimmer) piece() bool {
	id := s.w.fixed32()
	length := s.w.fixed32()
	if s.pieces.open[id] == nil {
		s.beginValue(id)
	}
	if s.pulse(); s.w.err != nil {
		return false
	}
	v := s.pieces.open[id]
	if err := v.feed(&s.w, length); err != nil {
		s.key = v.skimmer.key
		s.w.fail(err)
		return false
	}
	if v.room != nil {
		return false
	}
	delete(s.pieces.open, id)
	s.pieces.spare = append(s.pieces.spare, v.skimmer.w.buf[:0])
	s.entry = v.skimmer.entry
	s.keptType = v.skimmer.keptType
	s.kept = v.skimmer.kept
	return true
}

// Close ends the coroutines of open values. It is needed only if the caller stops
// before Next has returned an error or io.EOF.
func (s *Skimmer) Close() {
	for _, v := range s.pieces.open {
		v.stop()
	}
	s.pieces = pieces{}
}
