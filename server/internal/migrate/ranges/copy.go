package ranges

import (
	"slices"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// The copy of a slot is not a snapshot of one moment. The target gets the value
// of each key, and then every later change of the key, in order. Clients use
// the slot at the target only when the copy is complete.
//
// A slot is copied in steps of one frame (store.Store.Step). No event loop
// waits for a step: the slot's clients are parked, and run before the next one.
// So keys change during the copy, which has three phases:
//
//  1. The scan visits every key. A command may need keys that the target does
//     not have yet, so the names of changed keys go to the backlog. So do keys
//     that do not fit into the current frame.
//  2. The keys in the backlog are copied. Every other key is now the same on
//     both nodes, so a command that uses only such keys is sent as it is. A big
//     key that changes all the time is therefore copied only once.
//  3. All changes are sent as commands.

// backlog holds the keys of a slot that must be copied, or copied again. The
// slot's lock guards it.
type backlog struct {
	queue   []string // the oldest is first
	names   map[string]struct{}
	scanned bool // the scan has ended
}

func (b *backlog) has(key []byte) bool {
	_, found := b.names[string(key)]
	return found
}

func (b *backlog) add(key []byte) {
	if b.has(key) {
		return
	}
	if b.names == nil {
		b.names = make(map[string]struct{})
	}
	name := string(key)
	b.names[name] = struct{}{}
	b.queue = append(b.queue, name)
}

func (b *backlog) removeOldest() {
	delete(b.names, b.queue[0])
	b.queue = b.queue[1:]
}

// copy sends the keys of all slots to the target.
func (s *source) copy() {
	f := frame{bulk: s.bulk}
	for _, at := range s.slots {
		behind, ok := s.scan(&f, at)
		if !ok || !s.copyBacklog(&f, at, behind) {
			return
		}
	}
	if !s.moves.pace.wait(s.running) {
		return
	}
	s.out.add(syncCommand("SNAPSHOT-EOF"))
	s.handle(Copied, "")
}

// step waits until the network and the rate limit allow another frame, and then
// calls do with the slot locked. It returns false if the migration has ended.
//
// Expired keys are copied too. An event loop whose clock reading is older may
// still extend their life. Otherwise the target gets a DEL.
func (s *source) step(at slot.Slot, do func(store.Table)) bool {
	if !s.out.awaitRoom() || !s.moves.pace.wait(s.running) {
		return false
	}
	s.moves.config.Store.Step(at, time.Now().UnixMilli(), func(t store.Table) {
		if s.running.Err() != nil { // the slot may already have a later receiver
			return
		}
		t.KeepDue(true)
		do(t)
		if s.backlog.scanned && len(s.backlog.queue) == 0 {
			s.moves.receivers[at].wants = command.AllChanges
		}
	})
	return s.running.Err() == nil
}

const (
	scanKeys = 8 // keys that are scanned between two checks of the frame's size
	// scansPerStep limits a step whose keys are too large for a frame.
	scansPerStep = 512
)

// scan carries out the first phase for a slot, and returns the length of the
// backlog. ok is false if the migration has ended.
func (s *source) scan(f *frame, at slot.Slot) (behind int, ok bool) {
	visit := func(key []byte, e store.Entry) {
		if f.fits(key, e) {
			f.add(key, e)
		} else {
			s.backlog.add(key)
		}
	}
	s.backlog = backlog{} // the previous slot does not use it any more
	position, scanned := uint64(0), false
	scanSome := func(t store.Table) {
		s.moves.receivers[at] = changeReceiver{s, command.ByKeys}
		f.begin(s.out.buffer)
		for scans := 0; scans < scansPerStep && !scanned && !f.full(); scans++ {
			position = t.Scan(position, scanKeys, visit)
			scanned = position == 0
		}
		s.post(f)
		s.backlog.scanned = scanned
		behind = len(s.backlog.queue)
	}
	for !scanned {
		if !s.step(at, scanSome) {
			return 0, false
		}
	}
	return behind, true
}

// patientPasses is how often copyBacklog goes through the backlog while clients
// use the slot. A command with several keys can put a key back that has been
// copied. So after these passes, the rest is copied in one step.
const patientPasses = 4

// copyBacklog carries out the second phase for a slot, whose backlog has the
// length behind. It returns false if the migration has ended.
func (s *source) copyBacklog(f *frame, at slot.Slot, behind int) bool {
	for pass := 0; behind > 0; pass++ {
		for left := behind; left > 0; {
			ok := s.step(at, func(t store.Table) {
				left -= s.copyOldest(f, t)
				for pass >= patientPasses && len(s.backlog.queue) > 0 {
					left -= s.copyOldest(f, t)
				}
				behind = len(s.backlog.queue)
			})
			if !ok {
				return false
			}
		}
	}
	return true
}

// copyOldest sends a frame of keys from the backlog, and returns their number.
// A key that is larger than a frame is sent alone.
func (s *source) copyOldest(f *frame, t store.Table) (copied int) {
	f.begin(s.out.buffer)
	for ; len(s.backlog.queue) > 0 && copied < scansPerStep*scanKeys && !f.full(); copied++ {
		key := []byte(s.backlog.queue[0])
		e, found := t.Peek(key)
		if found && f.keys > 0 && !f.fits(key, e) {
			break
		}
		if found {
			f.add(key, e)
		} else {
			s.out.add(resp.AppendCommand(nil, []byte("DEL"), key))
		}
		s.backlog.removeOldest()
	}
	s.post(f)
	return copied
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
	s.moves.pace.spend(len(p) - skip)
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

// touched handles a change of keys in the slot that is being copied. The caller
// holds the slot's lock.
func (s *source) touched(keys [][]byte, change []byte) {
	if s.backlog.scanned && !slices.ContainsFunc(keys, s.backlog.has) {
		s.changed(change)
		return
	}
	for _, key := range keys {
		s.backlog.add(key)
	}
}

// plantedFault is empty in a normal build. The linker can set it to plant a bug
// that "scripts/trials histories -planted" must find. If it is "lost-tail", changes to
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
