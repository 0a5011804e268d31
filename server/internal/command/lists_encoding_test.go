package command_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// encodingStep holds a command, and the encoding that the list l must have after
// it.
type encodingStep struct {
	lines, want string
}

// TestListEncodingThresholds checks at which sizes the encoding of a list
// changes. The expected values were measured with Redis 7.2.
func TestListEncodingThresholds(t *testing.T) {
	t.Parallel()
	conn := peer.Dial(t, startNode(t, false))
	text := strings.Repeat("s", 100) // needs 103 bytes in a listpack
	push := func(n int) string { return "RPUSH l" + strings.Repeat(" "+text, n) }
	for _, test := range []struct {
		size  string
		steps []encodingStep
	}{
		{"-2", []encodingStep{
			{push(79), "listpack"}, {push(1), "quicklist"},
			{"RPOP l 1", "quicklist"}, // the list fits in one node again, but still uses more than half of it
			{"LTRIM l 0 39", "quicklist"}, {"LTRIM l 0 38", "listpack"}, {push(1), "listpack"},
			{"LSET l 0 " + strings.Repeat("L", 9000), "quicklist"}, {"LSET l 0 x", "listpack"},
		}},
		{"-1", []encodingStep{{push(39), "listpack"}, {push(1), "quicklist"}}},
		{"3", []encodingStep{
			{push(3), "listpack"}, {push(1), "quicklist"}, {"LPOP l 3", "listpack"}, {push(2), "listpack"},
			{"LINSERT l BEFORE " + text + " x", "quicklist"}, {"LREM l 0 " + text, "listpack"},
		}},
		{"100000", []encodingStep{{push(79), "listpack"}, {push(1), "quicklist"}}}, // a listpack is never larger than 8 KiB
		{"0", []encodingStep{{push(1), "listpack"}, {push(1), "quicklist"}, {"LPOP l", "quicklist"}}},
	} {
		conn.Do("FLUSHALL")
		conn.Do("CONFIG", "SET", "list-max-listpack-size", test.size)
		for i, step := range test.steps {
			conn.Do(strings.Fields(step.lines)...)
			conn.Do("CONFIG", "SET", "object-encoding-names", "7.2")
			got := conn.Text("OBJECT", "ENCODING", "l")
			conn.Do("CONFIG", "SET", "object-encoding-names", "7.0")
			if old := conn.Text("OBJECT", "ENCODING", "l"); got != step.want || old != "quicklist" {
				t.Errorf("size %s, step %d: encoding is %s with 7.2 names and %s with 7.0 names, want %s and quicklist", test.size, i, got, old, step.want)
			}
		}
	}
}

// TestListEncodingsAsRedis runs random commands, and compares the encoding
// after each one with Redis's. Before Redis 7.2, every list is a quicklist.
func TestListEncodingsAsRedis(t *testing.T) {
	t.Parallel()
	info := peer.Dial(t, peer.Redis7.Start(t)).Text("INFO", "server")
	names := "7.2"
	if regexp.MustCompile(`redis_version:([0-6]\.|7\.[01]\.)`).MatchString(info) {
		names = "7.0"
	}
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rnd := rand.New(rand.NewPCG(seed, 0))
	var b strings.Builder
	for range 4000 {
		key := fmt.Sprintf("l%d", rnd.IntN(3))
		element := strings.Repeat("e", []int{1, 10, 100, 1000}[rnd.IntN(4)]+rnd.IntN(20))
		switch rnd.IntN(10) {
		case 0, 1, 2:
			fmt.Fprintln(&b, "RPUSH", key, element, rnd.Int32(), element)
		case 3, 4:
			fmt.Fprintln(&b, "LPUSH", key, element)
		case 5, 6:
			fmt.Fprintln(&b, []string{"LPOP", "RPOP"}[rnd.IntN(2)], key, rnd.IntN(4))
		case 7:
			fmt.Fprintln(&b, "LSET", key, -rnd.IntN(2), rnd.IntN(100)) // even if the index is out of range, Redis converts the list
		case 8:
			fmt.Fprintln(&b, "LMOVE", key, "l0 LEFT RIGHT")
		case 9:
			switch rnd.IntN(20) {
			case 0:
				fmt.Fprintln(&b, "LTRIM", key, 0, rnd.IntN(10))
			case 1:
				fmt.Fprintln(&b, "LTRIM", key, -rnd.IntN(10), -1)
			case 2:
				fmt.Fprintln(&b, "DEL", key)
			}
		}
		fmt.Fprintln(&b, "OBJECT ENCODING", key)
	}
	size := []string{"-2", "-1", "4", "100"}[rnd.IntN(4)]
	oracle(t, false, "~CONFIG SET object-encoding-names "+names+"\nCONFIG SET list-max-listpack-size "+size+"\nFLUSHALL\n"+b.String())
}
