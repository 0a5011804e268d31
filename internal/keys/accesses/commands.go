package accesses

import (
	"bytes"
	"strconv"
	"strings"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
)

// command is a command of a MONITOR log.
type command struct {
	args   [][]byte
	nanos  int64
	db     int
	client uint32

	scanners scanners // as the commands so far have shown them

	// Memory for reuse. Only the moves between two collections have different parts.
	keys        []keyspec.Key
	edit, touch Part
}

// appendAccesses appends the accesses of a command. It reports false if the effect
// of the command on keys is unknown.
func (c *command) appendAccesses(all []Access) (_ []Access, known bool) {
	spec := keyspec.Find(c.args)
	switch {
	case spec == nil, Empties(spec.Name), spec.Is(keyspec.Learned) && spec.Writes():
		return all, false
	case spec.Script(): // the commands that it calls have lines of their own
		return all, true
	}
	c.scanners.note(c, spec)
	switch spec.Name {
	case "WATCH", "MEMORY USAGE":
		return all, true
	}
	var err error
	if c.keys, err = spec.Keys(c.keys[:0], c.args); err != nil {
		return all, false
	}
	for _, k := range c.keys {
		key := c.args[k.Arg]
		a := Access{Nanos: c.nanos, Key: key, DB: c.db, NameBytes: len(key), Times: 1, TTLMillis: KeepTTL}
		a.Client = c.client
		a.Command = spec.Name
		if spec.Name == "HGET" || spec.Name == "HMGET" || spec.Name == "HEXISTS" {
			a.Fields = c.args[k.Arg+1:]
		}
		writes := k.Effect.Has(keyspec.Writes)
		if writes {
			c.scanners.assign(c.client, application)
		} else {
			a.Op = c.scanners.opOfRead(c, spec)
		}
		if !writes || keyspec.ReadsWhileWriting(c.args[0]) || spec.Name == "SET" && hasOption(c.args[min(3, len(c.args)):], "GET") {
			all = append(all, a)
		}
		if writes && c.describeWrite(&a, spec, k) {
			all = append(all, a)
		}
		if spec.Change == keyspec.Counts && c.describeCounterExpiry(&a) {
			all = append(all, a)
		}
	}
	return all, true
}

func readOp(spec *keyspec.Command) Op {
	if spec.Is(keyspec.Peeks) {
		return Peek
	}
	return Read
}

// describeWrite completes the access to a key that the command writes. It reports
// false if the command changes nothing after all.
func (c *command) describeWrite(a *Access, spec *keyspec.Command, k keyspec.Key) bool {
	rest := c.args[k.Arg+1:]
	switch name := spec.Name; {
	case spec.Change == keyspec.SetsString:
		at := max(k.Value, k.Arg+1)
		if at >= len(c.args) {
			return false
		}
		c.describeSet(a, name, c.args[at])
	case spec.Change == keyspec.Counts:
		a.Op = Edit
		a.Value = counter
	case spec.Change == keyspec.SetsTTL:
		return len(rest) > 0 && c.describeExpiry(a, name, rest[0])
	case spec.Change == keyspec.Persists && k.Kind == rdb.None:
		a.Op = Expire
		a.TTLMillis = 0
	case name == "GETEX":
		a.Op = Expire
		a.TTLMillis = 0
		return hasOption(rest, "PERSIST") || len(rest) > 1 && c.describeExpiry(a, string(bytes.ToUpper(rest[0])), rest[1])
	default:
		switch {
		case k.Effect.Has(keyspec.Removes):
			a.Op = Delete
		case k.Effect.Has(keyspec.Replaces): // RENAME, SINTERSTORE: a value that the log does not show
			a.Op = Set
			a.TTLMillis = 0
			a.Opaque = name
		case k.Effect.Has(keyspec.Present), k.Kind == rdb.Module && !k.Effect.Has(keyspec.MayRemove):
			a.Op = Edit
			c.edit = Part{Members: c.edit.Members[:0]}
			a.Part = &c.edit
			a.Part.describeEdit(a, spec, k.Kind, rest)
		default:
			a.Op = Touch
			c.touch = Part{Members: c.touch.Members[:0]}
			a.Part = &c.touch
			a.Part.describeTouch(a, spec, rest)
		}
	}
	return true
}

// describeSet completes the access of a command that sets a string.
func (c *command) describeSet(a *Access, name string, text []byte) {
	a.Op = Set
	a.TTLMillis = 0
	a.Value = stringOf(uint64(len(text)))
	a.Value.Text = text
	a.Value.Texts = !isInteger(text)
	var options [][]byte
	switch name {
	case "SETNX", "MSETNX":
		a.Op = Add
	case "SETEX", "PSETEX":
		a.TTLMillis, _ = c.millisLeft(name, c.args[2])
	case "SET":
		options = c.args[3:]
	case "MSETEX":
		options = c.args[min(2+2*len(c.keys), len(c.args)):]
	}
	for i, option := range options {
		switch word := string(bytes.ToUpper(option[:min(len(option), len("KEEPTTL")+1)])); word {
		case "NX":
			a.Op = Add
		case "XX":
			a.Op = Replace
		case "KEEPTTL":
			a.TTLMillis = KeepTTL
		case "EX", "PX", "EXAT", "PXAT":
			if i+1 < len(options) {
				a.TTLMillis, _ = c.millisLeft(word, options[i+1])
			}
		}
	}
}

// describeCounterExpiry turns the access of INCREX into that of an EXPIRE after it. It reports
// false if the command leaves the expiry as it is.
func (c *command) describeCounterExpiry(a *Access) bool {
	a.Value = Value{}
	for i := 2; i < len(c.args); i++ {
		switch option := string(bytes.ToUpper(c.args[i])); option {
		case "PERSIST":
			a.Op = Expire
			a.TTLMillis = 0
			return true
		case "EX", "PX", "EXAT", "PXAT":
			return i+1 < len(c.args) && c.describeExpiry(a, option, c.args[i+1])
		}
	}
	return false
}

// describeExpiry completes the access that gives a key an expiry. A time in the past
// makes the key expire at once.
func (c *command) describeExpiry(a *Access, unit string, number []byte) (valid bool) {
	a.Op = Expire
	a.TTLMillis, valid = c.millisLeft(unit, number)
	return valid
}

// maxTTL is the largest number in an expiry that is taken as it is; in
// milliseconds, it still fits 64 bits.
const maxTTL = 1 << 50

// millisLeft returns the time to live, at least 1 ms, that follows a command or an
// option such as PEXPIREAT or EX.
func (c *command) millisLeft(unit string, number []byte) (millis int64, valid bool) {
	millis, err := strconv.ParseInt(string(number), 10, 64)
	if err != nil {
		return 0, false
	}
	millis = max(0, min(millis, maxTTL))
	if !strings.HasPrefix(unit, "P") {
		millis *= 1000
	}
	if strings.HasSuffix(unit, "AT") {
		millis -= c.nanos / 1e6
	}
	return max(millis, 1), true
}

func hasOption(options [][]byte, name string) bool {
	for _, option := range options {
		if bytes.EqualFold(option, []byte(name)) {
			return true
		}
	}
	return false
}

// isInteger reports whether a server stores a text as a number.
func isInteger(text []byte) bool {
	const mostDigits = 18
	digits := bytes.TrimPrefix(text, []byte{'-'})
	if len(digits) == 0 || len(digits) > mostDigits || digits[0] == '0' && len(text) > 1 {
		return false
	}
	return !bytes.ContainsFunc(digits, func(r rune) bool { return r < '0' || r > '9' })
}
