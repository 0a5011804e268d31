package keysize

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
)

// TestAgainstARealServer checks that a key's estimates are at least its MEMORY USAGE, and of its magnitude.
func TestAgainstARealServer(t *testing.T) {
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		const elements, nameBytes, valueBytes = 1000, 12, 100
		server := peer.Dial(t, s.Start(t))
		for kind, call := range map[rdb.Kind]string{
			rdb.Hash: "'HSET', 'k', name, value", rdb.Set: "'SADD', 'k', name", rdb.SortedSet: "'ZADD', 'k', i, name", rdb.List: "'RPUSH', 'k', value",
		} {
			server.Text("DEL", "k")
			server.Do("EVAL", fmt.Sprintf("for i = 1, %d do local name, value = ('m%%0%dd'):format(i), ('v'):rep(%d); redis.call(%s) end",
				elements, nameBytes-1, valueBytes, call), "0")
			used, _ := server.Value("MEMORY", "USAGE", "k", "SAMPLES", "0").Int()
			for name, got := range map[string]float64{
				"Element":  Key(1) + elements*Element(kind, elements, nameBytes, valueBytes),
				"Restored": Restored(1, kind, []byte(server.Text("DUMP", "k"))),
			} {
				if ratio := got / float64(used); ratio < 1 || ratio > 2.5 { // this set's table is full, and not being rehashed
					t.Errorf("%s of a %v: %.0f bytes, and the server reports %d", name, kind, got, used)
				}
			}
		}
	})
}
