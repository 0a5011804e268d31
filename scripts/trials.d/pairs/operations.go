package pairs

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
)

// count increments a counter, or writes a new key with a plain SET.
func count(ctx context.Context, c *client) error {
	if c.steps%4 != 0 {
		k := &c.counters[0]
		return k.Incremented(c.ask(ctx, "INCR", k.Key))
	}
	key := c.key("plain", c.steps)
	if _, err := c.ask(ctx, "SET", key, "v"); err != nil {
		return err
	}
	return c.keep(ctx, key)
}

// maxKept is the number of keys that a client keeps. It is reached within a minute, so the
// data stop growing early in a long round.
const maxKept = 1000

// keep notes a key that must exist. Beyond maxKept, it checks the oldest one by deleting it.
func (c *client) keep(ctx context.Context, key string) error {
	c.kept = append(c.kept, key)
	if len(c.kept) <= maxKept {
		return nil
	}
	oldest := c.kept[0]
	c.kept = c.kept[1:]
	reply, err := c.ask(ctx, "DEL", oldest)
	if err == nil && reply.Text != "1" {
		return fmt.Errorf("lost write: %s does not exist", oldest)
	}
	return err
}

// keysOfEachType is small, so that collections grow beyond their compact encodings.
const keysOfEachType = 50

// changeAnyType sends a random command or transaction, for the other feature to carry: to a
// replica, a file or another node. Error replies pass, since some commands meet the wrong type.
func changeAnyType(ctx context.Context, c *client) error {
	if c.anyType == nil {
		tag := ""
		if c.clustered() {
			tag = strings.Trim(tagMoving, "{}")
		}
		c.anyType = peer.NewLoad(c.random.Uint64(), keysOfEachType, tag)
	}
	if err := count(ctx, c); err != nil { // which also follows the slot
		return err
	}
	_, err := c.send(ctx, c.addr, c.anyType.Next()...)
	return err
}

// The scripts that count spend ARGV[1] iterations first. Slow ones leave the
// event loop.
const (
	spin            = "for i = 1, ARGV[1] + 0 do end "
	countDeclared   = spin + "return redis.call('incr', KEYS[1])"
	countUndeclared = "redis.call('get', KEYS[1]) " + spin + "redis.call('get', ARGV[2]) return redis.call('incr', ARGV[3])"
	countAndRead    = "local n = redis.call('incr', KEYS[1]) " + spin + "redis.call('get', ARGV[2]) return n"
	tellTime        = "redis.call('get', KEYS[1]) local t = redis.call('time') return t[1] .. string.format('%06d', t[2])"
	tellExpiry      = "redis.call('get', KEYS[1]) redis.call('set', ARGV[1], 1, 'px', ARGV[2]) return redis.call('pexpiretime', ARGV[1])"

	slowIterations = 20_000
	longMillis     = 3_600_000 // a time to live that outlasts the round
)

// countingScript returns a command that increments a counter in a script.
func (c *client) countingScript(k *ledger.Counter) []string {
	iterations := "0"
	if c.random.IntN(4) == 0 {
		iterations = strconv.Itoa(slowIterations)
	}
	switch c.random.IntN(4) {
	case 0:
		return []string{"EVAL", countDeclared, "1", k.Key, iterations}
	case 1:
		return []string{"EVAL", countAndRead, "1", k.Key, iterations, c.anySharedKey()}
	}
	return []string{"EVAL", countUndeclared, "1", c.anySharedKey(), iterations, c.anySharedKey(), k.Key}
}

// runScript counts in a script, or checks that a script's time does not precede
// its request.
func runScript(ctx context.Context, c *client) error {
	var command []string
	var least int64
	switch c.random.IntN(16) {
	case 0:
		command = []string{"EVAL", tellTime, "1", c.anySharedKey()}
		least = time.Now().UnixMicro()
	case 1:
		command = []string{"EVAL", tellExpiry, "1", c.anySharedKey(), c.key("lease", 0), strconv.Itoa(longMillis)}
		least = time.Now().UnixMilli() + longMillis
	default:
		k := &c.counters[0]
		return k.Incremented(c.do(ctx, c.countingScript(k)))
	}
	reply, err := c.do(ctx, command)
	if got, _ := reply.Int(); err == nil && got < least {
		return fmt.Errorf("a script ran at a time before it was sent: %q returned %d, want %d or more", command[1], got, least)
	}
	return err
}

// transact increments both counters in a transaction, the first one in a script or
// directly.
func transact(ctx context.Context, c *client) error {
	first, second := &c.counters[0], &c.counters[1]
	queued := [][]string{{"INCR", first.Key}, {"INCR", second.Key}}
	if c.random.IntN(2) == 0 {
		queued[0] = c.countingScript(first)
	}
	switch {
	case !c.clustered():
		queued = append(queued, []string{"MGET", c.anySharedKey(), c.anySharedKey()})
	case queued[0][0] == "EVAL": // its declared key may be in another slot than the counters
		queued = queued[:1]
	}
	reply, err := c.do(ctx, slices.Concat([][]string{{"MULTI"}}, queued, [][]string{{"EXEC"}})...)
	if err != nil {
		_ = second.Incremented(reply, err) // returns err
		return first.Incremented(reply, err)
	}
	if len(reply.Elems) != len(queued) {
		return fmt.Errorf("EXEC has returned %d replies for %d commands", len(reply.Elems), len(queued))
	}
	if err := first.Incremented(reply.Elems[0], nil); err != nil || len(queued) == 1 {
		return err
	}
	return second.Incremented(reply.Elems[1], nil)
}

// sortByWeights sorts the numbers of the shared keys by their values, which fall.
func sortByWeights(ctx context.Context, c *client) error {
	set, sorted := c.key("unsorted", 0), c.key("sorted", 0)
	var want []string
	for i := range sharedKeys {
		want = append(want, strconv.Itoa(sharedKeys-1-i))
	}
	order := []string{"BY", "shared:*"}
	if c.clustered() {
		order = []string{"DESC"}
	}
	var reply resp.Value
	for _, command := range [][]string{
		append([]string{"SADD", set}, want...),
		slices.Concat([]string{"SORT", set}, order, []string{"STORE", sorted}),
		{"LRANGE", sorted, "0", "-1"},
	} {
		var err error
		if reply, err = c.do(ctx, command); err != nil {
			return err
		}
	}
	if got := trial.Texts(reply); !slices.Equal(got, want) {
		return fmt.Errorf("SORT has stored %q, want %q", got, want)
	}
	return nil
}

// fleetingKey is a key with a short time to live.
type fleetingKey struct {
	name    string
	written time.Time // when the server confirmed it
}

const (
	shortLife = 300 * time.Millisecond
	// A key is prolonged from this age on, so a move may have copied it before.
	prolongAge = 100 * time.Millisecond
)

// expireOrProlong writes a key with a short time to live, and prolongs an older
// one. If that succeeds, the key must stay. It must fail if the key has expired.
func expireOrProlong(ctx context.Context, c *client) error {
	key := c.key("fleeting", c.steps)
	if _, err := c.ask(ctx, "SET", key, "v", "PX", strconv.FormatInt(shortLife.Milliseconds(), 10)); err != nil {
		return err
	}
	c.fleeting = append(c.fleeting, fleetingKey{key, time.Now()})
	old := c.fleeting[0]
	age := time.Since(old.written)
	if age < prolongAge {
		return nil
	}
	c.fleeting = c.fleeting[1:]
	if c.random.IntN(4) == 0 {
		return nil // the server must delete this key by itself
	}
	reply, err := c.ask(ctx, "PEXPIRE", old.name, strconv.Itoa(longMillis))
	switch {
	case err != nil || reply.Text == "0":
		return err
	case age > shortLife+time.Millisecond && !c.has(keyMoves): // MIGRATE sends the time that remains, so its delay adds to it
		return fmt.Errorf("%s still exists %v after it was written with a time to live of %v", old.name, age, shortLife)
	case !c.has(eviction):
		return c.keep(ctx, old.name)
	}
	return nil
}

const (
	cacheBytes       = 24 << 20
	cachedValueBytes = 32 << 10
	// leastCachedKeys is the number of keys that must fit into the cache, whatever
	// else the server does. They take an eighth of it.
	leastCachedKeys = cacheBytes / 8 / cachedValueBytes
)

var cachedValue = strings.Repeat("c", cachedValueBytes)

// fillCache writes a large key that may be evicted. All such keys are in one slot,
// for whose lock the evicting loops compete. Sometimes it checks that the cache has
// not been emptied.
func fillCache(ctx context.Context, c *client) error {
	key := fmt.Sprintf("%scached:%d:%d", tagMoving, c.number, c.steps)
	if _, err := c.ask(ctx, "SET", key, cachedValue, "PX", strconv.Itoa(longMillis)); err != nil {
		return err
	}
	c.cached++
	if c.cached < leastCachedKeys || c.steps%burstOperations != 0 || c.clustered() {
		return nil
	}
	reply, err := c.ask(ctx, "INFO", "keyspace")
	if err != nil {
		return err
	}
	_, rest, _ := strings.Cut(reply.Text, "expires=")
	digits, _, _ := strings.Cut(rest, ",")
	if left, _ := strconv.Atoi(digits); left < leastCachedKeys {
		return fmt.Errorf("the cache was emptied: %d keys of %d bytes are left in %d bytes", left, cachedValueBytes, cacheBytes)
	}
	return nil
}
