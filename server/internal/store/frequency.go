package store

import "math/rand/v2"

// With an LFU policy, an entry's last-use timestamp is replaced by two numbers,
// as in Redis. These are their lengths in bits:
//
//	minute of the last use 16 | counter 8
//
// The counter shows how often the key is used. The higher it is, the less
// likely a use is to increase it. With the usual LogFactor of 10, the highest
// value, 255, stands for about a million uses.

// Frequency holds the settings of the counters for LFU policies.
type Frequency struct {
	LogFactor    int // the higher this is, the more uses it takes to increase a counter by one
	DecayMinutes int // a counter decreases by one for each period of this length without a use; 0: never
}

// MaxFrequency is the highest value of a counter.
const MaxFrequency = 255

// firstFrequency is the counter of a new key. It is above 0, so that the key is
// not evicted before it can be used.
const firstFrequency = 5

const minuteMask = 1<<16 - 1

// SetFrequency makes the entries count uses with these settings. With nil, they
// store the time of the last use instead. Existing entries are not converted.
func (a *Arena) SetFrequency(f *Frequency) {
	for i := range a.shards {
		a.shards[i].frequency.Store(f)
	}
}

func minuteOf(nowMillis int64) uint32 { return uint32(nowMillis/60_000) & minuteMask }

// now returns an entry's current counter, decayed by how long the key has been
// idle.
func (f *Frequency) now(e entry, nowMillis int64) int {
	counter := int(e.used() & MaxFrequency)
	if f.DecayMinutes > 0 {
		idle := (minuteOf(nowMillis) - e.used()>>8) & minuteMask
		counter -= min(counter, int(idle)/f.DecayMinutes)
	}
	return counter
}

// put sets an entry's counter.
func (f *Frequency) put(e entry, counter int, nowMillis int64) {
	e.putUsed(minuteOf(nowMillis)<<8 | uint32(counter))
}

// count records a use of a key, which may increase its counter.
func (f *Frequency) count(e entry, nowMillis int64) {
	counter := f.now(e, nowMillis)
	if counter < MaxFrequency && rand.Float64()*float64(max(0, counter-firstFrequency)*f.LogFactor+1) < 1 {
		counter++
	}
	f.put(e, counter, nowMillis)
}

// noteUse records a use of the key at t.found. If one command looks up the key
// several times, this counts as a single use.
func (t *table) noteUse(e entry) {
	f := t.shard.frequency.Load()
	if f == nil {
		e.setUsed(t.nowMillis)
	} else if !t.found.counted {
		t.found.counted = true
		f.count(e, t.nowMillis)
	}
}

// initFrequency sets the counter of a new entry. The command that creates the
// key does not count as a use.
func (t *table) initFrequency(e entry) {
	if f := t.shard.frequency.Load(); f != nil {
		f.put(e, firstFrequency, t.nowMillis)
		t.found.counted = true
	}
}

// Frequency returns the counter of a key. Without an LFU policy, it is 0.
func (t *table) Frequency(key []byte) (counter int, found bool) {
	ref, _ := t.find(key)
	if ref == 0 {
		return 0, false
	}
	if f := t.shard.frequency.Load(); f != nil {
		counter = f.now(t.shard.entry(ref), t.nowMillis)
	}
	return counter, true
}

// SetFrequency sets the counter of a key. Without an LFU policy, it does
// nothing.
func (t *table) SetFrequency(key []byte, counter int) {
	f := t.shard.frequency.Load()
	if ref, _ := t.find(key); ref != 0 && f != nil {
		f.put(t.shard.entry(ref), counter, t.nowMillis)
	}
}
