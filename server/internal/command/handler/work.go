package handler

import "slotbench/server/internal/store"

// Work is counted in steps. A step takes about 30 ns.
const (
	// LoopWork is the maximum number of steps that a command may take on an event
	// loop: about a millisecond.
	LoopWork = 32 << 10
	// StepBytes is the number of bytes that can be copied or read in one step.
	StepBytes = 64
)

// WorkRow says how to estimate the work of some commands.
type WorkRow struct {
	Commands string // full names of the commands, separated by spaces
	Steps    int    // the work is this number times the result of Units
	Units    func(c *Call) int
}

// PackedElementBytes is the approximate size of the smallest element in a
// listpack.
const PackedElementBytes = 4

// Elements returns the approximate number of elements of a value.
func Elements(e store.Entry) int {
	if e.Object == nil {
		return len(e.Value) / PackedElementBytes
	}
	if o, ok := e.Object.(interface{ Len() int }); ok {
		return o.Len()
	}
	return int(e.Object.Bytes() / PackedElementBytes)
}

// Peek looks up the key at a position in the arguments. The look-up does not
// count as a use of the key.
func (c *Call) Peek(at int) store.Entry {
	key := c.Args[at]
	e, _ := c.TableOf(key).Peek(key)
	return e
}

// ValueSteps returns how many steps it takes to copy the value of the command's
// first key.
func ValueSteps(c *Call) int {
	e := c.Peek(1)
	if e.Object != nil {
		return int(e.Object.Bytes() / StepBytes)
	}
	return len(e.Value) / StepBytes
}
