package handler

import (
	"strconv"

	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/resp"
)

const (
	// SCAN examines defaultScanCount keys unless the client has given COUNT. If
	// COUNT is larger than maxScanCount, SCAN examines only that many, since it
	// must not occupy the event loop for long.
	defaultScanCount = 10
	maxScanCount     = 10_000
)

// CursorArg parses the cursor of SCAN or a similar command. As in Redis, an
// empty string means 0. If ok is false, CursorArg has replied with an error.
func (c *Call) CursorArg(at int) (cursor uint64, ok bool) {
	text := CString(c.Args[at])
	cursor, ok = ParseUnsigned(text)
	if !ok && len(text) > 0 {
		c.Error("ERR invalid cursor")
		return 0, false
	}
	return cursor, true
}

// Scan holds the arguments and the result of SCAN, HSCAN, SSCAN or ZSCAN.
type Scan struct {
	pattern []byte // return only elements that match this; nil: all elements
	Kind    string // return only keys of this type; "": any type
	Count   int

	found []byte // elements for the reply, encoded as RESP
	n     int    // number of elements in s.found
	room  int    // bytes that the reply may have; s.found stops growing once it has more
}

// ScanOptions parses the options, which begin at the argument `from`. If ok is
// false, ScanOptions has replied with an error.
func (c *Call) ScanOptions(s *Scan, from int) (ok bool) {
	s.Count, s.found = defaultScanCount, c.Pack[:0]
	s.room = c.OutLimit - len(c.Out)
	for at := from; at < len(c.Args); at += 2 {
		switch arg, more := c.Args[at], at+1 < len(c.Args); {
		case IsWord(arg, "count") && more:
			n, ok := c.IntBetween(at+1, 1, NoLimit, ErrSyntax)
			if !ok {
				return false
			}
			s.Count = int(min(n, maxScanCount))
		case IsWord(arg, "match") && more:
			if s.pattern, ok = c.PatternArg(at + 1); !ok {
				return false
			}
		case IsWord(arg, "type") && more && c.Host.CommandName() == "scan":
			s.Kind = string(c.Args[at+1])
		default:
			c.Error(ErrSyntax)
			return false
		}
	}
	return true
}

// Add adds an element to the result if it matches the pattern. If the element
// has a value, the value is added too.
func (s *Scan) Add(element []byte, value ...[]byte) {
	if len(s.found) > s.room || s.pattern != nil && !glob.Match(s.pattern, element) {
		return
	}
	s.found = resp.AppendBulk(s.found, element)
	s.n++
	for _, v := range value {
		s.found = resp.AppendBulk(s.found, v)
		s.n++
	}
}

// EndScan replies with the next cursor and the elements found.
func (c *Call) EndScan(s *Scan, next uint64) {
	c.Array(2)
	c.Bulk(strconv.AppendUint(c.Scratch[:0], next, 10))
	c.Array(s.n)
	c.Encoded(s.found)
	if s.found != nil {
		c.RecyclePack(s.found)
	}
}
