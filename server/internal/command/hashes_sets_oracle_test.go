package command_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// TestHashesAndSetsAtRandom sends the same random commands to a real
// redis-server and to a slotbench node. The limits of the compact encodings are
// so low that encodings change all the time. Other tests check the commands
// that reply with random elements.
func TestHashesAndSetsAtRandom(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 1))
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	several := func(most int, one func() string) string {
		words := make([]string, 1+random.IntN(most))
		for i := range words {
			words[i] = one()
		}
		return strings.Join(words, " ")
	}
	hash := func() string { return pick("h1", "h2", "h3", "s1") }
	set := func() string { return pick("s1", "s2", "s3", "s4", "s5", "h1") }
	word := func() string {
		return pick("a", "b", "c", "d", `""`, "007", "long-long-long", "1", "-1", "2", "300", "-40000", "70000",
			"3000000000", "-9223372036854775808", fmt.Sprint(random.IntN(20)))
	}
	pair := func() string { return word() + " " + word() }
	forms := []func() string{
		func() string { return "HSET " + hash() + " " + several(4, pair) },
		func() string { return "HSETNX " + hash() + " " + pair() },
		func() string { return "HDEL " + hash() + " " + several(5, word) },
		func() string { return "HINCRBY " + hash() + " " + pair() },
		func() string { return "HINCRBYFLOAT " + hash() + " " + word() + " " + pick("1", "0.1", "-2.5", "1e10") },
		func() string { return "HMGET " + hash() + " " + several(4, word) },
		func() string { return "HSTRLEN " + hash() + " " + word() },
		func() string { return "&2HGETALL " + hash() },
		func() string { return "&2HSCAN " + hash() + " 0 COUNT 1000" },
		func() string { return "&2HRANDFIELD " + hash() + " 1000 WITHVALUES" },
		func() string { return "SADD " + set() + " " + several(5, word) },
		func() string { return "SADD " + set() + " " + several(5, word) },
		func() string { return "SREM " + set() + " " + several(5, word) },
		func() string { return "SMISMEMBER " + set() + " " + several(5, word) },
		func() string { return "SMOVE " + set() + " " + set() + " " + word() },
		func() string { return "&SMEMBERS " + set() },
		func() string { return "&SRANDMEMBER " + set() + " 1000" },
		func() string { return "&" + pick("SINTER", "SUNION", "SDIFF") + " " + several(4, set) },
		func() string {
			return pick("SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE") + " " + set() + " " + several(4, set)
		},
		func() string { return fmt.Sprintf("SINTERCARD 2 %s %s LIMIT %d", set(), set(), random.IntN(4)) },
		func() string { return "OBJECT ENCODING " + pick(hash(), set()) },
		func() string { return "OBJECT ENCODING " + pick(hash(), set()) },
		func() string { return pick("EXISTS ", "TYPE ", "PERSIST ") + pick(hash(), set()) },
		func() string { return "EXPIRE " + pick(hash(), set()) + " 10000" },
		func() string { return "DEL " + pick(hash(), set()) },
		func() string {
			return fmt.Sprintf("CONFIG SET hash-max-listpack-entries %d hash-max-listpack-value %d set-max-intset-entries %d",
				random.IntN(10), 2+random.IntN(20), random.IntN(10))
		},
		// Redis 7.0 does not have this setting, so the replies to CONFIG SET
		// differ. All other replies must still be equal.
		func() string { return fmt.Sprintf("~CONFIG SET set-max-listpack-entries %d", random.IntN(8)) },
		func() string { return fmt.Sprintf("~CONFIG SET set-max-listpack-value %d", random.IntN(10)) },
	}
	conversation := "FLUSHALL\n"
	for range 3000 {
		conversation += forms[random.IntN(len(forms))]() + "\n"
	}
	oracleSorted(t, conversation)
}
