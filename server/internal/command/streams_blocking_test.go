package command_test

import "testing"

// TestStreamReadersWaitAsRedis checks that clients wait for new entries as they
// do in Redis.
func TestStreamReadersWaitAsRedis(t *testing.T) {
	oracleWithClients(t, false, `
		# new entries, and those after an ID
		a! XREAD BLOCK 0 STREAMS x $
		b! XREAD BLOCK 0 STREAMS x 0
		c! XREAD BLOCK 0 STREAMS x 5-0
		d: XADD x 1-1 f v
		a<
		b<
		d: XADD x 5-0 f v
		d: XADD x 6-0 f v
		c<
		a! XREAD BLOCK 0 STREAMS x $
		d: XDEL x 1-1
		d: XTRIM x MAXLEN 1
		d: XADD x 7-0 f v
		a<
		# the first of several streams that gets an entry
		a! XREAD COUNT 1 BLOCK 0 STREAMS y x z 0 $ 0
		d: MULTI
		d: XADD z 1-1 f v
		d: XADD z 1-2 f v
		d: XADD x 8-0 f v
		d: XADD x 8-1 f v
		d: EXEC
		a<
		# no command blocks in a transaction
		a: MULTI
		a: XREAD BLOCK 0 STREAMS x $
		a: XREAD BLOCK 0 STREAMS none $
		a: EXEC
		a: XREAD BLOCK 10 STREAMS x $
		# consumers share the entries
		d: XGROUP CREATE x g $
		a! XREADGROUP GROUP g a COUNT 1 BLOCK 0 STREAMS x >
		b! XREADGROUP GROUP g b BLOCK 0 STREAMS x >
		c! XREADGROUP GROUP g c BLOCK 0 NOACK STREAMS x >
		d: MULTI
		d: XADD x 9-1 f v
		d: XADD x 9-2 f v
		d: EXEC
		a<
		b<
		d: XADD x 9-3 f v
		c<
		d: XPENDING x g
		d: XINFO GROUPS x
		# changes of the group serve no client
		a! XREADGROUP GROUP g a BLOCK 0 STREAMS x >
		d: XACK x g 9-1
		d: XGROUP CREATECONSUMER x g e
		d: XGROUP CREATE x other 0
		d: XGROUP DESTROY x other
		d: XADD x 9-4 f v
		a<
		# the group or the key is deleted, or the key gets another type
		a! XREADGROUP GROUP g a BLOCK 0 STREAMS x >
		b! XREAD BLOCK 0 STREAMS x $
		d: XGROUP DESTROY x g
		a<
		d: XGROUP CREATE x g $
		a! XREADGROUP GROUP g a BLOCK 0 STREAMS x >
		c! XREADGROUP GROUP g c BLOCK 0 STREAMS x >
		d: DEL x
		a<
		c<
		d: XADD x 1-1 f v
		d: XADD x 10-0 f v
		b<
		d: XGROUP CREATE x g $
		a! XREADGROUP GROUP g a BLOCK 0 STREAMS x >
		d: SET x s
		a<
		a: XREAD BLOCK 0 STREAMS x $
		d: DEL x
		# other types under the key
		a! XREAD BLOCK 0 STREAMS x 0
		b! BLPOP x 0
		d: RPUSH x e
		b<
		d: XADD x 1-1 f v
		a<
		# every way to create the key
		a! XREAD BLOCK 0 STREAMS y 5-0
		d: XADD other 6-0 f v
		d: RENAME other y
		a<
		# RESP3
		~a: HELLO 3
		a! XREAD BLOCK 0 STREAMS x z $ $
		d: XADD z 2-0 f v
		a<
		d: XGROUP CREATE z g 0
		a: XREADGROUP GROUP g a BLOCK 0 STREAMS z >
		a! XREADGROUP GROUP g a BLOCK 0 STREAMS z >
		d: XADD z 3-0 f v
		a<
		a: XREADGROUP GROUP g a BLOCK 10 STREAMS z >
	`)
}

// TestWatchedStreamsAsRedis checks that a change of a consumer group does not
// count as a change for WATCH.
func TestWatchedStreamsAsRedis(t *testing.T) {
	t.Parallel()
	oracle(t, false, `
		FLUSHALL
		XADD x 1-1 f v
		XADD x 1-2 f v
		XGROUP CREATE x g 0
		WATCH x
		XREADGROUP GROUP g c STREAMS x >
		XACK x g 1-1
		XCLAIM x g d 0 1-2 JUSTID
		XGROUP SETID x g 0
		XSETID x 2-0
		MULTI
		XLEN x
		EXEC
		WATCH x
		XADD x 3-0 f v
		MULTI
		XLEN x
		EXEC
		WATCH x
		XDEL x 3-0
		MULTI
		XLEN x
		EXEC
		EVAL "return redis.call('xread', 'block', 0, 'streams', 'x', '$')" 0
		EVAL "return redis.pcall('xread', 'block', 0, 'streams', KEYS[1], '$')" 1 x
		EVAL "return redis.call('xread', 'streams', KEYS[1], '$')" 1 x
		COMMAND GETKEYS XREAD COUNT 1 STREAMS a b 0 0
		COMMAND GETKEYS XREADGROUP GROUP streams streams STREAMS a b 0 0
		COMMAND GETKEYS XREAD STREAMS a
		SORT x
		GET x
		SCAN 0 TYPE stream
		TYPE x
		OBJECT ENCODING x
		OBJECT REFCOUNT x
		XGROUP
		XGROUP NOPE x g
		XINFO
		XINFO STREAM
	`)
}
