package server

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/server/internal/command"
)

// The tests in this file use three event loops. If a connection makes several
// changes in one step, other connections must see either all of them or none.
const (
	atomicLoops   = 3
	atomicClients = 6
	atomicRounds  = 120
	total         = 1000 // sum of the two accounts
)

// startAtomic runs a server whose event loops are all active.
func startAtomic(t *testing.T) (addr string) {
	s := startServer(t, atomicLoops, command.Config{})
	s.activate(atomicLoops)
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port()))
}

// step runs some commands in a transaction, and returns the reply of EXEC.
func step(c *peer.Conn, lines ...string) (reply string) {
	commands := [][]string{{"MULTI"}}
	for _, line := range lines {
		commands = append(commands, strings.Fields(line))
	}
	c.Send(append(commands, []string{"EXEC"})...)
	for range len(lines) + 2 {
		reply = string(c.Receive())
	}
	return reply
}

// mover is one way of moving money between two accounts, which are keys in the
// same slot.
type mover struct {
	name string
	move func(c *peer.Conn, from, to, amount string) (reply string)
	torn bool // the move consists of two separate steps, so readers can see a wrong sum
}

const moveText = "redis.call('DECRBY', KEYS[1], ARGV[1]) for i = 1, tonumber(ARGV[2]) do end redis.call('INCRBY', KEYS[2], ARGV[1])"

var movers = []mover{
	{name: "EVAL", move: func(c *peer.Conn, from, to, amount string) string {
		return string(c.Do("EVAL", moveText, "2", from, to, amount, "0"))
	}},
	{name: "an EVAL that leaves its loop", move: func(c *peer.Conn, from, to, amount string) string {
		return string(c.Do("EVAL", moveText, "2", from, to, amount, "30000"))
	}},
	{name: "MULTI", move: func(c *peer.Conn, from, to, amount string) string {
		return step(c, "DECRBY "+from+" "+amount, "INCRBY "+to+" "+amount)
	}},
	{name: "MULTI off the loop", move: func(c *peer.Conn, from, to, amount string) string {
		return step(c, "DECRBY "+from+" "+amount, "EVAL return 1 "+from, "INCRBY "+to+" "+amount)
	}},
	{name: "WATCH", move: func(c *peer.Conn, from, to, amount string) string {
		for n, _ := strconv.Atoi(amount); ; {
			c.Do("WATCH", from, to)
			a, b := balance(c, from), balance(c, to)
			if reply := step(c, fmt.Sprintf("MSET %s %d %s %d", from, a-n, to, b+n)); reply != "*-1\r\n" {
				return reply
			}
		}
	}},
	{name: "two commands", torn: true, move: func(c *peer.Conn, from, to, amount string) string {
		c.Do("DECRBY", from, amount)
		return string(c.Do("INCRBY", to, amount))
	}},
}

// balance returns the value of a key as a number.
func balance(c *peer.Conn, key string) int {
	n, _ := strconv.Atoi(c.Text("GET", key))
	return n
}

// sum reads both accounts in one step, and returns their sum. It cycles through
// three ways of reading them, one per round.
func sum(c *peer.Conn, round int, a, b string) (sum int) {
	var reply string
	switch round % 3 {
	case 0:
		reply = string(c.Do("MGET", a, b))
	case 1:
		reply = string(c.Do("EVAL", "return {redis.call('GET', KEYS[1]), redis.call('GET', KEYS[2])}", "2", a, b))
	default:
		reply = step(c, "GET "+a, "GET "+b)
	}
	for i, part := range strings.Split(reply, "\r\n") {
		if i == 2 || i == 4 { // the lines with the two values
			n, _ := strconv.Atoi(part)
			sum += n
		}
	}
	return sum
}

// transfers runs the given movers concurrently. It returns how many wrong sums
// the readers saw.
func transfers(t *testing.T, use []mover) (wrong int) {
	addr := startAtomic(t)
	setup := peer.Dial(t, addr)
	setup.Do("MSET", "{k}a", strconv.Itoa(total), "{k}b", "0")
	var moving, reading sync.WaitGroup
	done := make(chan struct{})
	for i := range atomicClients {
		m, c := use[i%len(use)], peer.Dial(t, addr)
		moving.Go(func() {
			for round := range atomicRounds {
				from, to := "{k}a", "{k}b"
				if (i+round)%2 == 0 {
					from, to = to, from
				}
				if reply := m.move(c, from, to, strconv.Itoa(round%7+1)); strings.Contains(reply, "-ERR") || reply == "" {
					t.Errorf("%s replied %q, want success", m.name, reply)
					return
				}
			}
		})
	}
	seen := make([]int, 3)
	for i := range seen {
		c := peer.Dial(t, addr)
		reading.Go(func() {
			for round := i; ; round++ {
				if sum(c, round, "{k}a", "{k}b") != total {
					seen[i]++
				}
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}
	moving.Wait()
	close(done)
	reading.Wait()
	if n := sum(setup, 0, "{k}a", "{k}b"); n != total {
		t.Errorf("final sum = %d, want %d", n, total)
	}
	return seen[0] + seen[1] + seen[2]
}

func TestTransfersAreAtomic(t *testing.T) {
	var whole []mover
	for _, m := range movers {
		if !m.torn {
			whole = append(whole, m)
		}
	}
	if wrong := transfers(t, whole); wrong > 0 {
		t.Errorf("readers saw %d wrong sums, want none", wrong)
	}
}

// TestTornTransfersAreSeen moves money in two separate steps, and checks that
// the readers then see wrong sums.
func TestTornTransfersAreSeen(t *testing.T) {
	for range 10 {
		if transfers(t, movers[len(movers)-1:]) > 0 {
			return
		}
	}
	t.Error("no reader saw a wrong sum, although the transfers had two steps")
}

// TestWatchedIncrementsLoseNothing increments a counter with WATCH, GET, and
// SET in a transaction. At the same time, scripts and plain commands increment
// the same key.
func TestWatchedIncrementsLoseNothing(t *testing.T) {
	addr := startAtomic(t)
	if n := countUp(t, addr, true); n != atomicClients*atomicRounds {
		t.Errorf("counted to %d, want %d", n, atomicClients*atomicRounds)
	}
}

// TestUnwatchedIncrementsAreLost increments the counter without WATCH. Some
// increments must be lost; otherwise, the test above would prove nothing.
func TestUnwatchedIncrementsAreLost(t *testing.T) {
	addr := startAtomic(t)
	for range 10 {
		if countUp(t, addr, false) < atomicClients*atomicRounds {
			return
		}
	}
	t.Error("no increment was lost without WATCH, so TestWatchedIncrementsLoseNothing proves nothing")
}

func countUp(t *testing.T, addr string, watches bool) int {
	setup := peer.Dial(t, addr)
	setup.Do("SET", "n", "0")
	var counting sync.WaitGroup
	for i := range atomicClients {
		c := peer.Dial(t, addr)
		counting.Go(func() {
			for round := range atomicRounds {
				switch {
				case !watches || (i+round)%3 == 0:
					countWatched(c, watches)
				case (i+round)%3 == 1:
					c.Do("EVAL", "return redis.call('SET', KEYS[1], redis.call('GET', KEYS[1]) + 1)", "1", "n")
				default:
					c.Do("INCR", "n")
				}
			}
		})
	}
	counting.Wait()
	return balance(setup, "n")
}

// countWatched increments a counter in a transaction. With WATCH, it tries
// again if another client has changed the counter meanwhile.
func countWatched(c *peer.Conn, watches bool) {
	for {
		if watches {
			c.Do("WATCH", "n")
		}
		if step(c, fmt.Sprintf("SET n %d", balance(c, "n")+1)) != "*-1\r\n" {
			return
		}
	}
}
