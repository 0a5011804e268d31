package ranges

import (
	"bytes"
	"context"
	"errors"
	"strconv"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// target is a migration of slots from another node to this one.
type target struct {
	migration
	includes []bool             // reports for each slot whether it belongs to this migration
	push     func(frame []byte) // sends a command to the source
	input    *inbox
	sparing  bool // the migration fails rather than make this node evict keys

	leastEpoch uint64 // see Cluster.Grant; only the goroutine of t.run uses it

	running context.Context // ends when the migration fails, or the node ends
	end     context.CancelFunc

	machine importing // guarded by mu
}

func newTarget(m *Moves, o command.SlotOrder, client *command.Client) *target {
	t := &target{includes: make([]bool, m.config.Store.Count()), push: client.Push, input: newInbox(client.Resume)}
	t.running, t.end = context.WithCancel(m.ctx)
	t.machine.state = WaitingForAck
	t.begin(m, o, &t.machine.progress)
	for _, s := range t.slots {
		t.includes[s] = true
	}
	return t
}

// Room returns memory into which the event loop can receive the source's data.
func (t *target) Room() []byte { return t.input.room() }

// Take records that n bytes were received into the buffer that Room returned.
// It returns false if the event loop should stop receiving for some time.
func (t *target) Take(n int) (more bool) { return t.input.filled(n) }

// Over reports whether the event loop should close the connection.
func (t *target) Over() bool { return !t.needsData() }

// Leave records that the connection is closed.
func (t *target) Leave() { t.input.end() }

// run stores the received data until the migration has ended. If the migration
// has failed, run deletes the received keys.
func (t *target) run() {
	defer t.moves.ended()
	defer t.end()
	t.moves.record()
	t.moves.running.Go(t.claimEpoch)
	importer := t.moves.dispatcher.NewImporter(t.order, t.running.Done())
	if err := importer.Step(t.awaitSlots); err != nil {
		t.refuse(err)
		t.input.abandon()
		t.handle(CleanedUp, "") // no key has arrived
		return
	}
	if intake := t.moves.config.Intake; intake != nil && !intake.MayEvict(t.order.Name) {
		t.sparing = true
		defer t.moves.dispatcher.Spare()()
	}
	t.receive(importer)
	t.input.abandon() // makes the event loop close the connection
	if !t.state().Over() {
		importer.Undo(t.moves.ctx.Done(), func() { t.moves.config.Cluster.EmptySlots(t.slots) })
		t.handle(CleanedUp, "")
	}
}

// awaitSlots deletes old keys of the slots. It first waits for EmptyAbandoned, which
// might otherwise delete new ones.
func (t *target) awaitSlots() {
	t.moves.emptying.Lock()
	defer t.moves.emptying.Unlock()
	t.moves.config.Cluster.AwaitSlots(t.slots)
}

// claimEpoch chooses the epoch under which this node will own the slots, and
// sends it to the source. Both nodes store the epoch on disk while keys are
// still being copied. So clients need not wait for the disk during the pause.
func (t *target) claimEpoch() {
	epoch, _ := t.moves.config.Cluster.BumpEpoch()
	t.push(syncCommand("CAPA", epochWord, strconv.FormatUint(epoch, 10)))
}

// receive stores the received data until the connection or the migration ends.
func (t *target) receive(importer *command.Importer) {
	defer context.AfterFunc(t.running, t.input.end)()
	var reader resp.CommandReader
	var args [][]byte
	var p []byte
	for t.needsData() {
		var ok bool
		if p, ok = t.input.next(p, reader.Need()); !ok {
			t.handle(Lost, "")
			return
		}
		t.heard()
		for t.needsData() {
			var size int
			var err error
			args, size, err = reader.Next(p, args[:0])
			if err == nil && size == 0 {
				break
			}
			if err == nil && len(args) > 0 {
				err = t.take(importer, args, p[:size])
			}
			if err != nil {
				t.refuse(err)
				return
			}
			p = p[size:]
		}
	}
}

// refuse ends the migration, because this node cannot use something that the
// source has sent, or must not import any more.
func (t *target) refuse(err error) {
	if !t.needsData() { // the migration has failed while it waited
		return
	}
	text := "Failed to process command during slot migration: " + err.Error()
	if errors.Is(err, command.ErrImportShutdown) || errors.Is(err, command.ErrImportDemoted) || errors.Is(err, command.ErrImportReplicas) {
		text = err.Error()
	}
	if remedy := remedyFor(err); remedy != "" {
		text = err.Error()
		if intake := t.moves.config.Intake; intake != nil {
			intake.RefuseMove(t.order.Name, text, remedy)
		}
	}
	t.moves.config.Log.Warn("a slot import failed", "name", t.order.Name, "from", t.order.Source, "error", err)
	t.handle(Refused, text)
}

// remedyFor returns how to make room after an import has found this node's memory
// or disk full. It returns "" for other errors.
func remedyFor(err error) string {
	switch {
	case errors.Is(err, command.ErrImportFull):
		return "Raise its maxmemory"
	case errors.Is(err, command.ErrImportUnstored):
		return "Make room on its disk"
	}
	return ""
}

// take handles one command from the source: keys, a change by a client, or a
// message of the protocol.
func (t *target) take(importer *command.Importer, args [][]byte, text []byte) error {
	if !bytes.EqualFold(args[0], []byte("cluster")) {
		t.commands.Add(1)
		if err := t.checkRoom(importer, len(text)); err != nil {
			return err
		}
		return importer.Apply(args, text, func(s slot.Slot) bool { return t.includes[s] })
	}
	switch syncWord(args) {
	case "keys":
		if len(args) != 4 {
			return errFrame
		}
		if err := t.checkRoom(importer, len(args[3])); err != nil {
			return err
		}
		return t.store(importer, args[3])
	case "ack":
		t.handle(Acknowledged, "")
	case "snapshot-eof":
		if err := t.checkStored(importer); err != nil { // before the source pauses writes
			return err
		}
		t.claimEpoch() // choose again, since other nodes may have raised their epochs
		// While this node is paused, the source need not hold back writes yet.
		return importer.Step(func() { t.handle(CopyReceived, "") })
	case "paused":
		if err := t.checkStored(importer); err != nil {
			return err
		}
		if err := t.moves.dispatcher.StoreImported(); err != nil {
			return err
		}
		return importer.Step(func() { t.handle(PauseReceived, "") })
	case "failover-granted":
		if err := importer.Keep(); err != nil {
			return err
		}
		return importer.Step(func() { t.handle(GrantReceived, "") })
	case "capa":
		if len(args) == 5 && string(args[3]) == epochWord {
			t.leastEpoch, _ = strconv.ParseUint(string(args[4]), 10, 64)
		}
	default:
		return errors.New("the other node sent CLUSTER " + string(bytes.Join(args[1:min(3, len(args))], []byte(" "))))
	}
	return nil
}

// checkRoom returns an error if this node must not take that many more bytes.
func (t *target) checkRoom(importer *command.Importer, bytes int) error {
	if err := t.moves.dispatcher.CheckDisk(); err != nil {
		return err
	}
	if t.sparing {
		return t.moves.dispatcher.CheckRoom(int64(bytes))
	}
	return importer.MakeRoom()
}

// checkStored returns an error if the keys that have arrived do not fit. They may take
// more room in memory than on the wire.
func (t *target) checkStored(importer *command.Importer) error {
	if t.keys.Load()+t.commands.Load() == 0 {
		return nil
	}
	return t.checkRoom(importer, 0)
}

// store stores the keys of a frame. All of them must belong to the same slot.
func (t *target) store(importer *command.Importer, entries []byte) (err error) {
	limits := t.moves.config.Limits()
	key, e, rest, err := nextEntry(entries, limits)
	if err != nil {
		return err
	}
	st := t.moves.config.Store
	s := st.Count().Of(key)
	if !t.includes[s] {
		return errFrame
	}
	t.bytes.Add(int64(len(entries)))
	full := importer.Hold(s, int64(len(entries)), func(table store.Table, record bool) (changes []byte) {
		var dump []byte
		for {
			table.Set(key, e)
			t.keys.Add(1)
			if record {
				changes, dump = appendKey(changes, dump, key, e)
			}
			if len(rest) == 0 {
				return changes
			}
			if key, e, rest, err = nextEntry(rest, limits); err != nil {
				return changes
			}
			if st.Count().Of(key) != s {
				err = errFrame
				return changes
			}
		}
	})
	return errors.Join(err, full)
}

// handle passes an event to the state machine, and carries out the machine's
// action.
func (t *target) handle(e Event, text string) {
	now := time.Now()
	t.mu.Lock()
	before := t.machine.state
	action := t.machine.step(e, text, now.UnixMilli())
	requestedMillis := t.machine.requestedMillis
	if state := t.machine.state; state != before {
		t.entered(now)
		t.moves.config.Log.Info("import of slots", "name", t.order.Name, "slots", rangesText(t.order.Ranges), "from", t.order.Source,
			"state", state.String(), "message", t.machine.message)
	} else if e == Ticked && now.Unix() > t.lastTick && state > WaitingForAck && state < TakingOver {
		t.lastTick = now.Unix()
		t.push(syncCommand("ACK"))
	}
	t.mu.Unlock()

	switch action {
	case AskPause:
		t.push(syncCommand("REQUEST-PAUSE"))
	case AskTakeover:
		t.push(syncCommand("REQUEST-FAILOVER"))
	case TakeOver:
		epoch, err := t.moves.config.Cluster.TakeSlots(t.order.Name, t.slots, t.leastEpoch, requestedMillis+takeoverMillis)
		if err != nil {
			t.handle(Refused, err.Error())
			return
		}
		t.push(syncCommand("CAPA", takenWord, strconv.FormatUint(epoch, 10)))
		t.handle(TookOver, "")
	case CleanUp: // t.run deletes the keys; they cannot be deleted here, since the caller may have slots locked
		t.end()
	}
}

// checkOwner ends the migration if the slots belong to a third node, or if this
// node can no longer become their owner.
func (t *target) checkOwner(known *topology.Map, _ []topology.Member) {
	if err := t.moves.dispatcher.CheckImports(); err != nil {
		t.handle(Unfit, err.Error())
	}
	if owner := ownerOf(known, t.slots); owner != t.order.Source && owner != t.order.Target {
		t.handle(Disowned, "")
	}
}

// needsData reports whether the migration still needs data from the source.
func (t *target) needsData() bool { return t.state() < CleaningUp }

func (t *target) concerns(s slot.Slot) bool { return t.includes[s] }

func (t *target) describe() command.SlotMigration {
	m := t.report()
	m.Import = true
	return m
}
