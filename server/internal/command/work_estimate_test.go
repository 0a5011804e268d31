package command

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// fill creates a large value of each type with `size` elements, and some small
// values. The names are {k}hash, {k}list and so on. A second series has the
// suffix 2, as in {k}hash2. All keys are in one slot.
func (b *testContext) fill(size int) {
	table := b.Store.Lock(slot.DefaultCount.Of([]byte("{k}")), b.NowMillis)
	defer b.Store.Unlock(slot.DefaultCount.Of([]byte("{k}")))
	for _, suffix := range []string{"", "2"} {
		hash, list, set, sorted := value.NewHash(), value.NewList(-2), value.NewSet(), value.NewSortedSet()
		for i := range size {
			text := fmt.Appendf(nil, "%s:%d", suffix, i)
			hash.Set(text, text)
			list.PushTail(text)
			list.PushTail(text)
			list.PushTail(text)
			set.Add(text)
			sorted.Put(text, float64(i))
		}
		for name, e := range map[string]store.Entry{
			"hash": {Type: store.Hash, Object: hash}, "list": {Type: store.List, Object: list},
			"set": {Type: store.Set, Object: set}, "sorted": {Type: store.SortedSet, Object: sorted},
			"page": {Type: store.String, Value: make([]byte, size/5)},
			"text": {Type: store.String, Value: make([]byte, 100*size)}, "tiny": {Type: store.String, Value: []byte("tiny")},
		} {
			table.Set([]byte("{k}"+name+suffix), e)
		}
	}
}

// heavyLines holds commands that are too much work for an event loop if the
// values are large.
const heavyLines = `
LCS {k}page {k}page2 LEN
HGETALL {k}hash
HKEYS {k}hash
HVALS {k}hash
HRANDFIELD {k}hash 100000
HRANDFIELD {k}hash -100000
SMEMBERS {k}set
SRANDMEMBER {k}set -100000
SPOP {k}set 20000
SUNION {k}set {k}set2
SDIFF {k}set {k}set2
SINTER {k}set {k}set2
SINTERCARD 2 {k}set {k}set2
SUNIONSTORE {k}to {k}set {k}none
SINTERSTORE {k}to {k}set {k}set2
SDIFFSTORE {k}to {k}set {k}set2
SORT {k}list BY nosort
SORT_RO {k}set ALPHA LIMIT 0 1
LRANGE {k}list 0 -1
LREM {k}list 1 none
LPOS {k}list none
LINSERT {k}list BEFORE none x
RPOP {k}list 50000
LMPOP 2 {k}none {k}list LEFT COUNT 50000
ZUNION 2 {k}sorted {k}sorted2
ZINTER 2 {k}sorted {k}sorted2
ZDIFF 2 {k}sorted {k}sorted2
ZINTERCARD 2 {k}sorted {k}sorted2
ZUNIONSTORE {k}to 2 {k}sorted {k}sorted2
ZINTERSTORE {k}to 2 {k}sorted {k}sorted2
ZDIFFSTORE {k}to 1 {k}sorted
ZRANGE {k}sorted 0 -1
ZRANGE {k}sorted -inf +inf BYSCORE
ZREVRANGE {k}sorted 0 -1
ZRANGEBYSCORE {k}sorted 100 90000
ZREVRANGEBYSCORE {k}sorted +inf 5
ZRANGEBYLEX {k}sorted - +
ZREVRANGEBYLEX {k}sorted + -
ZRANGESTORE {k}to {k}sorted 0 10000
ZREMRANGEBYRANK {k}sorted 0 20000
ZREMRANGEBYSCORE {k}sorted 30000 60000
ZREMRANGEBYLEX {k}sorted - +
ZRANDMEMBER {k}sorted2 -50000
ZPOPMIN {k}sorted2 10000
ZPOPMAX {k}sorted2 10000
ZMPOP 1 {k}sorted2 MIN COUNT 10000
DUMP {k}hash
COPY {k}hash2 {k}copy
GETRANGE {k}text 0 -1
APPEND {k}text x
SETRANGE {k}tiny 10000000 x
SETBIT {k}tiny2 100000000 1
BITOP NOT {k}to {k}text
`

// lightLines holds commands that take little time even if the values are large.
const lightLines = `
HGET {k}hash :1
HRANDFIELD {k}hash 10
HSCAN {k}hash 0
HLEN {k}hash
SRANDMEMBER {k}set
SPOP {k}set
SINTER {k}set {k}none
SISMEMBER {k}set :1
LRANGE {k}list 0 9
LRANGE {k}list 90000 90009
LPOP {k}list 2
LPUSH {k}list x
LTRIM {k}list 0 -3
LINDEX {k}list 50000
ZRANGE {k}sorted 0 9
ZRANGE {k}sorted 50000 50009 REV
ZRANGEBYSCORE {k}sorted 50000 50009
ZREMRANGEBYSCORE {k}sorted 50000 50009
ZRANGEBYSCORE {k}sorted -inf +inf LIMIT 10 10
ZCOUNT {k}sorted -inf +inf
ZPOPMIN {k}sorted
ZINTERSTORE {k}to 2 {k}sorted {k}none
GETRANGE {k}tiny 0 -1
SETRANGE {k}tiny 0 x
SETRANGE {k}text 0 x
RENAME {k}set2 {k}set3
UNLINK {k}hash {k}set
ZUNIONSTORE {k}to 2 {k}sorted
ZRANGE {k}sorted 0 -1 LIMIT 0 1
`

// finish runs a command off the event loop, after Run has returned Detached. It
// returns the reply.
func (b *testContext) finish(line string) string {
	off := b.NewContext(b.stats)
	off.Client, off.Args, off.NowMillis = b.Client, CloneArgs(b.Args), b.NowMillis
	off.SetBytesIn(len(line))
	off.RunDetached()
	return string(off.Out)
}

const largeSize = 100_000

func TestHeavyCommandsLeaveTheLoop(t *testing.T) {
	testkit.Long(t)
	b := newTestContext(t, nil)
	b.fill(largeSize)
	for line := range strings.Lines(strings.TrimSpace(heavyLines)) {
		line = strings.TrimSpace(line)
		if outcome := b.run(line); outcome != Detached || len(b.Out) > 0 {
			t.Errorf("%s: outcome %d, %.100q, want it detached", line, outcome, b.Out)
			continue
		}
		if reply := b.finish(line); reply[0] == '-' {
			t.Errorf("%s, off the loop: %.100q", line, reply)
		}
	}
	if b.alert.Load() != 0 {
		t.Errorf("after all commands, alert = %b, want 0", b.alert.Load())
	}
}

func TestLightCommandsStayOnTheLoop(t *testing.T) {
	testkit.Long(t)
	b := newTestContext(t, nil)
	b.fill(largeSize)
	for line := range strings.Lines(strings.TrimSpace(lightLines)) {
		if line = strings.TrimSpace(line); b.run(line) != Done {
			t.Errorf("%s did not finish on the event loop; want outcome Done", line)
		}
		if off := b.alert.Load(); off != 0 {
			t.Errorf("%s: alert = %b, want 0", line, off)
		}
	}
}

// TestManyArgumentsLeaveTheLoop checks that commands with very many arguments
// run off the event loop.
func TestManyArgumentsLeaveTheLoop(t *testing.T) {
	b := newTestContext(t, nil)
	many := strings.Repeat(" {k}x v", 2500)
	for _, line := range []string{"MSET" + many, "DEL" + many, "MGET" + many, "HSET {k}h" + many, "WATCH" + many,
		"SET {k}s " + strings.Repeat("x", 4<<20)} {
		if outcome := b.run(line); outcome != Detached {
			t.Errorf("%.20s…: outcome %d, want it detached", line, outcome)
		}
		if reply := b.finish(line); reply[0] == '-' {
			t.Errorf("%.20s…: %.100q", line, reply)
		}
	}
}
