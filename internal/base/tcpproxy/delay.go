package tcpproxy

import (
	"bytes"
	"context"
	"io"
	"time"

	"slotbench/internal/base/await"
)

// A delay line holds up to 4 MB, like a large TCP window.
const (
	segmentBytes = 16 << 10
	maxSegments  = 256
)

// delayLine holds the data that is under way in one direction.
type delayLine struct {
	delay    time.Duration
	underWay chan segment
	closed   chan struct{}
	arrived  segment // what read has not returned yet
}

// segment is the result of one read from the sender.
type segment struct {
	data []byte
	err  error
	due  time.Time
}

func newDelayLine(delay time.Duration) *delayLine {
	return &delayLine{delay: delay, underWay: make(chan segment, maxSegments), closed: make(chan struct{})}
}

// fill reads from the sender until that fails, or the line is closed.
func (l *delayLine) fill(from io.Reader) {
	buf := make([]byte, segmentBytes)
	for {
		n, err := from.Read(buf)
		select {
		case l.underWay <- segment{bytes.Clone(buf[:n]), err, time.Now().Add(l.delay)}:
		case <-l.closed:
			return
		}
		if err != nil {
			return
		}
	}
}

// read returns the next data when it is due, or at once if ctx has ended.
func (l *delayLine) read(ctx context.Context, buf []byte) (int, error) {
	if len(l.arrived.data) == 0 && l.arrived.err == nil {
		l.arrived = <-l.underWay
		_ = await.Pause(ctx, time.Until(l.arrived.due))
	}
	if len(l.arrived.data) == 0 {
		return 0, l.arrived.err
	}
	n := copy(buf, l.arrived.data)
	l.arrived.data = l.arrived.data[n:]
	return n, nil
}

// close tells fill that nobody reads any more.
func (l *delayLine) close() { close(l.closed) }
