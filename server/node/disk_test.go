package node

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// everyEncoding returns commands that create keys of every type in every
// encoding.
func everyEncoding() (commands [][]string) {
	add := func(args ...string) { commands = append(commands, args) }
	many := func(n int, each func(i int) []string, args ...string) {
		for i := range n {
			args = append(args, each(i)...)
		}
		add(args...)
	}
	member := func(i int) []string { return []string{fmt.Sprintf("member:%d", i)} }
	pair := func(i int) []string { return []string{fmt.Sprintf("field:%d", i), strings.Repeat("v", i%80)} }
	add("SET", "empty", "")
	add("SET", "binary\x00\xff\r\n key", "\x00\x01\xfe\r\n")
	for _, n := range []string{"0", "-1", "127", "128", "-32769", "2147483648", "9223372036854775807", "007", "3.0"} {
		add("SET", "int:"+n, n)
	}
	add("SET", "embstr", "short text")
	add("SET", "raw", strings.Repeat("compressible ", 100))
	add("SET", "long", strings.Repeat("0123456789abcdef", 100_000)) // longer than a chunk of the file
	many(10, pair, "HSET", "small hash")
	many(5_000, pair, "HSET", "large hash")
	many(30_000, func(i int) []string { return []string{strconv.Itoa(i), strings.Repeat(strconv.Itoa(i), 12)} }, "HSET", "huge hash") // so large that the server builds it while it reads the file
	many(10, member, "RPUSH", "small list")
	many(5_000, member, "RPUSH", "large list")
	add("RPUSH", "list of a long element", strings.Repeat("x", 20_000), "y", "1")
	many(10, member, "SADD", "small set")
	many(5_000, member, "SADD", "large set")
	add("SADD", "int16", "1", "-5", "300")
	add("SADD", "int32", "1", "-5", "70000")
	add("SADD", "int64", "1", "-5", "9223372036854775807")
	add("ZADD", "small zset", "1", "one", "-2.5", "two", "inf", "three", "-inf", "four", "1e300", "five", "0.1", "six")
	many(5_000, func(i int) []string { return []string{fmt.Sprint(float64(i%77) / 7), fmt.Sprint("m", i)} }, "ZADD", "large zset")
	for i := range 300 {
		add("XADD", "stream", fmt.Sprintf("%d-%d", 5+i/7, i%7), "field", strings.Repeat("v", i%40), "n", strconv.Itoa(i))
	}
	add("XDEL", "stream", "6-1", "20-3")
	add("XGROUP", "CREATE", "stream", "group", "0")
	add("XREADGROUP", "GROUP", "group", "one", "COUNT", "20", "STREAMS", "stream", ">")
	add("XREADGROUP", "GROUP", "group", "two", "COUNT", "5", "NOACK", "STREAMS", "stream", ">")
	add("XACK", "stream", "group", "5-3")
	add("XGROUP", "CREATE", "no entries", "group", "$", "MKSTREAM")
	many(10, member, "PFADD", "sparse")
	many(20_000, member, "PFADD", "dense")
	add("GEOADD", "places", "13.361389", "38.115556", "Palermo", "15.087269", "37.502669", "Catania")
	add("SET", "expires", "x", "PXAT", "4000000000123")
	add("EXPIREAT", "large list", "4000000000")
	return commands
}

func fill(t *testing.T, c *peer.Conn) {
	t.Helper()
	for _, args := range everyEncoding() {
		if reply := string(c.Do(args...)); strings.HasPrefix(reply, "-") {
			t.Fatalf("%.80q: %s", args, reply)
		}
	}
}

// sameKeys compares the data of two servers key by key.
func sameKeys(t *testing.T, ours, theirs *peer.Conn) {
	t.Helper()
	as70 := strings.Contains(theirs.Text("INFO", "server"), "redis_version:7.0.")
	if a, b := ours.Text("DEBUG", "DIGEST"), theirs.Text("DEBUG", "DIGEST"); a != b && as70 {
		t.Errorf("digest %s, Redis has %s", a, b)
	}
	if a, b := ours.Text("DBSIZE"), theirs.Text("DBSIZE"); a != b {
		t.Errorf("%s keys, Redis has %s", a, b)
	}
	for _, key := range theirs.Value("KEYS", "*").Elems {
		if !as70 && theirs.Text("TYPE", key.Text) == "zset" { // newer servers format scores differently, so their digests differ
			sameScores(t, ours, theirs, key.Text)
			continue
		}
		compared := [][]string{{"DEBUG", "DIGEST-VALUE", key.Text}, {"PEXPIRETIME", key.Text}, {"OBJECT", "ENCODING", key.Text}}
		if theirs.Text("TYPE", key.Text) == "stream" && as70 {
			compared = append(compared, []string{"XINFO", "STREAM", key.Text, "FULL", "COUNT", "0"})
		}
		for _, args := range compared {
			if args[0] == "OBJECT" && !as70 { // newer servers use other encodings
				continue
			}
			if a, b := ours.Do(args...), theirs.Do(args...); string(a) != string(b) {
				t.Errorf("%q: %s, Redis says %s", args, a, b)
			}
		}
	}
}

func sameScores(t *testing.T, ours, theirs *peer.Conn, key string) {
	t.Helper()
	a, b := ours.Value("ZRANGE", key, "0", "-1", "WITHSCORES").Elems, theirs.Value("ZRANGE", key, "0", "-1", "WITHSCORES").Elems
	for i := range min(len(a), len(b)) {
		x, errX := strconv.ParseFloat(a[i].Text, 64)
		y, errY := strconv.ParseFloat(b[i].Text, 64)
		if a[i].Text != b[i].Text && (errX != nil || errY != nil || x != y) {
			t.Errorf("%q has %q, Redis has %q", key, a[i].Text, b[i].Text)
		}
	}
	if len(a) != len(b) {
		t.Errorf("%q has %d members, Redis has %d", key, len(a)/2, len(b)/2)
	}
}

// inFolder returns a function for startNode that sets the folder of the node's
// files.
func inFolder(dir string) func(*server.Config) {
	return func(c *server.Config) { c.Dir = dir }
}

// TestRedisLoadsOurSnapshots checks that a real server can load a node's
// snapshot, with and without compressed strings.
func TestRedisLoadsOurSnapshots(t *testing.T) {
	testkit.Long(t)
	for _, compression := range []string{"yes", "no"} {
		t.Run("rdbcompression "+compression, func(t *testing.T) {
			dir := t.TempDir()
			ours := peer.Dial(t, startNode(t, inFolder(dir)))
			ours.Text("CONFIG", "SET", "rdbcompression", compression)
			fill(t, ours)
			ours.Text("SAVE")
			if tool, err := exec.LookPath("redis-check-rdb"); err == nil {
				if out, err := exec.Command(tool, filepath.Join(dir, "dump.rdb")).CombinedOutput(); err != nil || !strings.Contains(string(out), "RDB looks OK") {
					t.Errorf("redis-check-rdb: %v\n%s", err, out)
				}
			}
			theirs := peer.Dial(t, peer.Redis7.Start(t, "--dir", dir, "--enable-debug-command", "yes"))
			sameKeys(t, ours, theirs)
		})
	}
}

// TestRedisSnapshotsAreLoaded checks that a node can load a real server's
// snapshot.
func TestRedisSnapshotsAreLoaded(t *testing.T) {
	testkit.Long(t)
	for _, compression := range []string{"yes", "no"} {
		t.Run("rdbcompression "+compression, func(t *testing.T) {
			dir := t.TempDir()
			theirs := peer.Dial(t, peer.Redis7.Start(t, "--dir", dir, "--enable-debug-command", "yes", "--rdbcompression", compression))
			fill(t, theirs)
			theirs.Text("SAVE")
			ours := peer.Dial(t, startNode(t, inFolder(dir)))
			awaitLoaded(t, ours)
			sameKeys(t, ours, theirs)
		})
	}
}

// awaitLoaded waits until a node has loaded its keys.
func awaitLoaded(t *testing.T, c *peer.Conn) {
	t.Helper()
	testkit.Until(t, "the node serves clients", func() bool { return !strings.HasPrefix(string(c.Do("DBSIZE")), "-LOADING") })
}

// TestNodeKeepsItsDataOnDisk checks that a node with a save point saves its
// data at shutdown, and has that data after a restart. After SHUTDOWN NOSAVE,
// it must have the old data.
func TestNodeKeepsItsDataOnDisk(t *testing.T) {
	dir := t.TempDir()
	configure := func(c *server.Config) { c.Dir, c.Saving.Points = dir, []server.SavePoint{{Seconds: 3600, Changes: 1}} }
	t.Run("first", func(t *testing.T) { // the node ends with the subtest
		peer.Dial(t, startNode(t, configure)).Text("SET", "k", "v")
	})
	t.Run("second", func(t *testing.T) {
		c := peer.Dial(t, startNode(t, configure))
		awaitLoaded(t, c)
		if got := c.Text("GET", "k"); got != "v" {
			t.Errorf("after a restart k is %q, want v", got)
		}
		c.Text("SET", "k", "w")
		c.Send([]string{"SHUTDOWN", "NOSAVE"})
		c.AwaitClosed() // the end of the subtest would shut the node down with a save
	})
	t.Run("third", func(t *testing.T) {
		c := peer.Dial(t, startNode(t, configure))
		awaitLoaded(t, c)
		if got := c.Text("GET", "k"); got != "v" {
			t.Errorf("after SHUTDOWN NOSAVE k is %q, want the old value v", got)
		}
	})
}

// TestFailedSaveIsReported makes saving fail. The node must report the reason,
// refuse writes, and keep the old file.
func TestFailedSaveIsReported(t *testing.T) {
	dir := t.TempDir()
	c := peer.Dial(t, startNode(t, func(c *server.Config) {
		c.Dir, c.Saving.Points = dir, []server.SavePoint{{Seconds: 3600, Changes: 1000}}
	}))
	c.Text("SET", "k", "v")
	c.Text("SAVE")
	before, err := os.ReadFile(filepath.Join(dir, "dump.rdb"))
	if err != nil {
		t.Fatal(err)
	}
	moved := filepath.Join(t.TempDir(), "moved")
	if err := os.Rename(dir, moved); err != nil { // so that saving fails
		t.Fatal(err)
	}
	c.Text("SET", "k", "w")
	if reply := string(c.Do("SAVE")); !strings.HasPrefix(reply, "-ERR cannot save") || !strings.Contains(reply, "no such file") {
		t.Errorf("SAVE = %q, want an error that gives the cause", reply)
	}
	if info := c.Text("INFO", "persistence"); !strings.Contains(info, "rdb_last_bgsave_status:err") || !strings.Contains(info, "no such file") {
		t.Errorf("INFO does not report the failed save and its cause: %s", info)
	}
	if reply := string(c.Do("SET", "k", "x")); !strings.HasPrefix(reply, "-MISCONF Redis is configured to save") {
		t.Errorf("SET after a failed save = %q, want MISCONF", reply)
	}
	for _, stop := range []string{"no", "yes"} { // each change must be effective at once
		c.Text("CONFIG", "SET", "stop-writes-on-bgsave-error", stop)
		if reply := string(c.Do("SET", "k", "x")); strings.HasPrefix(reply, "-MISCONF") != (stop == "yes") {
			t.Errorf("SET with stop-writes-on-bgsave-error %s = %q, want MISCONF if and only if it is yes", stop, reply)
		}
	}
	if reply := string(c.Do("SHUTDOWN")); !strings.HasPrefix(reply, "-ERR Errors trying to SHUTDOWN") {
		t.Errorf("SHUTDOWN = %q, want an error", reply)
	}
	if after := testkit.ReadFile(t, filepath.Join(moved, "dump.rdb")); string(after) != string(before) {
		t.Error("the failed saves modified the old file")
	}
	if err := os.Rename(moved, dir); err != nil {
		t.Fatal(err)
	}
	c.Text("SAVE")
	c.Text("SET", "k", "x")
}

// TestDamagedFilePreventsStart checks the error of a node that starts with a
// damaged snapshot file. The error must name the file, the offset and the key.
// The file must not change.
func TestDamagedFilePreventsStart(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "dump.rdb")
	t.Run("write", func(t *testing.T) {
		c := peer.Dial(t, startNode(t, inFolder(dir)))
		c.Text("SET", "k", strings.Repeat("xyz", 1000))
		c.Text("SAVE")
	})
	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	cut := whole[:len(whole)-30]
	if err := os.WriteFile(file, cut, 0o644); err != nil {
		t.Fatal(err)
	}
	config := server.DefaultConfig(1)
	config.Bind, config.Port, config.Dir, config.Saving.Points = []string{"127.0.0.1"}, 0, dir, []server.SavePoint{{Seconds: 1, Changes: 0}}
	n := newNode(t, Config{Server: config})
	err = n.Run(t.Context())
	if err == nil || !strings.Contains(err.Error(), file) || !strings.Contains(err.Error(), `in the value of "k"`) || !strings.Contains(err.Error(), "offset") {
		t.Errorf("Run returned %v, want an error that names the file, the offset and the key", err)
	}
	if after := testkit.ReadFile(t, file); string(after) != string(cut) {
		t.Error("the node modified the damaged file")
	}
}
