package persist

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"slotbench/internal/redis/resp"
)

// TestOnlyChangesAreKept checks that changesOf removes the commands that change
// no key, for any division of the journal into pieces. Values that look like
// such commands must stay.
func TestOnlyChangesAreKept(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	all := [][]string{{"set", "a", "PING\r\n"}, {"PING"}, {"MULTI"}, {"EXEC"}, {"REPLCONF", "GETACK", "*"}, {"publish", "c", "m"},
		{"PUBLISH", "c", "m"}, {"set", "PING", "publish"}, {"del", "PUBLISH"}, {"rpush", "l", "*1\r\n$4\r\nPING\r\n"}}
	dropped := map[string]bool{"PING": true, "REPLCONF": true, "publish": true, "PUBLISH": true}
	for range 2000 {
		var text, want []byte
		for range 1 + random.IntN(6) {
			args := all[random.IntN(len(all))]
			text = resp.AppendCommand(text, args...)
			if !dropped[args[0]] {
				want = resp.AppendCommand(want, args...)
			}
		}
		var pieces [][]byte
		for rest := text; len(rest) > 0; {
			n := 1 + random.IntN(len(rest))
			pieces, rest = append(pieces, rest[:n]), rest[n:]
		}
		if got := bytes.Join(changesOf(pieces, 0, false), nil); !bytes.Equal(got, want) {
			t.Fatalf("changesOf(%q) = %q, want %q", pieces, got, want)
		}
	}
}

// BenchmarkChangesOf measures the search for commands that change no key. It is
// part of every write to the append-only file.
func BenchmarkChangesOf(b *testing.B) {
	pieces := [][]byte{bytes.Repeat(resp.AppendCommand(nil, "SET", "key:000000000001", "xxx"), 50)}
	b.SetBytes(int64(len(pieces[0])))
	b.ReportAllocs()
	for b.Loop() {
		if len(changesOf(pieces, 0, false)) != 1 {
			b.Fatal("changesOf did not return exactly one piece")
		}
	}
}
