package nodes

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"slotbench/internal/base/known"
	"slotbench/internal/redis/resp"
	"slotbench/targets/nodes/scripted"
)

// holder is a server with four databases. Its SCAN begins with an empty page.
type holder struct {
	info      string
	keys      [4]int
	forbidden []string
	uncounted bool // DBSIZE says 0
	db        int
}

func (h *holder) answer(_ int, words []string) []byte {
	if slices.Contains(h.forbidden, words[0]) {
		return resp.AppendError(nil, "NOPERM no")
	}
	switch words[0] {
	case "INFO":
		return resp.AppendBulk(nil, h.info)
	case "SELECT":
		db, _ := strconv.Atoi(words[1])
		if db >= len(h.keys) {
			return resp.AppendError(nil, "ERR DB index is out of range")
		}
		h.db = db
		return scripted.OK()
	case "DBSIZE":
		if h.uncounted {
			return []byte(":0\r\n")
		}
		return fmt.Appendf(nil, ":%d\r\n", h.keys[h.db])
	case "RANDOMKEY":
		if h.keys[h.db] == 0 {
			return []byte("$-1\r\n")
		}
		return resp.AppendBulk(nil, "0")
	case "SCAN":
		if words[1] == "0" {
			return scripted.List(resp.AppendBulk(nil, "18446744073709551615"), scripted.List())
		}
		var names []string
		for i := range h.keys[h.db] {
			names = append(names, strconv.Itoa(i), "0") // a key may come twice
		}
		return scripted.List(resp.AppendBulk(nil, "0"), scripted.Fields(names...))
	}
	return scripted.Unknown(words)
}

func shown[T any](v known.Value[T]) string {
	content, err := v.Get()
	if err != nil {
		return "?"
	}
	return fmt.Sprint(content)
}

func TestKeyspace(t *testing.T) {
	const (
		none    = "# Server\r\nredis_version:7.1\r\n"
		empty   = "# Keyspace\r\n"
		zero    = empty + "db0:keys=0,expires=0\r\n"
		kvrocks = "kvrocks_version:2.14.0\r\n" + empty
	)
	blind := []string{"DBSIZE", "SCAN", "RANDOMKEY", "SELECT"}
	for name, c := range map[string]struct {
		holder
		want string // whether database 0 holds keys, how many, the other databases, the total
	}{
		"INFO alone":            {holder{info: empty + "db0:keys=5\r\ndb2:keys=1\r\n", forbidden: blind}, "true 5 [2] 6"},
		"INFO alone, empty":     {holder{info: empty, forbidden: blind}, "false 0 [] 0"},
		"no section":            {holder{info: none, keys: [4]int{5, 0, 0, 2}}, "true 5 [3] 7"},
		"no section, empty":     {holder{info: none}, "false 0 [] 0"},
		"no INFO":               {holder{keys: [4]int{0, 3}, forbidden: []string{"INFO"}}, "false 0 [1] 3"},
		"no section, no DBSIZE": {holder{info: none, keys: [4]int{5, 1}, forbidden: blind[:1]}, "true 5 [1] 6"},
		"only RANDOMKEY":        {holder{info: none, keys: [4]int{5}, forbidden: blind[:2]}, "true ? [] ?"},
		"no SELECT":             {holder{info: none, keys: [4]int{5}, forbidden: blind[3:]}, "true 5 ? ?"},
		"nothing answers":       {holder{info: none, keys: [4]int{5}, forbidden: blind}, "? ? ? ?"},
		"a line is left out":    {holder{info: empty, keys: [4]int{5, 1}}, "true 5 [1] 6"},
		"a line without keys":   {holder{info: empty + "db0:expires=0\r\n", keys: [4]int{5}}, "true 5 [] 5"},
		"not counted yet":       {holder{info: zero, keys: [4]int{5}, uncounted: true}, "true 5 [] 5"},
		"only DBSIZE is wrong":  {holder{info: none, keys: [4]int{5}, uncounted: true}, "true 5 [] 5"},
		"an old count":          {holder{info: kvrocks + "db0:keys=9\r\n", keys: [4]int{2}}, "true 2 [] 2"},
		"too many to count":     {holder{info: zero, keys: [4]int{20_005}, uncounted: true}, "true ? [] ?"},
		"not counted, no SCAN":  {holder{info: zero, keys: [4]int{5}, uncounted: true, forbidden: blind[1:]}, "? ? [] ?"},
		"Dragonfly, no SCAN":    {holder{info: "dragonfly_version:df\r\n" + zero, forbidden: blind[1:]}, "false 0 [] 0"},
	} {
		t.Run(name, func(t *testing.T) {
			n := New(Options{}, scripted.Start(t, 1, c.answer).Nodes)
			defer n.Close()
			k := n.Keyspace(t.Context(), 0)
			if got := shown(k.Holds(0)) + " " + shown(k.Keys(0)) + " " + shown(k.Others()) + " " + shown(k.Total()); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestKeyspaceOfAbsentNode(t *testing.T) {
	servers := scripted.Start(t, 1, (&holder{}).answer)
	n := New(Options{}, servers.Nodes)
	defer n.Close()
	servers.Answers(func(int, []string) []byte { return []byte("?\r\n") })
	for i := range 2 {
		if k := n.Keyspace(t.Context(), i); shown(k.Holds(0)) != "?" || shown(k.Others()) != "?" {
			t.Errorf("node %d: %+v is known", i, k)
		}
	}
}
