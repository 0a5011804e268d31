package aof

import "slotbench/internal/redis/rdb"

var hashCommands = map[string]handler{
	"HSET":         {4, func(s *Keyspace, c *Command) { s.replaceFields(c, 2, never) }},
	"HMSET":        {4, func(s *Keyspace, c *Command) { s.replaceFields(c, 2, never) }},
	"HSETNX":       {4, (*Keyspace).setNewField},
	"HSETEX":       {6, (*Keyspace).setExpiringFields},
	"HINCRBY":      {4, func(s *Keyspace, c *Command) { s.setFields(c, 2, 4) }},
	"HINCRBYFLOAT": {4, func(s *Keyspace, c *Command) { s.setFields(c, 2, 4) }},
	"HDEL":         {3, func(s *Keyspace, c *Command) { s.take(c.Args[1], rdb.Hash, c.Args[2:]) }},
	"HGETDEL":      {5, func(s *Keyspace, c *Command) { s.take(c.Args[1], rdb.Hash, c.Args[4:]) }},
}

// setFields sets the fields in Args[from:to]. Each field is followed by its
// value.
func (s *Keyspace) setFields(c *Command, from, to int) {
	h := s.change(c.Args[1], rdb.Hash)
	if h.members == nil {
		h.addedAtMost(uint64((to-from)/2), 0)
		return
	}
	for i := from; i+1 < to; i += 2 {
		length := c.length(i + 1)
		if h.members == nil { // the elements are no longer tracked
			h.addedBetween(0, 1, c.length(i)+length)
			continue
		}
		if old, known := h.members[string(c.Args[i])]; known {
			h.textBytes -= min(h.textBytes, uint64(old))
		} else {
			h.noteText(nil, c.length(i))
		}
		h.noteText(c.Args[i+1], length)
		s.set(h, c.Args[i], float64(packedLength(c.Args[i+1], length)))
	}
}

func (s *Keyspace) setNewField(c *Command) {
	if h := s.existing(c.Args[1], rdb.Hash); h == nil || !h.contains(c.Args[2]) {
		s.setFields(c, 2, 4)
	}
}

// setExpiringFields applies HSETEX key … FIELDS count field value …
func (s *Keyspace) setExpiringFields(c *Command) {
	at := c.option(2, "FIELDS")
	switch options := (&Command{Args: c.Args[:at]}); {
	case options.option(2, "KEEPTTL") > 0:
		s.setFields(c, at+2, len(c.Args))
	case at > 0:
		s.replaceFields(c, at+2, s.expiryOption(options, 1, 2))
	}
}

// replaceFields sets the fields in Args[from:], and their expiry.
func (s *Keyspace) replaceFields(c *Command, from int, e expiry) {
	s.setFields(c, from, len(c.Args))
	h := s.collection(c.Args[1])
	for i := from; i < len(c.Args); i += 2 {
		h.expireField(c.Args[i], e)
	}
}

// take removes members or fields from a key.
func (s *Keyspace) take(name []byte, kind rdb.Kind, members [][]byte) {
	h := s.existing(name, kind)
	if h == nil {
		return
	}
	if h.members == nil { // a logged command has removed at least one element
		h.removedBetween(1, uint64(len(members)))
	} else {
		for _, member := range members {
			s.unset(h, member)
		}
	}
	s.removeIfEmpty(name)
}
