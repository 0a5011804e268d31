package workloads

import (
	"strings"
	"testing"
)

// TestNamesAreThoseThatLinesWrite holds Reach.Names against the requests themselves.
func TestNamesAreThoseThatLinesWrite(t *testing.T) {
	const streams = 4
	for commands, count := range map[string]int64{
		`send: [{command: "SET {key} x"}, {command: "INCR {key}"}, {command: "GET r{key}"}]`: 3,
		`send: [{command: "SET a{key}b x"}, {command: "LPUSH jobs x"}], first: 7`:            4,
		`send: [{command: "SET {key} x"}], key: "k:%04x:z", first: 15`:                       3,
		`send: [{command: "SET {key} x"}], blocks: true`:                                     streams,
		`send: [{command: "SET n:{number:5-9}:z x"}]`:                                        5,
		`send: [{command: "SET {key}{key} x"}]`:                                              0,
		`send: [{command: "SET {unique} x"}]`:                                                0,
		`send: [{command: "FCALL f 1 {key}"}]`:                                               0,
		`send: [{command: "MY.COMMAND {key}"}]`:                                              0,

		`send: [{command: "EVAL 'redis.call(\"INCR\", KEYS[1] .. \":n\")' 1 {key}"}]`: 0,
	} {
		w := compileLines(t, "keys: 3\ncommands: {"+commands+"}", Options{Prefix: "p:", Streams: streams})
		reach := w.Reach()
		if reach.NameCount != count || (reach.Names == nil) != (count == 0) {
			t.Errorf("%s: %d names, want %d", commands, reach.NameCount, count)
		}
		if reach.Names == nil {
			continue
		}
		listed := map[string]bool{}
		for name := range reach.Names {
			listed[string(name)] = true
		}
		for i := range streams {
			for _, line := range linesSent(t, w.Stream(i), 200) {
				if words := strings.Fields(line); words[0] != "GET" && !listed[words[1]] {
					t.Fatalf("%s: %q is not among %v", commands, words[1], listed)
				}
			}
		}
	}
}
