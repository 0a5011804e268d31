package node

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

// TestFullReadsAreAnswered sends commands that exactly fill the server's read
// buffer. The server cannot see whether more input follows, but must reply at
// once.
func TestFullReadsAreAnswered(t *testing.T) {
	t.Parallel()
	const readBytes = 16 << 10
	conn, err := net.Dial("tcp", startNode(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	replies := bufio.NewReader(conn)
	const head = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n%s\r\n"
	value := strings.Repeat("v", readBytes-len(fmt.Sprintf(head, readBytes, "")))
	frame := fmt.Sprintf(head, len(value), value)
	if len(frame) != readBytes {
		t.Fatalf("the frame has %d bytes, want %d", len(frame), readBytes)
	}
	for reads := 1; reads <= 6; reads++ {
		if _, err := io.WriteString(conn, strings.Repeat(frame, reads)); err != nil {
			t.Fatal(err)
		}
		for range reads {
			if reply, err := replies.ReadString('\n'); err != nil || reply != "+OK\r\n" {
				t.Fatalf("after %d full buffers: got reply %q, %v; want +OK", reads, reply, err)
			}
		}
	}
}
