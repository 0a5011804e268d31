package migrate

import (
	"slices"
	"strconv"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// keyBatch holds keys whose RESTORE commands are sent to the target in one
// write.
type keyBatch struct {
	keys     [][]byte // keys in flight, in the order of their commands
	answered int      // number of keys that the target has answered
	frames   []byte   // the encoded RESTORE commands
	payload  []byte   // buffer for the payload of one key

	taken []store.Entry // entries of the last keys, which are not encoded in frames yet
	held  []byte        // copies of the values of these entries
}

// plantedFault is empty in a normal build. The linker can set it to plant a bug
// that "scripts/trials histories -planted" must find. If it is "lost-writes", writes
// do not wait for a key in flight.
var plantedFault string

// maxSpareBytes limits the memory of unused batches. A batch with a larger
// buffer is not reused.
const maxSpareBytes = 2 * batchBytes

// recycle empties a batch, and keeps it for reuse.
func (m *Mover) recycle(p *keyBatch) {
	clear(p.keys)
	p.keys, p.answered, p.frames = p.keys[:0], 0, p.frames[:0]
	if max(cap(p.frames), cap(p.payload), cap(p.held)) <= maxSpareBytes {
		m.spare.Put(p)
	}
}

// pack adds keys to a batch until the batch is full or no key is left. It sets
// full if the next key would exceed maxInFlightBytes, and blocked if the next
// key is in flight for another transfer.
func (t *transfer) pack(p *keyBatch) (full, blocked bool) {
	for t.next < len(t.request.Keys) && len(p.frames) < batchBytes && !full && !blocked {
		full, blocked = t.packSlice(p)
	}
	return full, blocked
}

// packSlice adds a few consecutive keys of one slot to a batch, and skips keys
// that this node does not have. While it holds the slot's lock, it only copies
// the values. It encodes them afterwards, so that the slot is locked only for a
// short time.
func (t *transfer) packSlice(p *keyBatch) (full, blocked bool) {
	now := t.mover.NowMillis()
	st := t.mover.Store
	s := st.Count().Of(t.request.Keys[t.next])
	st.Step(s, now, func(table store.Table) { full, blocked = t.takeSlice(p, s, table, now) })
	first := len(p.keys) - len(p.taken)
	for i, e := range p.taken {
		t.appendRestore(p, p.keys[first+i], e, now)
	}
	clear(p.taken)
	p.taken, p.held = p.taken[:0], p.held[:0]
	return full, blocked
}

// takeSlice marks the keys as in flight and copies their values, under the
// slot's lock. Copying a collection would take as long as encoding it. So
// takeSlice encodes a collection at once, and then returns.
func (t *transfer) takeSlice(p *keyBatch, s slot.Slot, table store.Table, nowMillis int64) (full, blocked bool) {
	st, keys := t.mover.Store, t.request.Keys
	for n := 0; n < sliceKeys && t.next < len(keys) && len(p.held) < sliceBytes && len(p.frames)+len(p.held) < batchBytes; n++ {
		key := keys[t.next]
		if n > 0 && st.Count().Of(key) != s {
			return false, false
		}
		e, found := table.Peek(key)
		if !found {
			t.next++
			continue
		}
		if e.Object != nil && len(p.taken) > 0 { // the commands must keep the order of the keys, so p.taken must be encoded first
			return false, false
		}
		if inFlight := t.bytes + len(p.frames) + len(p.held); inFlight > 0 && int64(inFlight)+payloadBytes(e) > maxInFlightBytes {
			return true, false
		}
		if plantedFault != "lost-writes" && !t.mover.Flights.Begin(keys[t.next:t.next+1]) {
			return false, true
		}
		t.next++
		p.keys = append(p.keys, key)
		if e.Object != nil {
			t.appendRestore(p, key, e, nowMillis)
			return false, false
		}
		p.held = append(p.held, e.Value...)
		e.Value = p.held[len(p.held)-len(e.Value):]
		p.taken = append(p.taken, e)
	}
	return false, false
}

// payloadBytes returns the approximate size of an entry's payload.
func payloadBytes(e store.Entry) int64 {
	if e.Object != nil {
		return e.Object.Bytes()
	}
	return int64(len(e.Value))
}

// appendRestore appends the command RESTORE key ttl payload [REPLACE]. The ttl
// is in milliseconds. For a key that expires, it is at least 1, since 0 means
// no expiry.
func (t *transfer) appendRestore(p *keyBatch, key []byte, e store.Entry, nowMillis int64) {
	name, words := "RESTORE", 4
	if t.request.Asking {
		name = "RESTORE-ASKING"
	}
	if t.request.Replace {
		words++
	}
	ttlMillis := int64(0)
	if e.ExpireAtMillis != 0 {
		ttlMillis = max(1, e.ExpireAtMillis-nowMillis)
	}
	p.payload = t.mover.AppendDump(p.payload[:0], e)
	dst := slices.Grow(p.frames, len(p.payload)+len(key)+128)
	dst = resp.AppendArray(dst, words)
	dst = resp.AppendBulk(dst, name)
	dst = resp.AppendBulk(dst, key)
	dst = resp.AppendBulk(dst, strconv.FormatInt(ttlMillis, 10))
	dst = resp.AppendBulk(dst, p.payload)
	if t.request.Replace {
		dst = resp.AppendBulk(dst, "REPLACE")
	}
	p.frames = dst
}
