package replay

import (
	"strconv"

	"slotbench/internal/redis/slot"
)

// Unless Options.Databases is set, all recorded databases share the target's. The keys of the
// busiest keep their names, and those of database 3 then begin with "db3:" and some
// characters that keep them in their slots.

// folds reports whether the keys of a recorded database get its number as a prefix.
func (o *Options) folds(db int) bool {
	main := 0
	if o.Survey != nil {
		main = o.Survey.BusiestDB
	}
	return !o.Databases && db != main
}

// prefixIn returns the prefix for the keys of a recorded database.
func (o *Options) prefixIn(db int) string {
	if o.folds(db) {
		return o.Prefix + slot.NeutralPrefix("db"+strconv.Itoa(db)+":")
	}
	return o.Prefix
}

// database returns the request.Link.DB for a recorded database.
func (o *Options) database(db int) int32 {
	if o.Databases {
		return int32(db)
	}
	return 0
}
