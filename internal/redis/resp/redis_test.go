package resp_test

import (
	"io"
	"net"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// A real server closes the connection after a protocol error, so the test can
// read its reply until EOF.
func TestMalformedAnswersEqualRedis(t *testing.T) {
	addr := peer.Redis7.Start(t)
	for stream, ours := range resp.Refusals() {
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetDeadline(time.Now().Add(testkit.Timeout))
		if _, err := conn.Write([]byte(stream)); err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(conn)
		conn.Close()
		if want := "-ERR " + ours + "\r\n"; string(answer) != want {
			t.Errorf("%.30q: redis-server answers %q (%v), slotbench %q", stream, answer, err, want)
		}
	}
}

// A real server must understand the commands that this package writes, and this
// package must understand the server's replies in both protocols.
func TestRoundTripWithRedis(t *testing.T) {
	conn, err := net.Dial("tcp", peer.Start(t, "--enable-debug-command", "yes"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(testkit.Timeout))
	var reader resp.ReplyReader
	var buf []byte
	ask := func(args ...string) resp.Value {
		if _, err := conn.Write(resp.AppendCommand(nil, args...)); err != nil {
			t.Fatal(err)
		}
		for {
			reply, size, err := reader.Next(buf)
			if err != nil {
				t.Fatal(err)
			}
			if size > 0 {
				v, err := resp.Decode(reply.Raw)
				if err != nil {
					t.Fatal(err)
				}
				buf = buf[size:]
				return v
			}
			part := make([]byte, 7) // short, so that replies arrive in pieces
			n, err := conn.Read(part)
			if err != nil {
				t.Fatal(err)
			}
			buf = append(buf, part[:n]...)
		}
	}
	for _, proto := range []string{"2", "3"} {
		if v, ok := ask("HELLO", proto).Field("proto"); !ok || v.Text != proto {
			t.Fatalf("HELLO %s: proto is %+v", proto, v)
		}
		ask("SET", "k", "a\r\n\x00b")
		if v := ask("GET", "k"); v.Kind != resp.Bulk || v.Text != "a\r\n\x00b" {
			t.Errorf("GET in RESP%s: %+v", proto, v)
		}
		if v := ask("GET", "absent"); v.Kind != resp.Null {
			t.Errorf("GET of a missing key in RESP%s: got %+v, want a null", proto, v)
		}
		if v, ok := ask("CONFIG", "GET", "maxclients").Field("maxclients"); !ok || v.Text == "" {
			t.Errorf("CONFIG GET in RESP%s: %+v", proto, v)
		}
		if v := ask("NOSUCH"); v.Err() == nil {
			t.Errorf("NOSUCH in RESP%s: got %+v, want an error", proto, v)
		}
	}
	for _, v := range []struct{ what, proto, want string }{
		{"double", "3", string(resp.AppendDouble(nil, 3, 3.141))},
		{"null", "3", string(resp.AppendNull(nil, 3))},
		{"true", "3", string(resp.AppendBool(nil, 3, true))},
		{"verbatim", "2", string(resp.AppendVerbatim(nil, 2, "This is a verbatim\nstring"))},
		{"null", "2", string(resp.AppendNull(nil, 2))},
		{"true", "2", string(resp.AppendBool(nil, 2, true))},
	} {
		ask("HELLO", v.proto)
		want, err := resp.Decode([]byte(v.want))
		if got := ask("DEBUG", "PROTOCOL", v.what); err != nil || got.Kind != want.Kind || got.Text != want.Text && v.what != "double" {
			t.Errorf("%s in RESP%s: redis-server sends %+v, slotbench %+v", v.what, v.proto, got, want)
		}
	}
}
