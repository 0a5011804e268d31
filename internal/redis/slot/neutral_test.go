package slot

import (
	"strings"
	"testing"
)

// TestNeutralPrefix tries all texts of two bytes, which have all 65,536 CRCs.
func TestNeutralPrefix(t *testing.T) {
	for n := range 1 << 16 {
		text := string([]byte{byte(n >> 8), byte(n)})
		if got := NeutralPrefix(text); CRC16([]byte(got)) != 0 || !strings.HasPrefix(got, text) || len(got) != len(text)+5 {
			t.Fatalf("%q became %q", text, got)
		}
	}
	prefix := NeutralPrefix("slotbench:1:")
	for _, key := range []string{"leaderboard", "", "{acme}:1", "a{}b", "a{b", "a}b{", "{}{x}", "\x00k"} {
		for _, n := range []Count{MinCount, DefaultCount, MaxCount} {
			if got, want := n.Of([]byte(prefix+key)), n.Of([]byte(key)); got != want {
				t.Errorf("%s%q is in slot %d of %d, want %d", prefix, key, got, n, want)
			}
		}
	}
}
