package node

import (
	"os"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// TestRepliesAsRedis sends the commands in testdata/replies.txt to a real
// server and to a slotbench node, and compares the raw replies. Each line holds
// a command. The line "--" deletes all keys on both servers, and selects RESP2
// for the following commands. The line "-- 3" does the same with RESP3.
func TestRepliesAsRedis(t *testing.T) {
	text, err := os.ReadFile("testdata/replies.txt")
	if err != nil {
		t.Fatal(err)
	}
	real := dial(t, peer.Redis7.Start(t, "--enable-debug-command", "yes"))
	ours := dial(t, startNode(t, nil))
	for number, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		switch {
		case line == "" || strings.HasPrefix(line, "#"):
			continue
		case line == "--" || line == "-- 3":
			proto := "2"
			if line == "-- 3" {
				proto = "3"
			}
			for _, c := range []*client{real, ours} {
				if reply := c.do("FLUSHALL"); reply != "+OK\r\n" {
					t.Fatalf("FLUSHALL: %q", reply)
				}
				c.do("HELLO " + proto)
			}
			continue
		}
		want, got := real.do(line), ours.do(line)
		if got != want {
			t.Errorf("testdata/replies.txt:%d: %s\n ours %q\nredis %q", number+1, line, got, want)
		}
	}
}

// protocolErrorsAsRedis sends data that are not valid commands. The server must
// give the same replies as a real one, and close the connection when a real one
// does.
func protocolErrorsAsRedis(t *testing.T, start starter) {
	realAddr, addr := peer.Redis7.Start(t), start(t, nil)
	for _, raw := range []string{
		"*x\r\n", "*1\r\n:1\r\n", "*1\r\n$-1\r\n", "*1\r\n$x\r\n", "*99999999999\r\n", "*1\r\n$9999999999\r\n",
		"SET \"a\r\n", "get 'a'b\r\n", "PING\r\n*-5\r\nPING\r\n*1\r\n$00\r\n",
		"\r\n\r\n*0\r\nPING\r\n*3\r\nx\r\n", strings.Repeat("a", 70_000), "*1\r\n$4\r\nPING\r\n$",
		"*" + strings.Repeat("1", 70_000), "*1\r\n$" + strings.Repeat("1", 70_000),
	} {
		real, ours := dial(t, realAddr), dial(t, addr)
		for _, c := range []*client{real, ours} {
			c.send([]byte(raw))
			c.closeWrite()
		}
		for {
			want, got := real.reply(), ours.reply()
			if got != want {
				t.Errorf("%.60q: ours %q, redis %q", raw, got, want)
			}
			if want == "" || got == "" {
				break
			}
		}
	}
}

// TestCommandTableAsRedis sends COMMAND INFO for every command to a node and to
// a real server. The replies must be the same.
func TestCommandTableAsRedis(t *testing.T) {
	real := dial(t, peer.Redis7.Start(t))
	ours := dial(t, startNode(t, nil))
	list, err := resp.Decode([]byte(ours.do("COMMAND LIST")))
	if err != nil {
		t.Fatal(err)
	}
	compared := 0
	for _, name := range list.Elems {
		want, errReal := resp.Decode([]byte(real.do("COMMAND INFO " + name.Text)))
		got, errOurs := resp.Decode([]byte(ours.do("COMMAND INFO " + name.Text)))
		if errReal != nil || errOurs != nil {
			t.Fatalf("COMMAND INFO %s: %v, %v", name.Text, errReal, errOurs)
		}
		if want.Elems[0].Kind == resp.Null {
			continue // the real server does not have this command, which is from a newer Redis or from Dragonfly
		}
		compared++
		for i, field := range []string{"name", "arity", "flags", "first", "last", "step", "categories"} {
			if a, b := render(got.Elems[0].Elems[i]), render(want.Elems[0].Elems[i]); a != b {
				t.Errorf("%s: %s is %s, redis has %s", name.Text, field, a, b)
			}
		}
	}
	if compared < 80 {
		t.Errorf("only %d commands were compared", compared)
	}
}

func render(v resp.Value) string {
	if len(v.Elems) == 0 {
		return v.Text
	}
	var words []string
	for _, e := range v.Elems {
		words = append(words, render(e))
	}
	return strings.Join(words, " ")
}
