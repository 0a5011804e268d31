package hash

import "testing"

// TestHashes pins the results, because stored files and repeatable workloads
// depend on them.
func TestHashes(t *testing.T) {
	for name, test := range map[string]struct{ got, want uint64 }{
		"FNV1a of empty input": {FNV1a(""), 0xcbf29ce484222325},
		"FNV1a of foobar":      {FNV1a("foobar"), 0x85944171f73967e8},
		"Text":                 {Text([]byte("foobar")), 0x2c22194922d1672b},
		"SplitMix of 0":        {SplitMix(0), 0xe220a8397b1dcdaf},
		"SplitMix of 1":        {SplitMix(1), 0x910a2dec89025cc1},
	} {
		if test.got != test.want {
			t.Errorf("%s: %#x, want %#x", name, test.got, test.want)
		}
	}
}
