package command_test

import "testing"

// TestEvictionAsRedis compares the eviction settings and the LFU counters
// with Redis's. It also sets maxmemory so low that both servers must evict
// every evictable key, and compares the remaining keys.
func TestEvictionAsRedis(t *testing.T) {
	t.Parallel()
	oracle(t, false, `
		~CONFIG SET maxmemory 0 maxmemory-policy noeviction
		~FLUSHALL
		CONFIG GET maxmemory-policy
		CONFIG GET maxmemory-samples
		CONFIG GET maxmemory-eviction-tenacity
		CONFIG GET lfu-log-factor
		CONFIG GET lfu-decay-time
		CONFIG SET maxmemory-policy some-lru
		CONFIG SET maxmemory-policy ALLKEYS-lru maxmemory-samples 7 maxmemory-eviction-tenacity 100
		CONFIG GET maxmemory-policy
		CONFIG GET maxmemory-samples
		CONFIG GET maxmemory-eviction-tenacity
		CONFIG SET maxmemory-samples 0
		CONFIG SET maxmemory-eviction-tenacity 101
		CONFIG SET lfu-log-factor -1
		CONFIG SET lfu-decay-time -1

		SET k one
		OBJECT FREQ k
		~OBJECT IDLETIME k
		OBJECT FREQ none
		CONFIG SET maxmemory-policy volatile-lfu lfu-log-factor 0
		OBJECT IDLETIME k
		OBJECT IDLETIME none
		OBJECT FREQ none
		SET s one
		OBJECT FREQ s
		GET s
		OBJECT FREQ s
		SET s three
		OBJECT FREQ s
		SET s much-longer-than-before
		OBJECT FREQ s
		APPEND s x
		SETRANGE s 1 y
		STRLEN s
		OBJECT FREQ s
		EXISTS s
		TYPE s
		TTL s
		OBJECT ENCODING s
		OBJECT FREQ s
		TOUCH s
		EXPIRE s 100
		GETEX s PERSIST
		OBJECT FREQ s
		RENAME s r
		COPY r c
		OBJECT FREQ c
		RPUSH l a b
		OBJECT FREQ l
		RPUSH l c
		LRANGE l 0 -1
		LPOP l
		OBJECT FREQ l
		HSET h f v
		HGET h f
		HSET h f w
		OBJECT FREQ h
		ZADD z 1 a
		ZSCORE z a
		ZINCRBY z 1 a
		OBJECT FREQ z
		SADD m a
		SISMEMBER m a
		SCARD m
		OBJECT FREQ m
		RESTORE d 0 "\x00\x03one\n\x00\x06S\xb7t\\\xb8A\x1e" FREQ 77
		OBJECT FREQ d

		FLUSHALL
		CONFIG SET maxmemory-policy volatile-ttl
		SET stays 1
		SET leaves 1 EX 100
		CONFIG SET maxmemory 1
		PING
		MGET stays leaves
		SET more 1
		SET more 1 EX 100
		EXPIRE stays 100
		GET stays
		SET more 1
		CONFIG SET maxmemory 0
		SET k 1
		CONFIG SET maxmemory-policy allkeys-random
		CONFIG SET maxmemory 1
		GET k
		SET k 2
		MULTI
		GET k
		EXEC
		MULTI
		SET k 3
		EXEC
		EVAL "return redis.call('set', KEYS[1], 2)" 1 k
		EVAL "return redis.call('get', KEYS[1])" 1 k
		DBSIZE

		CONFIG SET maxmemory 0
		WATCH w
		SET w 1
		UNWATCH
		WATCH w
		CONFIG SET maxmemory 1
		PING
		MULTI
		PING
		EXEC
		CONFIG SET maxmemory 0
		CONFIG SET maxmemory-samples 5 maxmemory-eviction-tenacity 10 lfu-log-factor 10
	`)
}
