package keyspec

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// show returns the keys of a command as text, each with its position, effect,
// type, and the position of its value.
func show(line string) string {
	args := bytes.Fields([]byte(line))
	c := Find(args)
	if c == nil {
		return "unknown"
	}
	keys, err := c.Keys(nil, args)
	var b strings.Builder
	b.WriteString(c.Name)
	for _, k := range keys {
		fmt.Fprintf(&b, " | %d %s", k.Arg, k.Kind)
		for i, name := range []string{"writes", "present", "replaces", "may-remove", "removes", "expires"} {
			if k.Effect.Has(1 << i) {
				b.WriteString(" " + name)
			}
		}
		if k.Value > 0 {
			fmt.Fprintf(&b, " value=%d", k.Value)
		}
	}
	if err != nil {
		fmt.Fprintf(&b, " | error: %v", err)
	}
	return b.String()
}

func TestKeys(t *testing.T) {
	for line, want := range map[string]string{
		"get k":                         "GET | 1 string",
		"SET k v EX 9":                  "SET | 1 string writes present replaces value=2",
		"mset a 1 b 2":                  "MSET | 1 string writes present replaces value=2 | 3 string writes present replaces value=4",
		"SMOVE a b m":                   "SMOVE | 1 set writes may-remove | 2 set writes present",
		"RENAME a b":                    "RENAME | 1 unknown writes may-remove removes | 2 unknown writes present replaces",
		"ZUNIONSTORE d 2 a b":           "ZUNIONSTORE | 1 zset writes replaces may-remove | 3 unknown | 4 unknown",
		"XREAD STREAMS a b 0 0":         "XREAD | 2 stream | 3 stream",
		"xgroup create s g $ MKSTREAM":  "XGROUP CREATE | 2 stream writes",
		"XGROUP HELP":                   "XGROUP",
		"MSETEX 2 a 1 b 2 EX 5":         "MSETEX | 2 string writes present replaces expires value=3 | 4 string writes present replaces expires value=5",
		"SORT a BY store LIMIT 0 2":     "SORT | 1 unknown",
		"EVAL s 9 a":                    `EVAL | error: EVAL with 3 arguments: numkeys "9" does not match the keys that follow`,
		"RENAME a":                      "RENAME | 1 unknown writes may-remove removes | error: RENAME with 1 arguments: a key is missing at argument 2",
		"PING":                          "PING",
		"CONFIG GET x":                  "CONFIG",
		"NOSUCH k":                      "unknown",
		strings.Repeat("x", 100) + " k": "unknown",
	} {
		if got := show(line); got != want {
			t.Errorf("%s\n got %s\nwant %s", line, got, want)
		}
	}
}

// checkKeys checks that every key and value position found for args is in range.
func checkKeys(t *testing.T, args [][]byte) {
	c := Find(args)
	if c == nil {
		return
	}
	keys, _ := c.Keys(nil, args)
	for _, k := range keys {
		if k.Arg < 1 || k.Arg >= len(args) || k.Value >= len(args) {
			t.Fatalf("%q: position out of range: key at %d, value at %d", args, k.Arg, k.Value)
		}
	}
}

func FuzzKeys(f *testing.F) {
	for _, example := range examples {
		f.Add(example)
	}
	f.Fuzz(func(t *testing.T, line string) { checkKeys(t, bytes.Fields([]byte(line))) })
}

// TestKeysOfRandomArguments calls Keys for every command with a random number
// of random arguments.
func TestKeysOfRandomArguments(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	words := strings.Fields("a 0 1 2 3 -1 99 STREAMS STORE KEYS GET BY LIMIT COUNT")
	for name := range commands {
		for range 50 {
			args := bytes.Split([]byte(name), []byte("|"))
			for range random.IntN(12) {
				args = append(args, []byte(words[random.IntN(len(words))]))
			}
			checkKeys(t, args)
		}
	}
}

func TestRowsAreConsistent(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range table {
		for name := range strings.FieldsSeq(c.Name) {
			if seen[name] {
				t.Errorf("%s has two rows", name)
			}
			seen[name] = true
		}
		for fault, has := range map[string]bool{
			"a Change without a write":          c.Change != 0 && !c.Writes(),
			"only one of AddsMembers and Group": (c.Change == AddsMembers) != (c.Group > 0),
			"an Answer without a Form":          c.Answer != NoValues && c.Form == "",
			"arguments, but no key or channel":  c.Syntax+c.Form != "" && !c.HasKeys() && !c.Is(Publishes),
			"parts, but no open range of keys":  c.Is(Splittable) && (len(c.specs) != 1 || c.specs[0].last != -1),
		} {
			if has {
				t.Errorf("%s has %s", c.Name, fault)
			}
		}
	}
}
