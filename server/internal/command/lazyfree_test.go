package command_test

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// lazyFreed waits until the server has freed all deleted values. Then it
// returns the field lazyfreed_objects of INFO.
func lazyFreed(t *testing.T, c *peer.Conn) string {
	t.Helper()
	_, rest, _ := strings.Cut(c.Await("lazyfree_pending_objects:0\r\n", "INFO", "memory"), "lazyfreed_objects:")
	number, _, _ := strings.Cut(rest, "\r\n")
	return number
}

func TestLazyFreedObjectsAsRedis(t *testing.T) {
	t.Parallel()
	// repeated returns a script that runs a command n times. The command can use
	// the loop variable i.
	repeated := func(n, command string) string {
		return "for i = 1, " + n + " do redis.call(" + command + ") end"
	}
	theirs, ours := peer.Dial(t, peer.Redis7.Start(t, "--databases", "1")), peer.Dial(t, startNode(t, false))
	for _, test := range []struct{ fill, delete string }{
		{repeated("1000", `'SADD', 'k', 'm' .. i`), "UNLINK k"},
		{repeated("1000", `'SADD', 'k', 'm' .. i`), "UNLINK k k none"},
		{repeated("1000", `'SADD', 'k', 'm' .. i`), "DEL k"},
		{repeated("200", `'SADD', 'k', i`), "UNLINK k"},
		{repeated("60", `'SADD', 'k', string.rep('m', 100) .. i`), "UNLINK k"},
		{repeated("1000", `'HSET', 'k', 'f' .. i, 'v'`), "UNLINK k"},
		{repeated("60", `'HSET', 'k', 'f' .. i, 'v'`), "UNLINK k"},
		{repeated("1000", `'ZADD', 'k', i, 'm' .. i`), "UNLINK k"},
		{repeated("100", `'ZADD', 'k', i, 'm' .. i`), "UNLINK k"},
		{repeated("1000", `'RPUSH', 'k', string.rep('m', 1000)`), "UNLINK k"},
		{repeated("400", `'RPUSH', 'k', string.rep('m', 1000)`), "UNLINK k"},
		{repeated("1", `'SET', 'k', string.rep('m', 1000000)`), "UNLINK k"},
		{repeated("10000", `'XADD', 'k', i, 'f', 'v'`), "UNLINK k"},
		{repeated("1000", `'XADD', 'k', i, 'f', 'v'`), "UNLINK k"},
		{repeated("70", `'XGROUP', 'CREATE', 'k', i, 0, 'MKSTREAM'`), "UNLINK k"},
		{repeated("70", `'XADD', 'k', i, 'f', 'v'`) + ` redis.call('XGROUP', 'CREATE', 'k', 'g', 0)
			redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'k', '>')`, "UNLINK k"},
	} {
		var freed [2]string
		for i, c := range []*peer.Conn{theirs, ours} {
			c.Do("EVAL", test.fill, "0")
			lazyFreed(t, c)
			c.Do("CONFIG", "RESETSTAT")
			c.Do(strings.Fields(test.delete)...)
			freed[i] = lazyFreed(t, c)
		}
		if freed[0] != freed[1] {
			t.Errorf("%s, %s: %s objects are freed in the background, want %s", test.fill, test.delete, freed[1], freed[0])
		}
	}
}
