package endpoint

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"slotbench/internal/testkit"
)

func TestOnlyUnansweredConnectionsAreReset(t *testing.T) {
	certificate, err := tls.LoadX509KeyPair(testkit.Certificate(t))
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for _, config := range []*tls.Config{nil, {Certificates: []tls.Certificate{certificate}, InsecureSkipVerify: true}} {
		for name, c := range map[string]struct {
			afterReply func(net.Conn)
			want       error
		}{
			"idle":            {func(net.Conn) {}, nil},
			"another request": {func(conn net.Conn) { _, _ = conn.Write([]byte("?")) }, syscall.ECONNRESET},
			"a second reply is missing": {func(conn net.Conn) {
				_ = conn.SetReadDeadline(time.Unix(1, 0))
				_, _ = conn.Read(make([]byte, 1))
			}, syscall.ECONNRESET},
		} {
			ended := make(chan error, 1)
			go func() { ended <- replyOnce(listener, config) }()
			conn, err := Connection{TLS: config}.Dial(t.Context(), &net.Dialer{}, listener.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			if _, is := conn.(syscall.Conn); is != (config == nil) {
				t.Errorf("TLS %t: go-redis peeks at the socket: %t", config != nil, is)
			}
			_, _ = conn.Write([]byte("?"))
			_, _ = conn.Read(make([]byte, 1))
			c.afterReply(conn)
			_ = conn.Close()
			if err := <-ended; !errors.Is(err, c.want) {
				t.Errorf("%s, TLS %t: the server sees %v, want %v", name, config != nil, err, c.want)
			}
		}
	}
}

// replyOnce echoes one byte, and returns the error with which the socket ends.
func replyOnce(listener net.Listener, config *tls.Config) error {
	socket, err := listener.Accept()
	if err != nil {
		return err
	}
	defer socket.Close()
	conn := socket
	if config != nil {
		conn = tls.Server(socket, config)
	}
	if _, err := io.CopyN(conn, conn, 1); err != nil {
		return err
	}
	_, err = io.ReadAll(socket)
	return err
}
