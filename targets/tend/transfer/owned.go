package transfer

import (
	"hash/maphash"
	"maps"
	"sync"
)

// owned records the keys that the copy itself has written, in this run or,
// according to the log, in earlier ones. For each key it holds a checksum of
// the written value. It stores hashes instead of names, and so needs only 16
// bytes per key.
type owned struct {
	seed         maphash.Seed
	mu           sync.Mutex
	sums         map[uint64]uint64 // checksums by hash, for keys that this run has written or found unchanged
	twice        map[uint64]bool   // hashes of the keys that claim recorded more than once in this run
	earlier      map[uint64]uint64 // checksums by hash, for keys of earlier runs that this run has not reached yet; unknownSum: perhaps not written
	unknownInLog map[uint64]bool   // hashes of keys whose checksums the log already marks as unknown
}

// unknownSum stands for the checksum of a key that was being written when the
// copy was killed.
const unknownSum = 0

func newOwned() *owned {
	return &owned{seed: maphash.MakeSeed(), sums: map[uint64]uint64{}, twice: map[uint64]bool{}, earlier: map[uint64]uint64{}, unknownInLog: map[uint64]bool{}}
}

func (o *owned) hash(key []byte) uint64 { return maphash.Bytes(o.seed, key) }

// claimed describes what was known about a key before claim recorded it.
type claimed struct {
	ours  bool // the copy has written the key, in this run or an earlier one
	again bool // this run has recorded the key before, since a scan may return a key twice
	same  bool // an earlier run wrote the same value
}

// claim records that the copy writes a key. If the copy has never written the
// key before, claim records it only if free is true.
func (o *owned) claim(i *item, free bool) (c claimed) {
	at, sum := o.hash(i.key), i.sum()
	o.mu.Lock()
	defer o.mu.Unlock()
	before, known := o.earlier[at]
	_, c.again = o.sums[at]
	c.ours, c.same = known || c.again, known && !c.again && before == sum
	if c.again {
		o.twice[at] = true
	}
	if c.ours || free {
		delete(o.earlier, at)
		o.sums[at] = sum
	}
	return c
}

// startReading prepares for reading the whole source again. The keys of this
// run then count as keys of an earlier run until they are read again.
func (o *owned) startReading() {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.Copy(o.earlier, o.sums)
	o.sums, o.twice = map[uint64]uint64{}, map[uint64]bool{}
}

// counts returns the number of keys that this run has reached, and the number
// of keys of earlier runs that it has not reached.
func (o *owned) counts() (now, left int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.sums), len(o.earlier)
}

// adopt records a key of an earlier run as a key of this run, with an unknown
// value.
func (o *owned) adopt(key []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	at := o.hash(key)
	delete(o.earlier, at)
	o.sums[at], o.twice[at] = unknownSum, true
}

// isUnknownInLog reports whether the log already marks the checksum of a key as
// unknown.
func (o *owned) isUnknownInLog(key []byte) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.unknownInLog[o.hash(key)]
}

// noteUnknown records which of the logged keys have an unknown checksum.
func (o *owned) noteUnknown(keys []LogKey) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := range keys {
		if keys[i].Sum == unknownSum {
			o.unknownInLog[o.hash(keys[i].Name)] = true
		}
	}
}

// has reports whether the copy has written a key, in this run or an earlier
// one.
func (o *owned) has(key []byte) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	at := o.hash(key)
	_, now := o.sums[at]
	_, earlier := o.earlier[at]
	return now || earlier
}

// remove records that a claimed key was not written.
func (o *owned) remove(key []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.sums, o.hash(key))
}

// claimedTwice reports whether claim recorded a key more than once in this run.
func (o *owned) claimedTwice(key []byte) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.twice[o.hash(key)]
}

// isLeft reports whether an earlier run wrote a key that this run has not
// reached yet.
func (o *owned) isLeft(key []byte) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, left := o.earlier[o.hash(key)]
	return left
}

// forget records that a key written by an earlier run no longer exists.
func (o *owned) forget(key []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.earlier, o.hash(key))
}

// find returns the checksum of a key that this run has written or found
// unchanged. ours is false if there is no such key.
func (o *owned) find(key []byte) (sum uint64, ours bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	sum, ours = o.sums[o.hash(key)]
	return sum, ours
}
