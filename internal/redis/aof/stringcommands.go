package aof

import (
	"bytes"
	"strconv"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

var stringCommands = map[string]handler{
	"SET":         {3, func(s *Keyspace, c *Command) { s.setString(c, 1, 2, s.expiryOption(c, 1, 3)) }},
	"GETSET":      {3, func(s *Keyspace, c *Command) { s.setString(c, 1, 2, never) }},
	"SETEX":       {4, func(s *Keyspace, c *Command) { s.setString(c, 1, 3, c.expiry(2, inSeconds)) }},
	"PSETEX":      {4, func(s *Keyspace, c *Command) { s.setString(c, 1, 3, c.expiry(2, inMillis)) }},
	"SETNX":       {3, (*Keyspace).setNew},
	"MSETNX":      {3, (*Keyspace).setNew},
	"MSET":        {3, func(s *Keyspace, c *Command) { s.setPairs(c, 1, len(c.Args)) }},
	"MSETEX":      {4, func(s *Keyspace, c *Command) { s.setPairs(c, 2, 2+2*c.number(1, 0)) }},
	"APPEND":      {3, func(s *Keyspace, c *Command) { s.lengthen(c, func(n uint64) uint64 { return n + c.length(2) }) }},
	"SETRANGE":    {4, (*Keyspace).setRange},
	"SETBIT":      {4, func(s *Keyspace, c *Command) { s.lengthen(c, atLeast(c.number(2, 0)/8+1)) }},
	"BITFIELD":    {5, (*Keyspace).bitField},
	"BITOP":       {4, (*Keyspace).bitOperation},
	"INCR":        {2, (*Keyspace).count},
	"DECR":        {2, (*Keyspace).count},
	"INCRBY":      {3, (*Keyspace).count},
	"DECRBY":      {3, (*Keyspace).count},
	"INCRBYFLOAT": {3, func(s *Keyspace, c *Command) { s.lengthen(c, atLeast(len(c.Args[2]))) }},
	"PFADD":       {2, (*Keyspace).addToHyperLogLog},
	"PFMERGE":     {2, (*Keyspace).mergeHyperLogLogs},
}

// setString sets the key c.Args[name] to c.Args[value].
func (s *Keyspace) setString(c *Command, name, value int, e expiry) {
	n, isInteger := resp.ParseInt(c.Args[value])
	s.put(s.selected, c.Args[name], key{kind: rdb.String, length: c.length(value), integer: isInteger, shared: isInteger && rdb.IsShared(n), expiry: e})
}

// setPairs sets the keys in Args[from:to]. Each key is followed by its value, and the
// last by any options.
func (s *Keyspace) setPairs(c *Command, from, to int) {
	for i := from; i+1 < min(to, len(c.Args)); i += 2 {
		s.setString(c, i, i+1, s.expiryOption(c, i, to))
	}
}

// setNew applies SETNX and MSETNX, which set all keys or none.
func (s *Keyspace) setNew(c *Command) {
	for i := 1; i < len(c.Args); i += 2 {
		if s.taken(s.selected, c.Args[i]) {
			return
		}
	}
	s.setPairs(c, 1, len(c.Args))
}

// lengthen computes a string's new length by applying the given function to the
// old one. A missing key has length 0.
func (s *Keyspace) lengthen(c *Command, to func(uint64) uint64) {
	k, _ := s.find(c.Args[1])
	if k.kind != rdb.String {
		k = key{}
	}
	hyperLogLog := c.is(0, "PFADD") || c.is(0, "PFMERGE")
	rough := k.roughLength || k.unsure || hyperLogLog || c.is(0, "INCRBYFLOAT")
	s.put(s.selected, c.Args[1], key{kind: rdb.String, length: to(k.length), roughLength: rough, expiry: k.expiry, hyperLogLog: hyperLogLog})
}

func atLeast(length int) func(uint64) uint64 {
	return func(n uint64) uint64 { return max(n, uint64(max(length, 1))) }
}

func (s *Keyspace) setRange(c *Command) {
	if c.length(3) > 0 { // writing an empty string does not create a key
		s.lengthen(c, atLeast(c.number(2, 0)+int(c.length(3))))
	}
}

// count applies INCR and similar commands, whose result is an integer.
func (s *Keyspace) count(c *Command) {
	k, there := s.find(c.Args[1])
	if !there || k.kind != rdb.String {
		k = key{length: 1, shared: true}
	}
	s.put(s.selected, c.Args[1], key{kind: rdb.String, length: k.length, roughLength: true, integer: true, shared: k.shared, expiry: k.expiry})
}

// bitField applies BITFIELD key [SET type offset value | INCRBY …], which
// extends the string up to the last bit that it writes.
func (s *Keyspace) bitField(c *Command) {
	end := 0
	for i := 2; i+3 < len(c.Args); {
		switch {
		case c.is(i, "GET"):
			i += 3
		case c.is(i, "SET") || c.is(i, "INCRBY"):
			bits := 0
			if len(c.Args[i+1]) > 1 {
				bits, _ = strconv.Atoi(string(c.Args[i+1][1:]))
			}
			offset, times := bytes.CutPrefix(c.Args[i+2], []byte("#"))
			from, _ := strconv.Atoi(string(offset))
			if times {
				from *= bits
			}
			end = max(end, from+bits)
			i += 4
		default:
			i++
		}
	}
	if end > 0 {
		s.lengthen(c, atLeast((end+7)/8))
	}
}

// bitOperation applies BITOP operation destination source … The result is as
// long as the longest source. If no source exists, the destination is removed.
func (s *Keyspace) bitOperation(c *Command) {
	longest, unsure := uint64(0), false
	rough := false
	for _, name := range c.Args[3:] {
		k, _ := s.find(name)
		longest, unsure = max(longest, k.length), unsure || k.unsure
		rough = rough || k.roughLength
	}
	if longest == 0 {
		s.remove(s.selected, c.Args[2])
		return
	}
	s.put(s.selected, c.Args[2], key{kind: rdb.String, length: longest, roughLength: rough, unsure: unsure})
}

// The sizes of a HyperLogLog in bytes: an empty one, each element of a sparse
// one, the largest sparse one, and a dense one.
const (
	emptyHyperLogLogBytes = 18
	addedElementBytes     = 2
	maxSparseBytes        = 3000
	denseBytes            = 12304
)

func (s *Keyspace) addToHyperLogLog(c *Command) {
	s.lengthen(c, func(n uint64) uint64 {
		n = max(n, emptyHyperLogLogBytes) + addedElementBytes*uint64(len(c.Args)-2)
		if n > maxSparseBytes {
			return denseBytes
		}
		return n
	})
}

func (s *Keyspace) mergeHyperLogLogs(c *Command) {
	longest := uint64(emptyHyperLogLogBytes)
	for _, name := range c.Args[1:] {
		k, _ := s.find(name)
		longest = max(longest, k.length)
	}
	s.lengthen(c, atLeast(int(longest)))
}
