package main

import (
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestDumpAgainstItsServer has keys for which MEMORY USAGE and the model of a dump disagree.
// That is no growth, and changes no fitted value.
func TestDumpAgainstItsServer(t *testing.T) {
	testkit.Long(t)
	for name, test := range map[string]struct {
		server *peer.Server
		write  string
		unit   string
	}{
		"hash":    {peer.Redis8, "redis.call('HSET', 'k', 'f' .. i, string.rep('v', 20))", "keys"},
		"strings": {peer.Redis8, "redis.call('SET', 'k:' .. i, 'v')", "bytes"},
		"set":     {peer.Redis7, "redis.call('SADD', 'k', 'm' .. i)", "bytes"},
		"pending": {peer.Redis7, "redis.call('XADD', 'k', '1-' .. i, 'f', 'v') redis.pcall('XGROUP', 'CREATE', 'k', 'g', 0) " +
			"redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'k', '>')", "keys"},
	} {
		t.Run(name, func(t *testing.T) {
			addr := test.server.Start(t)
			conn := peer.Dial(t, addr)
			conn.Text("EVAL", "for i = 1, 1000 do "+test.write+" end return 'OK'", "0")
			conn.Text("SAVE")
			dump := filepath.Join(conn.Value("CONFIG", "GET", "dir").Elems[1].Text, "dump.rdb")
			out := expect(t, []string{"diff", dump, "redis://" + addr, "--format", "json"})
			if text := strings.ReplaceAll(out, " ", ""); !strings.Contains(text, `"changed":false`) || !strings.Contains(text, `"unit":"`+test.unit) {
				t.Errorf("want no change in %s: %s", test.unit, out)
			}
			if name != "hash" {
				return
			}
			for _, input := range []string{dump, "redis://" + addr} {
				spec, _ := fitOf(t, input)
				if shape := firstShape(t, spec); shape.Bytes < 12*shape.Elements || shape.Bytes > 30*shape.Elements {
					t.Errorf("%s: %+v, want values of about 20 bytes", input, shape)
				}
			}
		})
	}
}
