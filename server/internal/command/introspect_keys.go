package command

import (
	"slices"
	"strings"

	"slotbench/server/internal/command/handler"
)

// keySpec describes where some of a command's keys are among the arguments. The
// format is that of COMMAND INFO in Redis 7: the search field locates the first
// key, and the find field locates the others.
type keySpec struct {
	flags  string // access to the keys, such as "RO ACCESS"
	search specPart
	find   specPart
}

// specPart is the type of keySpec.search and keySpec.find.
type specPart struct {
	kind   string // a type that Redis defines: index, keyword, range, keynum or unknown
	fields []any  // alternating names and values
}

func atIndex(n int) specPart { return specPart{kind: "index", fields: []any{"index", n}} }

// afterWord describes a key that follows a word. The search for the word begins
// at the position `from`.
func afterWord(word string, from int) specPart {
	return specPart{kind: "keyword", fields: []any{"keyword", word, "startfrom", from}}
}

// inRange describes keys that are step positions apart.
// `last` is the position of the last one. It counts from the first key or, if
// it is negative, from the end of the arguments.
func inRange(last, step int) specPart {
	return specPart{kind: "range", fields: []any{"lastkey", last, "keystep", step, "limit", 0}}
}

// counted describes keys that follow a key count.
var counted = specPart{kind: "keynum", fields: []any{"keynumidx", 0, "firstkey", 1, "keystep", 1}}

var unknownPart = specPart{kind: "unknown"}

const (
	readSpec    = "RO ACCESS"
	replaceSpec = "OW UPDATE"
	changeSpec  = "RW ACCESS UPDATE"
	takeSpec    = "RW ACCESS DELETE"
)

// countedAt describes a key count at position index, followed by the keys.
func countedAt(flags string, index int) []keySpec { return []keySpec{{flags, atIndex(index), counted}} }

// storedCounted describes a destination key, the number of source keys, and the
// source keys.
func storedCounted() []keySpec {
	return []keySpec{{replaceSpec, atIndex(1), inRange(0, 1)}, {readSpec, atIndex(2), counted}}
}

// streamSpecs describes the keys of XREAD: the first half of the arguments
// after the word STREAMS. That word is at the position `from` or later.
func streamSpecs(from int) []keySpec {
	return []keySpec{{readSpec, afterWord("STREAMS", from), specPart{kind: "range", fields: []any{"lastkey", -1, "keystep", 1, "limit", 2}}}}
}

// byPattern stands for the keys that SORT reads because of BY or GET. Their
// names depend on the sorted elements.
var byPattern = keySpec{readSpec, unknownPart, unknownPart}

// storedAfter describes a source key, and a destination key after the word
// STORE or STOREDIST. That word is at the position index or later.
func storedAfter(index int) []keySpec {
	return []keySpec{{readSpec, atIndex(1), inRange(0, 1)},
		{replaceSpec, afterWord("STORE", index), inRange(0, 1)}, {replaceSpec, afterWord("STOREDIST", index), inRange(0, 1)}}
}

// specsByName describes the keys of commands whose key positions do not fit
// Command.First, Last and Step.
var specsByName = map[string][]keySpec{
	"eval":              countedAt(changeSpec, 2),
	"evalsha":           countedAt(changeSpec, 2),
	"eval_ro":           countedAt(readSpec, 2),
	"evalsha_ro":        countedAt(readSpec, 2),
	"sintercard":        countedAt(readSpec, 1),
	"zunion":            countedAt(readSpec, 1),
	"zinter":            countedAt(readSpec, 1),
	"zdiff":             countedAt(readSpec, 1),
	"zintercard":        countedAt(readSpec, 1),
	"lmpop":             countedAt(takeSpec, 1),
	"zmpop":             countedAt(takeSpec, 1),
	"blmpop":            countedAt(takeSpec, 2),
	"bzmpop":            countedAt(takeSpec, 2),
	"zunionstore":       storedCounted(),
	"zinterstore":       storedCounted(),
	"zdiffstore":        storedCounted(),
	"georadius":         storedAfter(6),
	"georadiusbymember": storedAfter(5),
	"sort": {{readSpec, atIndex(1), inRange(0, 1)}, byPattern,
		{replaceSpec, unknownPart, unknownPart}},
	"xread":      streamSpecs(1),
	"xreadgroup": streamSpecs(4),
	"sort_ro":    {{readSpec, atIndex(1), inRange(0, 1)}, byPattern},
	"migrate": {{takeSpec, atIndex(3), inRange(0, 1)},
		{takeSpec + " INCOMPLETE", afterWord("KEYS", -2), inRange(-1, 1)}},
}

// specs describes where the keys of the command are. "|" divides KeySpec into
// parts. Each part holds the flags of one key, and the last part applies to all
// remaining keys.
func (c *Command) specs() []keySpec {
	if specs, ok := specsByName[c.full]; ok {
		return specs
	}
	if c.First == 0 {
		return nil
	}
	var specs []keySpec
	parts := strings.Split(c.KeySpec, "|")
	at := c.First
	for ; len(specs) < len(parts)-1; at += c.Step {
		specs = append(specs, keySpec{parts[len(specs)], atIndex(at), inRange(0, 1)})
	}
	last := c.Last
	if last > 0 {
		last -= at
	}
	return append(specs, keySpec{parts[len(parts)-1], atIndex(at), inRange(last, c.Step)})
}

// keySpecs replies with the positions of a command's keys, as COMMAND INFO
// shows them.
func (c *Context) keySpecs(cmd *Command) {
	specs := cmd.specs()
	c.Set(len(specs))
	for _, spec := range specs {
		c.Fields("flags", func() { c.simpleStrings(c.Set, keySpecWords(spec.flags)) },
			"begin_search", func() { c.specPart(spec.search) }, "find_keys", func() { c.specPart(spec.find) })
	}
}

func (c *Context) specPart(p specPart) {
	c.Fields("type", p.kind, "spec", func() { c.Fields(p.fields...) })
}

// keySpecWords splits the access flags of a key. As in Redis, only the short
// ones, such as RO, are in upper case.
func keySpecWords(spec string) []string {
	words := strings.Fields(spec)
	for i, word := range words {
		if len(word) > 2 { // RO, RW, OW and RM stay in upper case
			words[i] = strings.ToLower(word)
		}
	}
	return words
}

// flagsOfKeys returns the access flags for each key in args. If there are more
// keys than flags, the last flags apply to the other keys.
func (c *Command) flagsOfKeys(args [][]byte) []string {
	has := func(from int, word string) bool {
		return slices.ContainsFunc(args[from:], func(arg []byte) bool { return handler.IsWord(arg, word) })
	}
	switch {
	case c.full == "set" && has(3, "get"), c.full == "bitfield" && (has(2, "set") || has(2, "incrby")):
		return []string{changeSpec}
	case c.full == "set":
		return []string{replaceSpec}
	case c.full == "bitfield":
		return []string{readSpec}
	}
	var flags []string
	for _, spec := range c.specs() {
		if spec.search.kind != "unknown" || spec.flags == replaceSpec {
			flags = append(flags, strings.TrimSuffix(spec.flags, " INCOMPLETE"))
		}
	}
	if len(flags) == 0 {
		return []string{c.KeySpec}
	}
	return flags
}
