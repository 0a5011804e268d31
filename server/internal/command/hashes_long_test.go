package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// longHashChanges returns commands that take the hash h through each way to store
// long values: packed, and beyond the limits of value.PacksHashtable.
func longHashChanges() []string {
	long := strings.Repeat("x", 100)
	pairs := func(n int, value string) (text string) {
		for i := range n {
			text += fmt.Sprintf(" f%d %s%d", i, value, i)
		}
		return text
	}
	return []string{
		// A hash never becomes a listpack again, whatever changes it.
		"HSET h a 1 b -70000 c 007 empty \"\"",
		"HSET h long " + long,
		"HSET h long " + strings.ToUpper(long),
		"HSET h long short",
		"HSET h a 2",
		"HINCRBY h a 1000",
		"HINCRBYFLOAT h b 0.5",
		"HSETNX h " + long + " 1",
		"HDEL h long " + long,
		"COPY h other",
		"RENAME other h",
		"HDEL h a b c empty",
		"HSET h a 1",
		"DEL h",

		// It gets too many bytes.
		"HSET h a " + long + " a " + long + "y b 1",
		"EXPIREAT h 9000000000",
		"HSET h b " + strings.Repeat(long, 79),
		"HSET h b 2 c " + strings.Repeat(long, 60) + " d 3",
		"HSET h d 4 e " + strings.Repeat(long, 60),
		"DEL h",
		"HSET h a " + strings.Repeat(long, 100),
		"DEL h",

		// It gets too many fields, or has them already.
		"HSET h" + pairs(16, long),
		"EXPIREAT h 9000000000",
		"HSET h f0 1 one-more 1",
		"DEL h",
		"HSET h" + pairs(100, "v"),
		"HSET h f7 " + long,
		"DEL h",

		// A value of the same length is too long after the limit was lowered.
		"HSET h a 0123456789",
		"CONFIG SET hash-max-listpack-value 5",
		"HSET h a 0987654321",
	}
}

// TestLongHashesAsRedis compares a hash with Redis's after each change. It also
// compares what each server makes of its own dump and of the other's.
func TestLongHashesAsRedis(t *testing.T) {
	t.Parallel()
	theirs, ours := newSide(t, peer.Redis7.Start(t), false), newSide(t, startNode(t, false), false)
	describe := func(s *side, key string) []string {
		return []string{
			s.ask(t, "OBJECT ENCODING "+key),
			s.askSorted(t, "HGETALL "+key, true),
			s.askSorted(t, "HSCAN "+key+" 0 COUNT 1000", true),
			s.ask(t, "EXPIRETIME "+key),
		}
	}
	restored := func(from, to *side) []string {
		to.conn.Do("DEL", "restored")
		to.conn.Do("RESTORE", "restored", "0", from.conn.Value("DUMP", "h").Text)
		return describe(to, "restored")
	}
	for _, line := range longHashChanges() {
		check := func(what string, want, got []string) {
			if !slices.Equal(want, got) {
				t.Fatalf("%.60s: %s\n     Redis: %.200q\n slotbench: %.200q", line, what, want, got)
			}
		}
		check("reply", []string{theirs.ask(t, line)}, []string{ours.ask(t, line)})
		check("hash", describe(theirs, "h"), describe(ours, "h"))
		want := restored(theirs, theirs)
		check("our dump in Redis", want, restored(ours, theirs))
		check("our dump here", want, restored(ours, ours))
		check("Redis's dump here", want, restored(theirs, ours))
	}
}
