package balance

import (
	"strings"
	"testing"

	"slotbench/internal/keys/footprint"
)

// TestSizeMismatchNamesTheNode checks that sizeMismatch names a node whose
// summed key sizes disagree with its own memory statistics. If all
// nodes differ by the same factor, the result must be empty.
func TestSizeMismatchNamesTheNode(t *testing.T) {
	const mb = 1 << 20
	for _, test := range []struct {
		nodes []footprint.Server
		want  string
	}{
		{[]footprint.Server{{Addr: "a", Keys: 50 * mb, Compared: true, Used: 55 * mb}, {Addr: "b", Keys: 52 * mb, Compared: true, Used: 53 * mb}}, ""},
		{[]footprint.Server{{Addr: "a", Keys: 50 * mb, Compared: true, Used: 150 * mb}, {Addr: "b", Keys: 50 * mb, Compared: true, Used: 150 * mb}}, ""},
		{[]footprint.Server{{Addr: "a", Keys: 1 * mb, Compared: true, Used: 30 * mb}, {Addr: "b", Keys: 1 * mb, Compared: true, Used: 1 * mb}}, "the keys of a take 31.5 MB (96.8 % of the cluster"},
		{[]footprint.Server{{Addr: "a", Keys: 0, Compared: true, Used: 30 * mb}, {Addr: "b", Keys: 0, Compared: true, Used: 1 * mb}}, "the keys of a"},
		{[]footprint.Server{{Addr: "a", Keys: 1 * mb, Compared: true, Used: 3 * mb}, {Addr: "b", Keys: 1 * mb, Compared: true, Used: 1 * mb}}, ""},
		{[]footprint.Server{{Addr: "a", Keys: 1 * mb, Compared: true, Used: 90 * mb}, {Addr: "b", Keys: 1 * mb}}, ""},
		{nil, ""},
	} {
		if got := sizeMismatch(test.nodes); test.want == "" && got != "" || !strings.Contains(got, test.want) {
			t.Errorf("sizeMismatch(%+v) = %q, want %q", test.nodes, got, test.want)
		}
	}
}
