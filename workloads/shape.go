package workloads

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// Shape is a row of a family's shapes: some keys, and what each of them holds.
// docs/reference/workload-keys.md explains the columns.
type Shape struct {
	Keys, Expiring int64
	Elements       int64 // 1 for a string
	Bytes          int64 // of all values or members of one key
	Longest        int64 // the first element has at least this many bytes
	Digits         int64 // above 0: the values or members are integers of this length
	Field          int64 // length of the names of a hash's fields
	Score          int64 // digits of a sorted set's scores
	Slot           int64 // of the keys; NoSlot: any
}

// NoSlot is the Slot of a shape whose keys may be anywhere.
const NoSlot = -1

// The limits of shapes.
const (
	MaxShapes        = 1 << 12 // of one family
	MaxShapeElements = 1 << 32
	MaxShapeBytes    = 1 << 40
	MaxShapeString   = 512 << 20 // the length of a string, as in Redis
	maxShapeDigits   = 18
	maxScoreDigits   = 15
)

// shapeColumn is a column of a table of shapes.
type shapeColumn struct {
	name        string
	of          func(*Shape) *int64
	least, most int64
	types       []Type // those for which it has a meaning; nil: all
}

var shapeColumns = []shapeColumn{
	{"keys", func(s *Shape) *int64 { return &s.Keys }, 1, MaxKeys, nil},
	{"expiring", func(s *Shape) *int64 { return &s.Expiring }, 0, MaxKeys, nil},
	{"elements", func(s *Shape) *int64 { return &s.Elements }, 1, MaxShapeElements, []Type{Hash, List, Set, SortedSet, Stream}},
	{"bytes", func(s *Shape) *int64 { return &s.Bytes }, 0, MaxShapeBytes, nil},
	{"longest", func(s *Shape) *int64 { return &s.Longest }, 0, MaxValueBytes, []Type{Hash, List, Set, SortedSet, Stream}},
	{"digits", func(s *Shape) *int64 { return &s.Digits }, 0, maxShapeDigits, []Type{String, Set}},
	{"field", func(s *Shape) *int64 { return &s.Field }, 0, MaxKeySize, []Type{Hash}},
	{"score", func(s *Shape) *int64 { return &s.Score }, 0, maxScoreDigits, []Type{SortedSet}},
	{"slot", func(s *Shape) *int64 { return &s.Slot }, 0, int64(slot.DefaultCount) - 1, nil},
}

// defaultShape holds the values of the columns that a table leaves out.
var defaultShape = Shape{Elements: 1, Slot: NoSlot}

// FormatShapes returns the table for Family.Shapes, without the columns that no row needs.
func FormatShapes(shapes []Shape) string {
	usual := defaultShape
	lines := make([][]string, 1+len(shapes))
	for _, c := range shapeColumns {
		if !slices.ContainsFunc(shapes, func(s Shape) bool { return *c.of(&s) != *c.of(&usual) }) {
			continue
		}
		lines[0] = append(lines[0], c.name)
		for i := range shapes {
			cell := "-"
			if n := *c.of(&shapes[i]); n >= 0 {
				cell = strconv.FormatInt(n, 10)
			}
			lines[1+i] = append(lines[1+i], cell)
		}
	}
	return strings.Join(lists.Map(lines, func(cells []string) string { return strings.Join(cells, " ") }), "\n")
}

// parseShapes reads a table of shapes for a family of the given type.
func parseShapes(text string, kind Type) (shapes []Shape, err error) {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	columns, err := parseShapeHeader(lines[0], kind)
	if err != nil {
		return nil, err
	}
	if rows := len(lines) - 1; rows < 1 || rows > MaxShapes {
		return nil, fmt.Errorf("has %d rows; want 1 to %d below the names of the columns", rows, MaxShapes)
	}
	for i, line := range lines[1:] {
		s, err := parseShape(line, columns, kind)
		if err != nil {
			return nil, fmt.Errorf("row %d: %w", i+1, err)
		}
		shapes = append(shapes, s)
	}
	return shapes, nil
}

func parseShapeHeader(line string, kind Type) (columns []*shapeColumn, err error) {
	for name := range strings.FieldsSeq(line) {
		c := lists.Find(shapeColumns, func(c *shapeColumn) bool { return c.name == name })
		switch {
		case c == nil:
			names := lists.Map(shapeColumns, func(c shapeColumn) string { return c.name })
			return nil, fmt.Errorf("the column %q is unknown; the first line names some of %s", clip(name), strings.Join(names, ", "))
		case slices.Contains(columns, c):
			return nil, fmt.Errorf("has the column %s twice", name)
		case c.types != nil && !slices.Contains(c.types, kind):
			return nil, fmt.Errorf("the column %s has no meaning for type %s, only for %s; leave it out", name, kind, joinTypes(c.types))
		}
		columns = append(columns, c)
	}
	return columns, nil
}

func parseShape(line string, columns []*shapeColumn, kind Type) (Shape, error) {
	s := defaultShape
	cells := strings.Fields(line)
	if len(cells) != len(columns) {
		return s, fmt.Errorf("has %d cells, want %d", len(cells), len(columns))
	}
	for i, c := range columns {
		if cells[i] == "-" {
			continue
		}
		n, err := strconv.ParseInt(cells[i], 10, 64)
		if err != nil || n < c.least || n > c.most {
			return s, fmt.Errorf("%s is %q; want %d to %d", c.name, clip(cells[i]), c.least, c.most)
		}
		*c.of(&s) = n
	}
	longest := int64(MaxValueBytes)
	if kind == String {
		longest = MaxShapeString
	}
	switch {
	case s.Keys == 0:
		return s, errors.New("has no number of keys")
	case s.Expiring > s.Keys:
		return s, fmt.Errorf("has %d keys, of which %d expire", s.Keys, s.Expiring)
	case s.Bytes > s.Elements*longest:
		return s, fmt.Errorf("has values above the limit of %d bytes", longest)
	}
	return s, nil
}

// validateShapes checks a family's shapes.
func validateShapes(f *Faults, at string, in *Family) {
	if in.Shapes == "" {
		return
	}
	if _, known := shapeKinds[in.kind()]; !known {
		f.add(at+".shapes", "has no meaning for type %s; leave it out", in.kind())
		return
	}
	replaced := in.Counter || in.Elements != "" || in.Element != "" || in.Universe != 0 || in.Scores != ""
	f.addIf(replaced, at+".shapes", "can't be combined with counter, elements, element, universe or scores; leave out one of them")
	shapes, err := parseShapes(in.Shapes, in.kind())
	f.addError(at+".shapes", err)
	expires := slices.ContainsFunc(shapes, func(s Shape) bool { return s.Expiring > 0 })
	f.addIf(expires && in.TTL == "", at+".ttl", `is missing, but some keys of the shapes expire; want a time such as "1h" or "30m-1h"`)
}

// shapeKinds holds the types that can have shapes.
var shapeKinds = map[Type]rdb.Kind{
	String: rdb.String, Hash: rdb.Hash, List: rdb.List, Set: rdb.Set, SortedSet: rdb.SortedSet, Stream: rdb.Stream,
}

// nameLetters holds the digits of the names of fields and members. A server takes
// no such name for an integer.
const nameLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

// nameBytes returns the smallest length that gives each element its own name.
func (s *Shape) nameBytes() int64 {
	letters := int64(1)
	for rest := s.Elements - 1; rest >= int64(len(nameLetters)); rest /= int64(len(nameLetters)) {
		letters++
	}
	return letters
}

// length returns the bytes of a value or member. The first elements take the
// remainder of the division.
func (s *Shape) length(kind Type, position int64) int64 {
	if s.Digits > 0 {
		return s.Digits
	}
	length := s.Bytes / s.Elements
	if position < s.Bytes%s.Elements {
		length++
	}
	if position == 0 {
		length = max(length, s.Longest)
	}
	if kind == Set || kind == SortedSet {
		length = max(length, s.nameBytes())
	}
	return length
}

// fieldBytes returns the length of the names of fields. All entries of a stream
// have the same field.
func (s *Shape) fieldBytes(kind Type) int64 {
	switch kind {
	case Hash:
		return max(s.Field, s.nameBytes())
	case Stream:
		return 1
	}
	return 0
}

// Built describes the value of a key of this shape to the model of a server's memory.
func (s *Shape) Built(kind Type) *rdb.Built {
	b := &rdb.Built{
		Kind:        shapeKinds[kind],
		Integers:    s.Digits > 0,
		FieldBytes:  uint64(s.fieldBytes(kind)),
		ScoreDigits: uint64(s.Score),
	}
	from := int64(0)
	for _, to := range [...]int64{1, s.Bytes % s.Elements, s.Elements} {
		if to > from {
			b.Runs = append(b.Runs, rdb.Run{Count: uint64(to - from), Bytes: uint64(s.length(kind, from))})
			from = to
		}
	}
	return b
}
