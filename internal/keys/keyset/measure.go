package keyset

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/rdb"
)

// The limits for measuring collections. Redis before 8.8 and Valkey measure a
// collection by visiting its elements, and serve no other client meanwhile.
// Visiting maxVisitedElements elements takes a few milliseconds.
const (
	maxVisitedElements = 1 << 14 // a longer collection is estimated from this many of its elements
	errorDivisor       = 4       // one in errorDivisor of these elements is used to estimate the error

	// If every key is to be measured, collections with up to
	// ExactElements elements are measured completely.
	ExactElements = 1 << 18
)

// lengthCommands holds the commands that return the number of elements of a
// value, or the bytes of a string. They are fast for values of any length.
var lengthCommands = map[rdb.Kind]string{
	rdb.String: "strlen", rdb.List: "llen", rdb.Set: "scard", rdb.SortedSet: "zcard", rdb.Hash: "hlen", rdb.Stream: "xlen",
}

// keyLength is a key with its length.
type keyLength struct {
	key    string
	kind   rdb.Kind // None if the server does not report the type, or reports an unknown one
	length uint64
	gone   bool // the key was deleted after SCAN had returned it

	stratum *stratum
	class   *class
	chosen  bool // the key is measured, and not estimated
	guessed bool // kind was not read from the server; it is the type of keys with similar names
	uses    uint64
	refused string // the server's error reply if it does not report the size
}

// elements returns the number of elements of a key. A string has one.
func (k *keyLength) elements() uint64 {
	if k.kind == rdb.String {
		return 1
	}
	return k.length
}

// lengthsOf reads the types and lengths of keys. Keys with similar names mostly
// have the same type. For such a key, lengthsOf guesses the type and sends
// its length command directly. It sends TYPE only for the first such key, and
// whenever a guess turns out to be wrong.
func (s *scanner) lengthsOf(ctx context.Context, keys []string) ([]keyLength, error) {
	const rounds = 4 // a key of an unexpected type needs three: length, type, length; one more if the key changes meanwhile
	all, open := make([]keyLength, len(keys)), make([]int, len(keys))
	for i, key := range keys {
		open[i] = i
		st := s.strata.find(key)
		all[i] = keyLength{key: key, kind: st.kind, stratum: st, guessed: s.kind == rdb.None}
		if s.kind != rdb.None {
			all[i].kind = s.kind
		}
	}
	for round := 0; round < rounds && len(open) > 0; round++ {
		pipe, asked := s.client.Pipeline(), make([]*redis.Cmd, len(open))
		for n, i := range open {
			if all[i].kind == rdb.None {
				asked[n] = pipe.Do(ctx, "type", all[i].key)
			} else {
				asked[n] = pipe.Do(ctx, lengthCommands[all[i].kind], all[i].key)
			}
		}
		if _, err := pipe.Exec(ctx); err != nil && !isErrorReply(err) {
			return nil, err
		}
		left := open[:0]
		for n, i := range open {
			if all[i].answer(asked[n]) {
				left = append(left, i)
			}
		}
		open = left
	}
	return all, nil
}

// answer stores the server's reply about a key. It reports whether another
// command is needed for the key.
func (k *keyLength) answer(reply *redis.Cmd) bool {
	if k.kind != rdb.None {
		k.length, _ = reply.Uint64()
		if k.length > 0 || !k.guessed {
			return false // the length is 0 if the key was deleted, or its type has changed
		}
		k.kind, k.guessed = rdb.None, false
		return true
	}
	name, _ := reply.Text()
	k.kind, k.gone, k.guessed = rdb.ParseKind(name), name == "none", false
	if k.kind == rdb.None || lengthCommands[k.kind] == "" {
		return false
	}
	k.stratum.kind = k.kind
	return true
}

// sizeReplies holds a server's replies about the size of a key.
type sizeReplies struct {
	bytes *redis.IntCmd
	some  *redis.IntCmd // a reply for fewer elements, used to estimate the error; nil if bytes covers all elements
	life  *redis.DurationCmd
}

// measure reads the sizes of keys and their times to live. maxElements
// is the largest number of elements that the server may visit for a key. The
// sizes of longer keys are estimates, and spread is the variance of the sum of
// these estimates.
func measure(ctx context.Context, client *redis.Client, keys []keyLength, maxElements uint64, now time.Time) (measured []Key, spread float64, err error) {
	answers := make([]sizeReplies, len(keys))
	for first := 0; first < len(keys); {
		pipe, next, elements := client.Pipeline(), first, uint64(0)
		for ; next < len(keys); next++ {
			k := &keys[next]
			walked := min(k.elements(), maxElements)
			elements += walked
			if elements > maxVisitedElements && next > first {
				break
			}
			a := &answers[next]
			switch {
			case k.elements() > maxElements:
				a.some = pipe.MemoryUsage(ctx, k.key, int(maxElements/errorDivisor))
				a.bytes = pipe.MemoryUsage(ctx, k.key, int(maxElements))
			case k.kind == rdb.String:
				a.bytes = pipe.MemoryUsage(ctx, k.key)
			default:
				a.bytes = pipe.MemoryUsage(ctx, k.key, 0)
			}
			a.life = pipe.PTTL(ctx, k.key)
		}
		if _, err := pipe.Exec(ctx); err != nil && !isErrorReply(err) {
			return nil, 0, err
		}
		first = next
	}
	measured = make([]Key, len(keys))
	for i := range keys {
		a, e := &answers[i], &measured[i]
		e.HasBytes = a.bytes.Err() == nil
		if e.HasBytes {
			e.Bytes = uint64(a.bytes.Val())
		} else if !errors.Is(a.bytes.Err(), redis.Nil) {
			keys[i].refused = a.bytes.Err().Error()
		}
		if a.some != nil && a.some.Err() == nil {
			// To estimate the variance of the mean of n elements,
			// compare it with the mean of the first n/errorDivisor of
			// them.
			off := float64(a.bytes.Val() - a.some.Val())
			spread += off * off / (errorDivisor - 1)
		}
		e.Kind, e.HasKind, e.Elements = keys[i].kind, keys[i].kind != rdb.None, keys[i].elements()
		e.setPTTL(a.life, now)
	}
	return measured, spread, nil
}

// setPTTL sets the time to live from a server's reply to PTTL.
func (e *Key) setPTTL(answer *redis.DurationCmd, now time.Time) {
	e.HasTTL = answer.Err() == nil
	if e.HasTTL && answer.Val() >= 0 {
		e.setExpiry(now.Add(answer.Val()).UnixMilli(), now.UnixMilli())
	}
}
