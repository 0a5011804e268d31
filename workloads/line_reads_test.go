package workloads

import "testing"

func TestReadsUnwrittenKeys(t *testing.T) {
	for _, c := range []struct {
		load, preload string
		want          bool
	}{
		{"GET big", "PING", true},
		{"GET big", "SET big 1", false},
		{"GET bigger", "SET big 1", true},
		{"HGET user:{n} name", "HSET users:{n} name 1", true},
		{"GET key:{n}", "SET {key} 1", false},
		{"GET {key}", "SET key:3 1", false},
		{"MGET a key:3", "SET {key} 1", false},
		{"GET big", "FCALL fill 0", false},
		{"GET big", "NEW.FILL", false},
		{"SET a 1", "PING", false},
		{"EVAL_RO return 1 a", "PING", false},
	} {
		file := "keys: 5\ncommands: {send: [{command: '" + c.load + "'}]}\npreload: [{send: [{command: '" + c.preload + "'}]}]"
		if got := compileLines(t, file, Options{Prefix: "p:"}).ReadsUnwrittenKeys(); got != c.want {
			t.Errorf("%s after %s: got %v", c.load, c.preload, got)
		}
	}
}
