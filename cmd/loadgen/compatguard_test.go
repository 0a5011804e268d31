package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestLineAsksOnlyForOthersKeys plays conversations with one server. A step is a command of an
// application, a line that must run, or, after "!", a line that must ask for consent.
func TestLineAsksOnlyForOthersKeys(t *testing.T) {
	testkit.Long(t)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	addr := peer.Start(t)
	admin := peer.Dial(t, addr)
	_, port, _ := strings.Cut(addr, ":")
	programs := strings.NewReplacer(
		"M ", "memtier -p "+port+" -t 1 -c 1 -n 9 --key-maximum 9 --key-pattern S:S --ratio 1:0 ", "B ", "redis-benchmark -p "+port+" -c 1 -n 9 -q ")
	for _, steps := range []string{
		"SET user:1 theirs; B -t get; B -t ping; !B -t set; !B publish news x",
		"SADD myset theirs; !B -t spop; !B -t spop -- --allow-data; B -t incr -- --allow-data; B -t spop -- --allow-data --overwrite",
		"SET memtier-1 theirs; !M -d 3; !M -d 3 -- --allow-data; M -d 3 -- --allow-data --overwrite",
		"SET key:__rand_int__ theirs; !B -t get,mset -- --allow-data",
		"B -d 3; B -r 9; M -d 3; B -d 3; M -d 3; SADD myset theirs; !B -t spop",
		"SELECT 1; SET user:1 theirs; SELECT 0; !B -t set; B -t set -- --allow-data; B -t set -- --allow-data",
		"M --key-prefix user:; B -t get; M --key-prefix user:; B -r 9 set other:__rand_int__ x; SET user:2 theirs; !M --key-prefix user:",
		"SET user:1 theirs; M --key-prefix user: -- --allow-data --overwrite; !M --key-prefix user:",
		"M -d 3; ACL SETUSER default -scan; !M -d 3; ACL SETUSER default +scan",
	} {
		admin.Do("FLUSHALL")
		for step := range strings.SplitSeq(steps, "; ") {
			line, asks := strings.CutPrefix(step, "!")
			if line[1] != ' ' {
				admin.Do(strings.Fields(step)...)
				continue
			}
			p := start(t, strings.Fields(programs.Replace(line))...)
			code := p.wait()
			if asked := code == exitUsage && strings.Contains(p.stderr.String(), "To agree"); asked != asks || (!asks && code != exitOK) {
				t.Errorf("%s: %s has exit code %d: %s", steps, step, code, p.stderr.String())
			}
		}
	}
}

func TestLineClaimsNoKeyWrittenMeanwhile(t *testing.T) {
	testkit.Long(t)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	addr := peer.Start(t)
	admin := peer.Dial(t, addr)
	_, port, _ := strings.Cut(addr, ":")
	line := []string{"memtier", "-p", port, "-t", "1", "-c", "1", "-n", "2", "--key-prefix", "user:", "--command", "SET __key__ x"}
	for command, want := range map[string]int{"MSET": exitUsage, "SET": exitUsage, "MGET": exitOK} {
		admin.Do("FLUSHALL")
		first := start(t, append(line, "--command", "XREAD BLOCK 0 STREAMS gate 0")...)
		testkit.Until(t, "the line waits", func() bool { return strings.Contains(admin.Text("INFO", "clients"), "blocked_clients:1") })
		admin.Do(command, "user:900", "mine")
		admin.Do("CLIENT", "UNBLOCK", regexp.MustCompile(`(?m)^id=(\d+) .*cmd=xread`).FindStringSubmatch(admin.Text("CLIENT", "LIST"))[1])
		if code := first.wait(); code != exitOK {
			t.Fatalf("the first line has exit code %d: %s", code, first.stderr.String())
		}
		if second := start(t, line...); second.wait() != want {
			t.Errorf("after another client's %s, the second line does not exit with %d: %s", command, want, second.stderr.String())
		}
	}
}

func TestLineReplacesOnlyItsOwnLibrary(t *testing.T) {
	s := newSession(t)
	const line = "valkey-benchmark -p PORT -c 1 -n 2 -q -t function_load"
	s.run(line, exitOK, "")
	s.run(line, exitOK, "")
	const own = "#!lua name=benchlib\nredis.register_function('foo1', function() return 'mine' end)\n"
	if err := s.admin.FunctionLoadReplace(t.Context(), own).Err(); err != nil {
		t.Fatal(err)
	}
	s.run(line, exitUsage, "which the run would replace")
}

func TestLineNamesOneNode(t *testing.T) {
	s := newSession(t, "--cluster-enabled", "yes", "--cluster-require-full-coverage", "no")
	other := peer.Start(t, "--cluster-enabled", "yes", "--cluster-require-full-coverage", "no")
	admin := peer.Dial(t, other)
	peer.DialCluster(t, s.admin.Options().Addr, other).Form(peer.EvenSlots(2)...)
	s.run("redis-benchmark -p PORT -n 50 -c 2 -q incr b", exitOK, "") // slot 3300
	s.counts(map[string]int{"incr": 50})
	s.run("redis-benchmark -p PORT -n 50 -c 2 -q incr a -- --allow-data", exitUsage, "or --cluster to one of redis-benchmark") // slot 15495
	if keys := admin.Value("DBSIZE").Text; keys != "0" {
		t.Errorf("the other node has %s keys", keys)
	}
}

func TestLineWithNewerOptions(t *testing.T) {
	s := newSession(t)
	table := "id,name\n"
	for i := range 30 {
		table += fmt.Sprintf("%d,\"name, %d\"\n", i, i)
	}
	path := filepath.Join(t.TempDir(), "people.csv")
	if err := os.WriteFile(path, []byte(table), 0o600); err != nil {
		t.Fatal(err)
	}
	s.run("valkey-benchmark -p PORT -c 3 -n 20 -q --dataset "+path+" --maxdocs 20 SET p:__field:id__ __field:name__", exitOK, "")
	if keys, last := s.admin.DBSize(t.Context()).Val(), s.admin.Get(t.Context(), "p:19").Val(); keys != 20 || last != "name, 19" {
		t.Errorf("%d keys, p:19 is %q", keys, last)
	}
	s.run("valkey-benchmark -p PORT --dataset "+path+" GET __field:age__", exitUsage, `no column "age"`)

	s.admin.FlushAll(t.Context())
	s.run("memtier -p PORT -t 1 -c 1 -n 4 -d 0 --transaction --rate-limiting 1000000000 --connection-timeout 3 --max-reconnect-attempts 2 "+
		"--command MULTI --command 'SET __key__ __data__' --command 'APPEND __key__ y' --command EXEC", exitOK, "")
	if keys := s.admin.Keys(t.Context(), "*").Val(); len(keys) != 1 || s.admin.Get(t.Context(), keys[0]).Val() != "y" {
		t.Errorf("the transaction has written %q", keys)
	}
	s.run("memtier -p PORT --read-preference secondary --cluster-mode --print", exitOK, "--read-from replica")
	s.run("memtier -p PORT --read-preference secondary", exitUsage, "only with --cluster-mode")
}
