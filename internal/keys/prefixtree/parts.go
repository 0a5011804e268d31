package prefixtree

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/keys/keytoken"
	"slotbench/internal/redis/rdb"
)

// idNames holds the wildcards that name a class of ids.
var idNames = [idClasses]string{textID: "<text>", numberID: "<int>", hexID: "<hex>", uuidID: "<uuid>"}

// parts returns the rows into which a pattern falls, or nil if its keys are alike.
// Several patterns may have the same name, and one value may stand out.
func (b *builder) parts(p position, pattern *Row) []*Row {
	for which, at := range p.valueAt {
		if at == 0 {
			break
		}
		if rows := b.byValue(p, pattern, which); rows != nil {
			return rows
		}
	}
	return b.byTraits(p, pattern)
}

// The limits for a value that gets a row of its own, although its keys are like
// the others: it has this share of its pattern, and this many times the mean share
// of the lighter values.
const (
	standOutShare  = 0.1
	standOutFactor = 2
	maxStandOuts   = maxVariants - 1
)

// byValue returns a row for each value of a pattern's wildcard that stands out, and
// one for the rest. It returns nil if none does.
func (b *builder) byValue(p position, pattern *Row, which int) []*Row {
	value := func(c *cursor) []byte { return b.span(c, c.values[which][0], c.values[which][1]) }
	var candidates []*Row
	values, passed := 0, 0
	for i := range pattern.forms {
		pattern.forms[i].key = keyOf(value(&pattern.forms[i]))
	}
	for group := range b.runs(pattern.forms) {
		values++
		most := 0.0 // an upper bound of the share, which spares most values their sums
		for range group {
			most += b.formAt(pattern.forms, passed).shareOf(&b.all)
			passed++
		}
		if most < significant/2 {
			continue
		}
		if own := b.sumOf(group); own.shareOf(&b.all) < significant {
			continue
		}
		if text := string(value(&group[0])); !strings.Contains(printed(text), "*") {
			name := p.prefix[:p.valueAt[which]-1] + text + p.prefix[p.valueAt[which]:]
			candidates = append(candidates, b.row(name, Part, slices.Clone(group), pattern.unsure))
		}
	}
	slices.SortStableFunc(candidates, func(x, y *Row) int { return cmp.Compare(y.sums.shareOf(&pattern.sums), x.sums.shareOf(&pattern.sums)) })
	var rows []*Row
	standOuts, left := 0, 1.0
	for i, r := range candidates {
		share := r.sums.shareOf(&pattern.sums)
		left -= share
		switch {
		case values == 1, p.merged && !r.isSingle():
		case r.Keys > rareKeys && !alikeKeys(&r.Totals, &pattern.Totals):
			rows = append(rows, r)
		case standOuts < maxStandOuts && share >= standOutShare && share*float64(values-i-1) > standOutFactor*max(left, 0) && values > i+1:
			rows = append(rows, r)
			standOuts++
		}
	}
	return b.withRest(pattern, rows)
}

// byTraits returns a row for each type of a pattern's keys, or for each class of
// its ids if their keys differ. It returns nil if only one is significant.
func (b *builder) byTraits(p position, pattern *Row) []*Row {
	for _, byID := range []bool{true, false} {
		star := strings.LastIndexByte(printed(p.prefix), '*')
		beginsWord := star == 0 || (star > 0 && keytoken.IsDelimiter(p.prefix[star-1]))
		if byID && !beginsWord {
			continue
		}
		for i := range pattern.forms {
			f := b.formAt(pattern.forms, i)
			pattern.forms[i].key = uint64(f.kind)
			if byID {
				pattern.forms[i].key = uint64(b.lastID(p, pattern.forms[i], star))
			}
		}
		var rows []*Row
		differ := false
		for group := range b.runs(pattern.forms) {
			if len(group) == len(pattern.forms) {
				break
			}
			name := p.prefix
			if byID {
				name = name[:star] + idNames[group[0].key] + name[star+1:]
			} else if rdb.Kind(group[0].key) == rdb.None {
				continue
			}
			if r := b.row(name, Part, slices.Clone(group), pattern.unsure); r.sums.shareOf(&b.all) >= significant {
				rows = append(rows, r)
				differ = differ || !byID || !alikeKeys(&r.Totals, &pattern.Totals)
			}
		}
		if len(rows) > 1 && differ {
			return b.withRest(pattern, rows)
		}
	}
	return nil
}

// lastID returns the class of what a form has in place of its pattern's last
// wildcard, which is at the position star.
func (b *builder) lastID(p position, c cursor, star int) idClass {
	for which, at := range p.valueAt {
		if span := c.values[which]; at == star+1 && string(b.span(&c, span[0], span[1])) != "*" {
			return textID
		}
	}
	return b.forms[c.form].id
}

// withRest appends a row for the keys of a pattern that are in none of its parts.
func (b *builder) withRest(pattern *Row, parts []*Row) []*Row {
	if len(parts) == 0 {
		return nil
	}
	taken := make([]bool, len(b.forms))
	for _, r := range parts {
		for _, c := range r.forms {
			taken[c.form] = true
		}
	}
	if n := partition(pattern.forms, func(c *cursor) bool { return !taken[c.form] }); n > 0 {
		parts = append(parts, b.row(pattern.form, Rest, pattern.forms[:n], pattern.unsure))
	}
	return parts
}
