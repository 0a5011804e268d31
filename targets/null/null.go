// Package null provides a server that does no work: it reads commands and sends
// prepared replies of the right type. It runs in its own processes, on Linux with
// epoll. A measurement against it shows the limits of the load generator, the
// kernel and the machine: the lowest possible latency and the highest possible
// throughput.
//
// It stores no keys and moves no slots.
package null

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets/launch"
)

// The sizes of a responder's buffers.
const (
	readBytes  = 64 << 10 // largest size of a read
	maxPending = 64 << 20 // largest size of an incomplete command, or of replies that the client has not read
)

// kind is the type of a reply.
type kind uint8

const (
	kindOK      kind = iota // +OK
	kindInt                 // :1
	kindBulk                // a value
	kindNumber              // a short bulk string with a number
	kindMany                // a value for each argument after the key
	kindEach                // a value for each argument
	kindList                // a few values
	kindScan                // a SCAN reply without keys, which ends the scan
	kindPong                // +PONG
	kindMulti               // +OK; the commands that follow are queued
	kindExec                // the replies to the queued commands
	kindDiscard             // +OK; the queued commands are dropped
	kindHello               // the reply to HELLO
	kindCluster             // the reply to CLUSTER SLOTS and similar commands, which says that this node has all slots
	kindCommand             // the reply to COMMAND
	kindInfo                // the reply to INFO, from which client libraries learn that this node is a primary
)

// listLength is the number of values in a list reply. On a real server the
// length depends on the data, which the responder does not store.
const listLength = 10

// kinds holds the reply types of all commands whose reply is not OK.
var kinds = table(map[kind]string{
	kindInt: "APPEND BITCOUNT BITPOS COPY DECR DECRBY DEL EXISTS EXPIRE EXPIREAT GEOADD GETBIT HDEL HEXISTS HINCRBY HLEN HSET HSETNX HSTRLEN INCR " +
		"INCRBY LINSERT LLEN LPUSH LPUSHX LREM MSETNX PERSIST PEXPIRE PEXPIREAT PFADD PFCOUNT PTTL PUBLISH RPUSH RPUSHX SADD SCARD SETBIT SETNX SETRANGE " +
		"SISMEMBER SMOVE SREM STRLEN TOUCH TTL UNLINK XADD XLEN ZADD ZCARD ZCOUNT ZLEXCOUNT ZRANK ZREM ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREVRANK DBSIZE EVAL EVALSHA",
	kindBulk:    "GET GETDEL GETEX GETRANGE GETSET SUBSTR HGET LINDEX LPOP RPOP LMOVE RPOPLPUSH SPOP SRANDMEMBER HRANDFIELD ECHO DUMP TYPE",
	kindInfo:    "INFO",
	kindNumber:  "ZSCORE ZINCRBY INCRBYFLOAT HINCRBYFLOAT",
	kindMany:    "HMGET SMISMEMBER ZMSCORE",
	kindEach:    "MGET",
	kindList:    "HGETALL HKEYS HVALS LRANGE SMEMBERS SINTER SUNION SDIFF ZRANGE ZREVRANGE ZRANGEBYSCORE ZREVRANGEBYSCORE ZRANGEBYLEX ZPOPMIN ZPOPMAX KEYS",
	kindScan:    "SCAN HSCAN SSCAN ZSCAN",
	kindPong:    "PING",
	kindMulti:   "MULTI",
	kindExec:    "EXEC",
	kindDiscard: "DISCARD",
	kindHello:   "HELLO",
	kindCluster: "CLUSTER",
	kindCommand: "COMMAND",
})

// longestName is the length of the longest command name in kinds.
const longestName = 20

func table(rows map[kind]string) map[string]kind {
	all := map[string]kind{}
	for k, names := range rows {
		for _, name := range bytes.Fields([]byte(names)) {
			all[string(name)] = k
		}
	}
	return all
}

// responder replies to the commands of one connection.
type responder struct {
	value  []byte // one value, encoded as a bulk string
	port   int
	queued int // number of commands since MULTI, or -1 outside a transaction
	input  resp.CommandReader
	args   [][]byte
}

func newResponder(valueBytes, port int) *responder {
	return &responder{port: port, value: resp.AppendBulk(nil, bytes.Repeat([]byte{'v'}, valueBytes)), queued: -1}
}

// serve appends the reply to every complete command in data. It also returns
// the number of bytes consumed.
func (r *responder) serve(out, data []byte) (_ []byte, consumed int, err error) {
	for consumed < len(data) {
		args, size, err := r.input.Next(data[consumed:], r.args[:0])
		r.args = args[:0]
		if err != nil {
			return resp.AppendError(out, "ERR "+err.Error()), consumed, err
		}
		if size == 0 {
			break
		}
		consumed += size
		if len(args) > 0 {
			out = r.answer(out, args)
		}
	}
	return out, consumed, nil
}

// answer appends the reply to a command.
func (r *responder) answer(out []byte, args [][]byte) []byte {
	k := kindOf(args[0])
	if r.queued >= 0 && k != kindExec && k != kindDiscard {
		r.queued++
		return resp.AppendSimple(out, "QUEUED")
	}
	switch k {
	case kindInt:
		return resp.AppendInt(out, 1)
	case kindBulk:
		return append(out, r.value...)
	case kindNumber:
		return resp.AppendBulk(out, "1")
	case kindMany:
		return r.list(out, len(args)-2)
	case kindEach:
		return r.list(out, len(args)-1)
	case kindList:
		return r.list(out, listLength)
	case kindScan:
		return resp.AppendArray(resp.AppendBulk(resp.AppendArray(out, 2), "0"), 0)
	case kindInfo:
		return resp.AppendBulk(out, "role:master\r\nloading:0\r\n")
	case kindPong:
		return resp.AppendSimple(out, "PONG")
	case kindMulti:
		r.queued = 0
	case kindDiscard:
		r.queued = -1
	case kindExec:
		n := max(0, r.queued)
		r.queued = -1
		out = resp.AppendArray(out, n)
		for range n {
			out = resp.AppendSimple(out, "OK")
		}
		return out
	case kindHello:
		return hello(out, args)
	case kindCluster:
		return r.cluster(out, args)
	case kindCommand:
		return commandTable(out)
	}
	return resp.AppendSimple(out, "OK")
}

// list appends a list of n values.
func (r *responder) list(out []byte, n int) []byte {
	out = resp.AppendArray(out, max(0, n))
	for range n {
		out = append(out, r.value...)
	}
	return out
}

// hello appends the reply to HELLO.
func hello(out []byte, args [][]byte) []byte {
	proto := 2
	if len(args) > 1 {
		if n, err := strconv.Atoi(string(args[1])); err == nil && n == 3 {
			proto = n
		}
	}
	out = resp.AppendMap(out, proto, 2)
	out = resp.AppendBulk(resp.AppendBulk(out, "server"), "null")
	return resp.AppendInt(resp.AppendBulk(out, "proto"), int64(proto))
}

// kindOf returns the reply type of a command. The name may be in any case.
func kindOf(name []byte) kind {
	var upper [longestName]byte
	if len(name) > len(upper) {
		return kindOK
	}
	for i, b := range name {
		if b >= 'a' && b <= 'z' {
			b -= 'a' - 'A'
		}
		upper[i] = b
	}
	return kinds[string(upper[:len(name)])]
}

// cluster appends the reply to a CLUSTER command. Client libraries ask for the
// owners of the slots. The reply says that this node owns all slots.
func (r *responder) cluster(out []byte, args [][]byte) []byte {
	id := strings.Repeat("0", 40-len(strconv.Itoa(r.port))) + strconv.Itoa(r.port)
	last := int64(slot.DefaultCount - 1)
	switch {
	case len(args) < 2:
	case bytes.EqualFold(args[1], []byte("SLOTS")):
		out = resp.AppendInt(resp.AppendInt(resp.AppendArray(resp.AppendArray(out, 1), 3), 0), last)
		out = resp.AppendInt(resp.AppendBulk(resp.AppendArray(out, 3), launch.Host), int64(r.port))
		return resp.AppendBulk(out, id)
	case bytes.EqualFold(args[1], []byte("INFO")):
		return resp.AppendBulk(out, "cluster_state:ok\r\ncluster_slots_assigned:16384\r\ncluster_known_nodes:1\r\ncluster_size:1\r\n")
	}
	return resp.AppendError(out, "ERR a null responder only knows CLUSTER SLOTS and CLUSTER INFO")
}

// commandTable appends a reply to COMMAND. The reply declares each command's
// first argument to be its only key.
func commandTable(out []byte) []byte {
	names := slices.Sorted(maps.Keys(kinds))
	out = resp.AppendArray(out, len(names)+1)
	for _, name := range append(names, "SET") {
		out = resp.AppendInt(resp.AppendBulk(resp.AppendArray(out, 6), strings.ToLower(name)), -2)
		out = resp.AppendArray(out, 0) // flags
		for range 3 {                  // positions of the first and the last key, and the step between keys
			out = resp.AppendInt(out, 1)
		}
	}
	return out
}
