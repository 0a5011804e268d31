package main

import (
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
)

// TestDumpAgainstItsServer has keys for which MEMORY USAGE and the model of a dump disagree.
// That is no growth, and changes no fitted value.
func TestDumpAgainstItsServer(t *testing.T) {
	testkit.Long(t)
	for name, test := range map[string]struct {
		server *peer.Server
		write  string
	}{
		"hash":    {peer.Redis8, "redis.call('HSET', 'k', 'f' .. i, string.rep('v', 20))"},
		"streams": {peer.Redis8, "if i < 50 then redis.call('XADD', 'k:' .. i, '*', 'f', 'v') end"},
		"strings": {peer.Redis8, "redis.call('SET', 'k:' .. i, 'v')"},
		"set":     {peer.Redis7, "redis.call('SADD', 'k', 'm' .. i)"},
		"pending": {peer.Redis7, "redis.call('XADD', 'k', '1-' .. i, 'f', 'v') redis.pcall('XGROUP', 'CREATE', 'k', 'g', 0) " +
			"redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'k', '>')"},
	} {
		t.Run(name, func(t *testing.T) {
			addr := test.server.Start(t)
			conn := peer.Dial(t, addr)
			conn.Text("EVAL", "for i = 1, 1000 do "+test.write+" end return 'OK'", "0")
			conn.Text("SAVE")
			dump := filepath.Join(conn.Value("CONFIG", "GET", "dir").Elems[1].Text, "dump.rdb")
			out := expect(t, []string{"diff", dump, "redis://" + addr, "--interval=1d", "--format", "json"})
			if text := strings.ReplaceAll(out, " ", ""); !strings.Contains(text, `"changed":false`) || !strings.Contains(text, `"unit":"bytes"`) {
				t.Errorf("want no change in bytes: %s", out)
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

func TestGrowthFromADumpToItsServer(t *testing.T) {
	testkit.Long(t)
	const pages = "for i = 1, 500 do r('SET', 'page:' .. i, string.rep('x', bytes)) end"
	for name, others := range map[string]string{
		"a tiny hash":   "r('HSET', 'config', 'f', 'v')",
		"short streams": "for i = 1, 700 do r('XADD', 'events:' .. i, '*', 'f', 'v') end",
	} {
		t.Run(name, func(t *testing.T) {
			s := dialServer(t, peer.Redis8.Start(t))
			s.lua(others + " local bytes = 500 " + pages)
			dump := s.save()
			s.lua("local bytes = 2500 " + pages)
			args := []string{"diff", dump, s.url, "--interval=1d", "--node-memory=100mb"}
			expect(t, args, "page:*", "!Nothing has grown")
			judge := func(limit string, want int) {
				code, stdout, stderr := analyze(t, "", append(args, "--gate", limit, "--cannot-tell-exit=4")...)
				if code != want {
					t.Errorf("%s: exit %d, want %d: %s%s", limit, code, want, stdout, stderr)
				}
			}
			for _, limit := range []string{"growth < 20%", "growth < 100kB", "full > 365d", "headroom > 365d"} {
				judge(limit, gate.ExitBroken)
			}
			s.lua("for i = 1, 1000 do r('SET', 'new:' .. i, 'v') end")
			judge("growth < 20%", gate.ExitBroken)
		})
	}
}
