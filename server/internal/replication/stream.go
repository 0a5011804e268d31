package replication

import (
	"fmt"
	"strings"

	"slotbench/internal/redis/resp"
)

// Applier applies a primary's commands to the node's data. The commands of a
// transaction take effect at its EXEC. An unfinished transaction has no effect.
// The arguments of a command are valid only during the call.
type Applier interface {
	// Expect announces the next commands, so that the Applier can prefetch their
	// keys into the CPU cache.
	Expect(commands [][][]byte)
	Apply(args [][]byte, size int) (reply []byte)
	// Together calls the given function, which applies commands and adds them to
	// the journal. No snapshot of the data begins during the call, so when a
	// snapshot begins, the data and the journal contain the same changes.
	Together(do func())
	// Paused reports whether an operator has paused writes. If so, the Applier
	// calls the callback, which may be nil, when the pause ends.
	Paused(over func()) bool
}

// errDiverged is returned if a command has succeeded at the primary, but fails
// here. Then the data of the two nodes are no longer equal.
type errDiverged struct{ command, why string }

func (e errDiverged) Error() string {
	return fmt.Sprintf("this server cannot run the primary's %s: %s", e.command, e.why)
}

// These are sizes of a stream's buffer.
const (
	streamBytes = 256 << 10 // initial size
	largeBytes  = 64 << 10  // if more bytes than this are missing from an argument, the buffer grows to fit it exactly
)

// stream applies the commands that the primary sends after a sync. It also adds
// them to the node's own journal, with exactly the same bytes.
//
//	buf: | run, not in the journal | unread | free |
//	     0                        ran      len   cap
//
// The commands in buf[:ran] have been applied, but belong to an unfinished
// transaction. A transaction is added to the journal as a whole. So replicas
// can never continue in the middle of one.
type stream struct {
	applier Applier
	record  func(changes []byte)

	reader        resp.CommandReader
	args          [][]byte   // arguments of the commands that were read together
	commands      [][][]byte // for each of these commands, its arguments, as a subslice of s.args
	sizes         []int
	buf           []byte
	ran           int
	inTransaction bool
	wantsAck      bool // the primary has requested an acknowledgement
}

// room returns free memory for at least one more byte. If the buffer is too
// small, it usually doubles, so that bytes are rarely copied. But if a large
// argument is incomplete, the buffer grows to fit that argument exactly.
func (s *stream) room() []byte {
	missing := max(1, s.reader.Need()-(len(s.buf)-s.ran))
	if cap(s.buf)-len(s.buf) < missing {
		size := 2 * len(s.buf)
		if missing > largeBytes {
			size = len(s.buf) + missing
		}
		s.buf = append(make([]byte, 0, max(streamBytes, size)), s.buf...)
	}
	return s.buf[len(s.buf):cap(s.buf)]
}

// take applies all complete commands after n bytes were read into the slice
// that s.room returned. After an error, the stream cannot be used any more.
// Then the journal contains the commands before the error.
func (s *stream) take(n int) (err error) {
	s.buf = s.buf[:len(s.buf)+n]
	s.applier.Together(func() {
		var whole int
		whole, err = s.runAll()
		if whole > 0 {
			s.record(s.buf[:whole])
			s.drop(whole)
		}
	})
	return err
}

// batchCommands is the maximum number of commands that are parsed before any of
// them is applied.
const batchCommands = 32

// runAll applies all complete commands, but stops when writes are paused. It
// returns the number of bytes that can be added to the journal.
func (s *stream) runAll() (whole int, err error) {
	for more := true; more && !s.applier.Paused(nil); {
		more, err = s.read()
		s.applier.Expect(s.commands)
		for i, args := range s.commands {
			if err := s.run(args, s.sizes[i]); err != nil {
				return whole, err
			}
			s.ran += s.sizes[i]
			if !s.inTransaction {
				whole = s.ran
			}
		}
	}
	return whole, err
}

// read reads the next commands from the buffer. more reports whether the buffer
// may contain further ones.
func (s *stream) read() (more bool, err error) {
	s.args, s.commands, s.sizes = s.args[:0], s.commands[:0], s.sizes[:0]
	for at := s.ran; at < len(s.buf); {
		if len(s.commands) == batchCommands {
			return true, nil
		}
		if s.buf[at] != '*' { // the parser would accept this as an inline command, but a primary never sends one
			return false, fmt.Errorf("the primary sends %q in place of a command", s.buf[at])
		}
		first, size := len(s.args), 0
		s.args, size, err = s.reader.Next(s.buf[at:], s.args)
		if err != nil || size == 0 {
			return false, err
		}
		s.commands = append(s.commands, s.args[first:len(s.args):len(s.args)])
		s.sizes = append(s.sizes, size)
		at += size
	}
	return false, nil
}

// drop removes the first n bytes from the buffer. If a very large command has
// made the buffer large, drop makes it small again.
func (s *stream) drop(n int) {
	s.ran -= n
	if rest := s.buf[n:]; cap(s.buf) > 2*streamBytes && len(rest) < largeBytes {
		s.buf = append(make([]byte, 0, streamBytes), rest...)
	} else {
		s.buf = s.buf[:copy(s.buf, rest)]
	}
}

// run applies one command.
func (s *stream) run(args [][]byte, size int) error {
	if len(args) == 0 {
		return nil
	}
	switch name := args[0]; {
	case isWord(name, "PING") && len(args) != 2: // an argument may be a note for the Applier
		return nil
	case isWord(name, "REPLCONF"):
		s.wantsAck = s.wantsAck || len(args) > 1 && isWord(args[1], "GETACK")
		return nil
	case isWord(name, "SELECT"):
		if len(args) == 2 && string(args[1]) != "0" {
			return errDiverged{fmt.Sprintf("SELECT %.64q", args[1]), "it has only database 0"}
		}
		return nil
	case isWord(name, "MULTI"):
		s.inTransaction = true
	case isWord(name, "EXEC"):
		s.inTransaction = false
	}
	if reply := s.applier.Apply(args, size); len(reply) > 0 && reply[0] == '-' {
		return errDiverged{fmt.Sprintf("%.64q", args[0]), strings.TrimSpace(string(reply[1:]))}
	}
	return nil
}

// isWord reports whether an argument equals word, ignoring case.
func isWord(arg []byte, word string) bool {
	return len(arg) == len(word) && strings.EqualFold(string(arg), word)
}
