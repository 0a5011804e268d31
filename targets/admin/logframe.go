// The logs of balancers and of copies share one structure. Each line is a JSON
// object. The first line of each run has the event "begin" and the format
// version. If a program was killed, the last line may be incomplete.

package admin

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// LogBeginning is the text with which each run in a log begins.
const LogBeginning = `{"event":"begin"`

// ErrNoLog means that a file does not begin as a log does.
var ErrNoLog = errors.New("the file exists, and is not a log")

// Marshal returns the JSON of a value that can always be encoded, because it
// consists of strings and finite numbers.
func Marshal(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic("admin: " + err.Error())
	}
	return text
}

// LogLine is a line of a log.
type LogLine interface {
	// Begins reports whether the line begins a run, and returns its format
	// version.
	Begins() (begins bool, schema int)
}

// ReadLog reads a log and calls each for every line. The argument newest is the
// highest format version that the caller supports. The result size is the total
// length of the complete lines.
func ReadLog[Line LogLine](in io.Reader, newest int, each func(*Line) error) (size int64, err error) {
	lines := bufio.NewReaderSize(in, 1<<16)
	if err := checkBeginning(lines); err != nil {
		return 0, err
	}
	for number := 1; ; number++ {
		text, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return size, nil
		}
		if err != nil {
			return size, err
		}
		var l Line
		if err := json.Unmarshal(bytes.TrimSpace(text), &l); err != nil {
			return size, fmt.Errorf("line %d does not belong to this kind of log: %w", number, err)
		}
		switch begins, schema := l.Begins(); {
		case number == 1 && !begins:
			return size, ErrNoLog
		case schema > newest:
			return size, fmt.Errorf("line %d: schema %d is newer than this program, which reads up to %d", number, schema, newest)
		}
		if err := each(&l); err != nil {
			return size, err
		}
		size += int64(len(text))
	}
}

// checkBeginning returns ErrNoLog unless a file begins as a log does, as far as it goes.
// Whoever continues a log cuts off a last line without a newline, as the remains of a
// killed program. In another file that has no newline, that would be everything.
func checkBeginning(lines *bufio.Reader) error {
	beginning, err := lines.Peek(len(LogBeginning))
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if !strings.HasPrefix(LogBeginning, string(beginning)) {
		return ErrNoLog
	}
	return nil
}
