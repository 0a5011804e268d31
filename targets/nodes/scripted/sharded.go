package scripted

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/resp"
)

// StartSharded starts a standalone Dragonfly whose threads hold the given string keys, and returns
// its address. It has one more thread without keys, as with --num_shards, and lacks DEBUG.
func StartSharded(t testing.TB, byThread [][]string) (addr string) {
	t.Helper()
	info := fmt.Sprintf("redis_version:7.4.0\r\ndragonfly_version:df-v1.40.1\r\nredis_mode:standalone\r\nthread_count:%d\r\n"+
		"role:master\r\ncluster_enabled:0\r\ntx_with_freq:0%s\r\n# Keyspace\r\ndb0:keys=%d,expires=0\r\n",
		len(byThread)+1, strings.Repeat(",0", len(byThread)-1), len(slices.Concat(byThread...)))
	return Start(t, 1, func(_ int, words []string) []byte {
		switch strings.ToUpper(words[0]) {
		case "INFO":
			return resp.AppendBulk(nil, info)
		case "SCAN":
			return scanThreads(byThread, words)
		case "MEMORY":
			return resp.AppendInt(nil, 64)
		case "TYPE":
			return resp.AppendSimple(nil, "string")
		case "PTTL":
			return resp.AppendInt(nil, -1)
		}
		return Unknown(words)
	}).Nodes[0].Addr()
}

// scanThreads answers SCAN CURSOR COUNT N. The low 10 bits of a cursor are the thread.
func scanThreads(byThread [][]string, words []string) []byte {
	cursor, _ := strconv.Atoi(words[1])
	count, _ := strconv.Atoi(words[3])
	var page []string
	for thread := cursor % 1024; thread < len(byThread) && len(page) < count; thread++ {
		rest := byThread[thread][cursor/1024:]
		n := min(len(rest), count-len(page))
		page = append(page, rest[:n]...)
		cursor += n * 1024
		if n == len(rest) {
			cursor = (thread + 1) % len(byThread)
		}
	}
	return List(resp.AppendBulk(nil, strconv.Itoa(cursor)), Fields(page...))
}
