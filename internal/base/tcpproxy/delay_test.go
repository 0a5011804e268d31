package tcpproxy

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

func TestDelaysDoNotAddUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent := strings.Repeat("0123456789", segmentBytes)
		line := newDelayLine(time.Second)
		go line.fill(iotest.DataErrReader(strings.NewReader(sent)))
		began := time.Now()
		got, err := io.ReadAll(readerFunc(func(buf []byte) (int, error) { return line.read(t.Context(), buf) }))
		if took := time.Since(began); err != nil || string(got) != sent || took != time.Second {
			t.Errorf("got %d bytes after %v, and %v; want %d after 1s", len(got), took, err, len(sent))
		}
	})
}
