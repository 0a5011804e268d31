package command

import (
	"errors"
	"fmt"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// Applier runs commands that another server has already run. They come from a
// primary's replication stream or from an append-only file. Keys do not expire
// while an Applier reads them, since the stream contains a DEL for each expired
// key. The Applier does not record changes in the journal, and ignores the
// restrictions of SetStanding. Only one goroutine may use an Applier at a time,
// and an event loop must not use one.
type Applier struct {
	context *Context
	client  Client
	queue   []queued // commands since MULTI
	queuing bool
	hints   []store.Hint
}

// NewApplier returns an Applier.
func (d *Dispatcher) NewApplier() *Applier { return d.newApplier(d.appliedStats()) }

// NewLoader returns an Applier for an append-only file. As in Redis, INFO does not
// count its commands.
func (d *Dispatcher) NewLoader() *Applier { return d.newApplier(d.unlistedStats()) }

func (d *Dispatcher) newApplier(stats *Stats) *Applier {
	a := &Applier{context: d.NewContext(stats)}
	a.client = Client{Proto: 2, Authenticated: true, Resume: func() {}}
	a.context.Client, a.context.trusted = &a.client, true
	return a
}

// Apply runs a command that is size bytes long. It returns the reply, which
// is valid until the next call. Commands after MULTI are queued, and run
// together at EXEC. If the reply is an error, this server can no longer follow
// the stream.
func (a *Applier) Apply(args [][]byte, size int) (reply []byte) {
	c, args := a.context, withoutFieldExpiry(args)
	c.Args, c.bytesIn, c.NowMillis = args, size, c.Config.NowMillis()
	c.Out, c.replyAt, c.Failed = c.Out[:0], 0, false
	c.prepared = Prepared{}
	c.prepared.cmd, c.prepared.container = c.find(args)
	if cmd := c.admit(); cmd != nil {
		c.Command = cmd
		a.run(cmd)
	}
	if c.pending.Load() != 0 {
		c.settle()
	}
	c.saveEmptied(false)
	c.Publish()
	return c.Out
}

// withoutFieldExpiry converts HSETEX key KEEPTTL FIELDS … to HSET key …, and
// returns other commands unchanged. Newer servers put such an HSETEX into the
// stream when a hash changes. This server does not support expiry of hash
// fields.
func withoutFieldExpiry(args [][]byte) [][]byte {
	if len(args) < 7 || !handler.IsWord(args[0], "hsetex") || !handler.IsWord(args[2], "keepttl") || !handler.IsWord(args[3], "fields") {
		return args
	}
	return append([][]byte{[]byte("HSET"), args[1]}, args[5:]...)
}

// Expect prefetches the memory that the given commands will use. It does not
// run the commands.
func (a *Applier) Expect(commands [][][]byte) {
	a.hints = a.hints[:0]
	for _, args := range commands {
		if len(args) > 0 {
			if p := a.context.Prepare(args); p.Keyed() {
				a.hints = append(a.hints, store.Hint{})
				p.FillHint(&a.hints[len(a.hints)-1], args)
			}
		}
	}
	if len(a.hints) > 1 {
		a.context.Store.Prefetch(a.hints)
	}
	clear(a.hints)
}

// Paused reports whether CLIENT PAUSE is currently delaying writes. If so, it
// calls `over` at the end of the pause.
func (a *Applier) Paused(over func()) bool { return a.context.PausesWrites(over) }

// Together calls `do`, which applies commands and records them in the journal.
// Dispatcher.Moment waits until `do` has returned.
func (a *Applier) Together(do func()) {
	applying := a.context.applying
	applying <- struct{}{}
	do()
	<-applying
}

func (a *Applier) run(cmd *Command) {
	c := a.context
	switch {
	case cmd.Name == "multi" && !a.queuing:
		a.queuing = true
		c.OK()
	case cmd.Name == "discard" && a.queuing:
		a.queuing, a.queue = false, nil
		c.OK()
	case cmd == c.execCommand && a.queuing:
		queue := a.queue
		a.queuing, a.queue = false, nil
		a.runQueue(queue)
	case a.queuing:
		a.queue = append(a.queue, queued{CloneArgs(c.Args), c.bytesIn})
		c.Simple("QUEUED")
	case cmd.Flags&OffLoop != 0:
		c.detached = true
		if cmd.Flags&Holding != 0 {
			c.runScript()
		} else {
			c.execute(cmd)
			c.release()
		}
		c.detached = false
	case c.findSlots(cmd):
		if c.detached = len(c.slots) > 1; c.detached {
			c.holdSlots()
		} else if len(c.slots) == 1 {
			a.hold(cmd)
		}
		nanos := c.execute(cmd)
		c.charge(cmd, nanos, len(c.Out))
		c.release()
		c.detached = false
	}
}

// hold locks the slot of a command whose keys are all in one slot. If the
// command is slow, hold also marks the slot as occupied. Event loops then do
// not wait for the lock.
func (a *Applier) hold(cmd *Command) {
	c := a.context
	c.Table = c.Store.Lock(c.Slot, c.NowMillis)
	c.Table.KeepDue(true)
	c.slots[0].table = c.Table
	if cmd.Flags&hasWork != 0 && c.heavy(cmd) {
		c.occupy(c.slots)
		c.detached = true
	}
}

// runQueue runs the commands between MULTI and EXEC.
func (a *Applier) runQueue(queue []queued) {
	c := a.context
	c.slots = c.slots[:0]
	n := c.Store.Count()
	for _, q := range queue {
		cmd, _ := c.find(q.args)
		if cmd == nil {
			continue // c.runQueue replies with the error
		}
		if cmd.reaches(q.args) {
			c.allSlots()
			break
		}
		c.KeyPositions, _ = cmd.appendKeys(c.KeyPositions[:0], q.args)
		for _, at := range c.KeyPositions {
			c.slots = append(c.slots, lockedSlot{slot: n.Of(q.args[at])})
		}
	}
	c.sortSlots()
	c.detached = true
	c.holdSlots()
	c.runQueue(queue)
	c.release()
	c.detached = false
}

// Importer stores the keys of slots that another node is moving to this one.
// Until the move has ended, clients still use the other node. The journal
// records the changes for this node's replicas and its append-only file. Only
// one goroutine may use an Importer at a time, and an event loop must not use
// one.
type Importer struct {
	applier     *Applier
	order       SlotOrder
	ended       <-chan struct{}
	notedMillis int64 // when the replicas were last told that the import runs; 0: they were not
}

// NewImporter returns an Importer. Its methods wait while writes are paused, but
// only until `ended` is closed.
func (d *Dispatcher) NewImporter(o SlotOrder, ended <-chan struct{}) *Importer {
	return &Importer{applier: d.NewApplier(), order: o, ended: ended}
}

// ImportError explains why this node cannot apply another node's changes.
type ImportError string

// Error returns the reason.
func (e ImportError) Error() string { return string(e) }

// ErrImportFull means that this node does not have enough memory for the keys.
const ErrImportFull = ImportError("Ran out of memory (OOM) during slot import")

// Apply runs a command that has changed keys on the other node. `text` is the
// command as received. `mine` reports whether a slot is moving to this node.
// Apply returns an error if the command uses another slot.
func (i *Importer) Apply(args [][]byte, text []byte, mine func(slot.Slot) bool) error {
	c := i.applier.context
	cmd, _ := c.find(args)
	switch {
	case cmd == nil || cmd.Flags&(Admin|Alone|AllSlots) != 0:
		return ImportError(fmt.Sprintf("the source node sent %s, which is unknown or not allowed during a slot import", handler.Excerpt(args[0])))
	case cmd.Name == "ping", cmd.Name == "select" && len(args) == 2 && handler.IsWord(args[1], "0"):
		return nil
	case cmd.Name == "select":
		return ImportError(fmt.Sprintf("the slots have keys in database %s, and there is only database 0 here", handler.Excerpt(args[1])))
	}
	positions, ok := cmd.appendKeys(nil, args)
	if !ok || len(positions) == 0 {
		return ImportError("the source node sent a command without keys: " + cmd.full)
	}
	for _, at := range positions {
		s := c.Store.Count().Of(args[at])
		if !mine(s) {
			return ImportError(fmt.Sprintf("the source node sent a key of slot %d, which is not being imported", s))
		}
		if c.Dispatcher.Store.Full(s, int64(len(text))) || c.alert.Load()&alertFull != 0 {
			return ErrImportFull
		}
	}
	var refusal error
	err := i.together(func() {
		if reply := i.applier.Apply(args, len(text)); len(reply) > 0 && reply[0] == '-' {
			refusal = ImportError(fmt.Sprintf("%s: %s", cmd.full, handler.Excerpt(reply[1:])))
			return
		}
		i.record(text)
	})
	return errors.Join(refusal, err)
}

// Hold locks a slot and calls `do`, which adds or changes keys of the slot.
// `bytes` is how much memory `do` needs. If `record` is true, `do` must return
// its changes as commands, for the journal.
func (i *Importer) Hold(s slot.Slot, bytes int64, do func(t store.Table, record bool) (changes []byte)) error {
	d := i.applier.context.Dispatcher
	if d.Store.Full(s, bytes) || d.alert.Load()&alertFull != 0 {
		return ErrImportFull
	}
	return i.together(func() {
		var changes []byte
		d.Store.Step(s, d.NowMillis(), func(t store.Table) {
			t.KeepDue(true)
			if d.alert.Load()&alertPreserved != 0 {
				d.preserve([]lockedSlot{{s, t}})
			}
			changes = do(t, d.journalRead.Load())
		})
		i.record(changes)
	})
}

// record appends changes to the journal, unless nothing reads the journal.
func (i *Importer) record(changes []byte) {
	d := i.applier.context.Dispatcher
	if len(changes) > 0 && d.journalRead.Load() {
		i.noteRunning()
		d.Journal.Append(changes)
	}
}
