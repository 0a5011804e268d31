// Package traffic reads recorded traffic: the output of MONITOR, the cache traces of
// Twitter and Meta, and libCacheSim's, in text or as oracleGeneral. It opens no file.
//
// A Reader detects the format of a recording and returns its requests in order.
// Whoever divides a file among goroutines uses the same parsers line by line:
// Command for MONITOR, and ParseRow for cache traces.
package traffic

import (
	"bytes"
	"errors"

	"slotbench/internal/redis/resp"
)

// Command is the command in a line of MONITOR's output. It reuses its memory from
// line to line.
type Command struct {
	MonitorLine
	Args [][]byte // the name and the arguments, after Split

	text []byte // holds Args
}

var (
	errNoMonitor = errors.New(`want MONITOR's seconds [database client] "command" "argument" …`)
	errQuotes    = errors.New("the command's quotes are not closed")
)

// Parse reads a line up to its arguments.
func (c *Command) Parse(line []byte) error {
	var ok bool
	if c.MonitorLine, ok = parseMonitorLine(line); !ok {
		return errNoMonitor
	}
	return nil
}

// Split reads the arguments of the parsed line. It leaves the line as it is, so that
// a bad one can be reported.
func (c *Command) Split() error {
	c.text = append(c.text[:0], c.Arguments...)
	var ok bool
	if c.Args, ok = resp.SplitWords(c.text, c.Args[:0]); !ok || len(c.Args) == 0 {
		return errQuotes
	}
	return nil
}

// MonitorLine is a line of MONITOR's output. Its byte slices alias the line.
//
//	1700000000.123456 [0 127.0.0.1:60866] "SET" "key" "a\x00b"
type MonitorLine struct {
	Stamp     []byte // timestamp in seconds, with microsecond precision
	DB        int
	Client    []byte // address of the client that sent the command, or "lua" for a script
	Arguments []byte // the command with each word in quotes, as resp.SplitWords reads it
}

// scriptClient is what MONITOR shows as the client of a script's calls.
const scriptClient = "lua"

// Script reports whether a script called the command. The script itself has its
// own line.
func (m *MonitorLine) Script() bool { return string(m.Client) == scriptClient }

// Name returns the name of the command, as the client has spelled it.
func (m *MonitorLine) Name() []byte {
	name, _, _ := bytes.Cut(m.Arguments, []byte{' '})
	return bytes.Trim(name, `"`)
}

// parseMonitorLine parses a line as redis-cli prints it or as the protocol sends it,
// with "+" before it. It ignores prefixes such as those of kubectl logs and
// docker compose.
func parseMonitorLine(line []byte) (MonitorLine, bool) {
	line = bytes.TrimPrefix(line, []byte{'+'})
	for at := 0; ; {
		open := bytes.Index(line[at:], []byte(" ["))
		if open < 0 || bytes.IndexByte(line[:at+open], '"') >= 0 {
			return MonitorLine{}, false
		}
		open += at
		begin := bytes.LastIndexAny(line[:open], " \t") + 1
		if m, ok := parseMonitor(line[begin:open], line[open+len(" ["):]); ok {
			return m, true
		}
		at = open + 1
	}
}

// parseMonitor parses a line that was split at the bracket before the client.
func parseMonitor(stamp, rest []byte) (m MonitorLine, ok bool) {
	client, arguments, ended := bytes.Cut(rest, []byte("] "))
	db, from, hasClient := bytes.Cut(client, []byte{' '})
	m = MonitorLine{Stamp: stamp, Client: from, Arguments: arguments}
	seconds, micros, isTime := bytes.Cut(stamp, []byte{'.'})
	m.DB, ok = digits(db)
	_, hasSeconds := digits(seconds)
	_, hasMicros := digits(micros)
	return m, ok && ended && hasClient && isTime && hasSeconds && hasMicros
}

// IsMonitorReply reports whether a line is the server's reply to MONITOR itself,
// possibly with a prefix.
func IsMonitorReply(line []byte) bool {
	last := line[bytes.LastIndexAny(line, " \t")+1:]
	return string(bytes.TrimPrefix(last, []byte{'+'})) == "OK"
}

// IsPreamble reports whether a line at the beginning of a log is the server's
// answer to MONITOR, or redis-cli's warning about a password on its command
// line.
func IsPreamble(line []byte) bool {
	return IsMonitorReply(line) || bytes.HasPrefix(line, []byte("Warning: "))
}

// digits parses a whole number of at most 18 digits.
func digits(text []byte) (n int, ok bool) {
	for _, d := range text {
		if d < '0' || d > '9' {
			return 0, false
		}
		n = 10*n + int(d-'0')
	}
	return n, len(text) > 0 && len(text) <= 18
}
