package keycopy

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

func TestMain(m *testing.M) { redistest.Main(m) }

// server is a real server outside a cluster.
type server struct {
	*peer.Conn
	addr string
	t    testing.TB
}

func start(t testing.TB, args ...string) *server {
	t.Helper()
	return startOf(t, peer.Any, args...)
}

func startOf(t testing.TB, product *peer.Server, args ...string) *server {
	t.Helper()
	addr := product.Start(t, args...)
	return &server{Conn: peer.Dial(t, addr), addr: addr, t: t}
}

// nodes returns the server as a source or target.
func (s *server) nodes() *nodes.Nodes {
	s.t.Helper()
	n, err := redis.Connect(context.Background(), "redis://"+s.addr, redis.AttachOptions{})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = n.Close() })
	return n
}

// pipeline sends commands in few writes, and returns the number of error replies. Nothing follows
// a blocking command in its write, since Valkey 9.1 may then stop reading (valkey-io/valkey#4531).
func pipeline(c *peer.Conn, commands [][]string) (failed int) {
	blocks := func(words []string) bool { return keyspec.Named(words[0]).Is(keyspec.Waits) }
	for len(commands) > 0 {
		n := cmp.Or(slices.IndexFunc(commands, blocks)+1, len(commands))
		c.Send(commands[:n]...)
		for range n {
			if c.Receive()[0] == '-' {
				failed++
			}
		}
		commands = commands[n:]
	}
	return failed
}

// setKeys sets n keys to value. Each name is prefix followed by a number.
func (s *server) setKeys(prefix string, n int, value string) {
	s.t.Helper()
	words := []string{"MSET"}
	for i := range n {
		words = append(words, prefix+strconv.Itoa(i), value)
	}
	s.Text(words...)
}

// fill creates keys of every type, some of which expire in an hour.
func (s *server) fill(seed uint64) {
	s.t.Helper()
	load := peer.NewLoad(seed, 60, "")
	var commands [][]string
	for range 1500 {
		for _, command := range load.Next() {
			if !slices.Contains(command, "PX") && !slices.Contains(command, "PEXPIRE") { // no key may expire while servers are compared
				commands = append(commands, slices.Clone(command))
			}
		}
	}
	pipeline(s.Conn, commands) // some of these random commands fail

	commands = nil
	soon := time.Now().Add(time.Hour).UnixMilli()
	for i := range 60 {
		key := "stream:" + strconv.Itoa(i)
		for n := range 30 {
			commands = append(commands, []string{"XADD", key, fmt.Sprintf("%d-1", n+1), "field", strings.Repeat("x", n)})
		}
		commands = append(commands, []string{"XGROUP", "CREATE", key, "readers", "0"},
			[]string{"XREADGROUP", "GROUP", "readers", "one", "COUNT", "5", "STREAMS", key, ">"},
			[]string{"SET", "expires:" + strconv.Itoa(i), "v", "PXAT", strconv.FormatInt(soon+int64(i), 10)})
	}
	if failed := pipeline(s.Conn, commands); failed > 0 {
		s.t.Fatalf("%d commands for streams and expiring keys failed", failed)
	}
	s.Text("SET", "\x00\xff binary {", strings.Repeat("large", 1<<20))
	members := []string{"SADD", "few"}
	for i := range 2000 {
		members = append(members, "member:"+strconv.Itoa(i))
	}
	s.Value(members[:100]...)
	members[1] = "many"
	s.Value(members...)
}

// streams returns the entries and the XPENDING summary of each stream that fill
// creates.
func (s *server) streams() (all []string) {
	for i := range 60 {
		key := "stream:" + strconv.Itoa(i)
		all = append(all, fmt.Sprint(s.Value("XRANGE", key, "-", "+"), s.Value("XPENDING", key, "readers")))
	}
	return all
}

// compare fails the test unless two servers hold the same data.
func compare(t *testing.T, a, b *server) {
	t.Helper()
	ask := func(s *server) peer.Ask {
		return func(args ...string) resp.Value { return s.Value(args...) }
	}
	for _, difference := range peer.Differences(ask(a), ask(b), 5) {
		t.Error(difference)
	}
	if !slices.Equal(a.streams(), b.streams()) {
		t.Error("streams differ")
	}
}

func mustCopy(t *testing.T, from Source, to *nodes.Nodes, o Options) *Summary {
	t.Helper()
	s, err := Copy(context.Background(), from, to, o)
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Refused) > 0 {
		t.Errorf("refused: %+v", s.Refused)
	}
	return s
}

// TestProducts copies between every pair of servers.
func TestProducts(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, from *peer.Server) {
		source := startOf(t, from)
		source.fill(1)
		keys, _ := source.Value("DBSIZE").Int()
		for _, to := range peer.Servers {
			t.Run("to "+to.Name, func(t *testing.T) {
				target := startOf(t, to)
				s := mustCopy(t, Running(source.nodes()), target.nodes(), Options{Verify: true})
				if s.Keys != keys || s.Verified.Same != keys {
					t.Errorf("source has %d keys; copied %d, verified %+v; want all copied and equal", keys, s.Keys, s.Verified)
				}
				compare(t, source, target)
			})
		}
	})
}

// TestClusters copies from a server to a cluster, and from the cluster to
// another server.
func TestClusters(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := start(t), start(t)
	source.fill(2)
	cluster := redistest.Launch(t, 3)
	access := cluster.Access()
	n, err := redis.Connect(context.Background(), "redis://"+access.Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	mustCopy(t, Running(source.nodes()), n, Options{})
	mustCopy(t, Running(n), target.nodes(), Options{})
	compare(t, source, target)
}

func TestFile(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	dir := t.TempDir()
	source, target := start(t, "--dir", dir), start(t)
	source.fill(3)
	source.Value("SELECT", "1")
	source.Text("SET", "elsewhere", "v")
	source.Value("SELECT", "0")
	source.Text("SAVE")
	path := filepath.Join(dir, "dump.rdb")
	o := Options{Without: []string{Databases}}
	if s := mustCopy(t, Files(path), target.nodes(), o); s.OtherDBs != 1 {
		t.Errorf("counted %d keys in other databases, want 1", s.OtherDBs)
	}
	compare(t, source, target)

	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	target.Text("FLUSHALL")
	padded := append(bytes.Clone(text), bytes.Repeat([]byte("x"), rdb.BlockBytes-len(text)%rdb.BlockBytes)...)
	if err := os.WriteFile(path, padded, 0o600); err != nil {
		t.Fatal(err)
	}
	mustCopy(t, Files(path), target.nodes(), o) // a file as Dragonfly writes it
	compare(t, source, target)

	text[len(text)-1] ^= 1 // in the checksum; any other byte may be a length, since the order of keys varies
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	target.Text("FLUSHALL")
	if _, err := Copy(context.Background(), Files(path), target.nodes(), Options{}); err == nil || !strings.Contains(err.Error(), "checksum") {
		t.Errorf("copy of a damaged file returned %v, want a checksum error", err)
	}
	if left := target.Text("DBSIZE"); left != "0" {
		t.Errorf("%s keys of a damaged file were copied", left)
	}
}

func TestConflicts(t *testing.T) {
	source, target := start(t), start(t)
	source.Text("MSET", "a", "new", "b", "new")
	target.Text("SET", "a", "old")
	from, to := Running(source.nodes()), target.nodes()

	if s := mustCopy(t, from, to, Options{DryRun: true}); s.Keys != 1 || s.Kept != 1 || target.Text("DBSIZE") != "1" {
		t.Errorf("dry run: %+v", s)
	}
	if _, err := Copy(context.Background(), from, to, Options{}); err == nil || !strings.Contains(err.Error(), `"a"`) {
		t.Errorf("conflicting copy returned %v, want an error that names key a", err)
	}
	if got := target.Text("GET", "b"); got != "new" {
		t.Errorf("b = %q, want new: the conflict on a must not prevent its copy", got)
	}
	if got := target.Text("GET", "a"); got != "old" {
		t.Errorf("a = %s, want old: the copy must not overwrite it", got)
	}
	target.Value("DEL", "b")
	if s := mustCopy(t, from, to, Options{OnConflict: Skip}); s.Keys != 1 || s.Kept != 1 {
		t.Errorf("skip: %+v", s)
	}
	if a, b := target.Text("GET", "a"), target.Text("GET", "b"); a != "old" || b != "new" {
		t.Errorf("skip: a = %s, b = %s; want old, new", a, b)
	}
	target.Value("PEXPIREAT", "a", "4000000000123")
	folder, log := t.TempDir(), filepath.Join(t.TempDir(), "log")
	for _, value := range []string{"new", "newer"} { // in the second run, the target has the value of the first as its own
		source.Text("SET", "a", value)
		if err := os.RemoveAll(log); err != nil {
			t.Fatal(err)
		}
		if s := mustCopy(t, from, to, Options{OnConflict: Replace, Snapshot: folder, Log: log}); s.Keys != 1 || s.Replaced != 1 || s.Unchanged != 1 {
			t.Errorf("replace: %+v", s)
		}
		if a := target.Text("GET", "a"); a != value {
			t.Errorf("replace: a = %s, want %s", a, value)
		}
	}
	before, _, err := Snapshot(folder)
	if err != nil {
		t.Fatal(err)
	}
	mustCopy(t, before, to, Options{OnConflict: Replace})
	if a, expires := target.Text("GET", "a"), target.Text("PEXPIRETIME", "a"); a != "old" || expires != "4000000000123" {
		t.Errorf("after the restore, a = %s and expires at %s; want old, 4000000000123", a, expires)
	}
	if _, err := Copy(context.Background(), from, to, Options{Log: log}); err == nil || !strings.Contains(err.Error(), "has the key") {
		t.Errorf("copy over restored keys returned %v, want a conflict", err)
	}
	if _, err := Copy(context.Background(), before, source.nodes(), Options{OnConflict: Replace}); err == nil || !strings.Contains(err.Error(), "not from this target") {
		t.Errorf("restore to a different server returned %v, want a refusal", err)
	}
}

func TestFilters(t *testing.T) {
	source, target := start(t), start(t)
	source.Text("MSET", "user:1", "v", "user:2", "v", "other", "v")
	source.Value("RPUSH", "user:list", "v")
	var one [slot.DefaultCount]bool
	one[slot.Of([]byte("user:1"))] = true
	for name, test := range map[string]struct {
		o    Options
		want string
	}{
		"match": {Options{Names: glob.Selection{Match: []string{"user:*"}}}, "user:1 user:2 user:list"},
		"type":  {Options{Kinds: []rdb.Kind{rdb.List}}, "user:list"},
		"slot":  {Options{Slots: &one}, "user:1"},
	} {
		target.Text("FLUSHALL")
		s := mustCopy(t, Running(source.nodes()), target.nodes(), test.o)
		var names []string
		for _, key := range target.Value("KEYS", "*").Elems {
			names = append(names, key.Text)
		}
		slices.Sort(names)
		if got := strings.Join(names, " "); got != test.want || s.LeftOut != int64(4-len(names)) {
			t.Errorf("%s: %s copied, %d left out", name, got, s.LeftOut)
		}
	}
}

func TestRefusedDump(t *testing.T) {
	text := errDump([]byte("events"), []byte("ERR Invalid or Not supported object type")).Error()
	if !strings.Contains(text, `"events"`) || !strings.Contains(text, "--type") {
		t.Errorf("got %q, want the key and a remedy", text)
	}
}
