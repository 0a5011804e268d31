package main

import (
	"bytes"
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/targets/nodes/scripted"
)

// reached is what a short run has left.
type reached struct {
	code   int
	output string // stdout, stderr and the text of the record
	rec    *results.Record
}

// reachWith makes a run of 600 requests on 100 keys.
func reachWith(t *testing.T, flags ...string) reached {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "run")
	var out bytes.Buffer
	own := []string{"--keys", "100", "--rate", "0", "-n", "600", "-c", "3", "--warmup", "0s", "--out", dir}
	r := reached{code: execute(append(append([]string{"run"}, flags...), own...), &out, &out)}
	var err error
	if r.rec, err = results.ReadRun(dir); err != nil && r.code == exitOK { // a refused run has no record
		t.Fatal(err)
	}
	text, _ := json.Marshal(r.rec)
	r.output = strings.Join(strings.Fields(out.String()), " ") + string(text)
	return r
}

func (r reached) must(t *testing.T, code int, texts ...string) reached {
	t.Helper()
	for _, text := range append(texts, "") {
		if r.code != code || !strings.Contains(r.output, text) {
			t.Fatalf("exit code %d, want %d with %q: %.2000s", r.code, code, text, r.output)
		}
	}
	return r
}

func TestDatabaseOverAUnixSocket(t *testing.T) {
	testkit.Long(t)
	dir, err := os.MkdirTemp("", "s") // the path of t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	url := "unix://" + dir + "/r.sock"
	admin := peer.Dial(t, peer.Start(t, "--unixsocket", dir+"/r.sock"))
	admin.Do("SET", "theirs", "1")
	admin.Do("SELECT", "3")
	reachWith(t, url).must(t, exitUsage, "holds 1 key")
	reachWith(t, url+"?db=99").must(t, exitFailed, "no database 99")
	for _, driver := range []string{"wire", "go-redis"} {
		flags := []string{url + "?db=3", "--driver", driver}
		rec := reachWith(t, flags...).must(t, exitOK).rec
		if keys := rec.Nodes[0].Keys; keys != 101 || rec.Totals.Hits == 0 || rec.Totals.Misses > 0 { // one key is the lock
			t.Errorf("%s: %d keys, %d hits, %d misses", driver, keys, rec.Totals.Hits, rec.Totals.Misses)
		}
		if left := admin.Text("INFO", "keyspace"); !strings.Contains(left, "db0:keys=1,") || strings.Contains(left, "db3") {
			t.Errorf("%s left %s", driver, left)
		}
	}
	admin.Do("SET", "theirs", "1")
	reachWith(t, url+"?db=3").must(t, exitUsage, "the system holds 1 key:")
}

func TestPasswordStaysOffTheCommandLine(t *testing.T) {
	testkit.Long(t)
	const password = "example-word"
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte(password+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	guarded := peer.Start(t, "--requirepass", password, "--user", "me", "on", ">"+password, "~*", "+@all")
	host, port, _ := net.SplitHostPort(guarded)
	t.Setenv(endpoint.PasswordVariable, "")
	reachWith(t, guarded).must(t, exitFailed, "REDISCLI_AUTH", "--password-file")
	reachWith(t, peer.Start(t), "--password-file", file).must(t, exitFailed, "has no password")
	runs := []reached{reachWith(t, "-h", host, "-p", port, "--user", "me", "--password-file", file)}
	t.Setenv(endpoint.PasswordVariable, password)
	runs = append(runs, reachWith(t, "valkey://"+guarded), reachWith(t, peer.Start(t)), reachWith(t, "--nodes", "1"))
	for _, r := range runs {
		if strings.Contains(r.must(t, exitOK).output, password) {
			t.Errorf("the password was shown: %s", r.output)
		}
	}
}

func TestServerCountsTheReconnects(t *testing.T) {
	testkit.Long(t)
	addr := peer.Start(t)
	rec := reachWith(t, addr, "--reconnect-every", "4").must(t, exitOK, "150 connects").rec
	if counted := *rec.Counters.Connections; counted < 150 || counted > 158 || rec.Totals.Errors > 0 || *rec.Client.Dropped > 0 {
		t.Errorf("the server counted %d connections; %d errors, %d dropped", counted, rec.Totals.Errors, *rec.Client.Dropped)
	}
	reachWith(t, addr, "--reconnect-every", "4", "--driver", "go-redis").must(t, exitUsage, "need the default driver")
}

func TestTwemproxy(t *testing.T) {
	testkit.Long(t)
	servers := []string{peer.Start(t), peer.Start(t)}
	proxy := peer.StartTwemproxy(t, servers...)
	reachWith(t, proxy).must(t, exitUsage, "may hold keys", "twemproxy")
	reachWith(t, proxy, "--allow-data", "--allow-eviction").must(t, exitOK, "servers_unobserved")
	reachWith(t, proxy, "--allow-data", "--allow-eviction", "--resp", "3").must(t, exitUsage, "HELLO")
	for _, addr := range servers {
		server, err := resp.Dial(addr)
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		n, _ := strconv.Atoi(server.Info("keyspace_hits"))
		if left := server.Ask("DBSIZE"); n == 0 || left.Text != "0" {
			t.Errorf("%s: %d hits, and %s keys are left", addr, n, left.Text)
		}
	}
}

// TestShardsBehindOneAddress has a proxy that names itself for each of three shards,
// and passes on the INFO of five keys.
func TestShardsBehindOneAddress(t *testing.T) {
	testkit.Long(t)
	proxy := scripted.Start(t, 1, nil)
	addr := proxy.Nodes[0].Addr()
	proxy.Answers(func(_ int, words []string) []byte {
		switch strings.ToUpper(strings.Join(words[:min(2, len(words))], " ")) {
		case "INFO":
			return resp.AppendBulk(nil, []byte("redis_version:7.2.0\r\ncluster_enabled:1\r\n# Keyspace\r\ndb0:keys=5,expires=0\r\n"))
		case "CLUSTER INFO":
			return resp.AppendBulk(nil, []byte("cluster_state:ok\r\n"))
		case "CLUSTER NODES":
			text := ""
			for i, slots := range []string{"0-99", "100-199", "200-16383"} {
				text += "id" + strconv.Itoa(i) + " " + addr + "@0 master - 0 0 1 connected " + slots + "\n"
			}
			return resp.AppendBulk(nil, []byte(text))
		}
		return scripted.Unknown(words)
	})
	reachWith(t, addr).must(t, exitUsage, "holds at least 5 keys")
	reachWith(t, addr, "--migrate", "5").must(t, exitUsage, "3 shards behind the one address")
}
