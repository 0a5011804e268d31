package ranges

import (
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/command"
	"slotbench/server/store"
	"slotbench/server/value"
)

// The copy of a slot is not a snapshot of one moment. The target gets the value
// of each key, and then every later change of the key, in order. Clients use
// the slot at the target only when the copy is complete.
//
// A slot that fits into one frame is copied at once, under its lock. A larger
// slot is copied frame by frame, and clients' commands run in between. A
// command may need keys that the target does not have yet. So until every key
// has been copied once, the source does not send changes as commands. It
// records the names of the changed keys in s.dirty, and copies these keys
// again.

// copy sends the keys of all slots to the target.
func (s *source) copy() {
	f := frame{bulk: s.bulk}
	for _, at := range s.slots {
		if !s.out.awaitRoom() || !s.copySlot(&f, at) {
			return
		}
	}
	s.out.add(syncCommand("SNAPSHOT-EOF"))
	s.handle(Copied, "")
}

// copySlot sends the keys of a slot to the target. It returns false if the
// migration has ended.
func (s *source) copySlot(f *frame, at slot.Slot) bool {
	st := s.moves.config.Store
	receiver := &s.moves.receivers[at]
	account := st.Account(at)
	t := st.Lock(at, time.Now().UnixMilli())
	if account.Bytes <= frameBytes {
		f.begin(s.out.buffer)
		for position, more := uint64(0), true; more; more = position != 0 {
			position = t.Scan(position, t.Len(), f.add)
		}
		s.post(f)
		*receiver = changeReceiver{s, command.AllChanges}
		st.Unlock(at)
		return true
	}
	s.dirty = make(map[string]struct{})
	*receiver = changeReceiver{s, command.KeysOnly}
	st.Unlock(at)
	want := max(1, int(frameBytes*account.Keys/account.Bytes))
	for position, more := uint64(0), true; more; more = position != 0 {
		if !s.out.awaitRoom() {
			return false
		}
		t := st.Lock(at, time.Now().UnixMilli())
		f.begin(s.out.buffer)
		position = t.Scan(position, want, func(key []byte, e store.Entry) {
			if isLarge(e) { // leave it to copyDirty, which does not make the event loops wait for the lock
				s.dirty[string(key)] = struct{}{}
				return
			}
			f.add(key, e)
		})
		s.post(f)
		st.Unlock(at)
	}
	return s.copyDirty(f, at)
}

func isLarge(e store.Entry) bool {
	return len(e.Value) > value.LoopBytes || e.Object != nil && e.Object.Bytes() > value.LoopBytes
}

// copyDirty copies the keys in s.dirty until none is left. From then on,
// changes of the slot are sent as commands. It returns false if the migration
// has ended.
func (s *source) copyDirty(f *frame, at slot.Slot) bool {
	st := s.moves.config.Store
	for round := 0; ; round++ {
		if !s.out.awaitRoom() {
			return false
		}
		t := st.Lock(at, time.Now().UnixMilli())
		done, large := s.copySome(f, at, t, 0)
		st.Unlock(at)
		switch {
		case done:
			return true
		case round >= patientRounds: // clients change keys faster than they can be copied
			s.moves.dispatcher.Hold(at, func(t store.Table) {
				for !done {
					done, _ = s.copySome(f, at, t, len(s.dirty))
				}
			})
			return true
		case large:
			s.moves.dispatcher.Hold(at, func(t store.Table) { done, _ = s.copySome(f, at, t, 1) })
			if done {
				return true
			}
		}
	}
}

// patientRounds is the number of rounds in which clients' commands may run
// between two frames of changed keys. After these rounds, the slot stays locked
// until all changed keys are copied.
const patientRounds = 1000

// copySome sends a frame of keys from s.dirty, with at most mostLarge large
// values. It sets done if s.dirty is now empty, and large if it skipped any
// large values.
func (s *source) copySome(f *frame, at slot.Slot, t store.Table, mostLarge int) (done, large bool) {
	f.begin(s.out.buffer)
	for key := range s.dirty {
		e, found := t.Peek([]byte(key))
		if found && isLarge(e) {
			if mostLarge == 0 {
				large = true
				continue
			}
			mostLarge--
		}
		delete(s.dirty, key)
		if found {
			f.add([]byte(key), e)
		} else {
			s.out.add(resp.AppendCommand(nil, "DEL", key))
		}
		if len(f.bytes) >= frameBytes {
			break
		}
	}
	s.post(f)
	if len(s.dirty) > 0 {
		return false, large
	}
	s.dirty = nil
	s.moves.receivers[at].wants = command.AllChanges
	return true, false
}

// post adds a frame to the outbox. The caller still holds the slot's lock, so
// that later changes are sent after the frame.
func (s *source) post(f *frame) {
	if f.keys == 0 {
		return
	}
	p, skip := f.end()
	s.keys.Add(int64(f.keys))
	s.bytes.Add(int64(len(p) - skip))
	if len(p) < sharedBytes {
		s.out.add(p[skip:])
		f.bytes = p
		return
	}
	s.out.addOwned(p, skip)
}

// A frame of at least sharedBytes is passed to the outbox without copying. A
// smaller frame is copied, so that the next frame can use its memory.
const sharedBytes = frameBytes / 2

// touched records keys that have changed and must be copied again. The caller
// holds the slot's lock.
func (s *source) touched(keys [][]byte) {
	for _, key := range keys {
		s.dirty[string(key)] = struct{}{}
	}
}

// plantedFault is empty in a normal build. The linker can set it to plant a bug
// that "scripts/histories -planted" must find. If it is "lost-tail", changes to
// copied slots are not sent.
var plantedFault string

// changed sends a change to the target. The caller holds the slot's lock.
func (s *source) changed(change []byte) {
	if plantedFault == "lost-tail" {
		return
	}
	s.commands.Add(1)
	s.out.add(change)
}
