package harm

import (
	"net"
	"strings"
	"testing"

	"slotbench/internal/redis/resp"
)

const someInfo = "# Server\r\nrun_id:7\r\nrun_idle:8\r\n\r\n# Keyspace\r\ndb0:keys=3\r\n"

// behindFront returns a front and a client that reaches a small server through
// it. The server knows INFO and ECHO.
func behindFront(t *testing.T) (*front, *resp.Client) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		accepted, err := l.Accept()
		if err != nil {
			return
		}
		defer accepted.Close()
		conn := resp.Conn{Conn: accepted}
		for request, err := conn.Next(); err == nil; request, err = conn.Next() {
			words, _ := resp.Decode(request.Raw)
			switch name := words.Elems[0].Text; name {
			case "INFO":
				_, _ = conn.Write(resp.AppendBulk(nil, someInfo))
			case "ECHO":
				_, _ = conn.Write(resp.AppendBulk(nil, words.Elems[1].Text))
			default:
				_, _ = conn.Write(resp.AppendError(nil, "ERR unknown command '"+name+"'"))
			}
		}
	}()
	f, err := newFront([]string{l.Addr().String()}, func(string, ...any) {})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.close)
	client, err := resp.Dial(f.addr(l.Addr().String()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return f, client
}

func TestFrontForbidsOneCommandOfAPipeline(t *testing.T) {
	f, client := behindFront(t)
	f.change(func() { f.forbidNth = 2 })
	replies := client.Send([]string{"ECHO", "a"}, []string{"INFO"}, []string{"ECHO", "b"})
	const refusal = "NOPERM this user has no permissions to run the 'info' command"
	if replies[0].Text != "a" || replies[1].Text != refusal || replies[2].Text != "b" {
		t.Errorf("the replies are %v, %v; want only INFO refused", replies, client.Err)
	}
	f.heal()
	if reply := client.Ask("INFO"); reply.Text != someInfo {
		t.Errorf("after healing, INFO gives %v", reply)
	}
}

func TestFrontHidesAPartOfInfo(t *testing.T) {
	f, client := behindFront(t)
	for hidden, want := range map[string]string{
		"# Keyspace": "# Server\r\nrun_id:7\r\nrun_idle:8\r\n\r\n",
		"run_id":     "# Server\r\nrun_idle:8\r\n\r\n# Keyspace\r\ndb0:keys=3\r\n",
	} {
		f.change(func() { f.hidden = hidden })
		if got := client.Ask("INFO").Text; got != want {
			t.Errorf("INFO without %s is %q, want %q", hidden, got, want)
		}
	}
}

func TestFrontCutsAtTheByte(t *testing.T) {
	f, client := behindFront(t)
	word := strings.Repeat("x", 100)
	whole := len(resp.AppendBulk(nil, word))
	f.change(func() { f.cuts = []cut{{inReplies: true, afterBytes: 2*whole - 1}} })
	if reply := client.Ask("ECHO", word); reply.Text != word {
		t.Fatalf("the reply before the cut is %v, %v", reply, client.Err)
	}
	if reply := client.Ask("ECHO", word); client.Err == nil {
		t.Errorf("the reply that lacks its last byte is %v, want an error", reply)
	}
}
