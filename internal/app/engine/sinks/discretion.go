package sinks

import (
	"slices"
	"strings"
	"sync"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/resp"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// maxCommandsNamed is the number of commands that a Discretion names for one kind of error.
const maxCommandsNamed = 5

// Discretion keeps recorded values out of what is known about errors. An error reply may repeat
// the arguments of its command, and that of a script even in its first word, which drivers take
// for its kind. So a Discretion must be the first sink of recorded traffic, and its Quotes replace
// those of the driver. It takes a lock, but only for a failed request. The zero value is ready for use.
type Discretion struct {
	mu       sync.Mutex
	commands map[string][]string // by the kind of their error, sorted
}

// Record replaces the kind of a request's error unless it is a public one, and notes the command.
func (d *Discretion) Record(_ int, r *request.Request) {
	if r.Status != request.Failed || targets.IsOwnClass(r.Err) {
		return
	}
	r.Err = discreet.ErrorKind(r.Err)
	elements := resp.ElementsOf(r.Frame)
	elements.Next() // the head of the array
	first, _ := elements.Next()

	d.mu.Lock()
	defer d.mu.Unlock()
	known := d.commands[r.Err]
	isNamed := func(name string) bool { return strings.EqualFold(name, string(first.Text)) }
	if len(known) == maxCommandsNamed || slices.ContainsFunc(known, isNamed) {
		return
	}
	if d.commands == nil {
		d.commands = map[string][]string{}
	}
	d.commands[r.Err] = slices.Compact(slices.Sorted(slices.Values(append(known, discreet.Name(string(first.Text))))))
}

// RecordBatch implements request.BatchSink. A batch has no failed requests.
func (*Discretion) RecordBatch(int, *request.Batch) {}

// Quotes describes each kind of error that was recorded, as in "ERR unknown command, from GETSET".
// replies holds the driver's first reply of each kind.
func (d *Discretion) Quotes(replies map[string]string) map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	quotes := map[string]string{}
	for kind, commands := range d.commands {
		what := kind
		if len(commands) == 1 && replies[kind] != "" { // among several, the reason may be that of only one
			what = discreet.ErrorReply(replies[kind])
		}
		quotes[kind] = what + ", from " + human.Enumerate(commands, "and")
	}
	return quotes
}
