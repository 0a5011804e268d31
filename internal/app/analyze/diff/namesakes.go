package diff

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
)

// This file says which key of one keyset is which key of the other. A name can be in several
// databases, and a key can change its database, as when a dump is restored into another one.

// identity tells a key from all others of its server.
type identity struct {
	Text string
	db   int // or unknownDB
}

// unknownDB stands for the database of a key whose input does not tell it.
const unknownDB = -1

func identityOf(name string, db int, hasDB bool) identity {
	if !hasDB {
		db = unknownDB
	}
	return identity{name, db}
}

// listing holds the largest keys of a keyset, and the databases of all its keys.
type listing struct {
	keys      largest
	databases []int // nil if they are unknown
}

// heaviest returns the largest keys that the summary of a keyset has.
func (r *Reading) heaviest() largest {
	return lists.Map(r.Summary.Heavy.ByBytes, func(k keyset.HeavyKey) largeKey {
		return largeKey{identity: identityOf(k.Text, k.DB, k.HasDB), Bytes: k.Bytes}
	})
}

// listingOf returns the listing with some of the largest keys.
func (r *Reading) listingOf(keys largest) listing {
	return listing{keys, r.kinds.DatabaseNumbers(r.Summary)}
}

// named returns the keys with a name, the largest first.
func (l listing) named(name string) []largeKey {
	return lists.Where(l.keys, func(k largeKey) bool { return k.Text == name })
}

// lacks reports whether a database is known to hold no keys.
func (l listing) lacks(db int) bool { return l.databases != nil && !slices.Contains(l.databases, db) }

// counterparts returns the keys of l that a key of another listing may be, the largest first.
// certain reports whether it is the first of them.
func (l listing) counterparts(k identity, other listing) (found []largeKey, certain bool) {
	here, there := l.named(k.Text), other.named(k.Text)
	for _, one := range here {
		if one.identity == k && k.db != unknownDB {
			return []largeKey{one}, true
		}
		staysInItsDB := one.db != unknownDB && slices.ContainsFunc(there, func(same largeKey) bool { return same.db == one.db })
		if !staysInItsDB {
			found = append(found, one)
		}
	}
	if len(found) != 1 || len(there) > len(here) {
		return found, false
	}
	onlyByName := k.db == unknownDB || found[0].db == unknownDB
	restored := l.lacks(k.db) && other.lacks(found[0].db)
	return found, onlyByName || restored
}
