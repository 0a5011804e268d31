package command_test

import (
	"net"
	"os"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	commands "slotbench/server/internal/command"
)

// standingLines holds commands that some of the tested nodes must refuse.
const standingLines = `
PING
GET k
SET k 1
DEL none
EXISTS k
DBSIZE
PUBLISH c x
ECHO x
SCRIPT EXISTS x
WATCH k
UNWATCH
MULTI
GET k
EXEC
MULTI
SET k 1
EXEC
MULTI
PING
EXEC
EVAL "return redis.call('GET', KEYS[1])" 1 k
EVAL "return redis.call('SET', KEYS[1], 1)" 1 k
EVAL "return redis.pcall('SET', KEYS[1], 1)" 1 k
EVAL_RO "return redis.call('GET', KEYS[1])" 1 k
EVAL "#!lua\nreturn redis.call('GET', KEYS[1])" 1 k
EVAL "#!lua flags=no-writes\nreturn redis.call('GET', KEYS[1])" 1 k
EVAL "#!lua flags=allow-stale,no-writes\nreturn 1" 0
EVAL "#!lua\nreturn 1" 0
EVAL "return 1" 0
BLPOP k 0
`

// TestRefusalsByNodeStateAsRedis brings both servers into each state in which
// commands are refused. Both must refuse the same commands with the same errors.
func TestRefusalsByNodeStateAsRedis(t *testing.T) {
	peer.Redis7.Binary(t)                           // skips here, since the subtests cannot skip their parent
	silent, err := net.Listen("tcp", "127.0.0.1:0") // acts as a primary that never replies
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = silent.Close() }()
	_, silentPort, _ := net.SplitHostPort(silent.Addr().String())
	start := func(options ...string) *peer.Conn { return peer.Dial(t, peer.Redis7.Start(t, options...)) }
	for name, test := range map[string]struct {
		startRedis func() *peer.Conn
		ours       commands.Standing
	}{
		"read-only replica": {func() *peer.Conn {
			_, port, _ := net.SplitHostPort(peer.Redis7.Start(t, "--repl-diskless-sync-delay", "0"))
			theirs := start("--replicaof", "127.0.0.1 "+port)
			theirs.Await("master_link_status:up", "INFO", "replication")
			return theirs
		}, commands.Standing{Replica: true}},
		"replica without primary": {func() *peer.Conn {
			return start("--replicaof", "127.0.0.1 "+silentPort, "--replica-serve-stale-data", "no")
		}, commands.Standing{Replica: true, Stale: true}},
		"too few replicas": {func() *peer.Conn { return start("--min-replicas-to-write", "1") }, commands.Standing{FewReplicas: true}},
		"cannot save": {func() *peer.Conn {
			dir, err := os.MkdirTemp(t.TempDir(), "")
			if err != nil {
				t.Fatal(err)
			}
			theirs := start("--save", "3600 1", "--dir", dir)
			if err := os.Remove(dir); err != nil {
				t.Fatal(err)
			}
			theirs.Text("BGSAVE")
			theirs.Await("rdb_last_bgsave_status:err", "INFO", "persistence")
			return theirs
		}, commands.Standing{Misconf: "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. " +
			"Commands that may modify the data set are disabled, because this instance is configured to report errors during writes " +
			"if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error."}},
	} {
		t.Run(name, func(t *testing.T) {
			theirs := test.startRedis()
			w := newTestDispatcher(t, streamLimits[0], nil)
			w.d.SetStanding(test.ours)
			client := newClient()
			for line := range strings.Lines(standingLines) {
				args := splitLine(t, line)
				if len(args) == 0 {
					continue
				}
				if want, got := string(theirs.Do(args...)), w.run(client, args...); got != want {
					t.Errorf("%s\n slotbench: %q\n     Redis: %q", strings.TrimSpace(line), got, want)
				}
			}
		})
	}
}
