package node

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// TestLoopsWriteInOneOrder lets eight loops change the same keys, by commands
// whose results depend on their order: within a slot, across slots, and on the
// fast path of SET. The replica and the append-only file must repeat that order.
func TestLoopsWriteInOneOrder(t *testing.T) {
	testkit.LongButRaced(t)
	const loops = 8
	config := testConfig(t)
	config.Loops, config.AllLoops = loops, true
	config.AppendOnly.On = true
	n := newNode(t, Config{Server: config})
	end := peer.Run(t, n.Run)
	primary := dialLoaded(t, n.Addr())
	replica := peer.Dial(t, startReplica(t, n.Addr(), func(*server.Config) {}))
	replica.Await(linked, "INFO", "replication")

	var writing sync.WaitGroup
	for i := range loops {
		c := peer.Dial(t, n.Addr())
		writing.Go(func() {
			for round := range fewer(300) {
				mark := fmt.Sprint(i, ".", round, strings.Repeat("-", round%7*40))
				commands := [][]string{
					{"SET", "one", mark},
					{"APPEND", "one", strconv.Itoa(i)},
					{"COPY", "one", "copy:" + mark}, // keeps what "one" was at this point of the order
					{"RPUSH", "left", mark},
					{"LMOVE", "left", "right", "RIGHT", "LEFT"},
					{"MULTI"}, {"APPEND", "log", strconv.Itoa(i)}, {"RENAME", "one", "other"}, {"SET", "one", "x"}, {"EXEC"},
					{"EVAL", "redis.call('RPUSH', KEYS[1], redis.call('GET', KEYS[2]))", "2", "seen", "other"},
				}
				c.Send(commands...)
				for range commands {
					if reply := c.Receive(); reply[0] == '-' {
						t.Errorf("client %d: %q", i, reply)
						return
					}
				}
			}
		})
	}
	writing.Wait()
	want := primary.Text("DEBUG", "DIGEST")
	untilEqual(t, primary, replica)
	if got := replica.Text("DEBUG", "DIGEST"); got != want {
		t.Errorf("the replica has the digest %s, and its primary %s", got, want)
	}
	end()
	stored := startNode(t, func(c *server.Config) { c.AppendOnly.On, c.Dir = true, config.Dir })
	if got := dialLoaded(t, stored).Text("DEBUG", "DIGEST"); got != want {
		t.Errorf("the append-only file has the digest %s, want %s", got, want)
	}
}

// TestLoopsKeepMaxMemoryTogether lets eight loops write into a full cache. They
// must keep the limit, and must not all free the same excess.
func TestLoopsKeepMaxMemoryTogether(t *testing.T) {
	testkit.Long(t)
	const loops, each, old = 8, 1500, 20_000
	_, addr, _ := startChild(t, "--io-threads", strconv.Itoa(loops), "--io-threads-always-active", "yes", "--maxmemory-eviction-tenacity", "100")
	c := dial(t, addr)
	c.expect(fmt.Sprint("DEBUG POPULATE ", old, " old 1000"), "+OK\r\n")
	limitMemory(c, 100)
	var writing sync.WaitGroup
	for i := range loops {
		c := peer.Dial(t, addr)
		writing.Go(func() {
			for n := range each {
				c.Do("SET", fmt.Sprintf("n%d:%04d", i, n), strings.Repeat("v", 1000))
			}
		})
	}
	writing.Wait()
	left, _ := strconv.Atoi(peer.Dial(t, addr).Text("DBSIZE"))
	if evicted := infoField(t, c, "evicted_keys"); left+evicted != old+loops*each || left < old*3/4 || left > old*5/4 {
		t.Errorf("%d keys are left and %d were evicted; want about %d, and %d in all", left, evicted, old, old+loops*each)
	}
}
