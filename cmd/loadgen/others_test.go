package main

import (
	"bytes"
	"crypto/sha1"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/app/run/system"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/targets/admin"
)

// withoutInfo starts a proxy that removes the lines of INFO that begin with one of
// some alternatives, such as "db0|maxmemory:". It returns the proxy's address.
func withoutInfo(t *testing.T, server, lines string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	dropped := regexp.MustCompile("(?m)^(" + lines + ").*\n")
	pass := func(from, to net.Conn) {
		defer to.Close()
		for values := (resp.Conn{Conn: from}); ; {
			value, err := values.Next()
			if err != nil {
				return
			}
			raw := value.Raw
			if bytes.HasPrefix(value.Text, []byte("# ")) {
				raw = resp.AppendBulk(nil, dropped.ReplaceAll(value.Text, nil))
			}
			if _, err := to.Write(raw); err != nil {
				return
			}
		}
	}
	go func() {
		for {
			front, err := listener.Accept()
			if err != nil {
				return
			}
			back, err := net.Dial("tcp", server)
			if err != nil {
				_ = front.Close()
				return
			}
			go pass(front, back)
			go pass(back, front)
		}
	}()
	return listener.Addr().String()
}

// contents returns the values of all keys, as DUMP gives them.
func contents(t *testing.T, admin *redis.Client) map[string]string {
	all := map[string]string{}
	for _, key := range admin.Keys(t.Context(), "*").Val() {
		all[key] = admin.Dump(t.Context(), key).Val()
	}
	return all
}

// besideKeys is a run on a server that holds somebody's keys.
type besideKeys struct {
	name       string
	drop, deny string // lines of INFO that are missing; ACL rules
	operations string // of the workload, whose family is the lists queue:%d
	trace      string // commands that are replayed instead
	flags      string
	refusal    string // part of the refusal; "" if the run must succeed
	harms      bool   // the user has allowed changes to the keys
}

const (
	pushing      = "{command: LPUSH}"
	noKeyspace   = "# Keyspace|db0"
	ownScript    = "return redis.call('LPUSH', KEYS[1], 1)"
	strayScript  = "return redis.call('DEL', ARGV[1])"
	underPrefix  = "--allow-data --keep --key-prefix="
	namesTheirs  = `holds the key "queue:7"`
	namesTheFlag = "add --overwrite"
)

var runsBesideKeys = []besideKeys{
	{name: "no keyspace", drop: noKeyspace, refusal: "holds 4 keys"},
	{name: "no line of database 0", drop: "db0", refusal: "holds 4 keys"},
	{name: "only SCAN", drop: noKeyspace, deny: "-dbsize -select", refusal: "holds at least 4 keys"},
	{name: "nothing counts", drop: noKeyspace, deny: "-dbsize -scan -randomkey", refusal: "may hold keys"},
	{name: "nothing counts, allowed", drop: noKeyspace, deny: "-dbsize -scan -randomkey", flags: "--allow-data"},
	{name: "limit by CONFIG", drop: "maxmemory|used_memory", flags: "--allow-data --keys 1000000 -w uniform", refusal: "has room for"},
	{name: "room by CONFIG", drop: "maxmemory|used_memory", flags: "--allow-data"},
	{name: "unknown limit", drop: "maxmemory:", deny: "-config", flags: "--allow-data", refusal: "--allow-eviction"},
	{name: "unknown use", drop: "used_memory:", deny: "-memory", flags: "--allow-data", refusal: "--allow-eviction"},
	{name: "unknown limit, allowed", drop: "maxmemory:", deny: "-config", flags: "--allow-data --allow-eviction"},

	{name: "literal key", operations: pushing + `, {command: "RPOPLPUSH {key} processing"}`, flags: "--allow-data"},
	{name: "STORE", operations: pushing + `, {command: "SORT {key} ALPHA STORE processing"}`, flags: "--allow-data"},
	{name: "a number as a key", operations: pushing + `, {command: "COPY {key} {number:7-7} REPLACE"}`, flags: "--allow-data"},
	{name: "a script's literal key", operations: `{command: "EVALSHA {script:second} 2 {key} processing"}`, flags: "--allow-data"},
	{name: "a script extends a key", operations: `{command: "EVALSHA {script:longer} 1 {key}"}`, flags: "--allow-data"},
	{name: "a script makes a key", operations: `{command: "EVALSHA {script:stray} 1 {key} processing"}`, flags: "--allow-data", refusal: namesTheFlag},
	{name: "a script, allowed", operations: `{command: "EVALSHA {script:stray} 1 {key} processing"}`, flags: "--allow-data --overwrite", harms: true},

	{name: "empty prefix", flags: underPrefix, refusal: namesTheirs},
	{name: "empty prefix, no SCAN", deny: "-scan", flags: underPrefix, refusal: namesTheirs},
	{name: "empty prefix, no EXISTS", deny: "-exists", flags: underPrefix, refusal: "holds the key"},
	{name: "empty prefix, neither", deny: "-exists -scan", flags: underPrefix + "new:", refusal: "cannot tell"},
	{name: "empty prefix, other names", flags: underPrefix + " --keys 5"},
	{name: "empty prefix, inserts", operations: "{command: LPUSH, insert: true}", flags: underPrefix + " --keys 5", refusal: namesTheirs},
	{name: "empty prefix, only reads", operations: "{command: LLEN}", flags: underPrefix},
	{name: "empty prefix, allowed", flags: underPrefix + " --overwrite", harms: true},
	{name: "their prefix is a pattern", flags: underPrefix + "[a]*", refusal: `holds the key "[a]*queue:1"`},

	{name: "trace", trace: `"DEL" "processing"` + "\n" + `"SUNIONSTORE" "queue:7" "none"`, flags: "--allow-data"},
	{name: "trace, empty prefix", trace: `"LLEN" "7"` + "\n" + `"DEL" "queue:7"`, flags: underPrefix, refusal: `holds the key "queue:*" in slot`},
	{name: "trace, empty prefix, other names", trace: `"LLEN" "7"` + "\n" + `"SET" "new" "1"`, flags: underPrefix},
	{name: "trace with scripts", flags: "--allow-data", trace: fmt.Sprintf(
		`"EVAL" %q "1" "k"`+"\n"+`"EVAL" %q "1" "k" "processing"`+"\n"+`"EVALSHA" "%x" "1" "k" "7"`,
		ownScript, strayScript, sha1.Sum([]byte(strayScript)))},
}

// args writes the workload or the trace, and returns the command line.
func (c besideKeys) args(t *testing.T, addr string) []string {
	file := filepath.Join(t.TempDir(), "load.yaml")
	args := []string{"run", "-w", file, "--rate", "0", "-n", "300", "--warmup", "0s"}
	if c.operations == "" {
		c.operations = pushing
	}
	text := "name: queue\nkeys: 20\nstart_empty: true\nfamilies: [{name: q, key: 'queue:%d', type: list}]\noperations: [" + c.operations + "]\n"
	for name, source := range map[string]string{
		"stray": strayScript, "second": "return redis.call('LPUSH', KEYS[2], 1)", "longer": "return redis.call('INCR', KEYS[1] .. ':n')",
	} {
		if strings.Contains(c.operations, name) {
			text += fmt.Sprintf("scripts: {%s: %q}\n", name, source)
		}
	}
	if c.trace != "" {
		args = []string{"replay", file, "--trace-format", "monitor", "--speed", "0"}
		text = regexp.MustCompile("(?m)^").ReplaceAllString(c.trace, "1700000000.000001 [0 127.0.0.1:1] ") + "\n"
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return slices.Concat(args, []string{"--target", "redis://u:pw@" + addr, "-c", "2", "--files=false", "--out", "run"}, strings.Fields(c.flags))
}

// TestKeysOfOthersStay runs beside somebody's keys on a real server. The run must
// leave them as they are, or refuse, unless the user has allowed more. It must not
// refuse where it can prove that it is harmless.
func TestKeysOfOthersStay(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	server := peer.Start(t, "--maxmemory", "50mb", "--maxmemory-policy", "allkeys-lru")
	admin := clientOf(t, server)
	for _, c := range runsBesideKeys {
		t.Run(c.name, func(t *testing.T) {
			if _, err := admin.Pipelined(t.Context(), func(pipe redis.Pipeliner) error {
				pipe.FlushAll(t.Context())
				pipe.ScriptLoad(t.Context(), strayScript)
				pipe.Do(t.Context(), anys(strings.Fields("ACL SETUSER u reset on >pw ~* +@all "+c.deny))...)
				for _, key := range []string{"processing", "queue:7", "7", "[a]*queue:1"} {
					pipe.RPush(t.Context(), key, "theirs")
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			before := contents(t, admin)
			addr := server
			if c.drop != "" {
				addr = withoutInfo(t, server, c.drop)
			}
			p := start(t, c.args(t, addr)...)
			code := p.wait()
			said := strings.Join(strings.Fields(p.stderr.String()), " ")
			if c.refusal == "" && code != exitOK || c.refusal != "" && (code != exitUsage || !strings.Contains(said, c.refusal)) {
				t.Errorf("exit %d, want the refusal %q: %s", code, c.refusal, said)
			}
			after := contents(t, admin)
			if c.refusal == "" && strings.Contains(c.flags, "--keep") {
				maps.DeleteFunc(after, func(key, _ string) bool { return before[key] == "" })
			}
			if maps.Equal(before, after) == c.harms {
				t.Errorf("the keys are now %q; changes wanted: %v", slices.Sorted(maps.Keys(after)), c.harms)
			}
		})
	}
}

// TestRepairLeavesChosenPrefix checks that only a prefix that a run chose is removed
// as a whole, also for a user who may use UNLINK but not DEL.
func TestRepairLeavesChosenPrefix(t *testing.T) {
	server := peer.Start(t, "--user", "u", "on", ">pw", "~*", "+@all", "-del")
	client := clientOf(t, server)
	cluster, err := (&system.Options{Target: "redis://u:pw@" + server}).Attach(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close(t.Context())
	client.MSet(t.Context(), "app:1", "", "slotbench:1:a", "", "slotbench:2:a", "")
	for _, prefix := range []string{"app:", "slotbench:", "slotbench:?:", "slotbench:1:"} {
		if o := admin.RemoveKeys(t.Context(), cluster, &admin.RunChanges{Prefix: prefix}); len(o.Stuck) > 0 {
			t.Errorf("%s: %v", prefix, o.Stuck)
		}
	}
	if left := slices.Sorted(maps.Keys(contents(t, client))); !slices.Equal(left, []string{"app:1", "slotbench:2:a"}) {
		t.Errorf("%q are left", left)
	}
}
