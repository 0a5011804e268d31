package wire

import (
	"bytes"
	"io"
	"net"
	"testing"
)

func TestDirectWriterTakesWhatFitsAndNeverWaits(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	conn, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	w := newDirectWriter(conn)
	data := bytes.Repeat([]byte("0123456"), 10_000)
	var taken []byte
	for n := w.write(data); n > 0; n = w.write(data) { // nobody reads yet
		taken = append(taken, data[:n]...)
	}
	conn.Close()
	if n := w.write(data); n != 0 {
		t.Errorf("a closed connection has taken %d bytes", n)
	}
	peer, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()
	if got, err := io.ReadAll(peer); err != nil || len(got) == 0 || !bytes.Equal(got, taken) {
		t.Errorf("%d bytes have arrived (%v), and %d were taken", len(got), err, len(taken))
	}
}
