package keyspec

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/resp"
)

// Description is what a server says about a command that the table lacks. Recordings store it.
type Description struct {
	Name string     `json:"name"` // in capitals; a subcommand follows its container: "XGROUP|CREATE"
	Keys []Position `json:"keys"`
	// Confined means that the command acts only on these keys, and never waits.
	Confined bool `json:"confined"`
}

// Position locates some keys of a Description. Argument 0 is the command's name.
type Position struct {
	Place  string `json:"place"`          // one of placeNames
	First  int    `json:"first"`          // the first key, numkeys, or the earliest position of Word
	Last   int    `json:"last,omitempty"` // of a fixed range; -1 is the last argument
	Step   int    `json:"step"`
	Word   string `json:"word,omitempty"`
	Writes bool   `json:"writes,omitempty"`
}

var placeNames = []string{fixed: "fixed", counted: "counted", afterWord: "after_word", halfAfter: "half_after", restAfter: "rest_after"}

// The fields of a command's row in the reply to COMMAND INFO. Redis 6 added the categories, and
// Redis 7 what follows them.
const (
	infoName = iota
	_        // arity
	infoFlags
	infoFirstKey
	infoLastKey
	infoStep
	infoCategories
	_ // tips
	infoKeySpecs
	infoSubcommands
	infoFields
)

// Describe reads a command's row in the reply to COMMAND INFO, and returns it and its subcommands.
// name is the one that clients send, which rename-command makes differ from the row's.
//
// It leaves out a command whose keys the row does not locate for certain, and one without keys,
// since that may still use some, as FLUSHALL and FT.SEARCH do.
func Describe(name string, row resp.Value) (found []Description) {
	fields := make([]resp.Value, infoFields)
	copy(fields, row.Elems)
	d := Description{Name: strings.ToUpper(name), Keys: positionsOf(fields), Confined: isConfined(fields)}
	if d.command() != nil {
		found = append(found, d)
	}
	for _, sub := range fields[infoSubcommands].Elems {
		if len(sub.Elems) > 0 {
			_, subcommand, _ := strings.Cut(sub.Elems[infoName].Text, "|")
			found = append(found, Describe(name+"|"+subcommand, sub)...)
		}
	}
	return found
}

// lists reports whether an array has any of some words.
func lists(array resp.Value, words ...string) bool {
	return slices.ContainsFunc(array.Elems, func(v resp.Value) bool { return slices.Contains(words, strings.ToLower(v.Text)) })
}

func isConfined(fields []resp.Value) bool {
	original := strings.ToUpper(fields[infoName].Text)
	return lists(fields[infoFlags], "readonly", "write") &&
		!lists(fields[infoFlags], "admin", "blocking") &&
		!lists(fields[infoCategories], "@dangerous", "@scripting") &&
		original != "MOVE" && original != "COPY" // see LeavesDatabase
}

// positionsOf returns the positions of all keys, or nil.
func positionsOf(fields []resp.Value) (all []Position) {
	flags := fields[infoFlags]
	keySpecs := fields[infoKeySpecs].Elems
	writes := !lists(flags, "readonly")
	if len(keySpecs) == 0 && !lists(flags, "movablekeys", "pubsub") {
		return []Position{{
			Place: placeNames[fixed], First: number(fields[infoFirstKey]), Last: number(fields[infoLastKey]), Step: number(fields[infoStep]),
			Writes: writes,
		}}
	}
	for _, keySpec := range keySpecs {
		p, ok := positionOf(keySpec)
		if !ok {
			return nil
		}
		p.Writes = writes && !lists(field(keySpec, "flags"), "ro")
		all = append(all, p)
	}
	// XREADGROUP is a write, yet declares its keys as read.
	if writes && !slices.ContainsFunc(all, func(p Position) bool { return p.Writes }) {
		for i := range all {
			all[i].Writes = true
		}
	}
	// A module that finds its keys by a function of its own may declare only some of them.
	moves := func(p Position) bool { return p.Place != placeNames[fixed] }
	if lists(flags, "movablekeys") && !slices.ContainsFunc(all, moves) {
		return nil
	}
	return all
}

// positionOf translates a key specification, and reports whether a Position can express it.
func positionOf(keySpec resp.Value) (p Position, ok bool) {
	begin, find := field(keySpec, "begin_search"), field(keySpec, "find_keys")
	from := func(part resp.Value, name string) int { return number(field(field(part, "spec"), name)) }
	last, limit := from(find, "lastkey"), max(from(find, "limit"), 1)
	p.Step = from(find, "keystep")
	var at place
	switch field(begin, "type").Text + " " + field(find, "type").Text {
	case "index range":
		at, ok = fixed, limit == 1
		p.First = from(begin, "index")
		if p.Last = last; last >= 0 {
			p.Last += p.First
		}
	case "index keynum":
		at, ok = counted, from(find, "firstkey") == from(find, "keynumidx")+1
		p.First = from(begin, "index") + from(find, "keynumidx")
	case "keyword range":
		at, ok = map[[2]int]place{{0, 1}: afterWord, {-1, 1}: restAfter, {-1, 2}: halfAfter}[[2]int{last, limit}]
		p.First = from(begin, "startfrom")
		p.Word = strings.ToUpper(field(field(begin, "spec"), "keyword").Text)
	}
	p.Place = placeNames[at]
	return p, ok && !lists(field(keySpec, "flags"), "incomplete", "not_key")
}

func field(v resp.Value, name string) resp.Value {
	found, _ := v.Field(name)
	return found
}

func number(v resp.Value) int {
	n, _ := v.Int()
	return int(n)
}

// maxPosition is far beyond any command's, and far from an overflow.
const maxPosition = 1 << 10

// plainName matches names that are safe to print, and no longer than maxName.
var plainName = regexp.MustCompile(`^[A-Z0-9_.:-]{1,32}(\|[A-Z0-9_.:-]{1,32})?$`)

// command returns the row for a description, or nil if that is impossible or of a later release.
func (d Description) command() *Command {
	if len(d.Keys) == 0 || !plainName.MatchString(d.Name) {
		return nil
	}
	c := &Command{Name: strings.Replace(d.Name, "|", " ", 1), Traits: Learned}
	if !d.Confined {
		c.Traits |= Unconfined
	}
	for _, p := range d.Keys {
		at := slices.Index(placeNames, p.Place)
		if at < 0 || min(p.First, p.Step) < 1 || max(p.First, p.Step, p.Last) > maxPosition {
			return nil
		}
		s := spec{place: place(at), first: p.First, last: p.Last, step: p.Step, word: p.Word}
		if p.Writes {
			s.effect = anything
		}
		c.specs = append(c.specs, s)
	}
	return c
}

// learned extends the table for the whole process, so that every reader of a log finds the same
// keys. Its map is replaced, never changed.
var (
	learned  atomic.Pointer[map[string]*Command]
	learning sync.Mutex // held while learned is replaced
)

// Learn makes Find know more commands. It ignores impossible descriptions, and never overrides the
// table: a recording from elsewhere must not pass FLUSHALL off as a read.
func Learn(descriptions []Description) {
	learning.Lock()
	defer learning.Unlock()
	all := map[string]*Command{}
	if before := learned.Load(); before != nil {
		maps.Copy(all, *before)
	}
	for _, d := range descriptions {
		if c := d.command(); c != nil && Of(c.Name) == unknown {
			all[d.Name] = c
		}
	}
	learned.Store(&all)
}

// findLearned is Find for the learned commands. name is args[0] in capitals, and may be appended to.
func findLearned(name []byte, args [][]byte) *Command {
	all := learned.Load()
	if all == nil {
		return nil
	}
	if len(args) > 1 && len(args[1]) <= maxName {
		if c := (*all)[string(appendUpper(append(name, '|'), args[1]))]; c != nil {
			return c
		}
	}
	return (*all)[string(name)]
}

// Label returns how a report names an unknown command. A damaged log may have anything in its place.
func Label(name []byte) string {
	if label := appendUpper(nil, name[:min(len(name), maxName+1)]); plainName.Match(label) {
		return string(label)
	}
	return "unreadable names"
}
