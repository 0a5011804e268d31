package consistency

import (
	"cmp"
	"math"
	"time"
)

// expiryMargin is how much sooner than its TTL says a key may go. Kvrocks may round a TTL to
// seconds, and a key that moves with an absolute deadline meets the clock of another node.
const expiryMargin = 2 * time.Second

// expiry sums up the TTLs that may apply to a key. The zero value means that there is none.
//
// The earliest deadline counts, since a renewal does nothing to a key that has expired. Only a
// write that replaces the whole key ends the TTLs before it.
//
// Both times are those of the ledger, in milliseconds, so that an entry fits a cache line.
// They are rounded towards leaving a key unchecked.
type expiry struct {
	EarliestMillis uint32 // the key does not expire before this time
	DoneMillis     uint32 // all writes that gave it a TTL had ended by this time
}

// maxMillis is the latest time of an expiry, about 49 days. As DoneMillis, it means never.
const maxMillis = math.MaxUint32

// anyTime is the expiry of a key whose TTL is unknown.
var anyTime = expiry{EarliestMillis: 1, DoneMillis: maxMillis}

// expiryOf returns the expiry of a TTL that a write has set between two times.
func expiryOf(ttlMillis, began, done int64) expiry {
	return expiry{
		EarliestMillis: uint32(min(max(1, began/1e6+ttlMillis), maxMillis)),
		DoneMillis:     uint32(min(done/1e6+1, maxMillis)),
	}
}

// join returns the expiry of a key to which the TTLs of both may apply.
func (e expiry) join(other expiry) expiry {
	if e == (expiry{}) || other == (expiry{}) {
		return cmp.Or(e, other)
	}
	return expiry{min(e.EarliestMillis, other.EarliestMillis), max(e.DoneMillis, other.DoneMillis)}
}

// after returns what is left of an expiry after the newest write of an account.
func (e expiry) after(a *Account) expiry {
	if a.Replaced && e.DoneMillis < maxMillis && int64(e.DoneMillis)*1e6 <= a.Newest {
		return expiry{}
	}
	return e
}

// ReadAt tells the account by which time of the ledger its key had been read. That exempts
// the key, unless its TTL has surely lasted so long.
func (a *Account) ReadAt(now int64) {
	a.readAt = now
	if earliest := int64(a.Expiry.EarliestMillis) * 1e6; earliest > 0 && earliest <= now+int64(expiryMargin) {
		a.Exempt = true
	}
}

// wouldHaveExpired reports whether ReadAt would have exempted a key, if the write that has last
// replaced it had been sent at an earlier time.
func (a *Account) wouldHaveExpired(sent int64) bool {
	if !a.Replaced || a.Expiry == (expiry{}) {
		return false
	}
	ttl := int64(a.Expiry.EarliestMillis)*1e6 - a.Newest
	return sent+ttl <= a.readAt+int64(expiryMargin)
}
