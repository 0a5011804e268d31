package aof

import (
	"bytes"
	"slices"
	"strconv"

	"slotbench/internal/redis/rdb"
)

var streamCommands = map[string]handler{
	"XADD":          {5, (*Keyspace).addEntry},
	"XTRIM":         {4, func(s *Keyspace, c *Command) { s.trimEntries(c, len(c.Args)) }},
	"XDEL":          {3, func(s *Keyspace, c *Command) { s.deleteEntries(c.Args[1], len(c.Args)-2) }},
	"XGROUP CREATE": {5, (*Keyspace).createGroup},
	"XSETID":        {1, nothing}, // an ID has a fixed size, unlike the pending entries of XCLAIM
	"XGROUP SETID":  {1, nothing},
}

// addEntry applies XADD key [NOMKSTREAM] [MAXLEN|MINID …] id field value …
func (s *Keyspace) addEntry(c *Command) {
	stream := s.change(c.Args[1], rdb.Stream)
	firstField := 3 // unless there are options; it follows the ID
	if at := c.trimOption("MINID", 5); at > 0 && !isStreamID(c.Args[2]) {
		firstField = min(at+2, len(c.Args))
	}
	for firstField < len(c.Args)-2 && !isStreamID(c.Args[firstField-1]) {
		firstField++
	}
	for i := firstField + 1; i < len(c.Args); i += 2 { // entries share the names of their fields
		stream.noteText(c.Args[i], c.length(i))
		if i > firstField+1 {
			stream.textBytes += packedHeadBytes
		}
	}
	if at := max(c.option(2, "IDMP"), c.option(2, "IDMPAUTO")); at > 0 && at < firstField {
		s.noteUnfollowed("XADD IDMP") // the log has the duplicates too, which the server drops
	}
	stream.addedOne()
	stream.added = append(stream.added, idMillis(c.Args[firstField-1]))
	s.trimEntries(c, firstField)
}

// isStreamID reports whether an argument is the ID of an entry: two numbers
// joined by a hyphen, or * if the server chose it.
func isStreamID(text []byte) bool {
	millis, seq, _ := bytes.Cut(text, []byte{'-'})
	return string(text) == "*" || (isDigits(millis) && isDigits(seq))
}

func isDigits(text []byte) bool {
	return len(text) > 0 && !slices.ContainsFunc(text, func(b byte) bool { return b < '0' || b > '9' })
}

// idMillis returns the first part of an ID.
func idMillis(id []byte) uint64 {
	millis, _, _ := bytes.Cut(id, []byte{'-'})
	n, _ := strconv.ParseUint(string(millis), 10, 64)
	return n
}

// trimOption returns the position of the argument of MAXLEN or MINID in c.Args[:to], or 0.
func (c *Command) trimOption(word string, to int) int {
	at := c.option(2, word)
	if at == 0 || at+1 >= to {
		return 0
	}
	if c.is(at+1, "=") || c.is(at+1, "~") {
		at++
	}
	return min(at+1, len(c.Args)-1)
}

// trimEntries applies MAXLEN or MINID in c.Args[:to]. The ids of a dump's entries are
// unknown, so MINID removes them only once it has reached a later entry.
func (s *Keyspace) trimEntries(c *Command, to int) {
	stream := s.existing(c.Args[1], rdb.Stream)
	if stream == nil {
		return
	}
	if at := c.option(2, "ACKED"); at > 0 && at < to { // it spares the entries that a group still needs
		s.noteUnfollowed(string(bytes.ToUpper(c.Args[0])) + " ACKED")
	}
	limit := -1
	if at := c.trimOption("MAXLEN", to); at > 0 {
		limit = c.number(at, limit)
	} else if at := c.trimOption("MINID", to); at > 0 {
		if older, found := slices.BinarySearch(stream.added, idMillis(c.Args[at])); older > 0 || found {
			limit = len(stream.added) - older
		}
	}
	if limit >= 0 && stream.maxLen > uint64(limit) {
		s.deleteEntries(c.Args[1], int(stream.maxLen)-limit)
	}
}

// deleteEntries deletes n entries of a stream.
func (s *Keyspace) deleteEntries(key []byte, n int) {
	if stream := s.existing(key, rdb.Stream); stream != nil {
		stream.removed(uint64(n))
		stream.added = stream.added[len(stream.added)-int(min(uint64(len(stream.added)), stream.maxLen)):]
	}
}

// createGroup applies XGROUP CREATE key group id MKSTREAM, which creates a stream.
func (s *Keyspace) createGroup(c *Command) {
	if c.option(5, "MKSTREAM") > 0 {
		s.change(c.Args[2], rdb.Stream)
	}
}
