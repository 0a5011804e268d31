package keyspec

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

// The table must contain every command of a server. The positions of the keys
// and the effects must agree with the server.
func TestTableAgainstServers(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		server := peer.Dial(t, s.Start(t))
		for _, c := range server.Value("COMMAND").Elems {
			const subcommands = 9
			checkCommand(t, server, c)
			for _, sub := range c.Elems[subcommands].Elems {
				checkCommand(t, server, sub)
			}
		}
	})
}

// examples holds commands whose keys follow a word.
var examples = []string{
	"XREAD COUNT 2 BLOCK 1 STREAMS a b 0 0", "XREADGROUP GROUP streams c COUNT 1 STREAMS a b > >", "XREAD STREAMS streams block 0 0",
	"SORT a", "SORT a BY store GET store LIMIT 0 1 STORE b", "SORT a STORE b STORE c", "SORT a LIMIT 0 5 ALPHA",
	"GEORADIUS a 1 2 3 m STORE b", "GEORADIUS a 1 2 3 m COUNT 3 STOREDIST b", "GEORADIUSBYMEMBER a b 3 m STORE c",
	"MIGRATE h 1 a 0 9", "MIGRATE h 1 a 0 9 COPY REPLACE", `MIGRATE h 1 "" 0 9 REPLACE KEYS a b c`, `MIGRATE h 1 "" 0 9 AUTH keys KEYS a b`,
}

func TestExamplesAgainstServers(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		server := peer.Dial(t, s.Start(t))
		for _, example := range examples {
			compareKeys(t, server, strings.Fields(strings.ReplaceAll(example, `""`, "\x00")), nil)
		}
	})
}

// checkCommand compares one row of the reply to COMMAND with the table.
func checkCommand(t *testing.T, server *peer.Conn, row resp.Value) {
	name := strings.ToUpper(row.Elems[0].Text)
	arity, _ := row.Elems[1].Int()
	flags := row.Elems[2].Elems
	c := Named(strings.Replace(name, "|", " ", 1))
	if container, _, found := strings.Cut(name, "|"); c == nil && found {
		c = Named(container)
	}
	if c == nil {
		t.Errorf("%s is not in the table", name)
		return
	}
	if slices.ContainsFunc(flags, func(f resp.Value) bool { return f.Text == "blocking" }) && !c.Is(Waits|WaitsIfAsked) {
		t.Errorf("%s may block, but the table does not say so", name)
	}
	words := strings.Split(name, "|")
	count := int(arity)
	if arity < 0 {
		count = max(int(-arity), 8)
	}
	// Pad with numbers: they are distinct, and any of them can serve as a key count.
	for len(words) < count {
		words = append(words, strconv.Itoa(len(words)))
	}
	compareKeys(t, server, words, flags)
}

// compareKeys compares the keys of a command, and the effects on them, with
// those that the server reports.
func compareKeys(t *testing.T, server *peer.Conn, words []string, flags []resp.Value) {
	args := make([][]byte, len(words))
	for i := range words {
		if words[i] == "\x00" {
			words[i] = ""
		}
		args[i] = []byte(words[i])
	}
	c := Find(args)
	ours, err := c.Keys(nil, args)
	if err != nil {
		t.Errorf("%q: %v", words, err)
	}
	theirs := server.Value(append([]string{"COMMAND", "GETKEYSANDFLAGS"}, words...)...)
	if theirs.Err() != nil && len(ours) > 0 {
		t.Errorf("%q: the server says %s, the table has %v", words, theirs.Text, ours)
		return
	}
	has := func(flags []resp.Value, name string) bool {
		return slices.ContainsFunc(flags, func(v resp.Value) bool { return v.Text == name })
	}
	keys := map[string][]resp.Value{}
	for _, key := range theirs.Elems {
		if name, f := key.Elems[0].Text, key.Elems[1].Elems; name != "" && !has(f, "not_key") {
			keys[name] = f
		}
	}
	for _, key := range ours {
		f, known := keys[words[key.Arg]]
		if !known {
			t.Errorf("%q: the table has a key at %d, but the server reports only %v", words, key.Arg, theirs)
			continue
		}
		delete(keys, words[key.Arg])
		if why := differs(c, key, func(flag string) bool { return has(f, flag) }, has(flags, "readonly")); why != "" {
			t.Errorf("%q, key at %d: %s; the server says %v", words, key.Arg, why, f)
		}
	}
	for name := range keys {
		t.Errorf("%q: the server reports %s as a key, but the table does not", words, name)
	}
}

// differs compares an effect with the server's flags for the key. It returns a
// description of the difference, or "" if they agree.
func differs(c *Command, key Key, has func(string) bool, readonly bool) string {
	changes := !readonly && (has("update") || has("insert") || has("delete"))
	e := key.Effect
	switch {
	case c.Name == "XREADGROUP" || c.Name == "PFDEBUG" || c.Name == "HGETEX":
		// Some servers report these commands as reads, although they
		// change a stream's group, an encoding or the TTLs of fields.
		return ""
	case e.Has(Writes) != changes:
		return fmt.Sprintf("the table has Writes = %t", e.Has(Writes))
	case has("RM") && !e.Has(Removes):
		return "the table lacks Removes"
	case has("delete") && !e.Has(MayRemove) && key.Kind != rdb.Stream:
		// Streams are exempt, because an empty stream still exists.
		return "the table lacks MayRemove"
	case has("OW") && !e.Has(Replaces) && !has("insert"):
		return "the table lacks Replaces"
	case has("insert") && !e.Has(Writes):
		return "the table lacks Writes"
	}
	return ""
}
