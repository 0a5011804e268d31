package record

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/resp"
)

// This file closes the gap between a snapshot and its log with the writes of the replication stream.

const (
	// maxGapBytes is Redis's default backlog, its own measure of a short gap. A replay sends these writes at once.
	maxGapBytes = 1 << 20
	// gapLead dates the writes before the log, so that in a replay no other client overtakes them.
	gapLead = 10 * time.Millisecond
	// gapClient stands for their clients, which the stream does not name.
	gapClient = "0.0.0.0:0"
	// ackEvery is the period of Redis's timer. A server ignores an ACK until it has seen its child end.
	ackEvery = 100 * time.Millisecond
)

// ack makes a server begin the stream. Its offset confirms no write to a client in WAIT.
var ack = resp.AppendCommand(nil, "REPLCONF", "ACK", "0")

// readGap returns the first bytes of the replication stream, or nil if they cannot be had.
func (s *snapshot) readGap(ctx context.Context, in io.Reader, size int64) []byte {
	if size <= 0 || size > maxGapBytes {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, inspect.Timeout)
	defer cancel()
	go func() {
		defer s.conn.Close()
		for waits := true; waits; waits = await.Pause(ctx, ackEvery) == nil {
			if _, err := s.conn.Write(ack); err == nil {
				s.acks.Add(1)
			}
		}
	}()
	gap := make([]byte, size)
	if _, err := io.ReadFull(in, gap); err != nil {
		return nil
	}
	return gap
}

// gapLines returns the writes of a replication stream as MONITOR shows them. whole is false
// if the stream has anything but complete commands.
func gapLines(stream []byte, micros int64) (lines []byte, whole bool) {
	db := "0"
	var reader resp.ReplyReader
	for len(stream) > 0 {
		frame, size, err := reader.Next(stream)
		if err != nil || size == 0 {
			return nil, false
		}
		stream = stream[size:]
		command, err := resp.Decode(frame.Raw)
		if err != nil || len(command.Elems) == 0 {
			return nil, false
		}
		switch words := command.Elems; strings.ToUpper(words[0].Text) {
		case "PING", "REPLCONF":
		case "SELECT":
			db = words[len(words)-1].Text
		default:
			lines = fmt.Appendf(lines, "%d.%06d [%s %s]", micros/1e6, micros%1e6, db, gapClient)
			for _, word := range words {
				lines = resp.AppendQuoted(append(lines, ' '), []byte(word.Text))
			}
			lines = append(lines, '\n')
		}
	}
	return lines, true
}

// closeGap puts the writes since the snapshot before the log.
func (n *node) closeGap(s *snapshot) error {
	if s.gapBytes < 0 {
		return nil
	}
	n.MissedBytes = new(s.gapBytes)
	lines, whole := gapLines(s.gap, n.FromMicros-gapLead.Microseconds())
	if whole {
		*n.MissedBytes -= int64(len(s.gap))
	}
	if len(lines) == 0 {
		return nil
	}
	return n.rewriteLog(func(out *bufio.Writer, log *os.File) error {
		_, _ = out.Write(lines) // the writer keeps its error
		_, err := io.Copy(out, log)
		return err
	})
}
