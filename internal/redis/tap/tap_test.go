package tap

import (
	"bufio"
	"net"
	"strings"
	"testing"
)

// recorded is a connection that keeps what is written to it.
type recorded struct {
	net.Conn
	sent strings.Builder
}

func (r *recorded) Write(p []byte) (int, error) { return r.sent.Write(p) }

func TestSync(t *testing.T) {
	for _, c := range []struct {
		name, replies string
		keysOnly      bool
		offset        int64
		failure       string
	}{
		{name: "newlines while the server waits to fork", replies: "+OK\r\n\n\n+FULLRESYNC id 42\r\n", offset: 42},
		{name: "refused options", replies: "-ERR no\r\n-ERR no\r\n+FULLRESYNC id 7\r\n", keysOnly: true, offset: 7},
		{name: "forbidden", replies: "+OK\r\n-NOPERM not for you\r\n", failure: "PSYNC: NOPERM not for you"},
		{name: "no snapshot", replies: "+OK\r\n+CONTINUE\r\n", failure: `answers "+CONTINUE"`},
		{name: "closed", failure: "EOF"},
	} {
		conn := &recorded{}
		offset, err := Sync(conn, bufio.NewReader(strings.NewReader(c.replies)), c.keysOnly)
		if offset != c.offset || (err == nil) != (c.failure == "") || (err != nil && !strings.Contains(err.Error(), c.failure)) {
			t.Errorf("%s: Sync = %d, %v; want %d, %q", c.name, offset, err, c.offset, c.failure)
		}
		if sent := conn.sent.String(); strings.Contains(sent, "rdb-only") != c.keysOnly {
			t.Errorf("%s: Sync sent %q", c.name, sent)
		}
	}
}
