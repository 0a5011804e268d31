package diff

import (
	"slices"

	"slotbench/internal/keys/prefixtree"
)

// This file follows the largest expiring keys by name. A pattern's mean size hides a key
// that grows under a renewed TTL as soon as the number of the other keys changes.

// followed holds the largest expiring keys of a keyset.
type followed struct {
	*Reading
	listing
	floor uint64 // no other expiring key is larger
}

// largestExpiring returns these keys. A summary file does not tell which of its largest keys expire.
func (r *Reading) largestExpiring() (keys largest) {
	if r.hasParts {
		keys = r.heaviest()
	} else {
		for _, one := range r.expiring {
			keys = append(keys, *one...)
		}
	}
	slices.SortFunc(keys, largerFirst)
	return keys[:min(len(keys), MaxKeys)]
}

func (r *Reading) follow() followed {
	f := followed{Reading: r, listing: r.listingOf(r.largestExpiring())}
	if len(f.keys) == MaxKeys {
		f.floor = f.keys[MaxKeys-1].Bytes
	}
	return f
}

// find returns a key of the other keyset if it is listed. Otherwise it returns the most that the key can
// take, which is 0 unless its name is known to be there.
func (f followed) find(k identity, other followed) largeKey {
	if found, _ := f.counterparts(k, other.listing); len(found) > 0 {
		return found[0]
	}
	name := k.Text
	present := f.names != nil && f.names.mayHave([]byte(name))
	if kept := f.kept[name]; kept != nil {
		present = kept.Load()
	}
	if !present {
		return largeKey{}
	}
	return largeKey{Bytes: f.mostUnlisted(name, f.keys, f.floor)}
}

// renewal is the change of the largest keys of a pattern that both keysets have.
type renewal struct {
	gained, lost float64 // gained only by keys whose TTL was renewed
	old          amount  // of all these keys, changed or not
}

// bytes returns the growth of these keys. It is 0 if they also lost much, as the entries
// of a cache do that are written anew with other sizes.
func (r renewal) bytes() float64 {
	const churnShare = 0.25
	if r.lost > churnShare*r.gained {
		return 0
	}
	return r.gained - r.lost
}

// renewedBytes returns the growth of a cohort's keys under a renewed TTL. Its other keys
// are taken to have grown as the largest did, as far as their mean size confirms that.
func (c *cohort) renewedBytes() float64 {
	own, largest := c.renewal.bytes(), c.renewal.old
	before := amount{c.old.keys - largest.keys, c.old.bytes - largest.bytes}
	after := amount{c.new.keys - largest.keys, c.new.bytes - largest.bytes - own}
	if largest.keys == 0 || before.keys <= 0 || after.keys <= 0 {
		return own
	}
	return own + max(0, min(own/largest.bytes*before.bytes, min(before.keys, after.keys)*(after.each()-before.each())))
}

// renewalsOf returns the renewal of each pattern. A key has changed only if it did so by
// more than the factor least.
func renewalsOf(pairs []prefixtree.Pair, older, newer *Reading, interval, least float64) []renewal {
	all := make([]renewal, len(pairs))
	before, after := older.follow(), newer.follow()
	for _, now := range after.keys {
		was := before.find(now.identity, after)
		if was.Bytes == 0 || float64(now.Bytes) <= least*float64(was.Bytes) {
			continue
		}
		if at := prefixtree.PairOf(pairs, now.Text); at >= 0 && wasRenewed(was, now, &pairs[at], interval) {
			all[at].gained += float64(now.Bytes - was.Bytes)
		}
	}
	for _, was := range before.keys {
		now := after.find(was.identity, before)
		at := prefixtree.PairOf(pairs, was.Text)
		if at < 0 || now.Bytes == 0 {
			continue
		}
		all[at].old.keys++
		all[at].old.bytes += float64(was.Bytes)
		if float64(was.Bytes) > least*float64(now.Bytes) {
			all[at].lost += float64(was.Bytes - now.Bytes)
		}
	}
	return all
}

// wasRenewed reports whether a key of both keysets expires later than it did. A key that
// is filled until a fixed end, such as the set of one day, does not.
func wasRenewed(was, now largeKey, p *prefixtree.Pair, interval float64) bool {
	if now.leftSeconds == 0 && now.Bytes <= p.New.ForeverBytes {
		return false // it may have no TTL
	}
	if was.leftSeconds > 0 && now.leftSeconds > 0 {
		return was.leftSeconds <= interval || now.leftSeconds > was.leftSeconds-interval/2
	}
	return float64(p.Old.LongestTTLSeconds()) <= interval
}
