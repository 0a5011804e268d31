package recorder

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strconv"
	"time"

	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
)

// watch is one MONITOR connection.
type watch struct {
	conn *resp.Conn
	dump *snapshot // may be nil

	before, after        string // the replies to INFO, or ""
	fromMicros, toMicros int64
	own                  traffic.Cost // this connection's share of the counters
	lost                 error        // why the log ends early
}

// The replies on a watch's connection, in order. The lines of the log come between them.
const (
	firstInfo = iota
	firstTime
	monitoring
	drained // ECHO: the server has sent, and so counted, the lines that it had queued
	lastInfo
	lastTime
)

// run writes the log until the duration is over or ctx ends.
func (w *watch) run(ctx context.Context, duration time.Duration, out io.Writer) error {
	reading := resp.AppendCommand(resp.AppendCommand(nil, "INFO", "all"), "TIME")
	mark := []byte(rand.Text())
	echo := resp.AppendCommand(nil, "ECHO", string(mark))
	w.own = traffic.Cost{BytesIn: int64(len(echo) + len(reading)), SocketReads: 2}
	w.conn.ReadTimeout = 0
	_ = w.conn.SetDeadline(time.Now().Add(duration + inspect.Timeout)) // on a closed connection, Write fails too
	if _, err := w.conn.Write(resp.AppendCommand(bytes.Clone(reading), "MONITOR")); err != nil {
		return err
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	release := context.AfterFunc(ctx, func() {
		_ = w.conn.SetDeadline(time.Now().Add(inspect.Timeout))
		_, _ = w.conn.Write(echo) // the reader learns of a failure
	})
	defer release()
	var line []byte
	for next := firstInfo; next <= lastTime; {
		reply, err := w.conn.Next()
		if err != nil && next <= monitoring {
			return fmt.Errorf("MONITOR: %w", err)
		} else if err != nil {
			w.lost = err
			w.toMicros = w.fromMicros + time.Since(began).Microseconds()
			return nil
		}
		var command traffic.Command
		if text := bytes.TrimRight(reply.Raw[1:], "\r\n"); reply.Raw[0] == '+' && command.Parse(text) == nil {
			if next > lastInfo {
				continue
			}
			w.own.BytesOut += int64(len(reply.Raw))
			if next == lastInfo && bytes.Contains(text, mark) {
				continue
			}
			line = append(appendRedacted(line[:0], text, command.Arguments), '\n')
			if _, err := out.Write(line); err != nil {
				return err
			}
			continue
		}
		if err := w.note(next, reply); err != nil {
			return err
		}
		if next == drained {
			_, _ = w.conn.Write(reading) // the next read fails too
		}
		next++
	}
	return nil
}

// note takes the reply to one of the watch's own commands. A server may refuse all but MONITOR.
func (w *watch) note(which int, reply resp.Reply) error {
	value, err := resp.Decode(reply.Raw)
	if err != nil {
		return err
	}
	if which < lastInfo {
		w.own.BytesOut += int64(len(reply.Raw))
		if reply.IsError() {
			w.own.Errors++
		} else {
			w.own.Commands++
		}
	}
	switch {
	case which == firstTime:
		w.fromMicros = microsOf(value)
	case which == lastTime:
		w.toMicros = microsOf(value)
	case which == monitoring && reply.IsError():
		return fmt.Errorf("MONITOR: %w", value.Err())
	case which == firstInfo && !reply.IsError():
		w.before = value.Text
	case which == lastInfo && !reply.IsError():
		w.after = value.Text
	}
	switch {
	case w.dump == nil:
	case which == firstInfo:
		w.dump.logBegan <- w.before
	case which == lastInfo:
		acks := w.dump.acks.Load()
		w.own.Commands += acks
		w.own.SocketReads += acks
		w.own.BytesIn += acks * int64(len(ack))
	}
	return nil
}

// microsOf returns the time in a reply to TIME, or else that of this machine.
func microsOf(reply resp.Value) int64 {
	if len(reply.Elems) != 2 {
		return time.Now().UnixMicro()
	}
	seconds, _ := strconv.ParseInt(reply.Elems[0].Text, 10, 64)
	micros, _ := strconv.ParseInt(reply.Elems[1].Text, 10, 64)
	return seconds*1e6 + micros
}

// appendRedacted appends a line, but not the arguments of a command that can hold a
// password. Old servers show them. command is the end of the line.
func appendRedacted(dst, line, command []byte) []byte {
	name, arguments, _ := bytes.Cut(command, []byte{' '})
	is := func(word string) bool { return bytes.EqualFold(name, []byte(word)) }
	logsIn := (is(`"hello"`) || is(`"migrate"`)) && bytes.Contains(bytes.ToLower(arguments), []byte(`"auth`))
	if len(arguments) > 0 && (logsIn || is(`"auth"`) || is(`"config"`) || is(`"acl"`)) {
		return append(append(dst, line[:len(line)-len(arguments)]...), `"(redacted)"`...)
	}
	return append(dst, line...)
}

// cost returns what the clients caused. synced tells whether a snapshot was sent meanwhile.
func (w *watch) cost(synced bool) traffic.Cost {
	before := serverinfo.Parse(w.before)
	after := serverinfo.Parse(w.after)
	grown := func(field string, own int64) int64 {
		if before[field] == "" || after[field] == "" {
			return -1
		}
		return max(-1, after.Int(field)-before.Int(field)-own) // negative after CONFIG RESETSTAT
	}
	replicated := grown("total_net_repl_output_bytes", 0)
	c := traffic.Cost{
		Commands:     grown("total_commands_processed", w.own.Commands),
		BytesIn:      grown("total_net_input_bytes", w.own.BytesIn),
		BytesOut:     grown("total_net_output_bytes", w.own.BytesOut+max(0, replicated)),
		SocketReads:  grown("total_reads_processed", w.own.SocketReads),
		Hits:         grown("keyspace_hits", 0),
		Misses:       grown("keyspace_misses", 0),
		Errors:       grown("total_error_replies", w.own.Errors),
		Nodes:        1,
		BusiestShare: 1,
	}
	if replicated < 0 && (synced || after.Int("connected_slaves") > 0) { // before Redis 7.0
		c.BytesOut = -1
	}
	return c
}
