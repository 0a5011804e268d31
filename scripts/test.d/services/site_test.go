package services

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/imitation"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
)

// site is a system under test: the address that a user has, and the real servers behind it,
// which witness what the programs have done.
type site struct {
	t       *testing.T
	addr    string
	login   string       // "user:password@", or ""
	servers []*peer.Conn // those that answer the user
	writers []*peer.Conn // their primaries
}

func (s *site) url() string { return "redis://" + s.login + s.addr }

// primary returns the address of the first real primary.
func (s *site) primary() string {
	return "127.0.0.1:" + serverinfo.Parse(s.writers[0].Text("INFO"))["tcp_port"]
}

// before returns a site at addr, with real servers behind it.
func before(t *testing.T, addr string, servers ...string) *site {
	s := &site{t: t, addr: addr}
	for _, server := range servers {
		s.servers = append(s.servers, peer.Dial(t, server))
	}
	s.writers = s.servers
	return s
}

func plain(t *testing.T) *site {
	addr := peer.Start(t)
	return before(t, addr, addr)
}

// proxied returns a way to start a server behind a proxy.
func proxied(start func(t testing.TB, server string) string) func(*testing.T) *site {
	return func(t *testing.T) *site {
		server := peer.Start(t)
		return before(t, start(t, server), server)
	}
}

// cluster returns a way to start a cluster whose nodes announce imitations of a service.
func cluster(service imitation.Service, shards int) func(*testing.T) *site {
	return func(t *testing.T) *site {
		s := before(t, "")
		for range shards {
			server := peer.Start(t, "--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1")
			s.addr = service.Start(t, server)
			conn := peer.Dial(t, server)
			conn.Text("CONFIG", "SET", "cluster-announce-port", portOf(s.addr))
			s.servers = append(s.servers, conn)
		}
		peer.Cluster(s.servers).Form(peer.EvenSlots(shards)...)
		s.writers = s.servers
		return s
	}
}

// reader starts a replica behind an imitation of ElastiCache.
func reader(t *testing.T) *site {
	primary := peer.Start(t, "--repl-diskless-sync-delay", "0")
	replica := peer.Start(t, "--replicaof", "127.0.0.1", portOf(primary))
	s := before(t, imitation.ElastiCache.Start(t, replica), replica)
	s.servers[0].Await("master_link_status:up", "INFO")
	s.writers = []*peer.Conn{peer.Dial(t, primary)}
	return s
}

// enterprise starts a primary and its replica behind an imitation of Redis Enterprise.
func enterprise(t *testing.T) *site {
	primary := peer.Start(t, "--repl-diskless-sync-delay", "0")
	peer.Start(t, "--replicaof", "127.0.0.1", portOf(primary))
	s := before(t, imitation.Enterprise.Start(t, primary), primary)
	s.servers[0].Await("state=online", "INFO")
	return s
}

func kvrocks(t *testing.T) *site {
	addr := peer.StartKvrocks(t)
	return before(t, addr, addr)
}

// asUser returns a way to start a site whose user has the given ACL rules.
func asUser(start func(*testing.T) *site, rules string) func(*testing.T) *site {
	return func(t *testing.T) *site {
		s := start(t)
		for _, conn := range s.servers {
			conn.Text(strings.Fields("ACL SETUSER app on >example ~* " + rules)...)
		}
		s.login = "app:example@"
		return s
	}
}

func portOf(addr string) string {
	_, port, _ := net.SplitHostPort(addr)
	return port
}

// write sends a command to the primary that owns its key.
func (s *site) write(args ...string) {
	s.t.Helper()
	if !slices.ContainsFunc(s.writers, func(conn *peer.Conn) bool { return conn.Value(args...).Err() == nil }) {
		s.t.Fatalf("no server takes %.60q", args)
	}
}

// The keys of the user. The few documents have most of the memory, but few elements.
const (
	documents = 5
	idSets    = 10
	userKeys  = documents + idSets
)

// fill writes the keys of the user.
func (s *site) fill() *site {
	for i := range documents {
		s.write("HSET", fmt.Sprint("doc:", i), "text", strings.Repeat(fmt.Sprint(i%10), 4000))
	}
	for i := range idSets {
		command := []string{"SADD", fmt.Sprint("ids:", i)}
		for id := range 300 {
			command = append(command, strconv.Itoa(i+id))
		}
		s.write(command...)
	}
	testkit.Until(s.t, "the keys have arrived", func() bool { return len(s.contents()) == userKeys })
	return s
}

// contents returns each key of the real servers with its value.
func (s *site) contents() map[string]string {
	all := map[string]string{}
	for _, conn := range s.servers {
		var names []string
		for _, key := range conn.Value("KEYS", "*").Elems {
			kind, _, _ := strings.Cut(key.Text, ":")
			conn.Send([]string{cmp.Or(map[string]string{"doc": "HGETALL", "ids": "SMEMBERS"}[kind], "GET"), key.Text})
			names = append(names, key.Text)
		}
		for _, name := range names {
			value, err := resp.Decode(conn.Receive())
			if err != nil {
				s.t.Fatal(err)
			}
			texts := []string{value.Text}
			for _, element := range value.Elems {
				texts = append(texts, element.Text)
			}
			slices.Sort(texts)
			all[name] = strings.Join(texts, " ")
		}
	}
	return all
}

// wantContents fails the test unless the real servers hold exactly these keys.
func (s *site) wantContents(t *testing.T, want map[string]string) {
	t.Helper()
	if got := s.contents(); !maps.Equal(got, want) {
		t.Errorf("the servers hold other keys or values than the %d wanted: %.300q", len(want), slices.Sorted(maps.Keys(got)))
	}
}

// count adds up a number in the INFO of the real servers. Of a command's statistics, it takes
// the calls.
func (s *site) count(field string) (sum int64) {
	for _, conn := range s.servers {
		info := serverinfo.Parse(conn.Text("INFO", "all"))
		sum += max(0, info.Int(field), info.Subfields(field).Int("calls"))
	}
	return sum
}

// changes returns how often a key of the real servers was written or deleted.
func (s *site) changes() int64 { return s.count("rdb_changes_since_last_save") }

// outcome is what a program has printed, and its exit code.
type outcome struct {
	stdout []byte
	text   string // both outputs, with single spaces between words
	code   int
}

// programs is the folder with loadgen and analyze.
type programs string

// run runs a command line in an empty folder.
func (p programs) run(t *testing.T, line string) outcome {
	t.Helper()
	words := strings.Fields(line)
	cmd := exec.CommandContext(testkit.Context(t), filepath.Join(string(p), words[0]), words[1:]...)
	var stdout, stderr bytes.Buffer
	cmd.Dir = t.TempDir()
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	t.Logf("$ %s\n%.1500s%.300s", line, &stderr, &stdout)
	return outcome{stdout.Bytes(), strings.Join(strings.Fields(stderr.String()+stdout.String()), " "), cmd.ProcessState.ExitCode()}
}
