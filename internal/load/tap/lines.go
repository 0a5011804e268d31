package tap

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/resp"
	"slotbench/internal/text/human"
)

// lineReader reads a connection on which the lines of MONITOR come between replies.
type lineReader struct {
	in        *bufio.Reader
	text      []byte
	waiting   atomic.Bool // it has read all that has arrived, and is between two lines
	shortened int         // counts the lines that were too long
}

func newLineReader(from io.Reader) *lineReader {
	return &lineReader{in: bufio.NewReaderSize(from, 64<<10)}
}

// atLine waits for data, and reports whether a line of MONITOR comes next. After a failure it
// returns false, and the next read fails too.
func (r *lineReader) atLine() bool {
	if r.in.Buffered() == 0 {
		r.waiting.Store(true)
		defer r.waiting.Store(false)
	}
	head, err := r.in.Peek(len("+1"))
	return err == nil && head[0] == '+' && '0' <= head[1] && head[1] <= '9'
}

// reply returns the next reply, and its size.
func (r *lineReader) reply() (resp.Value, int, error) {
	var reader resp.ReplyReader
	for r.text = r.text[:0]; len(r.text) < traffic.MaxLineBytes; {
		piece, err := r.in.ReadSlice('\n')
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return resp.Value{}, 0, err
		}
		r.text = append(r.text, piece...)
		reply, size, err := reader.Next(r.text)
		if err != nil {
			return resp.Value{}, 0, err
		}
		if size > 0 {
			value, err := resp.Decode(reply.Raw)
			return value, size, err
		}
	}
	return resp.Value{}, 0, fmt.Errorf("a reply is longer than %s", human.Bytes(traffic.MaxLineBytes))
}

// line returns the line that atLine has found, without its ending, and the size that it had.
// One that no reader of logs would accept is shortened.
func (r *lineReader) line() (line []byte, size int, err error) {
	size, _ = r.in.Discard(len("+"))
	r.text = r.text[:0]
	var long *shortener
	for more := true; more; {
		piece, err := r.in.ReadSlice('\n')
		if more = errors.Is(err, bufio.ErrBufferFull); err != nil && !more {
			return nil, size, err
		}
		if size += len(piece); size <= traffic.MaxLineBytes {
			r.text = append(r.text, piece...)
			continue
		}
		if long == nil {
			long = &shortener{limit: traffic.MaxLineBytes, text: r.text[:0]}
			long.add(r.text)
		}
		long.add(piece)
	}
	if long != nil {
		r.shortened++
		r.text = long.line()
	}
	return bytes.TrimRight(r.text, "\r\n"), size, nil
}

// keptWordBytes of each word are kept, so that keys and options survive beside a long value.
const keptWordBytes = 256

// shortener makes a line fit a limit. Beyond three quarters of it, long words lose their ends,
// and beyond the limit, words are left out: in sixes, so that pairs and triples stay whole.
type shortener struct {
	limit int
	text  []byte
	words int    // so far, including those left out
	ends  [6]int // of the last words in text, by their number

	quoted   bool
	word     int  // where the current word begins
	escape   int  // how many bytes of an escape sequence are to come
	skipping bool // the rest of the word is left out
}

func (s *shortener) add(piece []byte) {
	for _, c := range piece {
		fits := len(s.text) < s.limit-len("\r\n")
		switch {
		case s.escape > 0 && c == 'x':
			s.escape = len("ff")
		case s.escape > 0:
			s.escape--
		case c == '"':
			s.skipping = false
			s.word = len(s.text)
			if s.quoted = !s.quoted; !s.quoted {
				s.words++
			}
			if fits && !s.quoted {
				s.ends[s.words%len(s.ends)] = len(s.text) + 1
			}
		default:
			s.skipping = len(s.text) > s.limit/4*3 && len(s.text)-s.word > keptWordBytes
			if c == '\\' {
				s.escape = 1
			}
		}
		if fits && !s.skipping {
			s.text = append(s.text, c)
		}
	}
}

func (s *shortener) line() []byte { return s.text[:s.ends[s.words%len(s.ends)]] }

// shows reports whether the end of a line is a command whose words need no escaping.
func shows(arguments []byte, command []string) bool {
	for _, word := range command {
		end := len(`"`) + len(word)
		if len(arguments) <= end || arguments[end] != '"' || string(arguments[1:end]) != word {
			return false
		}
		arguments = bytes.TrimPrefix(arguments[end+1:], []byte{' '})
	}
	return len(command) > 0 && len(arguments) == 0
}

// redacted overwrites the arguments of a command that can hold a password. Old servers show
// them. command is the end of the line.
func redacted(line, command []byte) []byte {
	name, arguments, _ := bytes.Cut(command, []byte{' '})
	is := func(word string) bool { return bytes.EqualFold(name, []byte(word)) }
	logsIn := (is(`"hello"`) || is(`"migrate"`)) && bytes.Contains(bytes.ToLower(arguments), []byte(`"auth`))
	if len(arguments) > 0 && (logsIn || is(`"auth"`) || is(`"config"`) || is(`"acl"`)) {
		return append(line[:len(line)-len(arguments)], `"(redacted)"`...)
	}
	return line
}
