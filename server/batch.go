package server

import (
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// A loop adds connections to a batch until it has batchCommands commands. It
// then runs them in parts of at most batchPart commands, and prefetches the
// data of each part. Larger parts would gain nothing: a processor handles only
// a few memory reads at once, and prefetched data may leave its cache before
// the command runs.
const (
	batchCommands = 64
	batchPart     = 32
)

// item is one command of a batch. A command takes the fast path if it is a plain GET or
// SET, which can run in one step. Every other command also has an entry in
// batch.generals.
type item struct {
	c         *conn
	from, end int // position in c.turn, the connection's input
	valueAt   int // position of the value in a fast-path SET, relative to from; 0: the command is a GET
	general   int // index in batch.generals; -1: the command takes the fast path
}

// commandFacts holds the details of a command that is not on the fast path; see item.
type commandFacts struct {
	args     [][]byte // the arguments, which point into the connection's input
	err      error    // protocol error that was found instead of a command
	prepared command.Prepared
}

// batch holds commands of several connections. The loop runs them together, so
// that it can prefetch the data for many of them at once.
type batch struct {
	items      []item
	generals   []commandFacts
	args       [][]byte
	hints      []store.Hint // what to prefetch: an element for each command with a key, in order
	spent      int          // number of hints that hintsOf has returned
	gets, sets bool         // whether GET and SET commands may take the fast path
	web        bool         // whether the server answers HTTP clients
	count      slot.Count
	reader     resp.CommandReader // parses the commands that are not on the fast path
}

// A batch reuses b.args in the next round only if its capacity is at most
// keepArguments.
const keepArguments = 16 << 10

// full reports whether the batch takes no further connection. Long commands end
// it early, so that b.args stays in the cache and can be reused.
func (b *batch) full() bool {
	return len(b.items) >= batchCommands || len(b.args) >= keepArguments/8
}

func (b *batch) clear() {
	if cap(b.args) > keepArguments {
		b.args = nil
	}
	clear(b.items)
	clear(b.generals)
	clear(b.args)
	clear(b.hints)
	b.items, b.generals, b.args, b.hints, b.spent = b.items[:0], b.generals[:0], b.args[:0], b.hints[:0], 0
}

// hintsOf returns the hints for a part of the batch. The parts must be passed
// in order.
func (b *batch) hintsOf(part []item) []store.Hint {
	first := b.spent
	for i := range part {
		if b.hinted(&part[i]) {
			b.spent++
		}
	}
	return b.hints[first:b.spent]
}

// hinted reports whether b.hints has an element for a command.
func (b *batch) hinted(it *item) bool {
	return it.general < 0 || b.generals[it.general].prepared.Keyed()
}

// add adds the command in c.turn[from:end], which is not on the fast path. Like
// addFast, it sets fields one by one.
func (b *batch) add(c *conn, from, end int, args [][]byte, err error, d *command.Dispatcher) {
	it := appendEmpty(&b.items)
	it.c = c
	it.from = from
	it.end = end
	it.general = len(b.generals)
	g := appendEmpty(&b.generals)
	g.args = args
	switch {
	case err != nil || len(args) == 0:
		g.err = err
	case b.web && c.turn[from] != '*' && isRequestLine(args):
		g.err = errRequestLine
	default:
		p := d.Prepare(args)
		g.prepared = p
		if p.Keyed() {
			p.FillHint(appendEmpty(&b.hints), args)
		} else if p.Unknown() && speaksHTTP(args[0]) {
			g.err = errHTTP
		}
	}
}

// appendEmpty appends a zero element to a list and returns a pointer to the
// element. The list's spare capacity must hold zero values.
func appendEmpty[T any](list *[]T) *T {
	n := len(*list)
	if n < cap(*list) {
		*list = (*list)[:n+1]
	} else {
		*list = append(*list, *new(T))
	}
	return &(*list)[n]
}

// addFast adds the command at c.turn[from:] if it fits the fast path. It returns the
// command's size, or 0 if it added nothing.
func (b *batch) addFast(c *conn, from int) (size int) {
	key, valueAt, size := resp.PlainCommand(c.turn[from:])
	if size == 0 || valueAt == 0 && !b.gets || valueAt > 0 && !b.sets {
		return 0
	}
	// Set the fields one by one: building a value first and then copying it
	// would be slower, because the copy would stall until the fields were
	// stored.
	hint := appendEmpty(&b.hints)
	hint.Slot, hint.Key, hint.FastPath = b.count.Of(key), key, true
	it := appendEmpty(&b.items)
	it.c, it.from, it.end, it.valueAt, it.general = c, from, from+size, valueAt, -1
	return size
}
