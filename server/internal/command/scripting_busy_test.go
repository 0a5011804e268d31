package command_test

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestBusyScriptWithoutKeys runs an endless script without declared keys, which
// therefore may use any key. While the script is busy, other clients send
// commands, whose replies must match Redis's.
func TestBusyScriptWithoutKeys(t *testing.T) {
	t.Parallel()
	whileBusy := strings.Split(strings.TrimSpace(`
		PING
		GET k
		FLUSHALL
		KEYS *
		EVAL "return 1" 0
		EVAL "return 1" 1 k
		NOSUCH
		GET
		MULTI
		INCR k
		EXEC
		MULTI
		DISCARD
		WATCH k
		EXEC
		UNWATCH
		CONFIG GET hz
		FUNCTION STATS
		HELLO 9
		RESET
		SCRIPT KILL
	`), "\n")
	converse := func(addr string) (replies []string) {
		runner, side := peer.Dial(t, addr), newSide(t, addr, false)
		other := side.conn
		early := []*peer.Conn{peer.Dial(t, addr), peer.Dial(t, addr), peer.Dial(t, addr)}
		other.Text("CONFIG", "SET", "lua-time-limit", "50")
		runner.Send([]string{"EVAL", "while true do end", "0"})
		early[0].Send([]string{"FLUSHALL"})
		early[1].Send([]string{"EVAL", "return redis.call('get', 'k')", "0"})
		early[2].Send([]string{"MSET", "a", "1", "b", "2"})
		other.AwaitChange("+PONG", "PING")
		for _, line := range whileBusy {
			replies = append(replies, strings.TrimSpace(line)+": "+side.ask(t, line))
		}
		replies = append(replies, "the script: "+string(runner.Receive()), "then: "+other.Text("PING"))
		for _, conn := range early { // their replies are not compared, since their commands may run before the script
			conn.Receive()
		}
		return replies
	}
	want, got := converse(peer.Redis7.Start(t, "--databases", "1")), converse(startNode(t, false))
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("\n     Redis: %s\n slotbench: %s", want[i], got[i])
		}
	}
}

// TestWaitingForABusyScript sends commands that must wait for an endless
// script. When the script counts as busy, they must get an error.
func TestWaitingForABusyScript(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, keys := range [][]string{{"0"}, {"1", "k"}} {
		addr := startNode(t, false)
		runner, other := peer.Dial(t, addr), peer.Dial(t, addr)
		other.Text("CONFIG", "SET", "busy-reply-threshold", "200")
		runner.Send(append([]string{"EVAL", "redis.call('set', 'k', 1) while true do end"}, keys...))
		other.AwaitChange("$-1", "GET", "k") // wait until the script has set k, and so has locked the slot
		for _, line := range []string{"FLUSHALL", "EVAL return(redis.call('get','k')) 0", "MSET k 1 other 2", "EVAL return(1) 2 k other"} {
			conn := peer.Dial(t, addr)
			if got := string(conn.Do(strings.Fields(line)...)); !strings.HasPrefix(got, "-BUSY") {
				t.Errorf("%s while a script with keys %v is busy: got %q, want a BUSY error", line, keys, got)
			}
		}
	}
}
