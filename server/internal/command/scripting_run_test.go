package command_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestKillScript ends an endless script with SCRIPT KILL. Meanwhile, the server
// must serve other clients.
func TestKillScript(t *testing.T) {
	testkit.Long(t)
	for _, cluster := range []bool{false, true} {
		for _, text := range []string{
			"while true do end",
			"while true do redis.call('get', KEYS[1]) end",
			"while true do pcall(function() while true do end end) end",
			"coroutine.wrap(function() while true do end end)()",
			"local t = {} for i = 1, 1000 do t[i] = i % 7 end while true do table.sort(t, function(a, b) return a < b end) end",
			"return string.find(string.rep('a', 100000), string.rep('a*', 50) .. 'b')",
		} {
			addr := startNode(t, cluster)
			runner, other := peer.Dial(t, addr), peer.Dial(t, addr)
			if cluster {
				other.Text("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
			}
			runner.Send([]string{"EVAL", text, "1", "k"})
			if got := other.AwaitChange("-NOTBUSY", "SCRIPT", "KILL"); got != "+OK\r\n" {
				t.Errorf("SCRIPT KILL of %q replies %q, want OK", text, got)
			}
			if got := string(runner.Receive()); !strings.HasPrefix(got, "-ERR Script killed by user with SCRIPT KILL...") {
				t.Errorf("the killed script %q replies %q, want a SCRIPT KILL error", text, got)
			}
			if got := other.Text("SET", "k", "v"); got != "OK" {
				t.Errorf("after the kill, SET replies %q, want OK", got)
			}
		}
	}
}

// TestBusyScript runs a script for longer than busy-reply-threshold. The server
// must refuse commands that need the slot of the script, and run the others.
// The script has changed a key, so SCRIPT KILL must fail. When the server
// stops, the script must stop too.
func TestBusyScript(t *testing.T) {
	addr := startNode(t, false)
	runner, waiting, other := peer.Dial(t, addr), peer.Dial(t, addr), peer.Dial(t, addr)
	other.Text("CONFIG", "SET", "busy-reply-threshold", "1")
	runner.Send([]string{"EVAL", "redis.call('set', KEYS[1], 'v') while true do end", "1", "k"})
	const busy = "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n"
	if got := other.AwaitChange("-NOTBUSY", "SCRIPT", "KILL"); !strings.HasPrefix(got, "-UNKILLABLE Sorry the script already executed write commands") {
		t.Errorf("SCRIPT KILL of a script that has modified a key: got %q, want UNKILLABLE", got)
	}
	if got := string(waiting.Do("GET", "k")); got != busy {
		t.Errorf("GET of the script's key replies %q, want BUSY", got)
	}
	if got := string(waiting.Do("EVAL", "return 1", "1", "k")); got != busy {
		t.Errorf("EVAL on the script's key replies %q, want BUSY", got)
	}
	if got := string(other.Do("KEYS", "*")); got != busy {
		t.Errorf("KEYS replies %q, want BUSY", got)
	}
	if got := other.Text("SET", "elsewhere", "v"); got != "OK" {
		t.Errorf("SET on another slot replies %q, want OK", got)
	}
}

// TestScriptsAreAtomic runs short and long scripts that set two keys to the
// same value. Other clients must never see different values. The scripts and
// other clients also increment a counter, which must not lose any increment.
func TestScriptsAreAtomic(t *testing.T) {
	for _, cluster := range []bool{false, true} {
		addr := startNode(t, cluster)
		if cluster {
			peer.Dial(t, addr).Text("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
		}
		const clients = 6
		rounds := 60
		if testing.Short() {
			rounds = 20
		}
		const text = `
local n = tonumber(redis.call('get', KEYS[1]) or 0) + 1
redis.call('set', KEYS[1], n)
for i = 1, tonumber(ARGV[1]) do end
redis.call('set', KEYS[2], n)
redis.call('incr', KEYS[3])
return n`
		var running sync.WaitGroup
		for i := range clients {
			conn := peer.Dial(t, addr)
			running.Go(func() {
				for round := range rounds {
					var got string
					switch (i + round) % 4 {
					case 0:
						got = string(conn.Do("EVAL", text, "3", "{k}a", "{k}b", "{k}n", "20000"))
					case 1:
						got = string(conn.Do("EVAL", text, "3", "{k}a", "{k}b", "{k}n", "10"))
					case 2:
						conn.Do("MULTI")
						conn.Do("EVAL", text, "3", "{k}a", "{k}b", "{k}n", "5000")
						conn.Do("INCR", "{k}n")
						got = string(conn.Do("EXEC"))
					default:
						got = string(conn.Do("INCR", "{k}n"))
					}
					if strings.Contains(got, "-") {
						t.Errorf("an update failed with %q", got)
						return
					}
					pair := conn.Value("MGET", "{k}a", "{k}b")
					if len(pair.Elems) != 2 || string(pair.Elems[0].Text) != string(pair.Elems[1].Text) {
						t.Errorf("a client sees two different values: %v", pair)
						return
					}
				}
			})
		}
		running.Wait()
		conn := peer.Dial(t, addr)
		total := clients * rounds
		scripts := total * 3 / 4
		if got := conn.Text("GET", "{k}a"); got != fmt.Sprint(scripts) {
			t.Errorf("%s scripts are counted, want %d", got, scripts)
		}
		if got := conn.Text("GET", "{k}n"); got != fmt.Sprint(total+total/4) {
			t.Errorf("%s increments are counted, want %d", got, total+total/4)
		}
	}
}

// TestScriptsWithUndeclaredKeys runs scripts on a standalone server. Each uses
// keys in two slots without declaring them. Half of the scripts use them in the
// opposite order, which must not cause a deadlock.
func TestScriptsWithUndeclaredKeys(t *testing.T) {
	addr := startNode(t, false)
	const text = `
local from, to = ARGV[1], ARGV[2]
redis.call('decrby', from, 1)
for i = 1, 3000 do end
redis.call('incrby', to, 1)
return 0`
	const all = "redis.call('incr', 'c') return redis.call('dbsize')"
	var running sync.WaitGroup
	for i := range 6 {
		conn := peer.Dial(t, addr)
		running.Go(func() {
			for round := range 50 {
				from, to, run := "a", "b", text
				if (i+round)%2 == 0 {
					from, to = to, from
				}
				if round%25 == 24 {
					run = all
				}
				if got := string(conn.Do("EVAL", run, "0", from, to)); got[0] != ':' {
					t.Errorf("a script with undeclared keys replies %q, want an integer", got)
					return
				}
			}
		})
	}
	running.Wait()
	sum := peer.Dial(t, addr).Value("MGET", "a", "b")
	if a, b := string(sum.Elems[0].Text), string(sum.Elems[1].Text); a != "0" || b != "0" {
		t.Errorf("keys a and b are %s and %s, want 0 and 0", a, b)
	}
}

// TestScriptsInSlowLogAndMonitor checks the slow log and MONITOR. Both must
// show a script, and MONITOR must show it before the commands that it calls.
func TestScriptsInSlowLogAndMonitor(t *testing.T) {
	addr := startNode(t, false)
	runner, monitor := peer.Dial(t, addr), peer.Dial(t, addr)
	runner.Text("CONFIG", "SET", "slowlog-log-slower-than", "0")
	monitor.Text("MONITOR")
	for _, text := range []string{"return redis.call('get', KEYS[1])", "for i = 1, 100000 do end return redis.call('get', KEYS[1])"} {
		runner.Do("EVAL", text, "1", "k")
		for _, want := range []string{`"EVAL" "` + text + `" "1" "k"`, `0 lua] "get" "k"`} {
			if got := string(monitor.Receive()); !strings.Contains(got, want) {
				t.Errorf("MONITOR shows %q, want %q", got, want)
			}
		}
		if got := string(runner.Do("SLOWLOG", "GET", "3")); !strings.Contains(got, text) {
			t.Errorf("the script is missing from the slow log: %q", got)
		}
	}
}

// TestErrorsOfScriptsCountOnce checks that the error counters match Redis's
// when a command called by a script fails.
func TestErrorsOfScriptsCountOnce(t *testing.T) {
	t.Parallel()
	var counters [2]string
	for i, addr := range []string{peer.Redis7.Start(t, "--databases", "1"), startNode(t, false)} {
		c := peer.Dial(t, addr)
		for _, text := range []string{
			"return redis.call('incr', 'text')",
			"return redis.pcall('incr', 'text')",
			"return redis.pcall('incr', 'text').err",
			"redis.pcall('incr', 'text') return redis.error_reply('MINE is another')",
			"return redis.call('get')",
			"return nosuch",
		} {
			c.Text("SET", "text", "x")
			c.Text("CONFIG", "RESETSTAT")
			c.Do("EVAL", text, "0")
			counters[i] += text + "\n"
			for line := range strings.Lines(c.Text("INFO", "errorstats") + c.Text("INFO", "stats")) {
				if strings.HasPrefix(line, "errorstat_") || strings.HasPrefix(line, "total_error_replies") {
					counters[i] += "\t" + line
				}
			}
		}
	}
	if counters[0] != counters[1] {
		t.Errorf("\nRedis:\n%s\nslotbench:\n%s", counters[0], counters[1])
	}
}
