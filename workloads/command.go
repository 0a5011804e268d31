package workloads

import (
	"strings"

	"slotbench/internal/redis/keyspec"
)

// command describes a Redis command: the arguments after its name, in the
// syntax described in form.go, and the types of keys that it works on.
type command struct {
	form    string
	on      Type // type of the families that the command works on; anyType: all
	counter bool // the values must be integers
	text    bool // the values must not be integers, because the command would turn them into non-numeric strings
	many    bool // the operation specifies the number of keys
	ttl     bool // the operation must have a ttl
	check   keyspec.Answer
	// typedByName is true if on holds only for the bare name. Written out, the command takes
	// any family, since files use it on those that the preload leaves empty.
	typedByName bool
}

// anyType means that a command works on every family.
const anyType Type = ""

// commands holds the commands that an operation can name without giving their
// arguments.
var commands = func() map[string]command {
	all := map[string]command{
		"PTTL":    {form: "{key}", on: anyType},
		"PFADD":   {form: "{key} [{member}]", on: HyperLogLog, typedByName: true},
		"PFCOUNT": {form: "{key}", on: HyperLogLog, typedByName: true},
		"GEOADD":  {form: "{key} [{number:0-80} {number:0-80} {member}]", on: SortedSet, typedByName: true},
		"GEOPOS":  {form: "{key} [{member}]", on: SortedSet, typedByName: true},
		"GEODIST": {form: "{key} {member} {member}", on: SortedSet, typedByName: true},
	}
	for c := range keyspec.All() {
		if c.Form == "" {
			continue
		}
		has := func(placeholder string) bool { return strings.Contains(c.Form, placeholder) }
		all[c.Name] = command{
			form:    c.Form,
			on:      typeFor(c),
			counter: c.Change == keyspec.Counts || has("{by}"),
			text:    c.Change == keyspec.Appends || c.Change == keyspec.SetsRange,
			many:    has("{keys}") || has("{pairs}"),
			ttl:     has("{seconds}") || has("{millis}") || (has("{px}") && !has("{value}")),
			check:   c.Answer,
		}
	}
	return all
}()

// isModelled reports whether the effects and the growth of a command follow from its name.
func isModelled(verb string) bool {
	c, named := commands[verb]
	return named && !c.typedByName
}

// typeFor returns the type of the families that a command works on.
func typeFor(c *keyspec.Command) Type {
	switch {
	case c.Is(keyspec.Publishes):
		return Channel
	case c.Is(keyspec.OnBits):
		return Bitmap
	}
	for t, kind := range shapeKinds {
		if kind == c.Kind() {
			return t
		}
	}
	return anyType
}

// refusal returns the reason why workloads must not use a command, or "" if
// they may use it.
func refusal(name string) string {
	switch c := keyspec.Of(name); {
	case c.Is(keyspec.Subscribes):
		return "makes the server push messages; use the subscribers section; subscribers receive what the PUBLISH or SPUBLISH operations send"
	case c.Is(keyspec.Consumes):
		return "reads a stream for a consumer; use the consumers section; consumers receive what the XADD operations write"
	case c.Is(keyspec.Waits):
		return "may block its connection, and with it the requests behind it; use a non-blocking command"
	case c.Is(keyspec.Watches):
		return "belongs to the other syntax: " + useCommands + ", as in " + watchExample
	case c.Is(keyspec.Transacts):
		return "is only one part of a transaction; list the commands under steps, and set transaction: true"
	case c.Is(keyspec.RunsScript|keyspec.StoresScripts) && !c.Is(keyspec.ByHash):
		return `cannot be used directly; write the script under scripts and call it by "EVALSHA {script:NAME} 1 {key}"`
	case c.Is(keyspec.OfConnection):
		return "changes the state of its connection, which a workload may not do"
	case c.Is(keyspec.Administers | keyspec.Wipes | keyspec.Reports | keyspec.Lists):
		return "acts on the server, not on a key; a workload may not send it"
	}
	return ""
}

// suits reports whether a command works on the type of a family's keys. Redis
// stores bitmaps as strings. But Bitmap is a separate type here, because
// bitmaps have no stamps.
func (c *command) suits(f *Family) bool {
	return c.on == f.kind() || c.on == anyType && f.kind() != Channel
}

// byDefault reports whether a command works on this family if its operation
// names no families.
func (c *command) byDefault(f *Family) bool { return c.suits(f) && c.counter == f.Counter }
