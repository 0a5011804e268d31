package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

func TestEachSideOfACopyHasItsPasswordFile(t *testing.T) {
	t.Parallel()
	side := func(password string) (*peer.Conn, string) {
		addr := peer.Start(t, "--requirepass", password)
		file := filepath.Join(t.TempDir(), "the password")
		if err := os.WriteFile(file, []byte(password+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		conn := peer.Dial(t, addr)
		conn.Text("AUTH", password)
		return conn, addr + " --password-file '" + file + "'"
	}
	source, from := side("first")
	target, to := side("second")
	source.Text("SET", "key", "value")
	start(t, "copy", from, to).expectExit(0)
	if got := target.Text("GET", "key"); got != "value" {
		t.Errorf("the target has %q", got)
	}
}

func TestCopyRefusesTwoCommonPasswordFiles(t *testing.T) {
	t.Parallel()
	first, second := filepath.Join(t.TempDir(), "first"), filepath.Join(t.TempDir(), "second")
	mustWrite(t, first, []byte("one"))
	mustWrite(t, second, []byte("two"))
	p := start(t, "copy", "127.0.0.1:1", "--password-file", first, "127.0.0.1:2", "--password-file", second)
	p.expectExit(exitUsage)
	if text := p.stderr.String(); !strings.Contains(text, "for both sides") {
		t.Errorf("got %q", text)
	}
}

func TestSplitSide(t *testing.T) {
	common := endpoint.Credentials{User: "all"}.WithPassword("shared")
	for _, text := range []string{"host:1", "my backups/dump.rdb", "unix:///a b/redis.sock", "-"} {
		if name, login, err := splitSide("source", text, common); name != text || login != common || err != nil {
			t.Errorf("%q: got %q, %v", text, name, err)
		}
	}
	if name, login, err := splitSide("source", "host:1 --user own", common); name != "host:1" || login.User != "own" || !login.HasPassword() {
		t.Errorf("its own user: got %q, %v, %v", name, login, err)
	}
	if _, _, err := splitSide("source", "host:1 -a plum4711", common); err == nil || strings.Contains(err.Error(), "plum4711") {
		t.Errorf("a password after -a: got %v", err)
	}
	for _, text := range []string{"host:1 --verify", "host:1 --password-file", "host:1 --user a b", "dump.rdb --user a"} {
		if _, _, err := splitSide("source", text, common); !isUsageError(err) {
			t.Errorf("%q: got %v, want an error of usage", text, err)
		}
	}
}

// TestServersOfAReplayHaveASecretPassword asks a local server without and with the password of an
// exec event, and then searches for that password.
func TestServersOfAReplayHaveASecretPassword(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	dir := t.TempDir()
	ask := peer.CLI(t) + " -p $SLOTBENCH_PORT0 PING"
	files := map[string]string{
		"monitor.log": "1700000000.0 [0 127.0.0.1:1] \"SET\" \"a\" \"1\"\n1700000001.0 [0 127.0.0.1:1] \"GET\" \"a\"\n",
		"probe": "cd " + dir + "\necho $REDISCLI_AUTH >password\nps -A -ww -o args >processes\n" +
			ask + " >owner\nunset REDISCLI_AUTH\n" + ask + " >stranger\nexit 0\n",
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := start(t, "replay", filepath.Join(dir, "monitor.log"), "--nodes", "2", "--out", "run", "--event", "at=0s exec sh "+filepath.Join(dir, "probe"))
	p.expectExit(0)
	read := func(path ...string) string {
		text, err := os.ReadFile(filepath.Join(path...))
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(text))
	}
	if owner, stranger := read(dir, "owner"), read(dir, "stranger"); owner != "PONG" || !strings.Contains(stranger, "NOAUTH") {
		t.Fatalf("the event gets %q, and a stranger %q", owner, stranger)
	}
	shown := map[string]string{"processes": read(dir, "processes"), "the screen": p.stdout.String() + p.stderr.String()}
	written, _ := filepath.Glob(filepath.Join(p.dir, "run", "*.*"))
	for _, path := range written {
		shown[path] = read(path)
	}
	for where, text := range shown {
		if strings.Contains(text, read(dir, "password")) {
			t.Errorf("the password is in %s", where)
		}
	}
}
