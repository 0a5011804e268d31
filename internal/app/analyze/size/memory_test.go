package size

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
)

// TestSmallKeysInACluster compares the model with the growth of used_memory on a real node
// with all slots, after SET key:N with 100 bytes.
func TestSmallKeysInACluster(t *testing.T) {
	const (
		redis8  = "REDIS0013\xfa\x09redis-ver\x058.8.0"
		valkey9 = "VALKEY080\xfa\x0avalkey-ver\x059.1.0"
		expiry  = "\xfc\x00\x00\x00\x00\x00\x10\x00\x00"
	)
	for _, test := range []struct {
		name, header, expiry string
		keys                 int
		wantBytes            float64
	}{
		{"Redis 8.8", redis8, "", 40_000, 7_659_040},
		{"Redis 8.8 with TTLs", redis8, expiry, 5_000, 1_744_520},
		{"Redis 8.8 with TTLs", redis8, expiry, 40_000, 9_466_104},
		{"Valkey 9.1 with TTLs", valkey9, expiry, 5_000, 2_158_544},
	} {
		file := []byte(test.header + "\xfe\x00")
		for i := range test.keys {
			name := fmt.Sprint("key:", i)
			file = fmt.Appendf(file, "%s\x00%c%s\x40\x64%s", test.expiry, len(name), name, strings.Repeat("x", 100))
		}
		s := read(t, string(file)+"\xff\x00\x00\x00\x00\x00\x00\x00\x00")
		if got := lists.Sum(OverheadOf(s, true).BySlot(s)); math.Abs(got/test.wantBytes-1) > 0.06 {
			t.Errorf("%s, %d keys: got %.0f bytes, want %.0f", test.name, test.keys, got, test.wantBytes)
		}
	}
}
