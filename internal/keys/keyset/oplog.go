package keyset

import (
	"hash/maphash"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// MaxTracked is the largest number of different keys that are counted in a log
// of operations. If a log has more keys, their operations still count, but the
// number of keys is then a lower bound.
const MaxTracked = 5 << 20

// oplog stores which keys a log of operations has named. It needs 16 bytes per
// key, since it stores only a 64-bit hash. Two keys with the same hash count as
// one. With a million keys, the chance of any collision is below one in ten
// million.
type oplog struct {
	seed    maphash.Seed
	tracked atomic.Int64
	sized   atomic.Bool // the log contains sizes
	opsOnly bool        // another input lists the keys, so the log records none
	shards  [oplogShards]oplogShard

	// changes is set for a log that contains every change, such as an append-only
	// file. The other fields are then not used.
	changes *changeLog
}

const (
	oplogShardBits = 6
	oplogShards    = 1 << oplogShardBits
)

type oplogShard struct {
	mu      sync.Mutex
	entries []tracked // a hash table with open addressing; an entry is free if its hash is 0
	used    int       // the number of entries in use, including those of deleted keys
}

// tracked is a key that the log has named.
type tracked struct {
	hash  uint64
	state uint64 // four bit fields, with their widths: crc 16 | kind 4 | present 1 | bytes 43
}

const (
	trackedBytesBits = 43
	presentBit       = 1 << trackedBytesBits
	kindShift        = trackedBytesBits + 1
	crcShift         = 48
	maxTrackedBytes  = presentBit - 1
)

// operation is an access to a key, with all that the log contains about the
// access.
type operation struct {
	key      []byte
	db       int
	times    uint64 // the number of operations; 0: the operation is counted elsewhere, and only the key is recorded
	write    bool
	remove   bool
	replaces bool // bytes is the new size of the value; if not set, bytes is added to the size
	bytes    uint64
	kind     rdb.Kind // the new type; None: unchanged
}

func newOplog() *oplog { return &oplog{seed: maphash.MakeSeed()} }

// hashOf returns the hash of a key. It is never 0.
func (l *oplog) hashOf(key []byte, db int) uint64 {
	return (maphash.Bytes(l.seed, key) + uint64(db)*0x9E3779B97F4A7C15) | 1
}

// record stores an operation. It reports whether this is the first operation on
// its key.
func (l *oplog) record(op *operation, crc uint16) (first bool) {
	if l.opsOnly {
		return false
	}
	hash := l.hashOf(op.key, op.db)
	shard := &l.shards[hash>>(64-oplogShardBits)]
	shard.mu.Lock()
	defer shard.mu.Unlock()
	entry := shard.find(hash)
	if entry == nil || entry.hash == 0 {
		if op.remove || l.tracked.Load() >= MaxTracked {
			return false
		}
		l.tracked.Add(1)
		entry = shard.insert(hash)
		entry.state = uint64(crc) << crcShift
		first = true
	}
	if op.remove {
		entry.state &^= presentBit | maxTrackedBytes
		return false
	}
	bytes := entry.state & maxTrackedBytes
	if op.replaces {
		bytes = 0
	}
	bytes = min(bytes+op.bytes, maxTrackedBytes)
	entry.state = entry.state&^maxTrackedBytes | presentBit | bytes
	if op.kind != rdb.None && (op.write || entry.state>>kindShift&0xF == 0) {
		entry.state = entry.state&^(0xF<<kindShift) | uint64(op.kind)<<kindShift
	}
	return first
}

// find returns the entry with a hash, or the free entry where the hash belongs.
// It returns nil if the table is still empty.
func (s *oplogShard) find(hash uint64) *tracked {
	if len(s.entries) == 0 {
		return nil
	}
	mask := uint64(len(s.entries) - 1)
	for at := hash >> 1 & mask; ; at = (at + 1) & mask {
		if p := &s.entries[at]; p.hash == hash || p.hash == 0 {
			return p
		}
	}
}

// insert returns a new entry for a hash that is not in the table.
func (s *oplogShard) insert(hash uint64) *tracked {
	if 4*(s.used+1) > 3*len(s.entries) {
		old := s.entries
		s.entries = make([]tracked, max(2*len(old), 64))
		for _, t := range old {
			if t.hash != 0 {
				*s.find(t.hash) = t
			}
		}
	}
	s.used++
	entry := s.find(hash)
	entry.hash = hash
	return entry
}

// count adds the keys that still exist at the end of the log.
func (l *oplog) count(w *worker, first *Note) {
	if l.changes != nil {
		l.changes.count(w, first)
		return
	}
	hasBytes := l.sized.Load()
	w.sums.Untracked = w.sums.Untracked || l.tracked.Load() >= MaxTracked
	for i := range l.shards {
		for _, t := range l.shards[i].entries {
			if t.hash == 0 || t.state&presentBit == 0 {
				continue
			}
			bytes, kind := t.state&maxTrackedBytes, rdb.Kind(t.state>>kindShift&0xF)
			w.addSums(uint16(t.state>>crcShift), bytes, 0)
			w.sums.Distinct++
			if hasBytes {
				w.sums.HasBytes = true
				w.sums.byteSquares.addSquare(bytes)
			}
			if kind != rdb.None {
				w.sums.Values.HasKinds = true
				w.sums.Values.Kinds[kind][rdb.EncodingUnknown].add(bytes, 0)
			}
		}
	}
}

// addOperation adds an access to a key, unless the filter excludes the key.
func (w *worker) addOperation(op *operation) {
	if w.wantsOperation(op) {
		w.addAccess(op, w.log.record(op, slot.CRC16(slot.Hashed(op.key))))
	}
}

// addAccess adds the operations on a key. If first is set, it also adds the key
// itself.
func (w *worker) addAccess(op *operation, first bool) {
	tag, tagged := slot.Tag(op.key)
	crc := slot.CRC16(slot.Hashed(op.key))
	if first || op.times > 0 {
		w.visitOperation(op, first)
	}
	if op.times > 0 {
		w.weights.addLogged(op.key, op.times)
		w.threads.AddRequests(op.key, op.times)
		w.ownBins().Ops[crc] += op.times
		w.sums.HasOps = true
		w.sums.opSquares.add(squares{low: op.times}) // for the statistics, each operation counts as independent of the others
		w.sums.LoggedOps += op.times
		if w.o.SplitOps && w.micros > 0 {
			w.timeline.add(w.micros, crc, op.times)
		}
	}
	if op.write {
		w.sums.Writes += op.times
	}
	if tagged {
		keys, bytes := uint64(0), uint64(0)
		if first {
			keys, bytes = 1, op.bytes
		}
		w.addTag(crc, tag, keys, bytes, op.times)
	}
}

// addCommand adds the keys of a command. The argument times says how often
// the command was executed. addCommand reports whether the command is known.
func (w *worker) addCommand(args [][]byte, db int, times uint64) bool {
	c := keyspec.Find(args)
	if c == nil {
		return len(args) == 1
	}
	w.found, _ = c.Keys(w.found[:0], args) // if the command is invalid, this still returns the keys that can be found
	for _, k := range w.found {
		w.addOperation(&operation{
			key: args[k.Arg], db: db, times: times, kind: k.Kind, write: k.Effect.Has(keyspec.Writes), remove: k.Effect.Has(keyspec.Removes),
		})
	}
	return true
}
