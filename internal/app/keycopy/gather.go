package keycopy

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"slices"
	"strconv"

	"slotbench/internal/redis/product"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/walk"
)

// The limits for reading large values. A server answers no other request during
// a DUMP. Large values are therefore read in pieces. WATCH shows whether the
// value has changed in that time; if it has, it is read again.
const (
	gatherFrom  = 4 << 20 // values that take at least this many bytes of server memory are read in pieces
	gatherTries = 3
	// gatherElements is the number of elements in one piece. With 2000
	// elements, other clients of a busy server would wait for 10 ms.
	gatherElements = 250
)

// gathering reads one value in pieces, and builds from them the payload that
// DUMP would return.
type gathering struct {
	l         *link
	name      []byte
	kind      rdb.Kind
	awaitTurn func(elements, bytes int) error
	piece     int // size of the last piece in bytes, which is the estimate for the next piece
	window    walk.Window
	size      int // of the value in bytes, roughly
	length    int // of a list; 0 for other values

	body     []byte
	elements uint64
	expiring bool // some fields of the hash expire, so the payload has an expiry time for each field
	// seen holds the hashes of the elements that were read, because SCAN
	// may return an element twice if the value changes. It is nil at the
	// first attempt, whose result counts only if the value has not changed.
	seen map[uint64]struct{}
	seed maphash.Seed
}

// gather reads a value of about size bytes in pieces, and calls awaitTurn before each. It
// returns nil if only DUMP can read the value, if the key does not exist, or if
// the key has moved to another node.
//
// If a set, hash or sorted set keeps changing, the result contains each element
// as it was at some moment during the read.
func (l *link) gather(name []byte, size int, awaitTurn func(elements, bytes int) error) (payload []byte, err error) {
	expiring := false
	for try := 1; ; try++ {
		g := &gathering{l: l, name: name, size: size, awaitTurn: awaitTurn, expiring: expiring, seed: maphash.MakeSeed()}
		if try > 1 {
			g.seen = map[uint64]struct{}{}
		}
		whole, steady, err := g.read()
		if err != nil || !whole {
			return nil, err
		}
		if g.expiring && !expiring { // this attempt has found the first field that expires: begin again
			expiring = true
			try--
			continue
		}
		ordered := g.kind == rdb.String || g.kind == rdb.List
		switch {
		case steady, try == gatherTries && !ordered:
			return g.payload(), nil
		case try == gatherTries:
			return nil, nil
		}
	}
}

// payload returns the value as DUMP would. The encoding is one that every
// server can read, except for hashes with expiring fields.
func (g *gathering) payload() []byte {
	t := map[rdb.Kind]rdb.Type{rdb.List: rdb.TypeList, rdb.Set: rdb.TypeSet, rdb.Hash: rdb.TypeHash, rdb.SortedSet: rdb.TypeSortedSet}[g.kind]
	version := uint16(rdb.Version)
	if g.expiring {
		t, version = rdb.TypeHashExpiring, rdb.ValkeyVersion
	}
	if g.kind == rdb.String {
		return rdb.AppendDump(nil, rdb.TypeString, g.body)
	}
	head := rdb.AppendLength(nil, g.elements)
	return rdb.AppendPayload(make([]byte, 0, len(g.body)+payloadRoom), t, version, append(head, g.body...))
}

// payloadRoom is an upper bound on a payload's overhead in bytes.
const payloadRoom = 64

// request sends a command and returns the reply. ok is false if the server
// refuses the command.
func (g *gathering) request(words ...[]byte) (reply resp.Reply, ok bool, err error) {
	g.l.queue(words...)
	if err := g.l.send(); err != nil {
		return reply, false, err
	}
	reply, err = g.l.next()
	return reply, err == nil && !reply.IsError(), err
}

// read reads the value once. The result whole is false if the value cannot be
// read in pieces, and steady is false if it changed during the read.
func (g *gathering) read() (whole, steady bool, err error) {
	if _, ok, err := g.request([]byte("WATCH"), g.name); !ok {
		return false, false, err
	}
	defer func() {
		if err == nil && !steady {
			_, _, err = g.request([]byte("UNWATCH"))
		}
	}()
	reply, ok, err := g.request([]byte("TYPE"), g.name)
	if !ok {
		return false, false, err
	}
	switch g.kind = rdb.ParseKind(string(reply.Text)); g.kind {
	case rdb.String, rdb.List:
		whole, err = g.ranges()
	case rdb.Set, rdb.Hash, rdb.SortedSet:
		whole, err = g.scan()
	}
	if !whole || err != nil {
		return false, false, err
	}
	count := pieceCommands[g.kind].count
	g.l.out = resp.AppendCommand(g.l.out, "MULTI")
	g.l.queue(count, g.name)
	if reply, _, err = g.request([]byte("EXEC")); err != nil {
		return false, false, err
	}
	for range 2 {
		if reply, err = g.l.next(); err != nil {
			return false, false, err
		}
	}
	if reply.IsError() {
		return false, false, nil
	}
	// Also compare the numbers of elements: a server refuses a payload that
	// contains an element twice.
	return true, reply.Kind == resp.Array && bytes.HasSuffix(reply.Raw, fmt.Appendf(nil, "\n:%d\r\n", g.elements)), nil
}

// nextElements returns how many elements the server has room to send in the next piece.
// Those of a list may differ from the ones before them, so they count at least like the mean of its rest.
func (g *gathering) nextElements(most int) int {
	if left := g.length - int(g.elements); left > 0 {
		g.window.Saw((g.size - len(g.body)) / left)
	}
	return g.window.Take(g.l.replyBytes(), make([]int, most))
}

// ranges reads a string or a list from its beginning to its end.
func (g *gathering) ranges() (whole bool, err error) {
	if g.kind == rdb.List {
		reply, ok, err := g.request(pieceCommands[rdb.List].count, g.name)
		if !ok {
			return false, err
		}
		g.length, _ = strconv.Atoi(string(reply.Text))
	}
	for at, step := 0, 0; ; at += step {
		command := []byte("GETRANGE")
		if step = min(pieceBytes, g.l.replyBytes()); g.kind == rdb.List {
			command = []byte("LRANGE")
			step = g.nextElements(pieceTexts)
		}
		if err := g.awaitTurn(1, g.piece); err != nil {
			return false, err
		}
		reply, ok, err := g.request(command, g.name, strconv.AppendInt(nil, int64(at), 10), strconv.AppendInt(nil, int64(at+step-1), 10))
		if !ok {
			return false, err
		}
		g.piece = len(reply.Raw)
		if g.kind == rdb.String {
			g.body = append(g.body, reply.Text...)
			g.elements = uint64(len(g.body))
			if len(reply.Text) < step {
				return true, nil
			}
			continue
		}
		for part := range resp.List(reply.Raw) {
			g.body = rdb.AppendString(g.body, part.Text)
			g.window.Saw(len(part.Text))
			g.elements++
		}
		if reply.Len < step {
			return true, nil
		}
	}
}

// scan reads a set, a hash or a sorted set.
func (g *gathering) scan() (whole bool, err error) {
	command := map[rdb.Kind]string{rdb.Set: "SSCAN", rdb.Hash: "HSCAN", rdb.SortedSet: "ZSCAN"}[g.kind]
	width := 2
	if g.kind == rdb.Set {
		width = 1
	}
	for cursor := []byte("0"); ; {
		if err := g.awaitTurn(1, g.piece); err != nil {
			return false, err
		}
		reply, ok, err := g.request([]byte(command), g.name, cursor, []byte("COUNT"), strconv.AppendInt(nil, int64(g.nextElements(gatherElements)), 10))
		if !ok {
			return false, err
		}
		g.piece = len(reply.Raw)
		var texts [][]byte
		parts := resp.ElementsOf(append([]byte(nil), reply.Raw...)) // copy the reply, because the next command overwrites the link's buffer
		parts.Next()
		next, _ := parts.Next()
		cursor = next.Text
		parts.Next() // skip the header of the array of elements
		for part, ok := parts.Next(); ok; part, ok = parts.Next() {
			texts = append(texts, part.Text)
			g.window.Saw(len(part.Text))
		}
		if needs, err := g.needsDump(texts, width); needs || err != nil {
			return false, err
		}
		if may, err := g.membersMayExpire(texts); may || err != nil {
			return false, err
		}
		if err := g.take(texts, width); errors.Is(err, errOnlyDump) {
			return false, nil
		} else if err != nil {
			return false, err
		}
		if string(cursor) == "0" {
			return true, nil
		}
	}
}

// take adds elements to the payload. Each element consists of width strings.
func (g *gathering) take(texts [][]byte, width int) error {
	times, err := g.expiries(texts)
	if err != nil {
		return err
	}
	for n := 0; n+width <= len(texts); n += width {
		if g.seen != nil {
			hash := maphash.Bytes(g.seed, texts[n])
			if _, twice := g.seen[hash]; twice {
				continue
			}
			g.seen[hash] = struct{}{}
		}
		g.elements++
		g.body = rdb.AppendString(g.body, texts[n])
		switch g.kind {
		case rdb.SortedSet:
			score, err := strconv.ParseFloat(string(texts[n+1]), 64)
			if err != nil {
				return err
			}
			g.body = binary.LittleEndian.AppendUint64(g.body, math.Float64bits(score))
		case rdb.Hash:
			g.body = rdb.AppendString(g.body, texts[n+1])
			if g.expiring {
				g.body = binary.LittleEndian.AppendUint64(g.body, uint64(times[n/2]))
			}
		}
	}
	return nil
}

// membersMayExpire reports whether one of some members of a set expires, or the server
// will not say. No payload that gathering builds can hold such a time, so only DUMP can read the set.
func (g *gathering) membersMayExpire(members [][]byte) (bool, error) {
	if g.kind != rdb.Set || g.l.noMemberTTL || len(members) == 0 {
		return false, nil
	}
	words := [][]byte{[]byte("SPEXPIRETIME"), g.name, []byte("MEMBERS"), strconv.AppendInt(nil, int64(len(members)), 10)}
	reply, ok, err := g.request(append(words, members...)...)
	if !ok {
		g.l.noMemberTTL = err == nil && product.MeansNoCommand(string(reply.Text))
		return !g.l.noMemberTTL, err
	}
	if reply.Kind != resp.Array {
		return true, nil
	}
	for part := range resp.List(reply.Raw) {
		if at, err := strconv.ParseInt(string(part.Text), 10, 64); err != nil || at >= 0 {
			return true, nil
		}
	}
	return false, nil
}

// errOnlyDump means that a server does not say whether fields expire.
var errOnlyDump = errors.New("the value cannot be read in pieces")

// expiries returns the expiry times of a hash's fields. They are -1 for fields
// that never expire.
func (g *gathering) expiries(texts [][]byte) ([]int64, error) {
	times := slices.Repeat([]int64{-1}, len(texts)/2)
	if g.kind != rdb.Hash || len(texts) == 0 {
		return nil, nil
	}
	words := [][]byte{[]byte("HPEXPIRETIME"), g.name, []byte("FIELDS"), strconv.AppendInt(nil, int64(len(times)), 10)}
	for n := range times {
		words = append(words, texts[2*n])
	}
	reply, ok, err := g.request(words...)
	if err == nil && !ok && !product.MeansNoCommand(string(reply.Text)) {
		err = errOnlyDump
	}
	if !ok { // without the command, the server has no fields that expire
		return times, err
	}
	n := 0
	for part := range resp.List(reply.Raw) {
		if at, err := strconv.ParseInt(string(part.Text), 10, 64); err == nil && at > 0 && n < len(times) {
			times[n], g.expiring = at, true
		}
		n++
	}
	return times, nil
}
