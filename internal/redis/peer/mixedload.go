package peer

import (
	"fmt"
	"math/rand/v2"
	"strconv"
)

// Load generates an endless sequence of commands for tests of replication and
// copying. Afterwards, a test compares the servers with Differences. The
// commands change keys of every type and set expiry times; some run in
// transactions or scripts. The same seed generates the same commands.
type Load struct {
	random *rand.Rand
	keys   int
	tag    string
}

// NewLoad returns a Load with the given seed and about the given number of keys
// of each type. tag is a hash tag for all keys, which a cluster needs, or "".
func NewLoad(seed uint64, keys int, tag string) *Load {
	if tag != "" {
		tag = "{" + tag + "}"
	}
	return &Load{random: rand.New(rand.NewPCG(seed, 0)), keys: keys, tag: tag}
}

// Next returns the next command, or the commands of a transaction from MULTI to
// EXEC. Some of them cause errors, because a key may have the wrong type.
func (l *Load) Next() [][]string {
	if l.random.IntN(10) > 0 {
		return [][]string{l.one()}
	}
	commands := [][]string{{"MULTI"}}
	for range 1 + l.random.IntN(5) {
		commands = append(commands, l.one())
	}
	return append(commands, []string{"EXEC"})
}

// one returns a command that is allowed in a transaction.
func (l *Load) one() []string {
	makers := [...]func(*Load) []string{
		(*Load).string, (*Load).list, (*Load).set, (*Load).hash, (*Load).sorted, (*Load).key, (*Load).script,
	}
	return makers[l.random.IntN(len(makers))](l)
}

// name returns a random key name. kind is the letter of the type that the key
// usually has: s, l, t (set), h or z.
func (l *Load) name(kind string) string {
	if l.random.IntN(50) == 0 {
		kind = l.pick("s", "l", "t", "h", "z")
	}
	return kind + l.tag + strconv.Itoa(l.random.IntN(l.keys))
}

func (l *Load) pick(words ...string) string { return words[l.random.IntN(len(words))] }

func (l *Load) number(n int) string { return strconv.Itoa(l.random.IntN(n)) }

// value returns a number, a word, or sometimes a long string.
func (l *Load) value() string {
	switch l.random.IntN(20) {
	case 0:
		return fmt.Sprintf("%0*d", 1+l.random.IntN(2000), l.random.Uint64())
	case 1, 2, 3, 4, 5, 6:
		return l.number(1000)
	}
	return "v" + l.number(100)
}

func (l *Load) string() []string {
	k := l.name("s")
	switch l.random.IntN(16) {
	case 0:
		return []string{"SET", k, l.value(), "PX", strconv.Itoa(1 + l.random.IntN(200))}
	case 1:
		return []string{"SET", k, l.value(), l.pick("NX", "XX"), "GET"}
	case 2:
		return []string{"SET", k, l.value(), "KEEPTTL"}
	case 3:
		return []string{"INCRBYFLOAT", k, "0.1"}
	case 4:
		return []string{"GETDEL", k}
	case 5:
		return []string{"GETEX", k, "EX", "10000"}
	case 6:
		return []string{"MSET", k, l.value(), l.name("s"), l.value()}
	case 7:
		return []string{"MSETNX", k, l.value(), l.name("s"), l.value()}
	case 8:
		return []string{"SETBIT", k, l.number(500), l.number(2)}
	case 9:
		return []string{"BITOP", l.pick("AND", "OR", "XOR"), k, l.name("s"), l.name("s")}
	case 10:
		return []string{"BITFIELD", k, "INCRBY", "u8", "#" + l.number(9), l.number(300)}
	case 11:
		return []string{"APPEND", k, l.value()}
	case 12:
		return []string{"SETRANGE", k, l.number(100), l.value()}
	case 13, 14:
		return []string{l.pick("INCR", "DECR"), k}
	}
	return []string{"SET", k, l.value()}
}

func (l *Load) list() []string {
	k := l.name("l")
	switch l.random.IntN(12) {
	case 0:
		return []string{l.pick("LPOP", "RPOP"), k}
	case 1:
		return []string{"LPOP", k, l.number(5)}
	case 2:
		return []string{"LTRIM", k, l.number(3), "200"}
	case 3:
		return []string{"LSET", k, l.number(10), l.value()}
	case 4:
		return []string{"LINSERT", k, l.pick("BEFORE", "AFTER"), l.value(), l.value()}
	case 5:
		return []string{"LREM", k, strconv.Itoa(l.random.IntN(5) - 2), l.value()}
	case 6:
		return []string{"LMOVE", k, l.name("l"), l.pick("LEFT", "RIGHT"), l.pick("LEFT", "RIGHT")}
	case 7:
		return []string{"LMPOP", "2", k, l.name("l"), l.pick("LEFT", "RIGHT"), "COUNT", "3"}
	case 8:
		return []string{l.pick("BLPOP", "BRPOP"), k, l.name("l"), "0.001"}
	case 9:
		return []string{"SORT", k, "ALPHA", "STORE", l.name("l")}
	}
	return []string{l.pick("LPUSH", "RPUSH"), k, l.value(), l.value(), l.value()}
}

func (l *Load) set() []string {
	k := l.name("t")
	switch l.random.IntN(10) {
	case 0:
		return []string{"SPOP", k}
	case 1:
		return []string{"SPOP", k, l.number(8)}
	case 2:
		return []string{"SREM", k, l.value(), l.value()}
	case 3:
		return []string{"SMOVE", k, l.name("t"), l.value()}
	case 4:
		return []string{l.pick("SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE"), l.name("t"), k, l.name("t")}
	}
	return []string{"SADD", k, l.value(), l.value(), l.value()}
}

func (l *Load) hash() []string {
	k := l.name("h")
	switch l.random.IntN(8) {
	case 0:
		return []string{"HDEL", k, l.value(), l.value()}
	case 1:
		return []string{"HINCRBY", k, "n" + l.number(5), l.number(100)}
	case 2:
		return []string{"HINCRBYFLOAT", k, "f" + l.number(5), "1.3"}
	case 3:
		return []string{"HSETNX", k, l.value(), l.value()}
	}
	return []string{"HSET", k, l.value(), l.value(), l.value(), l.value()}
}

func (l *Load) sorted() []string {
	k := l.name("z")
	switch l.random.IntN(12) {
	case 0:
		return []string{l.pick("ZPOPMIN", "ZPOPMAX"), k, l.number(4)}
	case 1:
		return []string{"ZINCRBY", k, "0.7", l.value()}
	case 2:
		return []string{"ZREM", k, l.value()}
	case 3:
		return []string{"ZREMRANGEBYRANK", k, "0", l.number(3)}
	case 4:
		return []string{"ZREMRANGEBYSCORE", k, "10", l.number(100)}
	case 5:
		return []string{"ZRANGESTORE", l.name("z"), k, "0", "50"}
	case 6:
		return []string{l.pick("ZUNIONSTORE", "ZINTERSTORE"), l.name("z"), "2", k, l.name("t"), "WEIGHTS", "2", "3"}
	case 7:
		return []string{"ZADD", k, l.pick("NX", "XX", "GT", "LT"), "CH", l.number(1000), l.value()}
	case 8:
		return []string{"BZPOPMIN", k, "0.001"}
	}
	return []string{"ZADD", k, l.number(1000), l.value(), l.number(1000) + ".5", l.value()}
}

func (l *Load) key() []string {
	kind := l.pick("s", "l", "t", "h", "z")
	k := l.name(kind)
	switch l.random.IntN(10) {
	case 0:
		return []string{"EXPIRE", k, "10000", l.pick("NX", "XX", "GT", "LT")}
	case 1, 2:
		return []string{"PEXPIRE", k, strconv.Itoa(l.random.IntN(300) - 10)}
	case 3:
		return []string{"PERSIST", k}
	case 4:
		return []string{l.pick("RENAME", "RENAMENX"), k, l.name(kind)}
	case 5:
		return []string{"COPY", k, l.name(kind), "REPLACE"}
	case 6:
		return []string{"EXPIREAT", k, "4000000000"}
	}
	return []string{l.pick("DEL", "UNLINK"), k, l.name(kind)}
}

// scripts holds scripts that change several keys. Some of the changes depend on
// random numbers and the current time.
var scripts = [...]string{
	`redis.call('SET', KEYS[1], ARGV[1]) redis.call('EXPIRE', KEYS[1], 10000) return redis.call('SPOP', KEYS[2])`,
	`local t = redis.call('TIME') redis.call('SET', KEYS[1], t[2]) return redis.call('SADD', KEYS[2], t[2] % 100, ARGV[1])`,
	`for i = 1, 5 do redis.call('SADD', KEYS[2], math.random(1000)) end return redis.call('SRANDMEMBER', KEYS[2])`,
	`redis.call('DEL', KEYS[1]) return redis.pcall('INCR', KEYS[2])`,
	`if redis.call('EXISTS', KEYS[1]) == 1 then return redis.call('INCRBYFLOAT', KEYS[1], 0.5) end`,
}

func (l *Load) script() []string {
	return []string{"EVAL", scripts[l.random.IntN(len(scripts))], "2", l.name("s"), l.name("t"), l.value()}
}
