package gossip

import (
	"net"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// notKept matches fields that newer servers write and slotbench does not use.
var notKept = regexp.MustCompile(`client-ipv4=[0-9.]+,|tls-port=0,`)

// TestFilesOfRealServers parses files of real servers, from clusters with a
// failed node, a replica, host names and open slots. Writing them again must
// keep everything that slotbench uses.
func TestFilesOfRealServers(t *testing.T) {
	for _, name := range []string{"redis-7.0", "redis-8.0", "valkey-9.1"} {
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/" + name + ".conf")
			if err != nil {
				t.Fatal(err)
			}
			f, err := ParseFile(text)
			if err != nil {
				t.Fatal(err)
			}
			if len(f.Members) != 4 || len(f.Opened) != 3 || f.CurrentEpoch != 3 {
				t.Errorf("got %d members, %d open slots, epoch %d; want 4, 3, 3", len(f.Members), len(f.Opened), f.CurrentEpoch)
			}
			for i := range f.Members {
				m := &f.Members[i]
				m.Linked = m.Flags&Failed == 0 // ParseFile ignores this field, so set it as in the file
				if newer := name != "redis-7.0"; newer != IsID(m.ShardID) || newer != strings.HasPrefix(m.Nodename, "node-") {
					t.Errorf("node %s: shard id %q, name %q", m.ID, m.ShardID, m.Nodename)
				}
			}
			if got, want := string(f.Append(nil)), notKept.ReplaceAllString(string(text), ""); got != want {
				t.Errorf("the rewritten file is\n%s\nwant\n%s", got, want)
			}
		})
	}
}

// TestRealServerOpensOurFile starts a real redis-server with a file that
// slotbench has written, and reads the file that the server then writes.
func TestRealServerOpensOurFile(t *testing.T) {
	for _, shards := range []string{"", strings.Repeat("5", IDLen)} {
		f := &File{CurrentEpoch: 12, LastVoteEpoch: 11, Remains: []slot.Range{{First: 5, Last: 7}, {First: 9, Last: 9}}, Opened: []Opened{{5, true, strings.Repeat("b", IDLen)}, {9000, false, strings.Repeat("b", IDLen)}}}
		for i, m := range []Member{
			{Flags: Myself | Primary, Member: topology.Member{Slots: []slot.Range{{First: 0, Last: 99}, {First: 200, Last: 200}}}},
			{Flags: Primary | Failed, Member: topology.Member{Slots: []slot.Range{{First: 100, Last: 199}, {First: 201, Last: 16383}},
				Node: topology.Node{Node: slot.Node{Hostname: "b.example.org"}}}},
			{Flags: Replica, Member: topology.Member{Node: topology.Node{Of: strings.Repeat("a", IDLen)}}},
		} {
			m.ID, m.Host, m.Port, m.BusPort = strings.Repeat(string("abc"[i]), IDLen), "127.0.0.1", 7001+i, silentPort(t)
			m.ConfigEpoch = []uint64{8, 12, 8}[i]
			m.ShardID = shards
			if i == 1 && shards != "" {
				m.ShardID = strings.Repeat("6", IDLen)
			}
			f.Members = append(f.Members, m)
		}
		path := filepath.Join(t.TempDir(), "nodes.conf")
		if err := os.WriteFile(path, f.Append(nil), 0o644); err != nil {
			t.Fatal(err)
		}
		c := peer.Dial(t, peer.Redis7.Start(t, "--cluster-enabled", "yes", "--cluster-config-file", path))
		if got, want := facts(c.Text("CLUSTER", "NODES")), facts(string(f.Append(nil))); !slices.Equal(got, want) {
			t.Errorf("the server has read:\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		c.Text("CLUSTER", "SETSLOT", "6", "MIGRATING", strings.Repeat("b", IDLen))
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := ParseFile(text); err != nil {
			t.Errorf("%v in the server's file:\n%s", err, text)
		}
	}
}

// silentPort returns a port that accepts connections but never answers.
func silentPort(t *testing.T) int {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().(*net.TCPAddr).Port
}

// facts extracts from each node's line the fields that a server must not
// change, and sorts the lines by id. It leaves out the ports.
func facts(nodes string) (lines []string) {
	for line := range strings.Lines(nodes) {
		if fields := strings.Fields(line); len(fields) >= minNodeFields {
			_, hostname, _ := strings.Cut(fields[1], ",")
			hostname, _, _ = strings.Cut(hostname, ",")
			lines = append(lines, strings.Join(append([]string{fields[0], hostname, fields[2], fields[3], fields[6]}, fields[8:]...), " "))
		}
	}
	slices.Sort(lines)
	return lines
}

func TestBrokenFiles(t *testing.T) {
	a, b := strings.Repeat("a", IDLen), strings.Repeat("b", IDLen)
	const vars = "vars currentEpoch 1 lastVoteEpoch 0\n"
	me := a + " 127.0.0.1:1@2 myself,master - 0 0 1 connected"
	for _, c := range []struct{ text, want string }{
		{"", "the file is empty"},
		{me + "\n", "the line \"vars currentEpoch … lastVoteEpoch …\" is missing: the file was cut off"},
		{me + "\nvars currentEpoch 1 lastVoteEpoch 1", "line 2 is not complete: the file was cut off"},
		{me + "\nvars currentEpoch 1 lastVoteEpoch\n", "line 2: \"lastVoteEpoch\" has no value"},
		{me + "\nvars currentEpoch x\n", "line 2: currentEpoch \"x\": want a number"},
		{me + "\nvars currentEpoch 1 lastVoteEpoch 0 remains 3-x\n", "line 2: remains \"3-x\": slot range \"3-x\": want FIRST-LAST within 0-16383"},
		{vars, "no node is \"myself\""},
		{"\n\n" + a + " 127.0.0.1:1@2\n", "line 3: 2 fields; a node has at least 8"},
		{strings.ToUpper(me) + "\n", "line 1: node id \"" + strings.ToUpper(a) + "\": want 40 hex digits"},
		{me + "\n" + me + "\n", "line 2: node " + a + " is listed twice"},
		{me + "\n" + strings.Replace(me, a, b, 1) + "\n", "line 2: a second node is \"myself\""},
		{strings.Replace(me, ":1@2", "", 1) + "\n", "line 1: address \"127.0.0.1\" has no port"},
		{strings.Replace(me, ":1@2", ":1@70000", 1) + "\n", "line 1: port \"70000\": want 0-65535"},
		{strings.Replace(me, "@2", "@2,,shard-id=5", 1) + "\n", "line 1: shard id \"5\": want 40 hex digits"},
		{strings.Replace(me, "@2", "@2,,five", 1) + "\n", "line 1: \"five\" after the address: want NAME=VALUE"},
		{strings.Replace(me, "master", "mister", 1) + "\n", "line 1: flag \"mister\" is not known"},
		{strings.Replace(me, "master", "handshake", 1) + "\n", "line 1: node " + a + " is in handshake; no server keeps such a node"},
		{strings.Replace(me, "- 0", "me 0", 1) + "\n", "line 1: primary's id \"me\": want 40 hex digits, or -"},
		{strings.Replace(me, "- 0", "- x", 1) + "\n", "line 1: \"x 0 1\": want the times of ping and pong, and an epoch"},
		{strings.Replace(me, "connected", "connec", 1) + "\n", "line 1: link \"connec\": want connected or disconnected"},
		{me + " 16384\n", "line 1: slot range \"16384\": want FIRST-LAST within 0-16383"},
		{me + " 1-5 5\n", "line 1: slot 5 has an owner already"},
		{me + " [5->-" + a + "] [5-<-" + a + "]\n", "line 1: slot 5 is open twice"},
		{me + " [5->" + b + "]\n", "line 1: open slot \"[5->" + b + "]\": want [SLOT->-ID] or [SLOT-<-ID]"},
		{me + " [5->-" + b + "]\n" + vars, "slot 5 is migrating to or importing from " + b + ", which is not listed in the file"},
		{strings.Replace(me, "- 0", b+" 0", 1) + "\n" + vars, "node " + a + " replicates from " + b + ", which is not listed in the file"},
	} {
		if _, err := ParseFile([]byte(c.text)); err == nil || err.Error() != c.want {
			t.Errorf("%q: %v\nwant %s", c.text, err, c.want)
		}
	}
}

// TestOlderFiles checks files without the bus port, and files in which a node's
// epoch is above the current one.
func TestOlderFiles(t *testing.T) {
	f, err := ParseFile([]byte(strings.Repeat("a", IDLen) + " ::1:7000 myself,master - 0 0 9 connected\nvars currentEpoch 1 lastVoteEpoch 0\n\n\n"))
	if err != nil {
		t.Fatal(err)
	}
	if m := f.Members[0]; m.Host != "::1" || m.Port != 7000 || m.BusPort != 17000 || f.CurrentEpoch != 9 {
		t.Errorf("got %+v, epoch %d; want host ::1, ports 7000 and 17000, epoch 9", m, f.CurrentEpoch)
	}
}

// TestInvalidNames checks that a name from another node cannot damage the file,
// whatever characters it has.
func TestInvalidNames(t *testing.T) {
	f := &File{Members: []Member{{Flags: Myself, Member: topology.Member{Nodename: "x,y",
		Node: topology.Node{Node: slot.Node{ID: strings.Repeat("a", IDLen), Host: "h\n", Hostname: "a b"}}}}}}
	if _, err := ParseFile(f.Append(nil)); err != nil {
		t.Error(err)
	}
}

// FuzzParseFile checks that a parsed file stays the same when it is written and
// parsed again.
func FuzzParseFile(f *testing.F) {
	files, err := filepath.Glob("testdata/*.conf")
	if err != nil || len(files) == 0 {
		f.Fatalf("found no testdata/*.conf files: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		first, err := ParseFile(text)
		if err != nil {
			return
		}
		written := first.Append(nil)
		second, err := ParseFile(written)
		if err != nil {
			t.Fatalf("%v in\n%s", err, written)
		}
		if !reflect.DeepEqual(first, second) {
			t.Errorf("%+v\nbecame\n%+v", first, second)
		}
	})
}
