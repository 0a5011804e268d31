package aof

import (
	"bytes"
	"math"
	"slices"

	"slotbench/internal/redis/rdb"
)

var streamCommands = map[string]handler{
	"XADD":          {5, (*Keyspace).addEntry},
	"XTRIM":         {4, func(s *Keyspace, c *Command) { s.trimEntries(c.Args[1], c.maxLen(2, len(c.Args))) }},
	"XDEL":          {3, func(s *Keyspace, c *Command) { s.deleteEntries(c.Args[1], len(c.Args)-2) }},
	"XGROUP CREATE": {5, (*Keyspace).makeGroup},
}

// addEntry applies XADD key [NOMKSTREAM] [MAXLEN|MINID …] id field value …
func (s *Keyspace) addEntry(c *Command) {
	x := s.change(c.Args[1], rdb.Stream)
	fields := 3
	for fields < len(c.Args)-2 && !isStreamID(c.Args[fields-1]) {
		fields++
	}
	for i := fields; i < len(c.Args); i++ {
		x.note(c.Args[i], c.length(i))
	}
	x.grew(1, 1, 0)
	s.trimEntries(c.Args[1], c.maxLen(2, fields))
}

// isStreamID reports whether an argument is the ID of an entry: two numbers
// joined by a hyphen, or * if the server chose it.
func isStreamID(text []byte) bool {
	millis, seq, _ := bytes.Cut(text, []byte{'-'})
	return string(text) == "*" || isDigits(millis) && isDigits(seq)
}

func isDigits(text []byte) bool {
	return len(text) > 0 && !slices.ContainsFunc(text, func(b byte) bool { return b < '0' || b > '9' })
}

// maxLen returns the argument of MAXLEN, which limits the number of entries.
// Without MAXLEN, it returns math.MaxInt.
func (c *Command) maxLen(from, to int) int {
	at := c.option(from, "MAXLEN")
	if at == 0 || at+1 >= to {
		return math.MaxInt
	}
	if c.is(at+1, "=") || c.is(at+1, "~") {
		at++
	}
	return c.number(at+1, math.MaxInt)
}

func (s *Keyspace) trimEntries(name []byte, most int) {
	if x := s.existing(name, rdb.Stream); x != nil && most >= 0 && x.most > uint64(most) {
		s.deleteEntries(name, int(x.most)-most)
	}
}

func (s *Keyspace) deleteEntries(name []byte, n int) {
	if x := s.existing(name, rdb.Stream); x != nil {
		x.shrank(uint64(n), uint64(n))
	}
}

// makeGroup applies XGROUP CREATE key group id MKSTREAM, which creates a stream.
func (s *Keyspace) makeGroup(c *Command) {
	if c.option(5, "MKSTREAM") > 0 {
		s.change(c.Args[2], rdb.Stream)
	}
}
