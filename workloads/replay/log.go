package replay

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/slot"
)

// A pipeline ends at the first limits. A transaction, or the calls of a script, end at the others.
const (
	maxPipelineLines = 1 << 10
	maxPipelineBytes = 1 << 20
	maxAtomicLines   = 1 << 15 // a driver counts the replies to a request in 16 bits
	maxAtomicBytes   = 64 << 20
)

// line is one command of a MONITOR log.
type line struct {
	*rule
	nanos  int64
	db     int
	args   [][]byte
	keys   []keyspec.Key
	queued bool // it is part of a transaction, or ends one
	called bool // by the script in an earlier line
}

// pipeline holds the commands that a client sent together, and those that its scripts called.
// Most have one line.
type pipeline struct {
	client []byte
	lines  []line
	until  int64     // the time of the next pipeline in any log, or that of this one if it is the last
	near   slot.Slot // a slot of the recorded node; it stays for the log's next pipeline

	bytes []byte // the memory of the lines
	args  [][]byte
	keys  []keyspec.Key
}

func (p *pipeline) nanos() int64 { return p.lines[0].nanos }

// calls returns the commands that the script in a line has called.
func (p *pipeline) calls(i int) []line {
	end := i + 1
	for end < len(p.lines) && p.lines[end].called {
		end++
	}
	return p.lines[i+1 : end]
}

// endsEmpty reports whether the EXEC in a line ends a transaction without commands. That is how a
// log shows one that WATCH has aborted.
func (p *pipeline) endsEmpty(i int) bool { return i == 0 || p.lines[i-1].role == roleMulti }

// monitorLog reads one MONITOR log, pipeline by pipeline.
type monitorLog struct {
	*input
	use   keyset.LogUse
	bad   func(*input, fault) error // counts a bad line; its error ends the log
	more  func() (*input, error)    // returns the log that continues this one, or io.EOF
	rules map[*keyspec.Command]*rule

	transactions traffic.Transactions

	pipeline
	ahead *traffic.Record // the first line of the next pipeline; nil at the end
	err   error           // why the log has ended
}

func newMonitorLog(in *input, bad func(*input, fault) error) *monitorLog {
	return &monitorLog{
		input: in, bad: bad, more: func() (*input, error) { return nil, io.EOF },
		rules: map[*keyspec.Command]*rule{},
	}
}

// advance reads the next line that counts into m.ahead.
func (m *monitorLog) advance() {
	for m.ahead = nil; m.ahead == nil && m.err == nil; {
		record, err := m.reader.Next()
		switch {
		case err == nil:
			if m.use.Counts(&record.Command.MonitorLine, record.Nanos/1e3) {
				m.ahead = record
			}
		case errors.Is(err, io.EOF):
			m.input, m.err = m.more()
		default:
			m.fail(faultOf(err))
		}
	}
}

// fail counts a fault, and ends the log for any other error.
func (m *monitorLog) fail(err error) {
	if bad, is := errors.AsType[fault](err); is {
		m.err = m.bad(m.input, bad)
	} else {
		m.err = fmt.Errorf("%s, after %s: %w", m.name, m.reader.Where(), err)
	}
}

// readPipeline reads the pipeline that begins with m.ahead, or at most the given number of
// lines of it. The pipeline is empty if its line is bad.
func (m *monitorLog) readPipeline(most int) {
	m.client = append(m.client[:0], m.ahead.Command.Client...)
	m.lines = m.lines[:0]
	m.bytes = m.bytes[:0]
	m.args = m.args[:0]
	m.keys = m.keys[:0]
	for {
		nanos, size := m.ahead.Nanos, len(m.ahead.Command.Arguments)
		if err := m.addLine(); err != nil {
			m.fail(err)
		}
		m.advance()
		if m.ahead == nil || len(m.lines) == 0 || len(m.lines) >= maxAtomicLines || len(m.bytes) >= maxAtomicBytes {
			return
		}
		same := bytes.Equal(m.ahead.Command.Client, m.client)
		atomic := m.ahead.Command.Script() || (same && m.transactions.Open(m.client))
		room := len(m.lines) < most && len(m.bytes) < maxPipelineBytes
		if !atomic && !(same && room && traffic.Pipelined(m.ahead.Nanos-nanos, size)) {
			return
		}
	}
}

// addLine adds m.ahead to the pipeline, or returns a fault.
func (m *monitorLog) addLine() (err error) {
	from := &m.ahead.Command
	if len(from.Args) > MaxArguments {
		return faultf("more than %d arguments", MaxArguments)
	}
	c := keyspec.Find(from.Args)
	l := line{rule: m.rules[c], nanos: m.ahead.Nanos, db: from.DB, called: from.Script()}
	if l.rule == nil {
		l.rule = newRule(c)
		m.rules[c] = l.rule
	}
	if l.role == roleKeyed || l.role == roleScript {
		before := len(m.keys)
		if m.keys, err = c.Keys(m.keys, from.Args); err != nil {
			return faultf("%v", err)
		}
		l.keys = m.keys[before:]
	}
	for _, arg := range from.Args {
		m.bytes = append(m.bytes, arg...)
		m.args = append(m.args, m.bytes[len(m.bytes)-len(arg):])
	}
	l.args = m.args[len(m.args)-len(from.Args):]
	copy(l.args[0], l.name)

	l.queued = m.transactions.Open(m.client)
	m.transactions.Follow(m.client, c)
	m.lines = append(m.lines, l)
	return nil
}
