package replay

import (
	"bytes"
	"slices"
	"strings"

	"slotbench/internal/keyspec"
	"slotbench/internal/resp"
	"slotbench/internal/unpack"
)

// monitorTrace reads the output of MONITOR:
//
//	1700000000.123456 [0 127.0.0.1:60866] "SET" "key" "a\x00b"
//
// The arguments are replayed as they are.
type monitorTrace struct {
	lines
	begun bool   // whether a line was an operation, or should have been one
	text  []byte // text of the arguments
	name  []byte

	found         []keyspec.Key
	keys, written []int
}

func (m *monitorTrace) tickNanos() int64 { return 1e3 }

// next reads a line.
func (m *monitorTrace) next(e *entry) error {
	for {
		line, err := m.lines.next()
		if err != nil {
			return err
		}
		if len(bytes.TrimSpace(line)) == 0 || !m.begun && isPreamble(line) {
			continue
		}
		m.begun = true
		return m.parse(line, e)
	}
}

// isPreamble reports whether a line at the beginning of a log is the server's
// answer to MONITOR, or redis-cli's warning about a password on its command
// line.
func isPreamble(line []byte) bool {
	return unpack.IsMonitorReply(line) || bytes.HasPrefix(line, []byte("Warning: "))
}

func (m *monitorTrace) parse(line []byte, e *entry) error {
	l, ok := unpack.ParseMonitor(line)
	if !ok {
		return faultf("want SECONDS.MICROSECONDS [DB CLIENT] \"COMMAND\" …: %s", snippet(line))
	}
	nanos, ok := unpack.Nanos(l.Stamp)
	if !ok {
		return faultf("%s is no time in seconds", snippet(l.Stamp))
	}
	e.nanos, e.repeat, e.value, e.valueBytes = nanos, 1, 0, 0
	m.text = append(m.text[:0], l.Arguments...)
	e.args, ok = resp.SplitWords(m.text, e.args[:0])
	switch {
	case !ok || len(e.args) == 0:
		return faultf("a quote is not closed, or no space is behind it: %s", snippet(l.Arguments))
	case len(e.args) > MaxArguments:
		return faultf("more than %d arguments", MaxArguments)
	}
	return m.decide(&l, e)
}

// decide fills the entry for a command, or returns the reason why the command is
// not replayed.
func (m *monitorTrace) decide(l *unpack.Monitor, e *entry) error {
	if l.Script() {
		return skip("called by a script, which is replayed itself")
	}
	if l.DB != 0 {
		return skip("in another database than 0")
	}
	m.name = append(m.name[:0], e.args[0]...)
	e.args[0] = m.name
	for i, c := range m.name {
		if c >= 'a' && c <= 'z' {
			m.name[i] = c - ('a' - 'A')
		}
	}
	c, found, err := keysOf(e.args, m.found[:0])
	m.found = found
	if err != nil {
		return err
	}
	m.keys, m.written = m.keys[:0], m.written[:0]
	for _, k := range found {
		m.keys = append(m.keys, k.Arg)
		if k.Effect.Has(keyspec.Writes) {
			m.written = append(m.written, k.Arg)
		}
	}
	slices.Sort(m.keys)
	name, _, _ := strings.Cut(c.Name, " ")
	e.write, e.name, e.keys, e.written = c.Writes(), name, m.keys, m.written
	return nil
}
