package traffic

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"slotbench/internal/redis/keyspec"
)

// Source is the MONITOR log of one server.
type Source struct {
	Log         io.Reader
	Stamps      Stamps
	ShiftMicros int64 // converts its times to the common clock
}

// Merge writes several MONITOR logs as one, in the order of their times. It keeps together the
// lines of a script, a transaction or a pipeline, since readers know them by being adjacent.
func Merge(out *bufio.Writer, sources []Source) (err error) {
	var logs []*mergingLog
	for _, s := range sources {
		l := &mergingLog{Source: s, lines: bufio.NewScanner(Gather(bufio.NewReader(s.Log), s.Stamps))}
		l.lines.Buffer(nil, math.MaxInt)
		l.advance()
		logs = append(logs, l)
	}
	for micros := int64(0); len(logs) > 0; {
		l := slices.MinFunc(logs, func(a, b *mergingLog) int { return cmp.Compare(a.micros, b.micros) })
		for more := !l.ended; more; more = l.advance() {
			micros = max(micros, l.micros)
			l.write(out, micros)
		}
		if l.ended {
			err = errors.Join(err, l.lines.Err())
			logs = slices.DeleteFunc(logs, func(other *mergingLog) bool { return other == l })
		}
	}
	return err
}

// mergingLog is a Source at one of its lines.
type mergingLog struct {
	Source
	lines  *bufio.Scanner
	ended  bool
	line   MonitorLine // zero for a bad line
	micros int64

	client       []byte // of the latest line that no script has called
	transactions Transactions
}

// advance reads the next line, and reports whether it belongs to the one before.
func (l *mergingLog) advance() (continues bool) {
	micros, size := l.micros, len(l.line.Arguments)
	if l.ended = !l.lines.Scan(); l.ended {
		return false
	}
	l.line = MonitorLine{}
	line, ok := parseMonitorLine(l.lines.Bytes())
	if !ok {
		return true // whoever reads the result reports it
	}
	l.line = line
	if nanos, ok := l.Stamps.Nanos(line.Stamp); ok {
		l.micros = nanos/1e3 + l.ShiftMicros
	}
	if line.Script() {
		return true
	}
	continues = bytes.Equal(line.Client, l.client) && (l.transactions.Open(l.client) || Pipelined((l.micros-micros)*1e3, size))
	l.client = append(l.client[:0], line.Client...)
	l.transactions.Follow(l.client, keyspec.Find([][]byte{line.Name()}))
	return continues
}

// write writes the line with another time. The writer keeps its error.
func (l *mergingLog) write(out *bufio.Writer, micros int64) {
	if l.line.Stamp == nil {
		_, _ = fmt.Fprintf(out, "%s\n", l.lines.Bytes())
		return
	}
	_, _ = fmt.Fprintf(out, "%d.%06d [%d %s] %s\n", micros/1e6, micros%1e6, l.line.DB, l.line.Client, l.line.Arguments)
}
