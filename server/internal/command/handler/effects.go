package handler

import "slotbench/internal/redis/resp"

// The effects of a command are the commands that make the same change on a
// replica. Usually, the only effect is the command itself. If the result
// depends on randomness, on the clock or on blocked clients, the handler calls
// Effect with other commands.
//
// The effects of a command, or of a whole transaction or script, form a unit.
// The journal receives a unit atomically.

// Effect records a command in the journal instead of the one that is running.
// Several calls record several commands. name may be "" if args begins with the
// name. If nothing reads the journal, Effect does nothing.
func (c *Call) Effect(name string, args ...[]byte) {
	if text := c.Host.NextEffect(); text != nil {
		*text = AppendCommand(*text, name, args...)
	}
}

// EffectAsIs records the running command, even if it has changed no key.
func (c *Call) EffectAsIs() { c.Effect("", c.Args...) }

// AppendCommand appends a command in the Redis protocol. name may be "" if args
// begins with the name.
func AppendCommand(dst []byte, name string, args ...[]byte) []byte {
	if name == "" {
		return resp.AppendCommand(dst, args...)
	}
	dst = resp.AppendArray(dst, 1+len(args))
	dst = resp.AppendBulk(dst, name)
	for _, arg := range args {
		dst = resp.AppendBulk(dst, arg)
	}
	return dst
}
