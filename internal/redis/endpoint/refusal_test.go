package endpoint

import (
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
)

// closedConn was closed by a server that has sent some text.
type closedConn struct {
	net.Conn
	sent io.Reader
}

func (c closedConn) Read(p []byte) (int, error) { return c.sent.Read(p) }
func (closedConn) Write([]byte) (int, error)    { return 0, syscall.EPIPE }

func TestARefusalBeforeTheFirstWrite(t *testing.T) {
	for sent, want := range map[string]string{
		"-DENIED protected mode\r\n": "the server refuses the connection: DENIED protected mode",
		"":                           "broken pipe",
	} {
		conn, _ := reportingRefusal(closedConn{sent: strings.NewReader(sent)}, nil)
		_, err := conn.Write([]byte("PING\r\n"))
		if err == nil || err.Error() != want {
			t.Errorf("after %q: got %v, want %q", sent, err, want)
		}
	}
}
