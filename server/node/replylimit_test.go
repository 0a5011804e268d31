package node

import (
	"strings"
	"testing"

	"slotbench/server"
)

// startWithSmallReplies runs a node whose replies may have 100 kB. The key page, and the
// one element of the key list, have 60 kB each.
func startWithSmallReplies(t *testing.T) (addr, page string) {
	addr = startNode(t, func(c *server.Config) { c.Output.HardBytes = 100_000 })
	page = strings.Repeat("x", 60_000)
	c := dial(t, addr)
	c.expect("SET page "+page, "+OK\r\n")
	c.expect("RPUSH list "+page, ":1\r\n")
	return addr, page
}

// A reply that has lost a part must never be sent, however short the rest is.
func TestTooLongReplyClosesItsClient(t *testing.T) {
	addr, page := startWithSmallReplies(t)
	other := dial(t, addr)
	other.expect("SADD set a"+page+" b"+page, ":2\r\n")
	other.expect("ZADD zset 1 m", ":1\r\n")
	for _, line := range []string{
		"MGET page page",
		"MGET" + strings.Repeat(" page", 5000), // it runs off the event loop
		"SINTER set set",
		"SSCAN set 0 COUNT 100",
		"ZRANDMEMBER zset -100000 WITHSCORES",
		`EVAL "local v = redis.call('GET', 'page') return {v, v}" 0`,
	} {
		if got := dial(t, addr).do(line); got != "" {
			t.Errorf("%.40s = %.40q, want the connection closed", line, got)
		}
		other.expect("GET page", bulk(page))
	}
}

func TestTransactionOutlivesItsReply(t *testing.T) {
	addr, page := startWithSmallReplies(t)
	c := dial(t, addr)
	for _, line := range []string{"MULTI", "GET page", "GET page", "LMOVE list moved LEFT LEFT", `EVAL "return redis.call('INCR', 'n')" 0`} {
		c.do(line)
	}
	c.expect("EXEC", "")
	c = dial(t, addr)
	c.expect("LPOP moved", bulk(page))
	c.expect("GET n", bulk("1"))
}

func TestRepliesThatAreNotSentHaveNoLimit(t *testing.T) {
	addr, _ := startWithSmallReplies(t)
	c := dial(t, addr)
	c.expect(`EVAL "return #redis.call('MGET', 'page', 'page')[2]" 0`, ":60000\r\n")
	c.send([]byte("CLIENT REPLY SKIP\r\nMGET page page\r\n"))
	c.expect("PING", "+PONG\r\n")
}
