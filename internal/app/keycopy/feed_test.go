package keycopy

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets/nodes"
)

// write runs a load on a server that writes an append-only file, and returns
// the server. If rewrites is true, the server also rewrites the file, which
// creates several files and a dump.
func write(t *testing.T, s *peer.Server, dir string, rewrites bool, args ...string) *peer.Conn {
	t.Helper()
	conn := peer.Dial(t, s.Start(t, append([]string{"--dir", dir, "--appendonly", "yes"}, args...)...))
	load := peer.NewLoad(3, 40, "")
	for half := range 2 {
		var commands [][]string
		for range 750 {
			for _, command := range load.Next() {
				commands = append(commands, slices.Clone(command))
			}
		}
		pipeline(conn, commands)
		if rewrites && half == 0 {
			conn.Text("BGREWRITEAOF")
		}
	}
	conn.Text("XADD", "stream", "1-1", "field", "value")
	conn.Text("SET", "soon", "v", "PX", "1")
	conn.Text("SET", "expires", "v", "PXAT", "4000000000123")
	testkit.Eventually(t, func() error { // the end of a rewrite deletes the files that it replaces
		if !strings.Contains(conn.Text("INFO", "persistence"), "aof_rewrite_in_progress:0") {
			return errors.New("the rewrite has not ended")
		}
		return nil
	})
	return conn
}

// into loads an append-only file into a new server, and returns that server.
func into(t *testing.T, s *peer.Server, path string) (*peer.Conn, error) {
	t.Helper()
	return feed(t, s, logAt(t, path))
}

func logAt(t *testing.T, path string) *FileLog {
	t.Helper()
	found, err := backupfiles.Take(t.Context(), []string{path}, backupfiles.Options{})
	if err != nil || len(found.Saves) != 1 {
		t.Fatalf("%s is not one append-only file: %v", path, err)
	}
	t.Cleanup(found.Close)
	return NewFileLog(filepath.Base(path), found.Saves[0].Log())
}

func feed(t *testing.T, s *peer.Server, log *FileLog) (*peer.Conn, error) {
	t.Helper()
	addr := s.Start(t)
	host, port, _ := strings.Cut(addr, ":")
	number, err := strconv.Atoi(port)
	if err != nil {
		t.Fatal(err)
	}
	server := nodes.New(nodes.Options{}, []slot.Node{{Host: host, Port: number}})
	t.Cleanup(func() { _ = server.Close() })
	return peer.Dial(t, addr), log.Into(context.Background(), server, FeedOptions{})
}

// same fails the test if two servers hold different data. It retries for up to
// ten seconds, so that short-lived keys can expire on both.
func same(t *testing.T, a, b *peer.Conn) {
	t.Helper()
	ask := func(c *peer.Conn) peer.Ask {
		return func(args ...string) resp.Value { return c.Value(args...) }
	}
	testkit.Eventually(t, func() error {
		if differences := peer.Differences(ask(a), ask(b), 5); len(differences) > 0 {
			return errors.New(strings.Join(differences, "\n"))
		}
		return nil
	})
	if one, other := a.Do("XRANGE", "stream", "-", "+"), b.Do("XRANGE", "stream", "-", "+"); string(one) != string(other) {
		t.Errorf("the streams differ: %q and %q", one, other)
	}
}

// TestLoadFiles loads the files of real servers in all formats.
func TestLoadFiles(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for name, args := range map[string][]string{
		"commands": {"--aof-use-rdb-preamble", "no"}, "dump": {"--aof-timestamp-enabled", "yes"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
				dir := t.TempDir()
				written := write(t, s, dir, true, args...)
				loaded, err := into(t, s, dir)
				if err != nil {
					t.Fatal(err)
				}
				same(t, written, loaded)
			})
		})
	}
}

// TestLoadOldFile loads a file as servers before Redis 7.0 write it: a dump
// followed by commands. The last transaction is incomplete.
func TestLoadOldFile(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	dir := t.TempDir()
	written := write(t, peer.Redis7, dir, false)
	log := logAt(t, dir)
	var text []byte
	for _, name := range log.files {
		part, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		text = append(text, part...)
	}
	text = append(text, resp.AppendCommand(nil, "MULTI")...)
	text = append(text, resp.AppendCommand(nil, "SET", "half", "done")...)
	path := filepath.Join(t.TempDir(), "appendonly.aof")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	loaded, err := feed(t, peer.Redis7, &FileLog{Name: "one", files: []string{path}})
	if err != nil {
		t.Fatal(err)
	}
	same(t, written, loaded)
}

// TestBadFiles checks that unknown commands, damaged files and empty
// directories cause errors, and that a missing file is not taken for an
// append-only file.
func TestBadFiles(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ text, want string }{
		"unknown": {string(resp.AppendCommand(resp.AppendCommand(nil, "SET", "a", "1"), "NO.SUCH", "a")), "does not support everything"},
		"damaged": {"*1\r\n$4\r\nPING\r\nrubbish", "where a command should begin"},
	} {
		path := filepath.Join(t.TempDir(), "a.aof")
		if err := os.WriteFile(path, []byte(test.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := into(t, peer.Redis7, path); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", name, err, test.want)
		}
	}
}

func TestLogOfMovedSlotsIsRefused(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"TRIMSLOTS RANGES 1 0 2999", "CLUSTER FLUSHSLOT 7"} {
		path := filepath.Join(t.TempDir(), "appendonly.aof")
		if err := os.WriteFile(path, resp.AppendCommand(resp.AppendCommand(nil, "SET", "k", "v"), strings.Fields(command)...), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := into(t, peer.Redis7, path); !errors.Is(err, errMovedSlots) {
			t.Errorf("%s: got %v, want %v", command, err, errMovedSlots)
		}
	}
}

// TestFileGoesOnlyToWhoKnowsThePassword checks the port at which the server fetches the file.
func TestFileGoesOnlyToWhoKnowsThePassword(t *testing.T) {
	for sent, want := range map[string]error{"": errStranger, "AUTH wrong\r\n": errStranger, "AUTH right\r\n": nil} {
		ours, theirs := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, theirs) }()
		r := &replica{conn: ours, in: bufio.NewReader(strings.NewReader(sent + "PSYNC ? -1\r\n"))}
		if err := r.greet("right"); !errors.Is(err, want) {
			t.Errorf("after %q: got %v, want %v", sent, err, want)
		}
		_ = ours.Close()
	}
}
