package command_test

import (
	"fmt"
	"slices"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// readers maps each type to the command that reads a whole value, and to the
// comparison for that command's replies.
var readers = map[string]struct {
	words   []string
	compare comparison
}{
	"string": {[]string{"GET", "KEY"}, exact},
	"list":   {[]string{"LRANGE", "KEY", "0", "-1"}, exact},
	"set":    {[]string{"SMEMBERS", "KEY"}, unordered},
	"zset":   {[]string{"ZRANGE", "KEY", "0", "-1", "WITHSCORES"}, exact},
	"hash":   {[]string{"HGETALL", "KEY"}, pairwise},
	"stream": {[]string{"XINFO", "STREAM", "KEY", "FULL", "COUNT", "0"}, dated},
}

// read returns the command that reads the whole value of a key. kind is its
// type.
func read(kind, key string) []string {
	words := slices.Clone(readers[kind].words)
	words[slices.Index(words, "KEY")] = key
	return words
}

// same sends a command to both servers and compares the replies. It returns a
// description of the difference, or "".
func (d *differ) same(by comparison, words ...string) (mismatch string) {
	theirs, ours := d.ask([][]string{words})
	return d.compareReplies(by, words, theirs[0], ours[0])
}

// query is a command that changes nothing.
type query struct {
	words   []string
	compare comparison // nil: do not compare the replies
}

// queryAll sends queries to both servers and compares the replies. It returns
// the replies in the order of the queries, and a description of the first
// difference, or "".
func (d *differ) queryAll(all []query) (theirs, ours [][]byte, mismatch string) {
	if len(all) == 0 {
		return nil, nil, ""
	}
	var words [][]string
	for _, q := range all {
		words = append(words, q.words)
	}
	theirs, ours = d.ask(words)
	for i, q := range all {
		if q.compare != nil {
			if mismatch := d.compareReplies(q.compare, q.words, theirs[i], ours[i]); mismatch != "" {
				return theirs, ours, "in the end, " + mismatch
			}
		}
	}
	return theirs, ours, ""
}

// compareData compares the keys, types, encodings, times to live and values on
// the two servers. It returns a description of the difference, or "".
func (d *differ) compareData() (mismatch string) {
	if mismatch := d.same(unordered, "KEYS", "*"); mismatch != "" {
		return mismatch
	}
	keys := leaves(d.theirs.Value("KEYS", "*"))
	var all []query
	for _, key := range keys {
		all = append(all, query{[]string{"TYPE", key}, exact})
	}
	types, _, mismatch := d.queryAll(all)
	if mismatch != "" {
		return mismatch
	}
	var kinds []string
	all = []query{{[]string{"DBSIZE"}, exact}}
	for i, key := range keys {
		v, _ := resp.Decode(types[i])
		kinds = append(kinds, v.Text)
		all = append(all, query{[]string{"OBJECT", "ENCODING", key}, exact}, query{[]string{"PTTL", key}, near(time.Millisecond)},
			query{read(v.Text, key), readers[v.Text].compare})
	}
	if _, _, mismatch := d.queryAll(all); mismatch != "" {
		return mismatch
	}
	return d.exchange(keys, kinds)
}

// exchange dumps each key on both servers, and restores each dump on the other
// server. The restored values must be equal. It returns a description of the
// difference, or "".
func (d *differ) exchange(keys, kinds []string) (mismatch string) {
	if len(keys) == 0 {
		return ""
	}
	var dumps, after []query
	unlink := []string{"UNLINK"}
	for i, key := range keys {
		restored := fmt.Sprint("differential:", i)
		dumps = append(dumps, query{[]string{"DUMP", key}, nil})
		after = append(after, query{[]string{"OBJECT", "ENCODING", restored}, exact}, query{read(kinds[i], restored), readers[kinds[i]].compare},
			query{read(kinds[i], key), nil})
		unlink = append(unlink, restored)
	}
	theirs, ours, _ := d.queryAll(dumps)
	if mismatch := d.restore(d.ours, theirs); mismatch != "" {
		return "restoring Redis's dump on slotbench: " + mismatch
	}
	if mismatch := d.restore(d.theirs, ours); mismatch != "" {
		return "restoring slotbench's dump on Redis: " + mismatch
	}
	theirs, ours, mismatch = d.queryAll(after)
	if mismatch != "" {
		return "after RESTORE on the other server: " + mismatch
	}
	for i, key := range keys {
		compare, words := readers[kinds[i]].compare, after[3*i+1].words
		if d.compareReplies(compare, words, theirs[3*i+2], theirs[3*i+1]) != "" {
			continue // RESTORE changes the value on Redis too, as when a score of -0 is stored in a listpack
		}
		if mismatch := d.compareReplies(compare, words, ours[3*i+2], ours[3*i+1]); mismatch != "" {
			return fmt.Sprintf("on slotbench, %s differs from its copy restored from Redis's dump (in what follows, \"Redis\" labels the key and \"slotbench\" the copy): %s", quote([]string{key}), mismatch)
		}
	}
	return d.same(exact, unlink...)
}

// restore runs RESTORE on a server for each of the dumps, which are replies to
// DUMP. It returns a description of the first error, or "".
func (d *differ) restore(s *peer.Conn, dumps [][]byte) (mismatch string) {
	var commands [][]string
	for i, reply := range dumps {
		dump, _ := resp.Decode(reply)
		commands = append(commands, []string{"RESTORE", fmt.Sprint("differential:", i), "0", dump.Text})
	}
	s.Send(commands...)
	for i := range commands {
		if v, _ := resp.Decode(s.Receive()); v.Text != "OK" && mismatch == "" {
			mismatch = fmt.Sprintf("the reply to the payload %x is %s", commands[i][3], oneLine(v))
		}
	}
	return mismatch
}
