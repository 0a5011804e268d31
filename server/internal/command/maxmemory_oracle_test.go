package command_test

import "testing"

// TestMaxMemoryAsRedis sets a low maxmemory, and checks that the server refuses
// the same commands, transactions and scripts as Redis.
func TestMaxMemoryAsRedis(t *testing.T) {
	t.Parallel()
	oracle(t, false, `
		~CONFIG SET maxmemory 0
		FLUSHALL
		SET k 1
		RPUSH l 1 2 3
		CONFIG SET maxmemory 1
		CONFIG GET maxmemory
		SET k 2
		INCR k
		RPUSH l 4
		MSET a 1 b 2
		GET k
		LPOP l
		EXPIRE k 100
		DEL nope
		SET
		MULTI
		GET k
		DISCARD
		MULTI
		SET k 2
		EXEC
		MULTI
		EXEC
		WATCH k
		UNWATCH
		EVAL "return redis.call('set', KEYS[1], 2)" 1 k
		EVAL "return redis.pcall('set', KEYS[1], 2)" 1 k
		EVAL "return redis.pcall('set', KEYS[1], 2)['err']" 1 k
		EVAL "return redis.call('get', KEYS[1])" 1 k
		EVAL "redis.call('del', KEYS[1]) return redis.call('set', KEYS[1], 3)" 1 k
		EVAL "#!lua\nreturn 1" 0
		EVAL "#!lua flags=allow-oom\nreturn redis.call('set', KEYS[1], 4)" 1 k
		EVAL "#!lua flags=no-writes\nreturn redis.call('get', KEYS[1])" 1 k
		EVAL_RO "return redis.call('get', KEYS[1])" 1 k
		EVAL_RO "#!lua flags=no-writes\nreturn 1" 0
		PUBLISH c m
		SUBSCRIBE c
		RESET
		~HELLO 2
		CONFIG SET maxmemory 1gb
		CONFIG GET maxmemory
		SET k 2
		CONFIG SET maxmemory x
		CONFIG SET maxmemory 0
		MULTI
		SET k 5
		CONFIG SET maxmemory 1
		SET k 6
		EXEC
		GET k
		CONFIG SET maxmemory 0
	`)
}
