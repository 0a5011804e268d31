package targetstate

import (
	"cmp"
	"context"
	"fmt"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/known"
	"slotbench/internal/redis/keyspace"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// Others describes the keys on a target that are not the run's. In the zero
// Others, they are unknown.
type Others struct {
	// DB is the database that the run uses. A user who names one other than 0 has set
	// it aside for the run, so AtLeast and Finding are only about that one.
	DB      int
	AtLeast int64              // keys that were found; 0 does not mean that there are none
	Beside  known.Value[int64] // keys in the database that the run uses
	Total   known.Value[int64] // keys in all databases
}

// Counted returns the number of other keys among those that NodeStats.Keys counts.
func (o Others) Counted() known.Value[int64] {
	if o.DB != 0 {
		return o.Beside
	}
	return o.Total
}

// CountOthers counts the keys on the primaries of a target, whose statistics the
// caller has just read. own is the number of keys that are the caller's.
func CountOthers(ctx context.Context, cluster targets.Cluster, stats []serverinfo.Stats, own int) Others {
	var beside, total, atLeast int64
	var besideErr, totalErr error
	db := cluster.Access().DB
	all, _ := fanout.Map(ctx, stats, fanout.NoTimeout, func(ctx context.Context, i int, node serverinfo.Stats) (keyspace.Keyspace, error) {
		if reader, can := cluster.(targets.KeyspaceReader); can && !node.Replica {
			return reader.Keyspace(ctx, i), nil
		}
		return keyspace.Counted(node.Keys), nil
	})
	for i, node := range stats {
		if node.Replica {
			continue
		}
		held := all[i]
		add := func(sum *int64, first *error, keys known.Value[int64]) {
			n, err := keys.Get()
			*sum += n
			if err != nil {
				*first = cmp.Or(*first, fmt.Errorf("node %s: %w", node.Addr, err))
			}
		}
		add(&beside, &besideErr, held.Keys(db))
		add(&total, &totalErr, held.Total())
		if db == 0 {
			atLeast += held.AtLeast()
		} else {
			atLeast += held.AtLeastIn(db)
		}
	}
	return Others{db, atLeast, known.Of(beside, besideErr), known.Of(total, totalErr)}.Without(int64(own))
}

// Without leaves out a number of keys in the run's database, which are the caller's own.
func (o Others) Without(own int64) Others {
	less := func(keys known.Value[int64]) known.Value[int64] {
		n, err := keys.Get()
		return known.Of(max(0, n-own), err)
	}
	return Others{o.DB, max(0, o.AtLeast-own), less(o.Beside), less(o.Total)}
}

// None reports whether the target is known to hold no other keys.
func (o Others) None() bool { return known.Same(o.Total, known.Is[int64](0)) }

// Finding returns what the user must agree to before a run, such as "holds 3
// keys", or "" if nothing. Databases that the run neither sees nor uses need no
// agreement, but the run does not take the target for empty either.
func (o Others) Finding() string {
	_, unseen := o.Beside.Get()
	switch {
	case o.AtLeast > 0:
		return "holds " + o.Amount()
	case unseen != nil:
		return fmt.Sprintf("may hold keys (%v)", unseen)
	}
	return ""
}

// Amount returns the number of the keys in words, such as "at least 5 keys".
func (o Others) Amount() string {
	if _, uncounted := o.Counted().Get(); uncounted != nil {
		return "at least " + human.Counted(o.AtLeast, "key")
	}
	return human.Counted(o.AtLeast, "key")
}
