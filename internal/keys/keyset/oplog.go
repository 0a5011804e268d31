package keyset

import (
	"hash/maphash"
	"sync/atomic"

	"slotbench/internal/redis/rdb"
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
	tracked int
	sized   atomic.Bool             // the log contains sizes
	opsOnly bool                    // another input lists the keys, so the log records none
	shards  [oplogShards]oplogShard // they grow one by one, which limits the peak of memory

	// changes is set for a log that contains every change, such as an append-only
	// file. The fields above are then not used.
	changes *changeLog

	requests divider
	joined   joinedLogs
}

const (
	oplogShardBits = 6
	oplogShards    = 1 << oplogShardBits
)

type oplogShard struct {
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

func newOplog() *oplog {
	return &oplog{seed: maphash.MakeSeed(), requests: divider{queued: map[string][]operation{}}}
}

// hashOf returns the hash of a key. It is never 0.
func (l *oplog) hashOf(key []byte, db int) uint64 {
	return (maphash.Bytes(l.seed, key) + uint64(db)*0x9E3779B97F4A7C15) | 1
}

// record stores an operation. It reports whether this is the first operation on
// its key.
func (l *oplog) record(op *operation) (first bool) {
	if l.opsOnly || l.changes != nil {
		return false
	}
	hash := l.hashOf(op.key, op.db)
	shard := &l.shards[hash>>(64-oplogShardBits)]
	entry := shard.find(hash)
	if entry == nil || entry.hash == 0 {
		if op.remove || l.tracked >= MaxTracked {
			return false
		}
		l.tracked++
		entry = shard.insert(hash)
		entry.state = uint64(op.crc) << crcShift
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

// count adds the last requests, and the keys that still exist at the end of the log.
func (l *oplog) count(w *worker, first *Note) {
	l.requests.finish(w)
	if l.changes != nil {
		l.changes.count(w, first)
		return
	}
	hasBytes := l.sized.Load()
	w.sums.Untracked = w.sums.Untracked || l.tracked >= MaxTracked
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
