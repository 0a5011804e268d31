package command_test

import (
	"bytes"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// testClient is a client in a test with several clients. Unlike peer.Conn, it
// can send a command without reading the reply.
type testClient struct {
	t    *testing.T
	conn resp.Conn
	id   string // id that CLIENT ID has returned
}

func dialTestClient(t *testing.T, addr string) *testClient {
	t.Helper()
	conn, err := net.DialTimeout("tcp", addr, testkit.Timeout)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(testkit.Timeout))
	return &testClient{t: t, conn: resp.Conn{Conn: conn}}
}

func (v *testClient) send(words ...[]byte) {
	v.t.Helper()
	if _, err := v.conn.Write(resp.AppendCommand(nil, words...)); err != nil {
		v.t.Fatalf("%q: %v", words, err)
	}
}

// receive returns the next reply or push message. It returns "closed" if the
// connection has ended.
func (v *testClient) receive() string {
	v.t.Helper()
	reply, err := v.conn.Next()
	broken, onNetwork := errors.AsType[net.Error](err)
	if errors.Is(err, io.EOF) || onNetwork && !broken.Timeout() {
		return "closed"
	}
	if err != nil {
		v.t.Fatalf("no reply: %v", err)
	}
	value, err := resp.Decode(bytes.Clone(reply.Raw))
	if err != nil {
		v.t.Fatal(err)
	}
	return oneLine(value)
}

// testServer is a server together with the clients of a test.
type testServer struct {
	t       *testing.T
	addr    string
	clients map[string]*testClient
	stats   *peer.Conn // separate connection that reads the number of blocked clients
}

func newTestServer(t *testing.T, addr string) *testServer {
	return &testServer{t, addr, map[string]*testClient{}, peer.Dial(t, addr)}
}

func (s *testServer) client(name string) *testClient {
	if s.clients[name] == nil {
		v := dialTestClient(s.t, s.addr)
		v.send([]byte("CLIENT"), []byte("ID"))
		v.id = strings.Trim(v.receive(), `:"`)
		s.clients[name] = v
	}
	return s.clients[name]
}

// runLine runs one line of a conversation. oracleWithClients describes the
// format. runLine returns the reply that it has read, or "" if the line does
// not read a reply.
func (s *testServer) runLine(line string) string {
	s.t.Helper()
	name, rest, _ := strings.Cut(line, " ")
	name, kind := name[:len(name)-1], name[len(name)-1]
	v := s.client(name)
	if kind == '<' { // read a reply
		return v.receive()
	}
	for other, v := range s.clients {
		rest = strings.ReplaceAll(rest, "#"+other, v.id)
	}
	words, ok := resp.SplitWords([]byte(rest), nil)
	if !ok {
		s.t.Fatalf("unbalanced quotes: %s", line)
	}
	switch kind {
	case ':': // send a command and read its reply
		v.send(words...)
		return v.receive()
	case '>': // only send a command
		v.send(words...)
		return ""
	case '!': // send a command, and wait until the client is blocked
		before := s.blocked()
		v.send(words...)
		testkit.Until(s.t, "the client blocks: "+line, func() bool { return s.blocked() != before })
		return ""
	case '.': // close the connection
		v.conn.Close()
		delete(s.clients, name)
		return ""
	}
	s.t.Fatalf("unknown mark after the client's name in %q", line)
	return ""
}

func (s *testServer) blocked() string {
	_, rest, _ := strings.Cut(s.stats.Text("INFO", "clients"), "blocked_clients:")
	count, _, _ := strings.Cut(rest, "\r\n")
	return count
}

// oracleWithClients runs a conversation of several clients with a real
// redis-server, and again with a slotbench node. Each client must get the same
// replies from both. A line begins with the name of a client and one of these
// marks:
//
//	:  send a command and read its reply
//	>  only send a command
//	!  send a command and wait until it blocks
//	<  read a reply
//	.  close the connection
//
// In a command, #a means the id of client a. If a line begins with "~", its
// replies are not compared. With "^", only their first words are, such as the codes of errors.
func oracleWithClients(t *testing.T, cluster bool, conversation string) {
	t.Helper()
	options := []string{"--databases", "1"}
	if cluster {
		options = []string{"--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1"}
	}
	theirs, ours := newTestServer(t, peer.Redis7.Start(t, options...)), newTestServer(t, startNode(t, cluster))
	if cluster {
		for _, s := range []*testServer{theirs, ours} {
			s.stats.Text("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
			for !strings.Contains(s.stats.Text("CLUSTER", "INFO"), "cluster_state:ok") { // repeat CLUSTER INFO until the cluster is up
			}
		}
	}
	for line := range strings.Lines(conversation) {
		line, loose := strings.CutPrefix(strings.TrimSpace(line), "~")
		line, onlyCode := strings.CutPrefix(line, "^")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		want, got := theirs.runLine(line), ours.runLine(line)
		if onlyCode {
			want, _, _ = strings.Cut(want, " ")
			got, _, _ = strings.Cut(got, " ")
		}
		if want != got && !loose {
			t.Errorf("%s\n     Redis: %s\n slotbench: %s", line, want, got)
		}
		if t.Failed() && (want == "closed") != (got == "closed") {
			return
		}
	}
}
