package moves

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
)

// kinds holds, for each type of key, the command that adds an entry, the
// command that reads the key, and a function that extracts the entries from the
// reply.
var kinds = []struct {
	name    string
	add     func(key, entry string, number int) []string
	read    func(key string) []string
	entries func(v resp.Value) []string
}{
	{"string", func(key, entry string, _ int) []string { return []string{"APPEND", key, entry + ";"} },
		func(key string) []string { return []string{"GET", key} },
		func(v resp.Value) []string {
			if v.Text == "" {
				return nil
			}
			return strings.Split(strings.TrimSuffix(v.Text, ";"), ";")
		}},
	{"list", func(key, entry string, _ int) []string { return []string{"RPUSH", key, entry} },
		func(key string) []string { return []string{"LRANGE", key, "0", "-1"} }, trial.Texts},
	{"set", func(key, entry string, _ int) []string { return []string{"SADD", key, entry} },
		func(key string) []string { return []string{"SMEMBERS", key} }, byNumber},
	{"hash", func(key, entry string, _ int) []string { return []string{"HSET", key, entry, entry} },
		func(key string) []string { return []string{"HVALS", key} }, byNumber},
	{"zset", func(key, entry string, number int) []string {
		return []string{"ZADD", key, strconv.Itoa(number), entry}
	},
		func(key string) []string { return []string{"ZRANGE", key, "0", "-1"} }, trial.Texts},
}

// byNumber returns the entries of a reply in the order in which they were
// written. Sets and hashes do not keep that order.
func byNumber(v resp.Value) []string {
	entries := trial.Texts(v)
	slices.SortFunc(entries, func(a, b string) int { return cmp.Compare(ledger.Number(a), ledger.Number(b)) })
	return entries
}

// movesKey is a key of the load.
type movesKey struct {
	ledger.Entries
	name    string
	kind    int
	large   bool
	written int // number of entries written so far
}
