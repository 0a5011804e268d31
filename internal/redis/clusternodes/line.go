// Package clusternodes parses the reply to CLUSTER NODES, and nodes.conf, which has
// the same lines:
//
//	id host:port@bus[,hostname] flags primary ping pong epoch link slots…
//
// A slot has the form 5 or 5-9. On the line of the node that was asked, there are
// also [5->-id] for a slot that it is migrating and [5-<-id] for one that it is
// importing.
//
// [Lines] gives the single lines, and [ParseView] the whole cluster as one node sees
// it. No other package splits this text. The package connects to no server.
package clusternodes

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/slot"
)

// The positions of the fields in a line.
const (
	fieldID = iota
	fieldAddr
	fieldFlags
	fieldPrimary
	fieldPing
	fieldPong
	fieldEpoch
	fieldSlots = 8
)

// Line describes one server. Its address and its slots are parsed only on request, so
// that a fault in a part that the caller does not need is no error.
type Line struct {
	Number int    // in the text, from 1
	Text   string // without its line ending

	ID    string
	Flags []string // such as "master" and "fail?"
	Of    string   // the id of a replica's primary
	Epoch uint64   // the server's configuration epoch

	PingSent     int64 // Unix milliseconds; 0 unless an answer is due
	PongReceived int64 // Unix milliseconds

	addr  string
	slots []string
}

// ErrMalformed is the error for a line that does not describe a server.
var ErrMalformed = errors.New("want ID ADDRESS FLAGS PRIMARY PING PONG EPOCH LINK SLOT…")

// Lines returns the lines of a text that describe servers. A line that lacks fields
// comes with ErrMalformed, and has only its Number and Text.
func Lines(text string) iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		number := 0
		for raw := range strings.Lines(NamePrimary(text)) {
			number++
			fields := strings.Fields(raw)
			if len(fields) == 0 || fields[0] == "vars" { // the last line of nodes.conf
				continue
			}
			line := Line{Number: number, Text: strings.TrimRight(raw, "\r\n")}
			err := line.fill(fields)
			if !yield(line, err) {
				return
			}
		}
	}
}

func (l *Line) fill(fields []string) error {
	if len(fields) < fieldSlots {
		return ErrMalformed
	}
	l.ID = fields[fieldID]
	l.Flags = strings.Split(fields[fieldFlags], ",")
	l.Of = fields[fieldPrimary]
	l.Epoch, _ = strconv.ParseUint(fields[fieldEpoch], 10, 64)
	l.PingSent, _ = strconv.ParseInt(fields[fieldPing], 10, 64)
	l.PongReceived, _ = strconv.ParseInt(fields[fieldPong], 10, 64)
	l.addr = fields[fieldAddr]
	l.slots = fields[fieldSlots:]
	return nil
}

// Find returns the first complete line of a text that matches, such as [Line.IsMyself].
func Find(text string, matches func(Line) bool) (line Line, found bool) {
	for line, err := range Lines(text) {
		if err == nil && matches(line) {
			return line, true
		}
	}
	return Line{}, false
}

// Resembles reports whether a text begins like a reply to CLUSTER NODES.
func Resembles(text string) bool {
	for line, err := range Lines(text) {
		return err == nil && strings.Contains(line.addr, ":") && (line.IsPrimary() || line.IsReplica())
	}
	return false
}

// Has reports whether the line has a flag.
func (l Line) Has(flag string) bool { return slices.Contains(l.Flags, flag) }

// IsMyself reports whether the line is that of the node that was asked.
func (l Line) IsMyself() bool { return l.Has("myself") }

// IsPrimary reports whether the server is a primary.
func (l Line) IsPrimary() bool { return l.Has("master") || l.Has("primary") }

// IsReplica reports whether the server is a replica.
func (l Line) IsReplica() bool { return l.Has("slave") || l.Has("replica") }

// ListsSlots reports whether the server owns a slot, or has one open.
func (l Line) ListsSlots() bool { return len(l.slots) > 0 }

// Node returns the server's id and address. The host is empty if the server does not
// know its own address yet.
func (l Line) Node() (slot.Node, error) {
	node, err := ParseAddr(l.addr)
	node.ID = l.ID
	return node, err
}

// BusPort returns the port of the cluster bus, or 0 if the line has none.
func (l Line) BusPort() int {
	_, bus, _ := strings.Cut(l.addr, "@")
	bus, _, _ = strings.Cut(bus, ",")
	port, _ := strconv.Atoi(bus)
	return port
}

// Owned returns the slots that the server owns.
func (l Line) Owned() ([]slot.Range, error) {
	var owned []slot.Range
	for _, word := range l.slots {
		if isOpen(word) {
			continue
		}
		r, err := ParseRange(word)
		if err != nil {
			return nil, err
		}
		owned = append(owned, r)
	}
	return owned, nil
}

// Open is a slot that is moving between two nodes, or whose move was
// interrupted. Its keys may be on both nodes. If it moved to a third node, the
// keys on To would become unreachable.
type Open struct {
	Slot     slot.Slot
	From, To string // ids of the nodes
}

// Open returns the slots that the server is migrating or importing. Only the line of
// the node that was asked lists them.
func (l Line) Open() ([]Open, error) {
	var open []Open
	for _, word := range l.slots {
		if !isOpen(word) {
			continue
		}
		one, err := parseOpen(word, l.ID)
		if err != nil {
			return nil, err
		}
		open = append(open, one)
	}
	return open, nil
}

func isOpen(word string) bool { return strings.HasPrefix(word, "[") }

// parseOpen parses "[5->-id]", a slot that the reporting node is migrating
// away, or "[5-<-id]", a slot that it is importing.
func parseOpen(word, reporter string) (Open, error) {
	inner := strings.Trim(word, "[]")
	number, peer, leaves := strings.Cut(inner, "->-")
	open := Open{From: reporter, To: peer}
	if !leaves {
		number, peer, _ = strings.Cut(inner, "-<-")
		open = Open{From: peer, To: reporter}
	}
	n, err := strconv.ParseUint(number, 10, 16)
	if err != nil || n >= uint64(slot.DefaultCount) || peer == "" {
		return Open{}, fmt.Errorf("open slot %q: want [SLOT->-ID] or [SLOT-<-ID]", word)
	}
	open.Slot = slot.Slot(n)
	return open, nil
}

// ParseRange parses a slot, or a range of slots such as 5-9.
func ParseRange(word string) (slot.Range, error) {
	if !strings.Contains(word, "-") {
		word += "-" + word
	}
	ranges, err := slot.ParseRanges(word, slot.DefaultCount)
	if err != nil || len(ranges) != 1 {
		return slot.Range{}, fmt.Errorf("slots %s: want FIRST-LAST within 0-%d", word, slot.DefaultCount-1)
	}
	return ranges[0], nil
}

// ParseAddr parses host:port[@bus][,name][,field=value…].
func ParseAddr(text string) (slot.Node, error) {
	addr, more, _ := strings.Cut(text, ",")
	addr, _, _ = strings.Cut(addr, "@")
	name, _, _ := strings.Cut(more, ",")
	if strings.Contains(name, "=") { // without a hostname, Redis 7.2 has shard-id=… in its place
		name = ""
	}
	host, digits, found := strings.CutLast(addr, ":") // IPv6 addresses have no brackets
	port, err := strconv.ParseUint(digits, 10, 16)
	if !found || err != nil {
		return slot.Node{}, fmt.Errorf("address %q: want HOST:PORT", text)
	}
	return slot.Node{Host: strings.Trim(host, "[]"), Port: int(port), Hostname: name}, nil
}
