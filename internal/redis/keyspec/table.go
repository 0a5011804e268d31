package keyspec

import "slotbench/internal/redis/rdb"

// row describes commands with the same keys and effects. A subcommand is
// written after its container: XGROUP|CREATE.
type row struct {
	names string
	specs []spec
}

// The functions below make specs for common positions of keys.

// at1 describes a key that is the first argument.
func at1(kind rdb.Kind, effect Effect) spec { return span(1, 1, 1, kind, effect) }

// from describes keys from the given argument to the last one.
func from(first int, kind rdb.Kind, effect Effect) spec { return span(first, -1, 1, kind, effect) }

func span(first, last, step int, kind rdb.Kind, effect Effect) spec {
	return spec{first: first, last: last, step: step, kind: kind, effect: effect}
}

// numbered describes keys that are preceded by their count. The count is the
// argument at the given position.
func numbered(number int, kind rdb.Kind, effect Effect) spec {
	return spec{place: counted, first: number, step: 1, kind: kind, effect: effect}
}

// after describes a key that follows a word. The word is at position first or
// later.
func after(word string, first int, kind rdb.Kind, effect Effect) spec {
	return spec{place: afterWord, word: word, first: first, step: 1, kind: kind, effect: effect}
}

// holding returns the spec for a command that sets the key's whole value. The
// parameter is the distance from the key to the value argument.
func (s spec) holding(value int) spec {
	s.value = value
	return s
}

func specs(all ...spec) []spec { return all }

// anyKind marks keys of commands that accept every type.
const anyKind = rdb.None

// streams describes the keys of XREAD. They follow the word STREAMS and precede
// the same number of ids.
func streams(first int, effect Effect) spec {
	return spec{place: halfAfter, word: "STREAMS", first: first, step: 1, kind: rdb.Stream, effect: effect}
}

// table holds all commands: first those with keys, then those without.
var table = []row{
	{"EXISTS TOUCH WATCH", specs(from(1, anyKind, reads))},
	{"TYPE TTL PTTL EXPIRETIME PEXPIRETIME DUMP", specs(at1(anyKind, reads))},
	{"OBJECT|ENCODING OBJECT|FREQ OBJECT|IDLETIME OBJECT|REFCOUNT MEMORY|USAGE", specs(span(2, 2, 1, anyKind, reads))},
	{"DEL UNLINK", specs(from(1, anyKind, removes))},
	{"MOVE", specs(at1(anyKind, removes))},
	{"EXPIRE PEXPIRE EXPIREAT PEXPIREAT", specs(at1(anyKind, expires))},
	{"PERSIST", specs(at1(anyKind, edits))},
	{"RENAME RENAMENX", specs(at1(anyKind, removes), span(2, 2, 1, anyKind, sets))},
	{"COPY", specs(at1(anyKind, reads), span(2, 2, 1, anyKind, sets))},
	{"RESTORE RESTORE-ASKING", specs(at1(anyKind, sets))},
	{"MIGRATE", specs(
		spec{first: 3, last: 3, step: 1, maybeEmpty: true, effect: removes}, spec{place: restAfter, word: "KEYS", first: 6, step: 1, effect: removes})},
	{"SORT", specs(at1(anyKind, reads), after("STORE", 2, rdb.List, stores))},
	{"SORT_RO", specs(at1(anyKind, reads))},
	{"EVAL EVALSHA FCALL", specs(numbered(2, anyKind, anything))},
	{"EVAL_RO EVALSHA_RO FCALL_RO", specs(numbered(2, anyKind, reads))},

	{"GET GETRANGE SUBSTR STRLEN GETBIT BITCOUNT BITPOS BITFIELD_RO DIGEST", specs(at1(rdb.String, reads))},
	{"LCS", specs(span(1, 2, 1, rdb.String, reads))},
	{"MGET PFCOUNT", specs(from(1, rdb.String, reads))},
	{"SET GETSET", specs(at1(rdb.String, sets).holding(1))},
	{"SETEX PSETEX", specs(at1(rdb.String, sets|Expires).holding(2))},
	{"SETNX APPEND SETRANGE SETBIT INCR DECR INCRBY DECRBY INCRBYFLOAT PFADD", specs(at1(rdb.String, fills))},
	{"BITFIELD", specs(at1(rdb.String, edits))}, // BITFIELD with only GET does not create the key
	{"GETDEL DELEX DELIFEQ", specs(at1(rdb.String, removes))},
	{"GETEX", specs(at1(rdb.String, expires))},
	{"MSET", specs(span(1, -1, 2, rdb.String, sets).holding(1))},
	{"MSETNX", specs(span(1, -1, 2, rdb.String, fills))},
	{"MSETEX", specs(spec{place: counted, first: 1, step: 2, kind: rdb.String, effect: sets | Expires, value: 1})},
	{"BITOP", specs(span(2, 2, 1, rdb.String, stores), from(3, rdb.String, reads))},
	{"PFMERGE", specs(at1(rdb.String, fills), from(2, rdb.String, reads))},
	{"PFDEBUG", specs(span(2, 2, 1, rdb.String, edits))},

	{"HGET HMGET HGETALL HEXISTS HLEN HKEYS HVALS HSTRLEN HRANDFIELD HSCAN HTTL HPTTL HEXPIRETIME HPEXPIRETIME", specs(at1(rdb.Hash, reads))},
	{"HSET HMSET HSETNX HINCRBY HINCRBYFLOAT", specs(at1(rdb.Hash, fills))},
	{"HDEL HGETDEL", specs(at1(rdb.Hash, drains))},
	{"HEXPIRE HPEXPIRE HEXPIREAT HPEXPIREAT HGETEX HSETEX", specs(at1(rdb.Hash, expires))},
	{"HPERSIST", specs(at1(rdb.Hash, edits))},

	{"LLEN LINDEX LRANGE LPOS", specs(at1(rdb.List, reads))},
	{"LPUSH RPUSH LSET", specs(at1(rdb.List, fills))},
	{"LPUSHX RPUSHX LINSERT", specs(at1(rdb.List, edits))},
	{"LPOP RPOP LREM LTRIM", specs(at1(rdb.List, drains))},
	{"BLPOP BRPOP", specs(span(1, -2, 1, rdb.List, drains))},
	{"LMPOP", specs(numbered(1, rdb.List, drains))},
	{"BLMPOP", specs(numbered(2, rdb.List, drains))},
	{"LMOVE RPOPLPUSH BLMOVE BRPOPLPUSH", specs(at1(rdb.List, drains), span(2, 2, 1, rdb.List, fills))},

	{"SCARD SISMEMBER SMISMEMBER SMEMBERS SRANDMEMBER SSCAN", specs(at1(rdb.Set, reads))},
	{"SINTER SUNION SDIFF", specs(from(1, rdb.Set, reads))},
	{"SINTERCARD", specs(numbered(1, rdb.Set, reads))},
	{"SADD", specs(at1(rdb.Set, fills))},
	{"SREM SPOP", specs(at1(rdb.Set, drains))},
	{"SMOVE", specs(at1(rdb.Set, drains), span(2, 2, 1, rdb.Set, fills))},
	{"SINTERSTORE SUNIONSTORE SDIFFSTORE", specs(at1(rdb.Set, stores), from(2, rdb.Set, reads))},

	{"ZCARD ZCOUNT ZLEXCOUNT ZSCORE ZMSCORE ZRANK ZREVRANK ZRANGE ZREVRANGE ZRANGEBYSCORE ZREVRANGEBYSCORE ZRANGEBYLEX " +
		"ZREVRANGEBYLEX ZRANDMEMBER ZSCAN GEOPOS GEODIST GEOHASH GEOSEARCH GEORADIUS_RO GEORADIUSBYMEMBER_RO", specs(at1(rdb.SortedSet, reads))},
	{"ZINTER ZUNION ZDIFF ZINTERCARD", specs(numbered(1, anyKind, reads))}, // these also accept sets
	{"ZADD ZINCRBY GEOADD", specs(at1(rdb.SortedSet, fills))},
	{"ZREM ZPOPMIN ZPOPMAX ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREMRANGEBYLEX", specs(at1(rdb.SortedSet, drains))},
	{"BZPOPMIN BZPOPMAX", specs(span(1, -2, 1, rdb.SortedSet, drains))},
	{"ZMPOP", specs(numbered(1, rdb.SortedSet, drains))},
	{"BZMPOP", specs(numbered(2, rdb.SortedSet, drains))},
	{"ZINTERSTORE ZUNIONSTORE ZDIFFSTORE", specs(at1(rdb.SortedSet, stores), numbered(2, anyKind, reads))},
	{"ZRANGESTORE GEOSEARCHSTORE", specs(at1(rdb.SortedSet, stores), span(2, 2, 1, rdb.SortedSet, reads))},
	{"GEORADIUS", specs(at1(rdb.SortedSet, reads), after("STORE", 6, rdb.SortedSet, stores), after("STOREDIST", 6, rdb.SortedSet, stores))},
	{"GEORADIUSBYMEMBER", specs(at1(rdb.SortedSet, reads), after("STORE", 5, rdb.SortedSet, stores), after("STOREDIST", 5, rdb.SortedSet, stores))},

	{"XLEN XRANGE XREVRANGE XPENDING", specs(at1(rdb.Stream, reads))},
	{"XINFO|STREAM XINFO|GROUPS XINFO|CONSUMERS", specs(span(2, 2, 1, rdb.Stream, reads))},
	{"XADD", specs(at1(rdb.Stream, fills))},
	// A stream still exists when its last entry is removed.
	{"XDEL XDELEX XTRIM XSETID XACK XACKDEL XCLAIM XAUTOCLAIM XCFGSET", specs(at1(rdb.Stream, edits))},
	{"XGROUP|CREATE XGROUP|SETID XGROUP|DESTROY XGROUP|CREATECONSUMER XGROUP|DELCONSUMER", specs(span(2, 2, 1, rdb.Stream, edits))},
	{"XREAD", specs(streams(1, reads))},
	{"XREADGROUP", specs(streams(4, edits))}, // changes the group's list of delivered entries

	// Vector sets, and the commands that Redis 8 took over from the modules of
	// Redis Stack.
	{"VCARD VDIM VEMB VGETATTR VINFO VISMEMBER VLINKS VRANDMEMBER VRANGE VSIM", specs(at1(rdb.Module, reads))},
	{"VADD", specs(at1(rdb.Module, fills))},
	{"VREM", specs(at1(rdb.Module, drains))},
	{"VSETATTR", specs(at1(rdb.Module, edits))},
	{"JSON.GET JSON.TYPE JSON.STRLEN JSON.ARRINDEX JSON.ARRLEN JSON.OBJKEYS JSON.OBJLEN JSON.RESP " +
		"BF.EXISTS BF.MEXISTS BF.INFO BF.CARD BF.SCANDUMP CF.EXISTS CF.MEXISTS CF.COUNT CF.INFO CF.SCANDUMP " +
		"CMS.QUERY CMS.INFO TOPK.QUERY TOPK.COUNT TOPK.LIST TOPK.INFO TDIGEST.MIN TDIGEST.MAX TDIGEST.QUANTILE TDIGEST.CDF " +
		"TDIGEST.TRIMMED_MEAN TDIGEST.RANK TDIGEST.REVRANK TDIGEST.BYRANK TDIGEST.BYREVRANK TDIGEST.INFO " +
		"TS.GET TS.INFO TS.RANGE TS.REVRANGE", specs(at1(rdb.Module, reads))},
	{"JSON.MGET", specs(span(1, -2, 1, rdb.Module, reads))},
	{"JSON.SET JSON.MERGE BF.ADD BF.MADD BF.INSERT BF.RESERVE BF.LOADCHUNK CF.ADD CF.ADDNX CF.INSERT CF.INSERTNX CF.RESERVE CF.LOADCHUNK " +
		"CMS.INITBYDIM CMS.INITBYPROB TOPK.RESERVE TDIGEST.CREATE TS.CREATE TS.ADD TS.INCRBY TS.DECRBY", specs(at1(rdb.Module, fills))},
	{"JSON.MSET", specs(span(1, -1, 3, rdb.Module, fills))},
	{"JSON.NUMINCRBY JSON.NUMMULTBY JSON.STRAPPEND JSON.ARRAPPEND JSON.ARRINSERT JSON.ARRPOP JSON.ARRTRIM JSON.TOGGLE JSON.CLEAR " +
		"CF.DEL CMS.INCRBY TOPK.ADD TOPK.INCRBY TDIGEST.ADD TDIGEST.RESET TS.ALTER TS.DEL", specs(at1(rdb.Module, edits))},
	{"JSON.DEL JSON.FORGET", specs(at1(rdb.Module, drains))},
	{"TS.MADD", specs(span(1, -1, 3, rdb.Module, edits))},
	{"TS.CREATERULE TS.DELETERULE", specs(span(1, 2, 1, rdb.Module, edits))},

	{"ACL ASKING AUTH BGREWRITEAOF BGSAVE CLIENT CLUSTER CLUSTERSCAN COMMAND COMMANDLOG CONFIG DBSIZE DEBUG DISCARD ECHO EXEC FAILOVER " +
		"FLUSHALL FLUSHDB FUNCTION HELLO INFO KEYS LASTSAVE LATENCY LOLWUT MEMORY MODULE MONITOR MULTI OBJECT PFSELFTEST PING " +
		"PSUBSCRIBE PSYNC PUBLISH PUBSUB PUNSUBSCRIBE QUIT RANDOMKEY READONLY READWRITE REPLCONF REPLICAOF RESET ROLE SAVE SCAN SCRIPT " +
		"SELECT SHUTDOWN SLAVEOF SLOWLOG SPUBLISH SSUBSCRIBE SUBSCRIBE SUNSUBSCRIBE SWAPDB SYNC TIME TRIMSLOTS UNSUBSCRIBE UNWATCH WAIT WAITAOF " +
		"XGROUP XINFO DFLYCLUSTER", nil},
}
