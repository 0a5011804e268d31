package keyset

// Workers parse the blocks of a log in parallel, and count them in parallel. In between they take
// turns, because deletions and transactions depend on the order of the lines.

import (
	"sync"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// operation is an access to a key, with all that the log contains about the access.
type operation struct {
	key      []byte
	db       int
	micros   int64  // 0 if the log has no times
	times    uint64 // the number of operations; 0: the operation is counted elsewhere, and only the key is recorded
	bytes    uint64
	crc      uint16
	kind     rdb.Kind // the new type; None: unchanged
	write    bool
	remove   bool
	replaces bool // bytes is the new size of the value; if not set, bytes is added to the size
	channel  bool // key is the channel of an SPUBLISH, which has a slot but is no key
	excluded bool // by the filter; it still takes its share of the request

	// These follow from the lines before.
	first    bool   // the log has not named the key yet
	ceded    uint32 // see Key.Ceded
	requests uint64 // the whole requests that its share completes for its CRC16
}

func (op *operation) slot() slot.Slot { return slot.DefaultCount.FromCRC(op.crc) }

// logBlock holds the commands that a worker has parsed, but not yet counted.
type logBlock struct {
	commands []loggedCommand
	ops      []operation
	text     []byte // holds the keys
}

type loggedCommand struct {
	client  []byte           // nil if the log names none
	spec    *keyspec.Command // nil if it is unknown
	called  bool             // by a script
	keyless bool             // it is a script that counts, but declares no key
	opens   bool             // the line is the reply to MONITOR, and no command
	micros  int64            // its time, if it counts and the log has times
	end     int              // of its operations in logBlock.ops
}

// noteOperation adds an operation to the command that is being parsed.
func (w *worker) noteOperation(op operation) {
	b := &w.block
	b.text = append(b.text, op.key...)
	op.key = b.text[len(b.text)-len(op.key):]
	op.crc = slot.CRC16(slot.Hashed(op.key))
	op.micros = w.micros
	op.excluded = !w.wantsOperation(&op)
	b.ops = append(b.ops, op)
}

// noteKeys notes an operation on each key of a command, and leaves these keys in w.found.
func (w *worker) noteKeys(c *keyspec.Command, args [][]byte, db int, times uint64) {
	w.found, _ = c.Keys(w.found[:0], args) // if the command is invalid, this still returns the keys that can be found
	for _, k := range w.found {
		w.noteOperation(operation{
			key: args[k.Arg], db: db, times: times, kind: k.Kind, write: k.Effect.Has(keyspec.Writes), remove: k.Effect.Has(keyspec.Removes),
		})
	}
	if c.Name == "SPUBLISH" && len(args) > 1 {
		w.noteOperation(operation{key: args[1], times: times, channel: true})
	}
}

// endCommand completes the command that is being parsed.
func (b *logBlock) endCommand(c loggedCommand) {
	c.end = len(b.ops)
	b.commands = append(b.commands, c)
}

// follow continues the log with a block.
func (l *oplog) follow(b *logBlock) {
	for i := range b.ops {
		if op := &b.ops[i]; !op.excluded && !op.channel {
			op.first = l.record(op)
		}
	}
	from := 0
	for _, c := range b.commands {
		if c.opens {
			l.joined.open()
			continue
		}
		if c.micros > 0 {
			l.joined.add(c.micros, b.ops[from:c.end])
		}
		ended := l.requests.add(c, b.ops[from:c.end])
		b.ops = append(b.ops, ended...)
		from = c.end
	}
}

// countBlock adds the block that the log has followed, and empties it.
func (w *worker) countBlock() {
	b := &w.block
	w.addOperations(b.ops)
	*b = logBlock{b.commands[:0], b.ops[:0], b.text[:0]}
}

func (w *worker) addOperations(ops []operation) {
	for i := range ops {
		if op := &ops[i]; !op.excluded && (op.first || op.times > 0) {
			w.addOperation(op)
		}
	}
}

// addOperation adds an operation, and its key if that is new.
func (w *worker) addOperation(op *operation) {
	if op.times > 0 {
		w.weights.addLogged(op)
		w.addRequests(op.crc, op.requests)
		if w.o.SplitOps && op.micros > 0 {
			w.timeline.add(op.micros, op.crc, op.times*RequestParts-uint64(op.ceded))
		}
	}
	if tag, tagged := slot.Tag(op.key); tagged && op.first {
		w.addTag(op.crc, tag, 1, op.bytes, op.requests)
	} else if tagged {
		w.addTag(op.crc, tag, 0, 0, op.requests)
	}
	if op.channel {
		return
	}
	w.visitOperation(op)
	w.threads.AddRequests(op.key, op.times)
	w.sums.LoggedOps += op.times
	if op.write {
		w.sums.Writes += op.times
	}
}

// turns lets workers act one at a time, in the order of their blocks.
type turns struct {
	changed   *sync.Cond
	next      int64
	abandoned bool
}

func newTurns() *turns { return &turns{changed: sync.NewCond(new(sync.Mutex))} }

// take calls act when all earlier blocks have had their turn.
func (t *turns) take(block int64, act func()) {
	t.changed.L.Lock()
	defer t.changed.L.Unlock()
	for t.next != block && !t.abandoned {
		t.changed.Wait()
	}
	act()
	t.next++
	t.changed.Broadcast()
}

// abandon gives up the order, since a block could not be read.
func (t *turns) abandon() {
	t.changed.L.Lock()
	defer t.changed.L.Unlock()
	t.abandoned = true
	t.changed.Broadcast()
}
