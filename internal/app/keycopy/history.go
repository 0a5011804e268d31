package keycopy

import (
	"slices"
	"sync"

	"slotbench/internal/redis/rdb"
)

// The limits for remembering values.
const (
	maxVersions = 256 // of one key
	// maxRepeats is how often a run logs a key again that it has logged twice. It
	// limits the log of a copy that follows its source for a long time.
	maxRepeats = 1_000_000
)

// version is a value that a copy has sent to the target.
type version struct {
	sum          uint64
	value        rdb.Fingerprint // zero in logs of earlier releases
	expireMillis int64
	outdated     bool // the target has acknowledged a later write or deletion
}

func (k *LogKey) version() version {
	return version{sum: k.Sum, value: k.Value, expireMillis: k.ExpireMillis}
}

// history holds the values that the log of earlier copies lists for each key, by
// the hash of its name. A key leaves it when this run has found out whose it is.
type history struct {
	mu       sync.Mutex
	versions map[uint64][]version
}

// add records a value that a copy was about to write. It is for reading the log.
func (h *history) add(at uint64, v version) {
	if h.versions == nil {
		h.versions = map[uint64][]version{}
	}
	all := h.versions[at]
	h.versions[at] = append(all[max(0, len(all)+1-maxVersions):], v)
}

// push records a value that this run is about to write. A nil history records nothing.
func (h *history) push(at uint64, v version) {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	all := h.versions[at]
	if last := len(all) - 1; last >= 0 && all[last].value.Sum == v.value.Sum && all[last].expireMillis == v.expireMillis {
		all = all[:last] // another attempt with the same value
	}
	h.versions[at] = slices.Concat(all[max(0, len(all)+1-maxVersions):], []version{v})
}

// keepLast forgets all values of a key but the last.
func (h *history) keepLast(at uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if all := h.versions[at]; len(all) > 1 {
		h.versions[at] = all[len(all)-1:]
	}
}

// outdate records that the target has none but the newest values of a key. It is
// for reading the log.
func (h *history) outdate(at uint64, newest int) {
	all := h.versions[at]
	for n := range len(all) - newest {
		all[n].outdated = true
	}
}

func (h *history) of(at uint64) []version {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.versions[at]
}

// drop removes a key, and reports whether it was there.
func (h *history) drop(at uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, there := h.versions[at]
	delete(h.versions, at)
	return there
}

// repeats keeps the log from growing without limit while keys keep changing. After
// maxRepeats, it holds back their values until the copy ends.
type repeats struct {
	mu     sync.Mutex
	logged int
	held   map[string][2]LogKey // the last two values, since the last write may fail
}

// filter returns what to log now for a key that is written again. A key that is
// held back is logged once without a value, since any value may follow.
func (r *repeats) filter(k LogKey) (_ LogKey, log bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.logged < maxRepeats {
		r.logged++
		return k, true
	}
	if r.held == nil {
		r.held = map[string][2]LogKey{}
	}
	before, held := r.held[string(k.Name)]
	k.Name = slices.Clone(k.Name)
	r.held[string(k.Name)] = [2]LogKey{before[1], k}
	return LogKey{Name: k.Name}, !held
}

// flush logs the values that were held back, for keys that are still the copy's.
func (r *repeats) flush(j *journal, o *owned) error {
	var keys []LogKey
	for _, last := range r.held {
		for _, k := range last {
			if k.Name != nil && o.has(k.Name) {
				keys = append(keys, k)
			}
		}
	}
	for some := range slices.Chunk(keys, batchItems) {
		if _, err := j.begin("", some); err != nil {
			return err
		}
	}
	return nil
}
