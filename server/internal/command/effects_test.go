package command

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math"
	"net"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// replicaLink is a connection on which a real redis-server sends its changes,
// as to a replica.
type replicaLink struct {
	t    *testing.T
	conn *bufio.Reader
	left []byte
}

// follow connects to a real redis-server as a replica does. The server must not
// have any keys.
func follow(t *testing.T, addr string) *replicaLink {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if _, err := conn.Write([]byte("PSYNC ? -1\r\n")); err != nil {
		t.Fatal(err)
	}
	link := &replicaLink{t: t, conn: bufio.NewReader(conn)}
	for { // the server sends +FULLRESYNC, empty lines, and then the length of the data
		line, err := link.conn.ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		if length, isData := strings.CutPrefix(strings.TrimSpace(line), "$"); isData {
			n, err := strconv.ParseInt(length, 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := io.CopyN(io.Discard, link.conn, n); err != nil {
				t.Fatal(err)
			}
			return link
		}
	}
}

// until returns the commands that the server has sent before the PUBLISH that
// contains mark. Each command is on a line of its own.
func (l *replicaLink) until(mark string) string {
	l.t.Helper()
	for !bytes.Contains(l.left, []byte(mark)) {
		chunk := make([]byte, 4096)
		n, err := l.conn.Read(chunk)
		if err != nil {
			l.t.Fatal(err)
		}
		l.left = append(l.left, chunk[:n]...)
	}
	stream := l.left
	l.left = nil
	text := recorded(l.t, stream)
	return text[:strings.LastIndex(text, "PUBLISH")]
}

// effectSteps holds the commands that both servers run. Each line begins with
// the name of a client, followed by "?" if the command blocks and by ":"
// otherwise. The commands of the client "redis" are only for the real server.
const effectSteps = `
redis: DEBUG SET-ACTIVE-EXPIRE 0
a: SET k 1
a: SET k 1 EX 1000
a: SET k 1 PX 1000000
a: set k 1 pxat 99999999999999
a: SET k 1 EXAT 9999999999
a: SET k 2 KEEPTTL
a: SET k 2 NX
a: SET k 2 XX GET
a: SET k 2 GET
a: SET k 2 XX EX 1000 GET
a: SET k 2 XX GET EX 1000
a: SET k 2 PXAT 1000
a: GET k
a: SET k 2 EX 1000
a: SETEX k 1000 v
a: PSETEX k 1000000 v
a: SETNX k 1
a: SETNX n 1
a: GETSET k 5
a: GETDEL k
a: GETDEL k
a: SET k 5
a: GETEX k
a: GETEX k EX 1000
a: GETEX k PX 1000000
a: GETEX k PXAT 9999999999999
a: GETEX k EXAT 9999999999
a: GETEX k PERSIST
a: GETEX k PERSIST
a: GETEX k PXAT 1000
a: GETEX k
a: MSET a 1 b 2
a: MSETNX a 1 c 2
a: MSETNX c 1 d 2
a: APPEND a xyz
a: APPEND a ""
a: SETRANGE a 1 ""
a: SETRANGE a 1 xx
a: SETRANGE none 1 ""
a: SET i 1
a: INCR i
a: DECR i
a: INCRBY i 0
a: INCRBY i 5
a: DECRBY i 5
a: INCRBYFLOAT i 1.5
a: INCRBYFLOAT i 0
a: INCRBYFLOAT newfloat 1e3
a: SETBIT bits 5 1
a: SETBIT bits 5 1
a: SETBIT bits2 5 0
a: BITFIELD bits GET u8 0
a: BITFIELD bits SET u8 0 255
a: BITFIELD bits SET u8 0 255
a: BITFIELD bits INCRBY u8 0 1
a: BITFIELD bits OVERFLOW FAIL INCRBY u8 0 1000
a: BITFIELD newbits GET u8 0
a: BITOP NOT nb bits
a: BITOP AND nb none1 none2
a: BITOP AND nb none1 none2
a: DEL a b none
a: DEL none
a: UNLINK c d
a: SET k 1
a: EXPIRE k 1000
a: EXPIRE k 1000 NX
a: EXPIRE k 1001 XX
a: EXPIRE k 1002 GT
a: EXPIRE k 10 GT
a: PEXPIRE k 1000000
a: EXPIREAT k 9999999999
a: PEXPIREAT k 9999999999999
a: pexpireat k 9999999999998 XX
a: PERSIST k
a: PERSIST k
a: EXPIRE k -1
a: SET k 1
a: PEXPIREAT k 5
a: SET k 1
a: RENAME k l
a: RENAME l l
a: RENAMENX l m
a: RENAMENX m m
a: COPY m k
a: COPY m k
a: COPY m k REPLACE
a: TOUCH m k
a: DUMP k
a: RESTORE r 0 "\x00\xc0\x01\n\x00n\x9fWE\x0e\xaec\xbb"
a: RESTORE r 0 "\x00\xc0\x01\n\x00n\x9fWE\x0e\xaec\xbb" REPLACE
a: RESTORE r 1000000 "\x00\xc0\x01\n\x00n\x9fWE\x0e\xaec\xbb" REPLACE
a: RESTORE r 9999999999999 "\x00\xc0\x01\n\x00n\x9fWE\x0e\xaec\xbb" REPLACE ABSTTL
a: RESTORE r 1000000 "\x00\xc0\x01\n\x00n\x9fWE\x0e\xaec\xbb" REPLACE IDLETIME 5
a: RESTORE r 5 "\x00\xc0\x01\n\x00n\x9fWE\x0e\xaec\xbb" REPLACE ABSTTL
a: RESTORE r 5 "\x00\xc0\x01\n\x00n\x9fWE\x0e\xaec\xbb" REPLACE ABSTTL
a: MOVE k 0
# lists
a: RPUSH l 1 2 3 4 5 6 7 8 9 10 11 12
a: LPUSHX none 1
a: LPUSHX l 1
a: RPUSHX l 1
a: LPOP l
a: RPOP l
a: LPOP l 2
a: LPOP l 0
a: RPOP none
a: LSET l 0 x
a: LSET l 0 x
a: LINSERT l BEFORE x y
a: LINSERT l BEFORE none y
a: LREM l 0 none
a: LREM l 0 y
a: LTRIM l 0 -1
a: LTRIM l 0 5
a: LTRIM none 0 5
a: LTRIM l 5 3
a: RPUSH l 1 2 3 4 5 6 7 8 9 10 11 12
a: RPOPLPUSH l l2
a: RPOPLPUSH none l2
a: LMOVE l l2 LEFT RIGHT
a: LMOVE l l LEFT LEFT
a: LMOVE l l LEFT RIGHT
a: LMPOP 2 none l LEFT
a: LMPOP 2 none l RIGHT COUNT 2
a: LMPOP 1 none LEFT
a: BLPOP l 0
a: BRPOP none l 0
a: BLMOVE l l2 LEFT LEFT 0
a: BRPOPLPUSH l l2 0
a: BLMPOP 0 2 none l LEFT COUNT 2
a: BLMPOP 0 2 none l RIGHT
a: RPUSH one 1
a: LPOP one
a: RPUSH one 1
a: LMPOP 1 one LEFT COUNT 10
a: RPUSH one 1 2
a: BLMPOP 0 1 one LEFT COUNT 10
# blocked clients
b? BLPOP q 0
a: RPUSH q 1
b? BLPOP q q2 0
c? BRPOP q 0
a: RPUSH q 1 2 3
a: DEL q
b? BLMOVE q p LEFT LEFT 0
a: LPUSH q 9 8
a: DEL q
b? BRPOPLPUSH q p 0
a: DEL q
a: LPUSH q 9 8
a: DEL q
b? BLMPOP 0 1 q LEFT COUNT 2
a: RPUSH q 1 2 3
a: DEL q
b? BLPOP q 0
a: MULTI
a: RPUSH q 1
a: RPUSH q 2
a: SET x 1
a: EXEC
a: DEL q
b? BLPOP q 0
c? BLPOP q2 0
a: MULTI
a: RPUSH q 1
a: RPUSH q2 2
a: EXEC
b? BLPOP q 0
a: EVAL "redis.call('rpush', 'q', 'x', 'y'); redis.call('set', 'z', 1)" 0
a: DEL q
a: DEL q p
b? BLMOVE q p LEFT LEFT 0
c? BLPOP p 0
a: DEL p
a: RPUSH q 1
b? BZPOPMIN z1 0
a: ZADD z1 1 a 2 b
a: DEL z1
b? BZPOPMAX z1 z2 0
a: ZADD z2 1 a 2 b
a: DEL z2
b? BZMPOP 0 2 z1 z2 MIN COUNT 2
a: ZADD z2 1 a 2 b 3 c
b? BLPOP q 0
a: SORT l2 ALPHA STORE q
# sets
a: SADD s m1 m2 m3 m4 m5 m6
a: SADD s m1
a: SREM s none
a: SREM s m1 none
a: SMOVE s s2 m2
a: SMOVE s s2 none
a: SMOVE s s m3
a: SPOP s
a: SPOP s 2
a: SPOP s 10
a: SPOP s 10
a: SADD s m1
a: SPOP s
a: SADD s m1 m2 m3
a: SPOP s 0
a: SPOP s 3
a: SADD s m1 m2 m3
a: SINTERSTORE t s s
a: SINTERSTORE t s none
a: SINTERSTORE t s none
a: SUNIONSTORE t s none
a: SDIFFSTORE t s none
a: SDIFFSTORE t s s
a: SDIFFSTORE t s s
# hashes
a: HSET h f 1 g 2
a: HSET h f 1 g 2
a: HMSET h f 1
a: HSETNX h f 1
a: HSETNX h x 1
a: HINCRBY h f 5
a: HINCRBY h f 0
a: HINCRBYFLOAT h f 1.5
a: HINCRBYFLOAT h f 0
a: HINCRBYFLOAT h new 3e2
a: HDEL h none
a: HDEL h f none
a: HDEL h g x new
# sorted sets
a: ZADD z 1 a 2 b 3 c 4 d
a: ZADD z 1 a
a: ZADD z XX 1 none
a: ZADD z NX 5 a
a: ZADD z CH 2 a
a: ZADD z GT 1 a
a: ZADD z INCR 0 a
a: ZADD z INCR 1 a
a: ZINCRBY z 1 a
a: ZINCRBY z 0 a
a: ZREM z none
a: ZREM z a none
a: ZPOPMIN z
a: ZPOPMAX z
a: ZPOPMIN z 10
a: ZPOPMIN z 10
a: ZADD z 1 a 2 b 3 c 4 d 5 e 6 f 7 g 8 h 9 i
a: ZMPOP 2 none z MIN
a: ZMPOP 2 none z MAX COUNT 2
a: BZPOPMIN z 0
a: BZPOPMAX none z 0
a: BZMPOP 0 1 z MAX COUNT 2
a: ZREMRANGEBYSCORE z 100 200
a: ZREMRANGEBYRANK z 100 200
a: ZREMRANGEBYLEX z [x [z
a: ZREMRANGEBYSCORE z 1 2
a: ZRANGESTORE zz z 0 -1
a: ZRANGESTORE zz none 0 -1
a: ZRANGESTORE zz none 0 -1
a: ZUNIONSTORE zz 2 z none
a: ZINTERSTORE zz 2 z none
a: ZINTERSTORE zz 2 z none
a: ZDIFFSTORE zz 2 z none
a: SORT s ALPHA STORE sorted
a: SORT none STORE sorted
a: SORT none STORE sorted
# streams
a: XADD st 1-1 f v
a: XADD st 2-* f v
a: XADD st NOMKSTREAM 3-1 f v g w
a: XADD none NOMKSTREAM 3-1 f v
a: XADD st MAXLEN 3 4-1 f v
a: XADD st MAXLEN 3 5-1 f v
a: XGROUP CREATE st g 0
a: XGROUP CREATE none g $ MKSTREAM
a: XGROUP CREATECONSUMER st g a
a: XGROUP CREATECONSUMER st g a
a: MULTI
a: XREADGROUP GROUP g b COUNT 2 STREAMS st >
a: XREADGROUP GROUP g b STREAMS st >
a: EXEC
a: XREADGROUP GROUP g b STREAMS st >
a: XREADGROUP GROUP g new NOACK STREAMS st >
a: XADD st 6-1 f v
a: XREADGROUP GROUP g new NOACK STREAMS st >
b? XREADGROUP GROUP g b BLOCK 0 STREAMS st >
a: XADD st 7-1 f v
b? XREADGROUP GROUP g newer NOACK BLOCK 0 STREAMS st >
a: XADD st 8-1 f v
a: XCLAIM st g c 0 4-1 5-1
a: XCLAIM st g c 1000000 4-1
a: XCLAIM st g c 0 4-1 JUSTID
a: XCLAIM st g c 0 99-1 LASTID 9-1
a: XACK st g 4-1 99-1
a: XACK st g 99-1
a: XDEL st 5-1 99-1
a: XDEL st 99-1
a: XCLAIM st g c 0 5-1
a: XAUTOCLAIM st g d 0 0
a: XTRIM st MAXLEN 2
a: XTRIM st MAXLEN 2
a: XSETID st 20-1
a: XGROUP SETID st g 0
a: XGROUP SETID st g $ ENTRIESREAD 3
a: XGROUP DELCONSUMER st g b
a: XGROUP DELCONSUMER st g b
a: XGROUP DESTROY st g
a: XGROUP DESTROY st g
# scripts and transactions
a: MULTI
a: SET k 1
a: EXEC
a: MULTI
a: GET k
a: EXEC
a: MULTI
a: SET k 1 EX 1000
a: SPOP s 10
a: INCRBYFLOAT fl 1.5
a: EXEC
a: EVAL "return redis.call('set', KEYS[1], 1)" 1 k
a: EVAL "redis.call('set', KEYS[1], 1); return redis.call('expire', KEYS[1], 1000)" 1 k
a: EVAL "return redis.call('get', KEYS[1])" 1 k
a: EVAL "redis.call('set', KEYS[1], 1); return redis.call('nosuch')" 1 k
a: EVAL "redis.call('set', KEYS[1], 1.5); redis.call('set', KEYS[1], 3); return 1" 1 k
a: EVAL "redis.call('publish', 'c', 'x'); return 1" 0
a: MULTI
a: EVAL "redis.call('set', KEYS[1], 1); return redis.call('expire', KEYS[1], 1000)" 1 k
a: SET j 1
a: EXEC
a: MULTI
a: PUBLISH c x
a: EXEC
a: PUBLISH chan message
a: SPUBLISH chan message
a: SCRIPT LOAD "return 1"
a: SCRIPT FLUSH
a: WATCH k
a: MULTI
a: EXEC
# expiry
a: SET e 1 PXAT 1000
a: GET e
a: SET e 1 PXAT 1000
a: INCR e
a: SET e 1 PXAT 1000
a: SET e 5
a: SET e 1 PXAT 1000
a: DEL e
a: SET e 1 PXAT 1000
a: MULTI
a: SET x 1
a: GET e
a: SET y 1
a: EXEC
a: SET e 1 PXAT 1000
a: MULTI
a: GET e
a: EXEC
a: SET e 1 PXAT 1000
a: MULTI
a: SET x 1
a: SET e 1
a: EXEC
a: SET e 1 PXAT 1000
a: EVAL "redis.call('get', 'e'); return redis.call('set', 'k', 1)" 0
a: SET e 1 PXAT 1000
a: MGET e none
a: SET e 1 PXAT 1000
a: RENAME e e3
a: SET e 1 PXAT 1000
a: EXPIRE e 1000
a: SET e 1 PXAT 1000
a: EXISTS e
a: FLUSHDB
a: FLUSHALL ASYNC
a: flushall
a: FLUSHALL SYNC
a: MULTI
a: SET k 1
a: FLUSHALL
a: EXEC
`

var (
	// noEffects matches what a primary sends of its own accord. It pings its replicas every ten seconds.
	noEffects = regexp.MustCompile(`(?im)^(SELECT 0|PING)\n`)
	// moments matches Unix times in milliseconds.
	moments = regexp.MustCompile(`\b\d{13}\b`)
	// chosen matches members such as m1, which a server may choose at random.
	chosen = regexp.MustCompile(`\bm\d\b`)
)

// comparableEffects replaces the parts of a stream that differ from run to run,
// such as timestamps.
func comparableEffects(stream string) string {
	now := time.Now().UnixMilli()
	stream = noEffects.ReplaceAllString(stream, "")
	stream = moments.ReplaceAllStringFunc(stream, func(text string) string {
		at, _ := strconv.ParseInt(text, 10, 64)
		return fmt.Sprintf("now%+ds", int(math.Round(float64(at-now)/50_000))*50)
	})
	return chosen.ReplaceAllString(stream, "m?")
}

// TestEffectsAsRedis runs the same commands on both servers. It
// compares the effects in the journal with the changes that the real server
// sends to its replica.
func TestEffectsAsRedis(t *testing.T) {
	addr := peer.Redis7.Start(t, "--repl-diskless-sync", "no", "--enable-debug-command", "yes", "--databases", "1")
	link, observer := follow(t, addr), peer.Dial(t, addr)
	theirs := make(map[string]*peer.Conn)
	waiting, ids := make(map[string]bool), make(map[string]string)

	clients := newTestClients(t, nil)
	b, changes := newRecorded(t, nil)
	clients.testContext = b
	for number, step := range strings.Split(effectSteps, "\n") {
		who, line, blocks := strings.Cut(step, "? ")
		if !blocks {
			who, line, _ = strings.Cut(step, ": ")
		}
		if line == "" || strings.HasPrefix(step, "#") {
			continue
		}
		words, _ := resp.SplitWords([]byte(line), nil)
		args := make([]string, len(words))
		for i, word := range words {
			args[i] = string(word)
		}
		if theirs[who] == nil {
			theirs[who] = peer.Dial(t, addr)
			ids[who] = theirs[who].Text("CLIENT", "ID")
		}
		if waiting[who] {
			theirs[who].Receive() // read the reply to the command that has blocked
			delete(waiting, who)
		}
		reply := "blocked"
		theirs[who].Send(args)
		if blocks {
			waiting[who] = true
			observer.Await("flags=b", "CLIENT", "LIST", "ID", ids[who])
		} else {
			reply = string(theirs[who].Receive())
		}
		mark := fmt.Sprintf("mark-%d-", number)
		observer.Do("PUBLISH", mark, "")
		want := comparableEffects(link.until(mark))

		if who == "redis" {
			continue
		}
		b.NowMillis = time.Now().UnixMilli()
		b.Client = clients.client(who)
		b.runToEnd(line)
		if got := comparableEffects(changes()); !strings.EqualFold(got, want) {
			t.Errorf("%s\n slotbench: %q\n     Redis: %q\n (replies: %q, Redis %q)", step, got, want, b.Out, reply)
		}
	}
}
