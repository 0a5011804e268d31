package command_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// comparison compares the replies of Redis and of the slotbench node to a
// command. It returns "" if they agree, and otherwise a description of the
// difference. A comparison may send further commands to both servers.
type comparison func(d *differ, command []string, theirs, ours resp.Value) (mismatch string)

// exact is a comparison that requires equal replies.
func exact(d *differ, _ []string, theirs, ours resp.Value) string {
	if d.newer {
		theirs, ours = withShortNumbers(theirs), withShortNumbers(ours)
	}
	return difference(oneLine(theirs), oneLine(ours))
}

// withShortNumbers returns v with its decimal numbers in their shortest form,
// as versions after Redis 7.0 write them.
func withShortNumbers(v resp.Value) resp.Value {
	if f, err := strconv.ParseFloat(v.Text, 64); err == nil && strings.Contains(v.Text, ".") {
		v.Text = strconv.FormatFloat(f, 'g', -1, 64)
	}
	v.Elems = slices.Clone(v.Elems)
	for i, e := range v.Elems {
		v.Elems[i] = withShortNumbers(e)
	}
	return v
}

// difference compares two formatted replies. It returns "" if they are equal,
// and otherwise a description of the difference.
func difference(theirs, ours string) string {
	if theirs == ours {
		return ""
	}
	at := 0
	for at < min(len(theirs), len(ours)) && theirs[at] == ours[at] {
		at++
	}
	if at = max(0, at-60); at > 0 {
		return fmt.Sprintf("Redis replies …%.400s, slotbench …%.400s (from byte %d on)", theirs[at:], ours[at:], at)
	}
	return fmt.Sprintf("Redis replies %.400s, slotbench %.400s", theirs, ours)
}

// sortedGroups divides the elements of a reply into groups of the given size,
// and returns the sorted groups.
func sortedGroups(v resp.Value, group int) []string {
	var parts []string
	for chunk := range slices.Chunk(v.Elems, group) {
		var b strings.Builder
		for _, e := range chunk {
			b.WriteString(oneLine(e) + " ")
		}
		parts = append(parts, b.String())
	}
	slices.Sort(parts)
	return parts
}

// grouped returns a comparison for replies whose elements form groups, such as
// a field and its value. The groups must be equal, but may be in any order.
func grouped(group int) comparison {
	return func(d *differ, command []string, theirs, ours resp.Value) string {
		if theirs.Elems == nil || ours.Elems == nil || theirs.Kind != ours.Kind {
			return exact(d, command, theirs, ours)
		}
		return difference(fmt.Sprint(sortedGroups(theirs, group)), fmt.Sprint(sortedGroups(ours, group)))
	}
}

var (
	unordered = grouped(1)
	pairwise  = grouped(2)
)

// tolerance is the largest difference between two TTLs or timestamps that count
// as equal. The servers run a command one after the other, possibly on a busy
// machine.
const tolerance = spread / 10

// near returns a comparison for TTLs or timestamps in the given unit. They may
// differ by the tolerance. Negative numbers, such as -1 for "no expiry", must
// be equal.
func near(unit time.Duration) comparison {
	return func(d *differ, command []string, theirs, ours resp.Value) string {
		a, _ := theirs.Int()
		b, _ := ours.Int()
		if theirs.Kind == resp.Int && ours.Kind == resp.Int && a >= 0 && b >= 0 {
			if off := max(a-b, b-a); off >= 0 && off <= int64(tolerance/unit) {
				return ""
			}
		}
		return exact(d, command, theirs, ours)
	}
}

// random returns a comparison for commands that choose random elements. The
// parameter list is a command that returns all elements of the key. slotbench's
// reply may contain only those elements, and must have the same shape as
// Redis's. The comparison does not work inside a transaction.
func random(list ...string) comparison {
	return func(d *differ, command []string, theirs, ours resp.Value) string {
		whole := len(command) > 1 || list[0] == "KEYS"
		if theirs.Kind != ours.Kind || len(theirs.Elems) != len(ours.Elems) || theirs.Err() != nil || !whole {
			return exact(d, command, theirs, ours)
		}
		read := []string{list[0]}
		if list[0] != "KEYS" {
			read = append(read, command[1])
		}
		known := make(map[string]bool)
		for _, e := range leaves(d.ours.Value(append(read, list[1:]...)...)) {
			known[e] = true
		}
		mine := leaves(ours)
		for _, e := range mine {
			if !known[e] {
				return fmt.Sprintf("slotbench replies %q, which the key does not contain", e)
			}
		}
		distinct := func(texts []string) int { return len(slices.Compact(slices.Sorted(slices.Values(texts)))) }
		positive := len(command) > 2 && !strings.HasPrefix(command[2], "-")
		if positive && len(command) == 3 && distinct(mine) != distinct(leaves(theirs)) {
			return fmt.Sprintf("Redis replies %s, slotbench %s; one of them repeats elements", oneLine(theirs), oneLine(ours))
		}
		return ""
	}
}

// leaves returns all scalar values in a reply, including those in nested arrays.
func leaves(v resp.Value) (texts []string) {
	switch v.Kind {
	case resp.Null:
		return nil
	case resp.Array, resp.Set, resp.Map, resp.Push:
		for _, e := range v.Elems {
			texts = append(texts, leaves(e)...)
		}
		return texts
	}
	return []string{v.Text}
}

// popped is a comparison for SPOP. The replies must have the same shape, and
// the popped members must no longer be in the set. Then popped adds the members
// again. Otherwise, the servers would have different data, and a seed would not
// always lead to the same run.
func popped(d *differ, command []string, theirs, ours resp.Value) string {
	if theirs.Kind != ours.Kind || len(theirs.Elems) != len(ours.Elems) || theirs.Err() != nil || len(command) < 2 {
		return exact(d, command, theirs, ours)
	}
	a, b := leaves(theirs), leaves(ours)
	key := command[1]
	for _, m := range b {
		if v := d.theirs.Value("SISMEMBER", key, m); v.Text != "1" && !slices.Contains(a, m) {
			return fmt.Sprintf("slotbench popped %q, which the set does not contain", m)
		}
		if v := d.ours.Value("SISMEMBER", key, m); v.Text != "0" {
			return fmt.Sprintf("slotbench popped %q, but it is still in the set", m)
		}
	}
	for s, gone := range map[*peer.Conn][]string{d.theirs: a, d.ours: b} {
		if len(gone) > 0 {
			slices.Sort(gone)
			s.Value(append([]string{"SADD", key}, gone...)...)
		}
	}
	return ""
}

// scanned returns a comparison for SCAN and similar commands. It repeats the
// command until the scan has ended. Then both servers must have returned the
// same groups of elements. `at` is the position of the cursor among the
// arguments.
func scanned(at, group int) comparison {
	return func(d *differ, command []string, theirs, ours resp.Value) string {
		if len(theirs.Elems) != 2 || len(ours.Elems) != 2 {
			return exact(d, command, theirs, ours)
		}
		follow := func(s *peer.Conn, v resp.Value) []string {
			var all []string
			for command := slices.Clone(command); ; v = s.Value(command...) {
				all = append(all, sortedGroups(v.Elems[1], group)...)
				if command[at] = v.Elems[0].Text; command[at] == "0" {
					slices.Sort(all)
					return slices.Compact(all)
				}
			}
		}
		if command[at] != "0" {
			return "" // a nonzero cursor means different things to the two servers
		}
		return difference(fmt.Sprint(follow(d.theirs, theirs)), fmt.Sprint(follow(d.ours, ours)))
	}
}

// expiresSoon is a comparison for commands that make a key expire soon. The
// replies must be equal. Then expiresSoon waits until the key has expired on both
// servers.
func expiresSoon(d *differ, command []string, theirs, ours resp.Value) string {
	if mismatch := exact(d, command, theirs, ours); mismatch != "" || len(command) < 2 {
		return mismatch
	}
	limit := time.Now().Add(tolerance)
	for _, s := range []*peer.Conn{d.theirs, d.ours} {
		for ttl := s.Value("PTTL", command[1]); ; ttl = s.Value("PTTL", command[1]) {
			if left, _ := ttl.Int(); left < 0 || left > int64(minLifetimeMillis) {
				break
			}
			if time.Now().After(limit) {
				return "timed out waiting for the key to expire"
			}
		}
	}
	return ""
}

// minLifetimeMillis is less than any generated time to live. A key with a shorter
// time to live is expected to expire soon.
const minLifetimeMillis = int64(spread/time.Millisecond) / 2

// quote formats a command so that redis-cli can run it.
func quote(words []string) string {
	var b strings.Builder
	for i, w := range words {
		if i > 0 {
			b.WriteByte(' ')
		}
		if w != "" && strings.IndexFunc(w, func(r rune) bool { return r <= ' ' || r >= 0x7f || r == '"' || r == '\'' || r == '\\' }) < 0 {
			b.WriteString(w)
			continue
		}
		b.WriteByte('"')
		for _, c := range []byte(w) {
			switch {
			case c == '"' || c == '\\':
				b.WriteString(`\` + string(rune(c)))
			case c >= ' ' && c < 0x7f:
				b.WriteByte(c)
			default:
				b.WriteString(`\x` + strconv.FormatInt(int64(c)>>4, 16) + strconv.FormatInt(int64(c)&15, 16))
			}
		}
		b.WriteByte('"')
	}
	return b.String()
}

// sized is a comparison that requires the same number of elements.
func sized(d *differ, command []string, theirs, ours resp.Value) string {
	if theirs.Kind == resp.Array && ours.Kind == resp.Array && len(theirs.Elems) == len(ours.Elems) {
		return ""
	}
	return exact(d, command, theirs, ours)
}

// repacked returns a comparison that first calls `by`, and then restores the
// key from its own dump on both servers. This gives the value the same encoding
// on both. SORT changes the encoding of a sorted set that it reads, but only in
// Redis. SPOP changes the encoding of some sets in Redis.
func repacked(by comparison) comparison {
	return func(d *differ, command []string, theirs, ours resp.Value) string {
		if mismatch := by(d, command, theirs, ours); mismatch != "" || len(command) < 2 {
			return mismatch
		}
		key := command[1]
		for _, s := range []*peer.Conn{d.theirs, d.ours} {
			if kind := s.Text("TYPE", key); kind == "zset" || kind == "set" {
				ends := max("0", s.Text("PEXPIRETIME", key)) // PEXPIRETIME returns -1 if there is no expiry, but RESTORE needs 0
				s.Text("RESTORE", key, ends, s.Text("DUMP", key), "REPLACE", "ABSTTL")
			}
		}
		return ""
	}
}

// collated is a comparison for SORT with the option ALPHA. It requires equal
// replies, unless an element contains a zero byte. Redis compares strings only up
// to that byte, so several elements may count as equal and come in any order.
// Then only the number of elements must agree.
func collated(d *differ, command []string, theirs, ours resp.Value) string {
	zero := func(text string) bool { return strings.Contains(text, "\x00") }
	if slices.ContainsFunc(slices.Concat(leaves(theirs), leaves(ours)), zero) {
		return sized(d, command, theirs, ours)
	}
	return exact(d, command, theirs, ours)
}

// refCount is a comparison for OBJECT REFCOUNT. It requires equal replies, with
// one exception: for a small integer that COPY has created, Redis replies 1,
// but slotbench replies with the reference count of a shared object. Redis
// gives that count for all other small integers too.
func refCount(d *differ, command []string, theirs, ours resp.Value) string {
	if oneLine(theirs) == `:"1"` && oneLine(ours) == `:"2147483647"` {
		return ""
	}
	return exact(d, command, theirs, ours)
}

// opened is a comparison for MULTI. The replies must be equal. Then it ends the
// transaction with DISCARD.
func opened(d *differ, command []string, theirs, ours resp.Value) string {
	if mismatch := exact(d, command, theirs, ours); mismatch != "" {
		return mismatch
	}
	return d.same(exact, "DISCARD")
}

// watched is a comparison for WATCH. The replies must be equal. Then it runs
// PERSIST or APPEND on the last key, followed by a transaction. The transaction
// must succeed on both servers or fail on both.
func watched(d *differ, command []string, theirs, ours resp.Value) string {
	if mismatch := exact(d, command, theirs, ours); mismatch != "" {
		return mismatch
	}
	key := command[len(command)-1]
	sequence := [][]string{{"PERSIST", key}, {"MULTI"}, {"TYPE", key}, {"EXEC"}}
	if len(key) > 3 { // choose by the key's length, so that runs are reproducible
		sequence[0] = []string{"APPEND", key, ""}
	}
	for _, words := range sequence {
		if mismatch := d.same(exact, words...); mismatch != "" {
			return mismatch
		}
	}
	return ""
}
