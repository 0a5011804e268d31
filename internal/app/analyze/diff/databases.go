package diff

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"slotbench/internal/app/analyze/patterns"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/prefixtree"
	"slotbench/internal/text/human"
)

// Database is the change of one database, on all servers. It is judged as that of all keys is.
type Database struct {
	DB      int     `json:"db"`
	Growth  float64 `json:"growth"`
	Error   float64 `json:"growth_error,omitempty"`
	Pattern string  `json:"pattern,omitempty"` // the one that has changed the most in the same direction

	OldKeys  uint64 `json:"old_keys"`
	NewKeys  uint64 `json:"new_keys"`
	OldBytes uint64 `json:"old_bytes"`
	NewBytes uint64 `json:"new_bytes"`
}

// databasePair is a database in the old and in the new keyset.
type databasePair struct{ was, is patterns.Database }

// pairDatabases returns nil unless several databases hold keys, and that of every key is known.
func pairDatabases(older, newer *Reading) []databasePair {
	a, b := older.Summary, newer.Summary
	numbers := slices.Concat(older.kinds.DatabaseNumbers(a), newer.kinds.DatabaseNumbers(b))
	slices.Sort(numbers)
	if numbers = slices.Compact(numbers); len(numbers) < 2 {
		return nil
	}
	was, is := older.kinds.Databases(a), newer.kinds.Databases(b)
	if (len(was) == 0 && a.Keys > 0) || (len(is) == 0 && b.Keys > 0) {
		return nil
	}
	if len(was) == 1 && len(is) == 1 { // one database is compared with another, as with two URLs
		return nil
	}
	return lists.Map(numbers, func(db int) databasePair { return databasePair{findDatabase(was, db), findDatabase(is, db)} })
}

// findDatabase returns a database of a list, or an empty one.
func findDatabase(all []patterns.Database, db int) patterns.Database {
	if at := slices.IndexFunc(all, func(d patterns.Database) bool { return d.DB == db }); at >= 0 {
		return all[at]
	}
	return patterns.Database{DB: db, Collector: prefixtree.New("")}
}

// addDatabases adds the change of each database, the largest gain first.
func (r *Report) addDatabases(databases []databasePair, a, b *keyset.Summary) {
	for _, p := range databases {
		sums := totals{p.was.Keys, p.is.Keys, p.was.Bytes, p.is.Bytes, bytesMargin(a, b)}
		var pairs []prefixtree.Pair
		if was, is := p.was.Collector, p.is.Collector; was != nil && is != nil {
			sums.bytesMargin = math.Hypot(was.Total().Errors.Bytes, is.Total().Errors.Bytes)
			pairs = prefixtree.Compare(was, is)
		}
		c := r.changeOf(pairs, sums)
		db := Database{
			DB: p.was.DB, Growth: c.growth, Error: c.margin,
			OldKeys: p.was.Keys, NewKeys: p.is.Keys, OldBytes: p.was.Bytes, NewBytes: p.is.Bytes,
		}
		if k := leaderOf(c.kinds, c.growth); k != nil && k.Growth*c.growth > 0 {
			db.Pattern = k.Name
		}
		r.Databases = append(r.Databases, db)
	}
	slices.SortStableFunc(r.Databases, func(x, y Database) int { return cmp.Compare(y.Growth, x.Growth) })
}

// changedDatabases returns those that have grown or shrunk, beginning with the direction of the whole.
func (r *Report) changedDatabases() []Database {
	changed := slices.DeleteFunc(slices.Clone(r.Databases), func(db Database) bool { return db.Growth == 0 })
	if r.Growth < 0 {
		slices.Reverse(changed)
	}
	return changed
}

// describeDatabases says which database has changed the most.
func (r *Report) describeDatabases() []human.Line {
	changed := r.changedDatabases()
	if len(changed) == 0 || r.Overstated != nil {
		return nil
	}
	db, verb := changed[0], "grew"
	if db.Growth < 0 {
		verb = "shrank"
	}
	if len(changed) > 1 {
		verb += " the most"
	}
	amount := r.signed(db.Growth)
	if db.Error > 0 {
		amount += " ± " + r.amount(db.Error)
	}
	return human.Say(fmt.Sprintf("Database %d %s: %s.", db.DB, verb, amount))
}

// databasesSection shows people the largest changes. Its CSV has every database.
func (r *Report) databasesSection() human.Section {
	t := human.NewTable("db", "change", "±", "keys", "led by").Numbers(0).Names(4).Named("databases")
	for _, db := range r.Databases {
		t.PutHidden(report.Data("database", db.DB), r.changeData(db.OldKeys, db.NewKeys, db.OldBytes, db.NewBytes),
			r.amountData("growth", db.Growth), r.amountData("margin", db.Error).With("pattern", db.Pattern))
	}
	changed := r.changedDatabases()
	slices.SortStableFunc(changed, func(x, y Database) int { return cmp.Compare(math.Abs(y.Growth), math.Abs(x.Growth)) })
	shown := changed[:min(len(changed), r.top)]
	for _, db := range shown {
		margin := ""
		if db.Error > 0 {
			margin = r.amount(db.Error)
		}
		t.Add(strconv.Itoa(db.DB), r.signed(db.Growth), margin, human.Then(human.Count(db.OldKeys), human.Count(db.NewKeys)), report.Shorten(db.Pattern))
	}
	s := human.Section{Title: "By database", Table: t.WithoutEmpty()}
	if rest := changed[len(shown):]; len(rest) > 0 {
		sum := lists.SumOf(rest, func(db Database) float64 { return db.Growth })
		s.Notes = human.Say(fmt.Sprintf("%s: %s. --top shows more.", human.Counted(len(rest), "further database"), r.signed(sum)))
	}
	return s
}
