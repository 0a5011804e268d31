package store

import "slotbench/internal/redis/slot"

// Type is the type of a value. None is the type of an absent key.
type Type uint8

// The types of values, with the names that TYPE returns.
const (
	None Type = iota
	String
	List
	Set
	SortedSet
	Hash
	Stream
)

// String returns the type's name as TYPE reports it.
func (t Type) String() string {
	return [...]string{"none", "string", "list", "set", "zset", "hash", "stream"}[t]
}

// MaxValueBytes is the length of the longest value: 512 MiB, as in Redis. The
// length of a key has the same limit, resp.MaxBulk.
const MaxValueBytes = 512 << 20

// Form says how the Value of an Entry is encoded, for types with several
// encodings.
type Form uint8

// The values of Form. A small list, set, sorted set or hash is a listpack
// (package internal/redis/listpack), unless its form is Intset. The listpack
// contains:
//
//   - for a list, the elements from head to tail
//   - for a set, the members in any order
//   - for a sorted set, each member followed by its score, by ascending score
//     and then by member
//   - for a hash, each field followed by its value, in the order in which the
//     fields were added
const (
	// Plain is a String as SET stores it, or a listpack.
	Plain Form = iota
	// Changed is a String that was changed in place, for example by APPEND.
	// Redis reports its encoding as raw, even if the string is short.
	Changed
	// Intset is a Set that has only integers, in the format of Redis's intset:
	// the length of each member (2, 4 or 8 bytes), the number of members, and
	// the members in ascending order. The first two fields have 4 bytes each.
	// All numbers are little-endian.
	Intset
	// Text is a String that looks like an integer, but that Redis stores as
	// text. An example is the result of INCRBYFLOAT.
	Text
)

// Hashtable is a Hash in a listpack that Redis would store as a hash table,
// since it has or had a long field or value. An entry has no room for a fifth
// Form, so it shares the number of one that only Strings have.
const Hashtable = Changed

// MaxForm is the largest number that the entries of a table can store as a
// Form.
const MaxForm = 3

// Object is a collection that is too large for a listpack or an intset. It
// belongs to the table that holds it, and may be changed only under the slot's
// lock. Call Table.Changed after each change.
type Object interface {
	// Bytes returns the size of the Object's memory.
	Bytes() int64
}

// Watcher is notified when a key changes.
type Watcher interface {
	// Touch is called after each change of the key. The slot is locked, so
	// Touch must neither use the slot nor wait.
	Touch()
}

// Entry is the value of a key. It has few enough fields that Go returns it in
// registers. With one more field, each lookup would take longer.
type Entry struct {
	Type           Type
	Form           Form
	Value          []byte // a String or a small collection; empty if Object is set
	Object         Object // a large collection; nil: the value is in Value
	ExpireAtMillis int64  // Unix time at which the key expires; 0: never
}

// GroupSlots is the number of neighbouring slots that form a group. GroupKeys
// returns the number of keys in a group.
const GroupSlots = 64

// Store holds a node's slots. Use the content of a slot only while you hold its
// lock; see Lock. The rules for locking several slots are in package command,
// in lockorder.go.
type Store interface {
	// Count returns the number of slots.
	Count() slot.Count
	// Lock locks a slot and returns its table. nowMillis is the current time in
	// Unix milliseconds. Until Unlock, keys that expire at or before this time
	// are expired. Do not use the table after Unlock.
	Lock(s slot.Slot, nowMillis int64) Table
	// TryLock works like Lock, but returns false at once if the slot is already
	// locked.
	TryLock(s slot.Slot, nowMillis int64) (t Table, ok bool)
	// Unlock unlocks a slot.
	Unlock(s slot.Slot)
	// Step locks a slot, calls do, and unlocks the slot. It is for work that
	// repeats or may take long, such as copying the slot: the Host lets only
	// the clients of this slot wait, and serves them between two steps. Do not
	// call Step on an event loop, or with a slot locked.
	Step(s slot.Slot, nowMillis int64, do func(Table))
	// SetHost sets the server that uses the store.
	SetHost(h Host)
	// Prefetch prepares the lookups that the hints describe, so that they take
	// less time. It changes only the hints.
	Prefetch(hints []Hint)
	// GroupKeys returns the number of keys in the i-th group of slots, which
	// begins with slot i*GroupSlots. It needs no lock.
	GroupKeys(i int) int64
	// Account returns the account of a slot. It needs no lock. If the slot
	// changes during the call, the numbers may not be a consistent snapshot.
	Account(s slot.Slot) Account
	// Expire deletes expired keys in one slot after the other, and skips locked
	// slots. Each call continues where the previous one stopped. limit is the
	// approximate number of keys to examine. Expire returns the number of
	// deleted keys, and whether there may be more expired ones.
	Expire(nowMillis int64, limit int) (deleted int, more bool)
	// Expires reports whether any key has an expiry. It needs no lock.
	Expires() bool
	// Retain sets whether expired keys stay in the store until a command
	// deletes or replaces them. They are then invisible, and Expire does
	// nothing. Replicas need this, since their primary decides when keys are
	// deleted.
	Retain(on bool)
	// OnShed sets a callback for keys that the store deletes on its own, such as
	// expired keys. A nil callback disables these reports. The callback runs before
	// Unlock returns, while the slot is still locked, and must not use the store.
	// Call OnShed only while every slot is locked.
	OnShed(report func(keys [][]byte))
	// Changes returns the number of changes to keys in all slots since the
	// start. Deletions of expired keys do not count. It needs no lock.
	Changes() int64
	// KeyCounts returns the number of all keys, and of those with an expiry. It needs no lock.
	KeyCounts() (keys, expiring int64)
	// Expired returns the number of keys that were deleted because they had
	// expired.
	Expired() int64
	// ResetUse sets the field Use of every slot's account to zero.
	ResetUse()
	// Full reports whether a slot has too little memory for a command of the given
	// size. If so, commands that may need memory must be refused. It needs no lock.
	Full(s slot.Slot, bytes int64) bool
	// Tidy does a part of the store's maintenance. It compacts memory that
	// deletions and resizing have fragmented, and returns free memory to the
	// system. limit is the approximate number of keys to handle. Tidy reports
	// whether there is more to do. It locks the slots itself.
	Tidy(nowMillis int64, limit int) (more bool)
	// Provide allocates memory that new keys will need. Short returns a channel
	// that contains a token when memory is running out. A goroutine should then
	// call Provide.
	Provide()
	Short() <-chan struct{}
}

// Table holds the keys of one locked slot. Its methods ignore expired keys,
// except where their comment says otherwise.
//
// Returned keys and values are valid until the next change of the table or
// until Unlock. The caller must not write to them, unless the method allows it.
// The table copies all keys and values that it receives, so they may also come
// from a table.
type Table interface {
	// Len returns the number of keys. It includes expired keys that were not
	// deleted yet.
	Len() int
	// Get returns the value of a key, and records this use of the key.
	Get(key []byte) (Entry, bool)
	// Load works like Get, but stores the value in an Entry of the caller. That
	// is faster, since each function that returns an Entry copies it. If the key
	// is absent, the Entry is zero.
	Load(key []byte, into *Entry) (found bool)
	// Expect announces the next lookup, for which Store.Prefetch has been called.
	Expect(h *Hint)
	// GetString works like Get, but returns only the value. It is faster if the
	// key is a String. For any other Type, value is nil.
	GetString(key []byte) (value []byte, t Type, found bool)
	// UsedAtMillis returns the time of a key's last use in Unix milliseconds,
	// rounded to a second.
	UsedAtMillis(key []byte) (atMillis int64, found bool)
	// SetUsedAt sets the time of a key's last use. It must not be more than
	// MaxIdleSeconds ago.
	SetUsedAt(key []byte, atMillis int64)
	// Frequency returns the counter that shows how often a key is used, between
	// 0 and MaxFrequency. SetFrequency sets the counter. Counters exist only
	// with an LFU policy.
	Frequency(key []byte) (counter int, found bool)
	SetFrequency(key []byte, counter int)
	// Peek works like Get, but does not record a use of the key.
	Peek(key []byte) (Entry, bool)
	// Set replaces the value and the expiry of a key.
	Set(key []byte, e Entry)
	// Resize changes the length of a key's Value to n bytes and sets its form.
	// It returns the Value, to which the caller may write. Existing bytes
	// remain, and new ones are zero. The key keeps its expiry. If the key is
	// absent, Resize creates it as a String. The key must not have an Object.
	Resize(key []byte, n int, form Form) []byte
	// Changed must be called before Unlock by each command that has changed a
	// key's Object.
	Changed(key []byte)
	// ChangedUnwatched works like Changed, but does not notify the key's
	// watchers. It is meant for changes of a stream's consumer groups, which
	// WATCH ignores.
	ChangedUnwatched(key []byte)
	// Watch makes the table call w.Touch after every change of the key, until
	// Unwatch is called. Changes of its expiry, Clear, and the deletion of the key
	// when it expires count as changes too. The key need not exist. w must be
	// comparable.
	Watch(key []byte, w Watcher)
	// Unwatch undoes one call to Watch.
	Unwatch(key []byte, w Watcher)
	// SetExpiry sets the time at which a key expires, in Unix milliseconds. 0
	// means never. It returns false if the key is absent, or if there is no
	// memory for the expiry.
	SetExpiry(key []byte, atMillis int64) bool
	// Delete removes a key, and reports whether the key existed.
	Delete(key []byte) bool
	// Usage returns the number of bytes that a key adds to the slot's account:
	// for the key, its value, and its share of the table.
	Usage(key []byte) (bytes int64, ok bool)
	// Scan calls visit for some of the keys; the want argument says roughly how many.
	// It returns the position for the next call, or 0 at the end. A scan begins
	// with position 0. It visits each key that exists during the whole scan at
	// least once, even if the table changes between the calls. visit must not
	// change the table.
	Scan(position uint64, want int, visit func(key []byte, e Entry)) (next uint64)
	// Expire deletes expired keys. limit is the approximate number of keys to
	// examine.
	Expire(limit int)
	// ExpireKey deletes a key if it has expired, even if the store retains such
	// keys. It returns true if the key exists and will expire later.
	ExpireKey(key []byte) (expires bool)
	// Random returns a random key. pick must be a uniformly distributed random
	// number. ok is false if the table has no keys, or if Random has found only
	// expired ones.
	Random(pick uint64) (key []byte, ok bool)
	// Clear removes every key.
	Clear()
	// Shed deletes a key that no command has asked to delete. The OnShed callback
	// receives the key. Shed reports whether the key existed.
	Shed(key []byte) bool
	// ShedSome sheds about limit keys, expired or not, and reports whether any
	// are left. If the OnShed callback does not need the keys, it calls Clear.
	ShedSome(limit int) (more bool)
	// Changes returns the number of changes to the slot's keys since the start.
	// Deletions of expired keys do not count.
	Changes() int64
	// TakeShed returns the keys that the OnShed callback would otherwise receive
	// in Unlock. The caller must report them itself.
	TakeShed() (keys [][]byte)
	// SetNow replaces the time that was passed to Lock.
	SetNow(nowMillis int64)
	// KeepDue sets whether expired keys are visible until Unlock. It returns
	// the previous setting. A replica needs expired keys when it replays commands
	// that its primary ran before the keys expired.
	KeepDue(on bool) (was bool)
	// Charge adds the cost of commands to the slot's account.
	Charge(u Use)
}

// Use holds the cost of the commands for a slot.
type Use struct {
	Reads    int64 // number of keys that were read
	Writes   int64 // number of keys that were written
	CPUNanos int64 // processor time of the commands, estimated from samples
	BytesIn  int64 // size of the received commands
	BytesOut int64 // size of the sent replies
}

// Account holds the size of a slot, and the cost of its commands since the
// start or the last ResetUse.
type Account struct {
	Keys     int64
	Bytes    int64 // sum of Usage over all keys
	Expiring int64 // number of keys that have an expiry
	Use
}

// Add adds another slot's account.
func (a *Account) Add(b Account) {
	a.Keys += b.Keys
	a.Bytes += b.Bytes
	a.Expiring += b.Expiring
	a.Reads += b.Reads
	a.Writes += b.Writes
	a.CPUNanos += b.CPUNanos
	a.BytesIn += b.BytesIn
	a.BytesOut += b.BytesOut
}

// Total returns the sum of all slots' accounts.
func Total(st Store) Account {
	var sum Account
	for s := range int(st.Count()) {
		sum.Add(st.Account(slot.Slot(s)))
	}
	return sum
}
