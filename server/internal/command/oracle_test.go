package command_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/server"
	"slotbench/server/node"
)

// startNode starts a slotbench node on a free port. The node stops when the
// test ends.
func startNode(t testing.TB, cluster bool) (addr string) {
	t.Helper()
	return startConfigured(t, func(config *node.Config) { config.Server.ClusterEnabled = cluster })
}

// startConfigured starts a slotbench node on a free port. Before that, it calls
// change, which can edit the configuration.
func startConfigured(t testing.TB, change func(*node.Config)) (addr string) {
	t.Helper()
	config := node.Config{Server: server.DefaultConfig(2)}
	config.Server.Bind, config.Server.Port, config.Server.Dir = []string{"127.0.0.1"}, 0, t.TempDir()
	change(&config)
	n, err := node.New(config)
	if err != nil {
		t.Fatal(err)
	}
	peer.Run(t, n.Run)
	return n.Addr()
}

// oracle pipelines commands in batches, up to these limits. In cluster mode and
// in maxmemory tests, it sends them one by one, because a server defers some
// work until the end of a batch: Redis defers some cluster state changes, and
// slotbench defers eviction.
const (
	batchLines = 100
	batchBytes = 32 << 10
)

// oracle sends each line of a conversation to a real redis-server and to a
// slotbench node, and compares the replies. In a line, ID means the id of the
// node, and PORT means its port. If a line begins with "~", the replies may
// differ. If a line begins with "!", the test waits until CLUSTER INFO contains
// the rest of the line.
func oracle(t *testing.T, cluster bool, conversation string) {
	t.Helper()
	options := []string{"--databases", "1", "--enable-debug-command", "yes"}
	if cluster {
		options = []string{"--enable-debug-command", "yes", "--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1"}
		// If the cluster was down, Redis stays down for the node timeout, up to five
		// seconds.
		options = append(options, "--cluster-node-timeout", "500")
	}
	theirs := peer.Redis7.Start(t, options...)
	a, b := newSide(t, theirs, cluster), newSide(t, startNode(t, cluster), cluster)
	began := time.Now()
	alone := cluster || strings.Contains(conversation, "SET maxmemory 1")
	for _, proto := range []string{"2", "3"} {
		a.conn.Value("HELLO", proto)
		b.conn.Value("HELLO", proto)
		var batch []string
		size := 0
		compare := func() {
			t.Helper()
			wants, gots := a.askAll(t, batch), b.askAll(t, batch)
			for i, line := range batch {
				if !agree(line, wants[i], gots[i], time.Since(began)) && !strings.HasPrefix(line, "~") {
					t.Errorf("RESP%s %s\n     Redis: %s\n slotbench: %s", proto, line, wants[i], gots[i])
				}
			}
			batch, size = batch[:0], 0
		}
		for line := range strings.Lines(conversation) {
			line = strings.TrimSpace(line)
			if line == "" || strings.HasPrefix(line, "#") {
				continue
			}
			if state, waiting := strings.CutPrefix(line, "!"); waiting {
				compare()
				a.await(state)
				b.await(state)
				continue
			}
			batch, size = append(batch, line), size+len(line)
			if alone || len(batch) == batchLines || size > batchBytes {
				compare()
			}
		}
		compare()
	}
}

// agree reports whether two servers have given the same reply to a line, in a conversation
// that has lasted for some time. Their clocks go on while the test waits for a CPU or the
// disk, so times to live may differ by that time, which is usually 0 seconds.
func agree(line, want, got string, lasted time.Duration) bool {
	seconds := func(reply string) int {
		n, _ := strconv.Atoi(strings.Trim(reply, `:"`))
		return n
	}
	a, b := seconds(want), seconds(got)
	if strings.HasPrefix(line, "TTL ") && a > 0 && b > 0 {
		return time.Duration(max(a, b)-min(a, b)) <= lasted.Round(time.Second)/time.Second
	}
	return want == got
}

// side is a connection to one of the two servers.
type side struct {
	conn *peer.Conn
	port string
	id   string
	// address matches the server's address in a reply. A slot or a count may have the
	// number of the port, so the port counts only behind a host or the field "port".
	address *regexp.Regexp
}

func newSide(t *testing.T, addr string, cluster bool) *side {
	t.Helper()
	s := &side{conn: peer.Dial(t, addr), id: strings.Repeat("0", 40)}
	if cluster {
		s.id = s.conn.Text("CLUSTER", "MYID")
	}
	_, port, _ := strings.Cut(addr, ":")
	s.port = port
	s.address = addressPattern(port)
	return s
}

// addressPattern matches an address with this port. Its group is text that stays.
func addressPattern(port string) *regexp.Regexp {
	return regexp.MustCompile(`(?:127\.0\.0\.1)?:` + port + `@\d+|127\.0\.0\.1:` + port + `\b|(\$"(?:127\.0\.0\.1|port|)" :")` + port + `\b`)
}

// neutral replaces the server's id and address with ID and ADDR, so that the replies
// of both servers can be compared.
func (s *side) neutral(reply string) string {
	return s.address.ReplaceAllString(strings.ReplaceAll(reply, s.id, "ID"), "${1}ADDR")
}

func TestASlotIsNotTakenForThePort(t *testing.T) {
	s := &side{id: "abc", address: addressPattern("16383")}
	got := s.neutral(`$"abc :16383@26383 0-16383" *[:"0" :"16383" *[$"127.0.0.1" :"16383"]]`)
	if want := `$"ID ADDR 0-16383" *[:"0" :"16383" *[$"127.0.0.1" :"ADDR"]]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

var placeholder = regexp.MustCompile(`\b(?:ID|PORT)\b`)

// fillIn replaces ID and PORT in a line with the server's id and port.
func (s *side) fillIn(line string) string {
	return placeholder.ReplaceAllStringFunc(line, func(word string) string {
		if word == "ID" {
			return s.id
		}
		return s.port
	})
}

// ask sends a command and returns the reply as text.
func (s *side) ask(t *testing.T, line string) string {
	t.Helper()
	return s.askAll(t, []string{line})[0]
}

// askAll sends several commands at once, and returns the replies as text. It
// strips a leading "~" from each line.
func (s *side) askAll(t *testing.T, lines []string) (replies []string) {
	t.Helper()
	if len(lines) == 0 {
		return nil
	}
	commands := make([][]string, len(lines))
	for i, line := range lines {
		commands[i] = splitLine(t, s.fillIn(strings.TrimPrefix(line, "~")))
	}
	s.conn.Send(commands...)
	for _, line := range lines {
		v, err := resp.Decode(s.conn.Receive())
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		replies = append(replies, s.neutral(oneLine(v)))
	}
	return replies
}

// splitLine splits a line into the arguments of a command, as redis-cli does.
func splitLine(t *testing.T, line string) []string {
	t.Helper()
	words, ok := resp.SplitWords([]byte(strings.TrimSpace(line)), nil)
	if !ok {
		t.Fatalf("unbalanced quotes: %s", line)
	}
	args := make([]string, len(words))
	for i, word := range words {
		args[i] = string(word)
	}
	return args
}

// await polls CLUSTER INFO until the reply contains the given state.
func (s *side) await(state string) {
	s.conn.Await(state, "CLUSTER", "INFO")
}

// oneLine formats a reply as text on a single line.
func oneLine(v resp.Value) string {
	if v.Elems == nil {
		return fmt.Sprintf("%c%q", v.Kind, v.Text)
	}
	parts := make([]string, len(v.Elems))
	for i, elem := range v.Elems {
		parts[i] = oneLine(elem)
	}
	return fmt.Sprintf("%c[%s]", v.Kind, strings.Join(parts, " "))
}
