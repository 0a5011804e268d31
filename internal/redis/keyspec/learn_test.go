package keyspec

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// Had the table lacked a command, the server's description would find the same keys, or be left out.
func TestDescriptionsAgainstTable(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		server := peer.Dial(t, s.Start(t))
		described := map[string]*Command{}
		for _, row := range server.Value("COMMAND").Elems {
			for _, d := range Describe(row.Elems[infoName].Text, row) {
				described[d.command().Name] = d.command()
			}
		}
		lines := slices.Clone(examples)
		for name := range described {
			lines = append(lines, name+" 1 2 3 4 5 6 7 8")
		}
		for _, line := range lines {
			args := bytes.Fields([]byte(line))
			ours := Find(args)
			if described[ours.Name] == nil {
				continue
			}
			want, _ := ours.Keys(nil, args)
			got, _ := described[ours.Name].Keys(nil, args)
			same := func(g, w Key) bool {
				return g.Arg == w.Arg && (g.Effect.Has(Writes) || !w.Effect.Has(Writes))
			}
			if !slices.EqualFunc(got, want, same) {
				t.Errorf("%s: the description finds %v, and the table %v", line, got, want)
			}
		}
		for names, want := range map[string]string{
			"GET,MSET,DEL,LMPOP,ZUNIONSTORE,XGROUP CREATE": "confined",
			"EVAL,EVAL_RO,BLPOP,XREAD,MOVE,COPY":           "unconfined",
			"SORT,MIGRATE,SPUBLISH,FLUSHALL,KEYS":          "left out",
		} {
			for name := range strings.SplitSeq(names, ",") {
				got := "left out"
				if c := described[name]; c != nil {
					got = map[bool]string{false: "confined", true: "unconfined"}[c.Is(Unconfined)]
				}
				if got != want {
					t.Errorf("%s is %s, want %s", name, got, want)
				}
			}
		}
	})
}

func TestLearn(t *testing.T) {
	first := []Position{{Place: "fixed", First: 1, Last: 1, Step: 1}}
	Learn([]Description{
		{Name: "NEW.GET", Keys: first},
		{Name: "NEW|PUT", Keys: []Position{{Place: "counted", First: 2, Step: 2, Writes: true}}},
		{Name: "NEW.LATER", Keys: []Position{{Place: "elsewhere", First: 1, Step: 1}}},
		{Name: "FLUSHALL", Keys: first},
		{Name: "SFLUSH", Keys: first},
		{Name: "CONFIG|SET", Keys: first},
	})
	for line, want := range map[string]string{
		"new.get k":      "NEW.GET | 1 unknown",
		"new put 1 k v":  "NEW PUT | 3 unknown writes may-remove",
		"new other k":    "unknown",
		"new.later k":    "unknown",
		"FLUSHALL SYNC":  "FLUSHALL",
		"SFLUSH 1 2":     "unknown",
		"CONFIG SET a b": "CONFIG",
	} {
		if got := show(line); got != want {
			t.Errorf("%s\n got %s\nwant %s", line, got, want)
		}
	}
}

// FuzzDescribe reads its text both as a server's reply and as a recording's description.
func FuzzDescribe(f *testing.F) {
	f.Add("*6\r\n+x\r\n:2\r\n*1\r\n+write\r\n:1\r\n:-1\r\n:2\r\n", "x a b c")
	f.Add(`{"name":"X","keys":[{"place":"half_after","first":1,"step":1,"word":"IN"}]}`, "x in a b")
	f.Add(`{"name":"X","keys":[{"place":"counted","first":1,"step":0}]}`, "x 1 a")
	f.Fuzz(func(t *testing.T, text, line string) {
		row, _ := resp.Decode([]byte(text))
		var stored Description
		_ = json.Unmarshal([]byte(text), &stored)
		args := bytes.Fields([]byte("x " + line))
		for _, d := range append(Describe("x", row), stored) {
			if c := d.command(); c != nil {
				keys, _ := c.Keys(nil, args)
				if slices.ContainsFunc(keys, func(k Key) bool { return k.Arg < 1 || k.Arg >= len(args) }) {
					t.Errorf("%+v finds %v in %q", d, keys, args)
				}
			}
		}
	})
}
