package prefixtree

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
)

// Pair is a key pattern with its totals in two keysets.
type Pair struct {
	Name     string
	Old, New Counted
}

// Counted holds the totals of a pattern in one keyset, and how wrong they may be.
type Counted struct {
	Totals
	Errors Errors
}

// Compare cuts two keysets into the same patterns, and returns these. Each key is in
// exactly one of them. The censuses must have no prefix, and must not be used
// afterwards.
//
// Two trees would not do, since the same keys are judged differently beside other
// keys: three tenants are three patterns, and thirty are one. So Compare builds one
// tree from the forms of both keysets, and then counts each keyset in its rows.
func Compare(older, newer *Collector) []Pair {
	c := &comparison{sides: [2]*Tree{older.trunk(), newer.trunk()}}
	c.joint = (&Collector{table: union(older.table, newer.table)}).Tree()
	var pairs []Pair
	for _, pattern := range c.reconciled(c.patternsOf(nil, c.joint.Rows)) {
		for _, s := range c.byLeadingValue(pattern) {
			pairs = append(pairs, Pair{s.name(), c.counted(s, 0), c.counted(s, 1)})
		}
	}
	return pairs
}

// PairOf returns the index of the narrowest pattern that matches a key, or -1.
func PairOf(pairs []Pair, key string) int {
	found, longest := -1, -1
	for i := range pairs {
		name := pairs[i].Name
		if spelled := len(name) - strings.Count(name, "*"); spelled > longest && matches(name, key) {
			found, longest = i, spelled
		}
	}
	return found
}

// matches reports whether a key has the name of a pattern, in which * is any text.
func matches(name, key string) bool {
	text, name, more := strings.Cut(name, "*")
	key, ok := strings.CutPrefix(key, text)
	for ok && more {
		if text, name, more = strings.Cut(name, "*"); !more {
			return strings.HasSuffix(key, text)
		}
		_, key, ok = strings.Cut(key, text)
	}
	return ok && key == ""
}

// comparison holds the state of Compare.
type comparison struct {
	sides [2]*Tree // without rows
	joint *Tree
}

// shared is a pattern of the joint tree, with its totals on each side.
type shared struct {
	form    string
	valueAt [2]int // see position.valueAt
	forms   []cursor
	unsure  bool
	sides   [2]Totals
}

// name returns the name that the row of a Tree would have.
func (s *shared) name() string { return printed(strings.TrimSuffix(s.form, string(rune(restMark)))) }

// union returns a table with the forms of both. A form that both have gets the
// larger of its sums, because adding them would count a key that stayed as two,
// and a word with two keys is judged differently from a word with one.
func union(a, b *table) *table {
	joint := newTable(len(a.forms)+len(b.forms)+1, len(a.text)+len(b.text)+2*maxFormBytes)
	joint.hasRest = a.hasRest || b.hasRest
	for _, t := range []*table{a, b} {
		for i := range t.forms {
			f := &t.forms[i]
			at := joint.find(t.textOf(f), f.traits, f.hash)
			own := &joint.forms[at]
			own.sure = min(own.sure, f.sure)
			if cmp.Or(cmp.Compare(f.amount[keys], own.amount[keys]), cmp.Compare(f.amount[size], own.amount[size])) > 0 {
				own.sums = f.sums
			}
		}
	}
	return joint
}

// patternsOf appends the patterns at and below some rows.
func (c *comparison) patternsOf(all []*shared, rows []*Row) []*shared {
	for _, r := range rows {
		if r.Role == Prefix && len(r.Rows) > 0 {
			all = c.patternsOf(all, r.Rows)
			continue
		}
		pattern := c.share(r.form, r.forms, r.unsure)
		pattern.valueAt = r.valueAt
		all = append(all, pattern)
	}
	return all
}

// share counts some forms of the joint tree on each side.
func (c *comparison) share(form string, list []cursor, unsure bool) *shared {
	s := &shared{form: form, forms: list, unsure: unsure}
	for side, tree := range c.sides {
		totals := &s.sides[side]
		for _, at := range list {
			if entry := *tree.table.entry(c.joint.table.forms[at.form].hash); entry > 0 {
				totals.addForm(&tree.table.forms[entry&tree.table.mask()-1], allSure)
			}
		}
		if totals.unsure = unsure; !unsure {
			totals.thinned = [loads]uint64{}
		}
	}
	return s
}

func (c *comparison) counted(s *shared, side int) Counted {
	return Counted{s.sides[side], c.sides[side].Errors(&s.sides[side])}
}

// maxCandidates limits the search: a pattern is only merged into one of this many heaviest.
const maxCandidates = 2 * maxStoredPatterns

// reconciled joins patterns between which the keys of a summary file cannot be divided. A
// part with login:*:fails no longer knows whether login:admin:fails was among these.
func (c *comparison) reconciled(patterns []*shared) []*shared {
	for side, tree := range c.sides {
		if !tree.table.hasPatterns {
			continue
		}
		slices.SortStableFunc(patterns, func(a, b *shared) int { return cmp.Compare(b.sides[side].Keys, a.sides[side].Keys) })
		globs := lists.Map(patterns, func(s *shared) glob { return globOf(s.form) })
		for n, narrow := range slices.Backward(patterns) {
			for w, wide := range patterns[:min(len(patterns), maxCandidates)] {
				if wide != nil && w != n && wide.mayHide(narrow, side) && globs[w].mayHold(globs[n]) {
					globs[w] = globs[w].widenedBy(globs[n])
					wide.merge(narrow, globs[w].String())
					patterns[n] = nil
					break
				}
			}
		}
		patterns = slices.DeleteFunc(patterns, func(s *shared) bool { return s == nil })
	}
	return patterns
}

// mayHide reports whether the totals suggest that one side counts the keys of pattern o under
// pattern s. There are two signs of that: o has no keys on that side, or the counts of o and s
// change in opposite directions between the sides, that of o by at most twice as much.
func (s *shared) mayHide(o *shared, side int) bool {
	gain := func(k *shared) float64 { return float64(k.sides[1-side].Keys) - float64(k.sides[side].Keys) }
	moved := gain(o)*gain(s) < 0 && math.Abs(gain(o)) <= 2*math.Abs(gain(s))
	return s.sides[side].Keys > 0 && (o.sides[side].Keys == 0 || moved) && sharesType(&s.sides[side], &o.sides[1-side])
}

// merge adds the keys of another pattern. The form must match those of both.
func (s *shared) merge(o *shared, form string) {
	s.form = form
	s.valueAt = [2]int{}
	s.forms = nil
	s.unsure = s.unsure || o.unsure
	for side := range s.sides {
		s.sides[side].Join(&o.sides[side])
	}
}

// sharesType reports whether some keys of both may have the same type.
func sharesType(a, b *Totals) bool {
	for kind := range a.types {
		if a.types[kind] > 0 && b.types[kind] > 0 {
			return true
		}
	}
	return a.types[rdb.None] > 0 || b.types[rdb.None] > 0
}

// A value gets a row of its own if it has leadingShare of what the values of its
// pattern changed, and leadingFactor times the share that it had of the pattern before.
const (
	leadingShare  = 0.25
	leadingFactor = 2
)

// byLeadingValue divides a pattern into the values that lead its change, such as one
// tenant or one queue, and the rest. It needs all names on both sides.
func (c *comparison) byLeadingValue(pattern *shared) []*shared {
	if pattern.unsure || c.sides[0].table.hasPatterns || c.sides[1].table.hasPatterns {
		return []*shared{pattern}
	}
	for which, at := range pattern.valueAt {
		if at == 0 {
			break
		}
		if rows := c.byValue(pattern, which); rows != nil {
			return rows
		}
	}
	return []*shared{pattern}
}

// byValue works like byLeadingValue for one wildcard of a pattern. It returns nil if
// no value leads.
func (c *comparison) byValue(pattern *shared, which int) (rows []*shared) {
	t := c.joint.table
	value := func(at *cursor) []byte { return t.span(at, at.values[which][0], at.values[which][1]) }
	for i := range pattern.forms {
		pattern.forms[i].key = keyOf(value(&pattern.forms[i]))
	}
	changed := 0.0
	for group := range t.runs(pattern.forms) {
		changed += c.share("", group, false).change()
	}
	var rest []cursor
	for group := range t.runs(pattern.forms) {
		own := c.share("", group, false)
		text := string(value(&group[0]))
		usual := own.load(0) / max(pattern.load(0), 1)
		if changed == 0 || own.change() < changed*max(leadingShare, leadingFactor*usual) || strings.Contains(printed(text), "*") {
			rest = append(rest, group...)
			continue
		}
		own.form = pattern.form[:pattern.valueAt[which]-1] + text + pattern.form[pattern.valueAt[which]:]
		rows = append(rows, own)
	}
	if len(rows) > 0 && len(rest) > 0 {
		rows = append(rows, c.share(pattern.form, rest, false))
	}
	return rows
}

// load returns the bytes on one side, or the keys if there are no sizes.
func (s *shared) load(side int) float64 {
	return float64(cmp.Or(s.sides[side].Bytes, s.sides[side].Keys))
}

func (s *shared) change() float64 { return math.Abs(s.load(1) - s.load(0)) }
