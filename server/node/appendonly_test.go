package node

import (
	"fmt"
	"hash/crc32"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// changer generates random commands, transactions and scripts that change keys
// of every type.
type changer struct{ *rand.Rand }

func newChanger(seed uint64) changer { return changer{rand.New(rand.NewPCG(seed, 11))} }

// next returns a random command, or all commands of a transaction.
func (r changer) next() [][]string {
	if r.IntN(10) > 0 {
		return [][]string{r.one()}
	}
	return [][]string{{"MULTI"}, r.one(), r.one(), {"EXEC"}}
}

func (r changer) one() []string {
	name := func(kind string) string { return kind + strconv.Itoa(r.IntN(40)) }
	n := func() string { return strconv.Itoa(r.IntN(100)) }
	text := func() string { return strings.Repeat(n(), 1+r.IntN(60)) }
	// The names of random keys: a string, a list, a set, a hash, a sorted set
	// and a stream.
	s, l, t, h, z, q := name("s"), name("l"), name("t"), name("h"), name("z"), name("q")
	all := [][]string{
		{"SET", s, text()}, {"SET", s, n(), "PX", strconv.Itoa(1 + r.IntN(50))}, {"SET", s, n(), "EX", "1000"}, {"APPEND", s, text()},
		{"INCRBYFLOAT", s, "0.1"}, {"GETDEL", s}, {"SETRANGE", s, n(), text()}, {"PERSIST", s}, {"EXPIRE", s, "500"},
		{"RPUSH", l, text(), n()}, {"LPUSH", l, n(), n(), n()}, {"LPOP", l, "2"}, {"LTRIM", l, "1", "150"}, {"LMOVE", l, name("l"), "LEFT", "RIGHT"},
		{"SADD", t, n(), n(), text()}, {"SADD", t, n(), n()}, {"SPOP", t, "2"}, {"SUNIONSTORE", t, name("t"), name("t")},
		{"HSET", h, n(), text(), n(), n()}, {"HSET", h, n(), n()}, {"HDEL", h, n(), n()}, {"HINCRBYFLOAT", h, "f", "1.5"},
		{"ZADD", z, n(), n(), n() + ".5", text()}, {"ZADD", z, "inf", n()}, {"ZPOPMIN", z, "2"}, {"ZRANGESTORE", z, name("z"), "0", "50"},
		{"XADD", q, "*", n(), text()}, {"XADD", q, "MAXLEN", "~", "150", "*", "f", n()}, {"XTRIM", q, "MAXLEN", "20"}, {"XGROUP", "CREATE", q, "g", "0", "MKSTREAM"},
		{"XREADGROUP", "GROUP", "g", n(), "COUNT", "3", "STREAMS", q, ">"}, {"XAUTOCLAIM", q, "g", n(), "0", "0", "COUNT", "2"},
		{"GEOADD", z, n(), "50", n()}, {"PFADD", name("p"), n(), n()},
		{"RENAME", name([]string{"s", "l", "t", "h", "z"}[r.IntN(5)]), name("x")}, {"DEL", name("x"), name("x")}, {"COPY", l, name("x")},
		{"EVAL", "redis.call('SET', KEYS[1], ARGV[1]) redis.call('RPUSH', KEYS[2], ARGV[1])", "2", s, l, n()},
	}
	return all[r.IntN(len(all))]
}

// changeKeys sends the given number of random changes, several at a time.
func changeKeys(c *peer.Conn, r changer, steps int) {
	const together = 25
	for done := 0; done < steps; done += together {
		var commands [][]string
		for range min(together, steps-done) {
			commands = append(commands, r.next()...)
		}
		c.Send(commands...)
		for range commands {
			c.Receive() // ignore errors, since the key may have a different type
		}
	}
}

// withAOF returns a function for startNode that turns on the append-only file
// in the folder dir. parameters holds names and values of other parameters.
func withAOF(dir string, parameters ...string) func(*server.Config) {
	return func(c *server.Config) {
		c.Dir, c.AppendOnly.On, c.Loops, c.Debug = dir, true, 2, "yes"
		for i := 0; i < len(parameters); i += 2 {
			if err := c.SetParameter(parameters[i], parameters[i+1]); err != nil {
				panic(err)
			}
		}
	}
}

// dialLoaded connects to a server, and waits until it has loaded its keys.
func dialLoaded(t testing.TB, addr string) *peer.Conn {
	t.Helper()
	c := peer.Dial(t, addr)
	c.AwaitChange("-LOADING", "GET", "k")
	return c
}

// digest returns a string that summarises the data of all keys. It first waits
// for short-lived keys to expire.
func digest(c *peer.Conn) string {
	exists := []string{"EXISTS"}
	groups := crc32.NewIEEE()
	for _, kind := range "slthzqpx" {
		for i := range 40 {
			key := string(kind) + strconv.Itoa(i)
			for left := 0; left >= 0 && left < 1000; left, _ = strconv.Atoi(c.Text("PTTL", key)) {
				time.Sleep(time.Duration(left) * time.Millisecond)
			}
			exists = append(exists, key)
			if kind == 'q' { // the digest does not include consumer groups; use XPENDING, since redis-server's files do not keep everything that XINFO GROUPS returns
				groups.Write(c.Do("XPENDING", key, "g"))
			}
		}
	}
	return fmt.Sprintf("%s keys, digest %s, groups %x", c.Text(exists...), c.Text("DEBUG", "DIGEST"), groups.Sum(nil))
}

// TestKeysOutliveTheNode checks that a node has the same keys after a restart.
// A real server that starts with the node's files must have them, too.
func TestKeysOutliveTheNode(t *testing.T) {
	for seed, parameters := range [][]string{
		{"appendfsync", "everysec"},
		{"appendfsync", "always", "aof-use-rdb-preamble", "no", "aof-timestamp-enabled", "yes"},
	} {
		t.Run(strings.Join(parameters, " "), func(t *testing.T) {
			dir := t.TempDir()
			r := newChanger(uint64(seed))
			want := ""
			for range 2 {
				t.Run("run", func(t *testing.T) {
					c := dialLoaded(t, startNode(t, withAOF(dir, parameters...)))
					if got := digest(c); want != "" && got != want {
						t.Errorf("after a restart the node has %s, want %s", got, want)
					}
					if stats := c.Text("INFO", "commandstats"); strings.Contains(stats, "cmdstat_set:") {
						t.Errorf("INFO counts the commands of the file:\n%s", stats)
					}
					changeKeys(c, r, fewer(800))
					if answer := string(c.Do("BGREWRITEAOF")); !strings.HasPrefix(answer, "+Background") {
						t.Errorf("BGREWRITEAOF = %q, want +Background...", answer)
					}
					changeKeys(c, r, fewer(800))
					for !strings.Contains(c.Text("INFO", "persistence"), "aof_rewrite_in_progress:0") {
						changeKeys(c, r, 10)
					}
					changeKeys(c, r, 500)
					want = digest(c)
					c.Text("DEBUG", "LOADAOF")
					if got := digest(c); got != want {
						t.Errorf("DEBUG LOADAOF leaves %s, want %s", got, want)
					}
					if info := c.Text("INFO", "persistence"); !strings.Contains(info, "aof_enabled:1") || !strings.Contains(info, "aof_last_bgrewrite_status:ok") {
						t.Errorf("INFO lacks aof_enabled:1 or aof_last_bgrewrite_status:ok:\n%s", info)
					}
				})
			}
			addr := peer.Redis7.Start(t, "--dir", dir, "--appendonly", "yes", "--enable-debug-command", "yes")
			if got := digest(dialLoaded(t, addr)); got != want {
				t.Errorf("a real server finds %s, want %s", got, want)
			}
		})
	}
}

// TestKeysOfARealServer starts a node with a real server's files. The node must
// have the server's keys.
func TestKeysOfARealServer(t *testing.T) {
	for _, preamble := range []string{"yes", "no"} {
		dir := t.TempDir()
		c := peer.Dial(t, peer.Redis7.Start(t, "--dir", dir, "--appendonly", "yes", "--enable-debug-command", "yes", "--aof-use-rdb-preamble", preamble))
		r := newChanger(5)
		changeKeys(c, r, 1500)
		c.Do("BGREWRITEAOF")
		changeKeys(c, r, 1500)
		c.Await("aof_rewrite_in_progress:0", "INFO", "persistence")
		changeKeys(c, r, 500)
		want := digest(c)
		copied := t.TempDir()
		if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		if got := digest(dialLoaded(t, startNode(t, withAOF(copied)))); got != want {
			t.Errorf("preamble %s: the node has %s, want %s", preamble, got, want)
		}
	}
}

// TestAppendOnlyAtRunTime turns the append-only file off and on with CONFIG SET
// while clients change keys. The last file must have all keys.
func TestAppendOnlyAtRunTime(t *testing.T) {
	dir := t.TempDir()
	want := ""
	t.Run("run", func(t *testing.T) {
		c := peer.Dial(t, startNode(t, func(c *server.Config) { c.Dir, c.Debug = dir, "yes" }))
		r := newChanger(9)
		changeKeys(c, r, 1000)
		for range 3 {
			c.Text("CONFIG", "SET", "appendonly", "no")
			changeKeys(c, r, 50)
			c.Text("CONFIG", "SET", "appendonly", "yes")
			changeKeys(c, r, 50)
		}
		changeKeys(c, r, 1000)
		c.Await("aof_rewrite_in_progress:0", "INFO", "persistence")
		want = digest(c)
	})
	if got := digest(dialLoaded(t, startNode(t, withAOF(dir)))); got != want {
		t.Errorf("after a restart the node has %s, want %s", got, want)
	}
	if _, err := os.Stat(filepath.Join(dir, "appendonlydir", "appendonly.aof.manifest")); err != nil {
		t.Error(err)
	}
}

// TestRewriteAfterSave checks that BGREWRITEAOF waits for the end of a
// snapshot. DEBUG LOADAOF must load the file even if appendonly is no. If there
// is no file, it must keep the keys.
func TestRewriteAfterSave(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	c := peer.Dial(t, startNode(t, func(c *server.Config) { c.Debug, c.Saving.SavePauseMicros = "yes", 1_000_000 }))
	c.Text("SET", "k", "v")
	if got := string(c.Do("DEBUG", "LOADAOF")); got != "-ERR there is no append-only file\r\n" || c.Text("GET", "k") != "v" {
		t.Errorf("DEBUG LOADAOF without a file returned %q and left k = %q; want an error and v", got, c.Text("GET", "k"))
	}
	c.Do("MULTI")
	c.Do("BGSAVE")
	c.Do("BGREWRITEAOF")
	c.Do("INFO", "persistence")
	if got := string(c.Do("EXEC")); !strings.Contains(got, "rewriting scheduled") || !strings.Contains(got, "aof_rewrite_scheduled:1") {
		t.Errorf("BGREWRITEAOF during a save: got %q, want a scheduled rewrite", got)
	}
	c.Await("aof_rewrites:1\r\n", "INFO", "persistence")
	c.Text("DEL", "k")
	c.Text("DEBUG", "LOADAOF")
	if got := c.Text("GET", "k"); got != "v" {
		t.Errorf("after DEBUG LOADAOF k = %q, want v", got)
	}
}

// TestReplicasStoreDataOfPrimary checks that a new replica replaces the
// content of its append-only file with its primary's data.
func TestReplicasStoreDataOfPrimary(t *testing.T) {
	t.Parallel()
	primary := startReal(t)
	theirs := peer.Dial(t, primary)
	r := newChanger(21)
	changeKeys(theirs, r, 1000)
	dir, want := t.TempDir(), ""
	t.Run("run", func(t *testing.T) {
		c := dialLoaded(t, startNode(t, withAOF(dir)))
		changeKeys(c, newChanger(22), 500) // the full sync deletes these keys
		host, port, _ := net.SplitHostPort(primary)
		c.Text("REPLICAOF", host, port)
		c.Await("master_link_status:up", "INFO", "replication")
		changeKeys(theirs, r, 1000)
		want = digest(theirs)
		for theirs.Text("WAIT", "1", "0") != "1" {
		}
		c.Await("aof_rewrite_in_progress:0", "INFO", "persistence")
	})
	if got := digest(dialLoaded(t, startNode(t, withAOF(dir)))); got != want {
		t.Errorf("after a restart the node has %s, want %s", got, want)
	}
}

// TestSnapshotFileBesideAppendOnly checks that a node with appendonly yes
// ignores the snapshot file, as Redis does. The log must say so. To keep the
// file's keys, one can start with appendonly no and then change it with CONFIG
// SET.
func TestSnapshotFileBesideAppendOnly(t *testing.T) {
	dir := t.TempDir()
	t.Run("save", func(t *testing.T) {
		c := dialLoaded(t, startNode(t, func(c *server.Config) { c.Dir = dir }))
		c.Text("SET", "key", "value")
		c.Text("SAVE")
	})
	kept := t.TempDir()
	if err := os.CopyFS(kept, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	t.Run("append and save", func(t *testing.T) {
		config := testConfig(t)
		withAOF(dir)(&config)
		savingIn(dir)(&config)
		if err := newNode(t, Config{Server: config}).Run(testkit.Context(t)); err == nil || !strings.Contains(err.Error(), "would overwrite it") {
			t.Errorf("got %v, want a refusal", err)
		}
	})
	var log strings.Builder
	t.Run("append", func(t *testing.T) {
		addr := startLogged(t, withAOF(dir), slog.New(slog.NewTextHandler(&log, nil)))
		if n := dialLoaded(t, addr).Text("DBSIZE"); n != "0" {
			t.Errorf("%s keys were loaded, want 0", n)
		}
	})
	if !strings.Contains(log.String(), "the snapshot file is not loaded") {
		t.Errorf("the log does not say that the snapshot file was skipped:\n%s", log.String())
	}
	t.Run("turn on", func(t *testing.T) {
		c := dialLoaded(t, startNode(t, func(c *server.Config) { c.Dir = kept }))
		c.Text("CONFIG", "SET", "appendonly", "yes")
		c.Await("aof_rewrite_in_progress:0", "INFO", "persistence")
	})
	if value := dialLoaded(t, startNode(t, withAOF(kept))).Text("GET", "key"); value != "value" {
		t.Errorf("the key holds %q, want value", value)
	}
}

// TestAppendOnlyTurnedOnDuringARewriteAsRedis checks that CONFIG SET appendonly
// yes succeeds while BGREWRITEAOF is running, as in Redis.
func TestAppendOnlyTurnedOnDuringARewriteAsRedis(t *testing.T) {
	t.Parallel()
	theirs, ours := peer.Dial(t, peer.Redis7.Start(t)), peer.Dial(t, startNode(t, nil))
	for _, c := range []*peer.Conn{theirs, ours} {
		for i := range 100 {
			c.Text("SET", fmt.Sprint("k", i), "v")
		}
		c.Text("CONFIG", "SET", "rdb-key-save-delay", "1000000")
		c.Text("BGREWRITEAOF")
		c.Await("aof_rewrite_in_progress:1", "INFO", "persistence")
		c.Text("CONFIG", "SET", "rdb-key-save-delay", "0")
	}
	sameAnswers(t, theirs, ours, "CONFIG SET appendonly yes", "CONFIG GET appendonly")
	for _, c := range []*peer.Conn{theirs, ours} {
		c.Await("aof_enabled:1", "INFO", "persistence")
		c.Await("aof_rewrite_in_progress:0", "INFO", "persistence")
		c.Await("aof_last_bgrewrite_status:ok", "INFO", "persistence")
	}
}

// The base has a key that is due by now, and a later command had removed its TTL in time.
func TestAKeyOutlivesTheTTLInItsBase(t *testing.T) {
	dir := t.TempDir()
	const dueKey = "\xfc\x01\x00\x00\x00\x00\x00\x00\x00\x00\x01k\x01v" // k = v, until 1 ms after 1970 began
	log := "REDIS0010\xfe\x00" + dueKey + "\xff\x00\x00\x00\x00\x00\x00\x00\x00" + "*2\r\n$7\r\nPERSIST\r\n$1\r\nk\r\n"
	if err := os.WriteFile(filepath.Join(dir, "appendonly.aof"), []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := dialLoaded(t, startNode(t, withAOF(dir))).Text("GET", "k"); got != "v" {
		t.Errorf("GET k = %q, want v", got)
	}
}
