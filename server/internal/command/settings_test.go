package command_test

import "testing"

// TestOldParameterNamesAsRedis uses the old names of some settings. Redis 7.0
// still accepts these names, which contain "ziplist".
func TestOldParameterNamesAsRedis(t *testing.T) {
	t.Parallel()
	oracle(t, false, `
		CONFIG SET hash-max-listpack-entries 9223372036854775807 hll-sparse-max-bytes 9223372036854775807
		CONFIG GET hash-max-listpack-entries
		CONFIG GET hll-sparse-max-bytes
		HSET large a 1 b 2
		HSET large c 3
		OBJECT ENCODING large
		CONFIG SET hll-sparse-max-bytes -1
		CONFIG SET hll-sparse-max-bytes 3gb
		CONFIG SET hash-max-ziplist-entries 2 hash-max-ziplist-value 5
		CONFIG GET hash-max-listpack-entries
		CONFIG GET hash-max-listpack-value
		CONFIG SET list-max-listpack-size 3 zset-max-listpack-entries 4 zset-max-listpack-value 6
		CONFIG GET List-Max-Ziplist-Size
		CONFIG GET zset-max-ziplist-entries
		CONFIG GET zset-max-ziplist-value
		CONFIG SET zset-max-ziplist-value x
		CONFIG SET lua-time-limit 7
		CONFIG GET busy-reply-threshold
		CONFIG SET list-compress-depth 2
		CONFIG GET list-compress-depth
		CONFIG SET list-compress-depth -1
		HSET h a 1 b 2
		OBJECT ENCODING h
		HSET h c 3
		OBJECT ENCODING h
	`)
}

// TestParametersAsRedis sets several settings with one CONFIG SET. If one of
// them is refused, none may change.
func TestParametersAsRedis(t *testing.T) {
	t.Parallel()
	oracle(t, false, `
		CONFIG SET maxmemory 5mb maxmemory-clients 200%
		CONFIG SET maxmemory-clients x
		CONFIG SET maxmemory-clients -1%
		CONFIG SET maxmemory-clients 0
		CONFIG GET maxmemory-c*
		CONFIG GET maxmemory
		CONFIG SET maxmemory 1mb Maxmemory 2mb
		CONFIG SET daemonize yes
		CONFIG SET loglevel notice cluster-announce-ip ""
		CONFIG SET bind 127.0.0.1
		CONFIG GET bind
	`)
}
