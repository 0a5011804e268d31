package prefixtree

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/keys/keytoken"
)

// Tree holds the key patterns, arranged by their prefixes.
type Tree struct {
	Totals
	Rows []*Row // they add up to Totals

	thinned [loads]uint64 // the load of all forms that stand for others
	table   *table
}

// Row is a key pattern, a part of one, or all patterns with a common prefix.
type Row struct {
	Name string // such as cart:*:items, or cart: for a prefix
	Role Role
	Totals
	Rows []*Row // they add up to Totals, unless there are none

	form     string // the name with marks for its wildcards
	forms    []cursor
	patterns int    // the number of patterns that were found at or below the row
	valueAt  [2]int // for a pattern; see position.valueAt
}

// Role says what a row stands for.
type Role uint8

// The roles of rows.
const (
	Prefix  Role = iota // all keys that begin with the name
	Pattern             // all keys that match the name
	Part                // the keys of a pattern that have a certain value, type or class of id
	Rest                // the keys of a pattern that are in none of its parts
)

// The limits of a tree. Below them, a prefix is not divided further.
const (
	maxEffort   = 256           // on the way to a row; see effortFor
	maxSteps    = 32 * MaxForms // effort times forms; it keeps the time for a tree below a second
	maxRows     = 4000          // beyond this, only notable prefixes are divided
	notable     = 1e-3          // share of any load
	significant = 1e-2
)

// sortedForms is the number of forms up to which Tree sorts them.
const sortedForms = 1 << 16

// Tree returns the patterns of all keys that were added. The Collector and its
// counters must not be used afterwards.
func (c *Collector) Tree() *Tree {
	tree := c.trunk()
	t := c.table
	b := &builder{table: t, all: tree.sums}
	list := slices.Grow(t.cursors[:0], len(t.forms))[:len(t.forms)]
	for i := range t.forms {
		list[i] = t.cursorOf(i)
	}
	// The order of the forms depends on the goroutines. Among few forms, it would
	// change which keys are drawn so much that a decision might differ.
	if len(list) <= sortedForms {
		slices.SortFunc(list, func(x, y cursor) int {
			if order := bytes.Compare(t.rest(x), t.rest(y)); order != 0 {
				return order
			}
			return cmp.Compare(t.forms[x.form].number(), t.forms[y.form].number())
		})
	}
	b.maxEffort = min(maxSteps/max(len(list), 1), maxEffort)
	if len(list) > 0 {
		tree.Rows = b.below(position{prefix: c.prefix, first: c.prefix == "", root: true}, list)
	}
	t.sorter = sorter{} // hundreds of databases must not keep one each
	return tree
}

// trunk returns a Tree with the totals of all keys, but without rows.
func (c *Collector) trunk() *Tree {
	c.flushCounters()
	tree := &Tree{table: c.table}
	for i := range c.table.forms {
		f := &c.table.forms[i]
		tree.addForm(f, 0)
		for m := range loads {
			if f.sure != allSure {
				tree.thinned[m] += f.amount[m]
			}
		}
	}
	return tree
}

// builder builds a Tree.
type builder struct {
	*table
	all       sums
	rows      int
	maxEffort int
}

// position is a point between two words of the names, with all that the builder
// knows of what precedes it.
type position struct {
	prefix     string // the words and marks so far
	effort     int    // the sum of effortFor on the way here
	root       bool
	first      bool   // no word precedes it, so the words here name applications or patterns
	afterID    bool   // the last word was a wildcard
	inSlug     bool   // the last word was a value, and this one is bound to it
	enumerated bool   // a few repeating values, such as tenants, became a wildcard before
	product    bool   // the names combine several such enumerations, as the filters of a search do
	unsure     bool   // a sample may have moved load to or from this prefix
	valueAt    [2]int // 1 + the offsets in prefix of the first and last wildcard for values; 0: none
	spans      uint8  // a bit for each binding of the delimiters within the last word, if that was a wildcard
	merged     bool   // the tree of a summary file has replaced values, which cannot be told apart again
}

// after returns the delimiter before the position, or 0.
func (p *position) after() byte {
	if p.prefix == "" {
		return 0
	}
	return p.prefix[len(p.prefix)-1]
}

// binding returns the binding of the delimiter before the position. The beginning
// of a name counts as the beginning of a field.
func (p *position) binding() keytoken.Binding {
	return max(keytoken.BindingOf(p.after()), keytoken.FieldBinding)
}

// inTag reports whether the position is within the braces of a hash tag.
func (p *position) inTag() bool {
	return strings.LastIndexByte(p.prefix, '{') > strings.LastIndexByte(p.prefix, '}')
}

// inWildcard reports whether other keys have the delimiter before the position
// within their wildcard. A row for this prefix would match those too.
func (p *position) inWildcard() bool {
	return p.spans>>keytoken.BindingOf(p.after())&1 != 0 && keytoken.BindingOf(p.after()) > keytoken.FieldBinding
}

// below returns the rows for forms whose cursors are at a position. If there are
// several, they get a row for their prefix, unless it would cut a hash tag.
func (b *builder) below(p position, list []cursor) []*Row {
	unsure := p.unsure
	closed := false // a summary file has only the totals of this prefix
	for i := range list {
		c := &list[i]
		unsure = unsure || c.sure < c.at
		p.unsure = p.unsure || c.sure <= c.at
		closed = closed || (b.hasRest && bytes.HasPrefix(b.rest(*c), []byte{restMark}))
	}
	if !p.root && (closed || b.isBeyondLimits(p, list)) {
		return []*Row{prefixRow(p, unsure, list, b.row("", Prefix, list, false))}
	}
	wild, words := b.groupByNextWord(p, list)
	p.effort += effortFor(words, len(list))
	var rows []*Row
	for group := range b.runs(list) {
		if group[0].key == wildcardKey {
			rows = append(rows, b.belowWildcard(p, wild, group)...)
			continue
		}
		next := p
		text := b.passed(group[0])
		next.prefix += string(text)
		next.spans = 0
		next.first = p.first && len(text) == 0
		next.afterID = (len(text) == 0 && p.afterID) || bytes.IndexByte(text, idMark) >= 0
		rows = append(rows, b.byDelimiter(next, group)...)
	}
	repeatsItsRow := len(rows) == 1 && unsure == rows[0].unsure
	if p.root || p.inTag() || p.inWildcard() || repeatsItsRow {
		return rows
	}
	r := prefixRow(p, unsure, list, rows...)
	if b.isOnePattern(p, r, rows, words) {
		return []*Row{r}
	}
	if len(rows) == 1 && rows[0].Role == Prefix {
		rows = rows[0].Rows
	}
	r.Rows = rows
	return []*Row{r}
}

// prefixRow returns the row for a position, with the totals of the rows below it. A
// prefix may be exact although these are estimates.
func prefixRow(p position, unsure bool, list []cursor, below ...*Row) *Row {
	r := &Row{Name: printed(p.prefix), Role: Prefix, form: p.prefix + string(rune(restMark)), forms: list}
	for _, one := range below {
		r.Join(&one.Totals)
		r.patterns += one.patterns
	}
	if r.unsure = unsure; !unsure {
		r.thinned = [loads]uint64{}
	}
	return r
}

// isBeyondLimits reports whether dividing a prefix would take too long, or add to too
// many rows for too little load.
func (b *builder) isBeyondLimits(p position, list []cursor) bool {
	if p.effort >= b.maxEffort {
		return true
	}
	if b.rows <= maxRows {
		return false
	}
	own := b.sumOf(list)
	return own.shareOf(&b.all) < notable
}

// effortFor returns the relative time for each form at a position.
func effortFor(words, forms int) int {
	switch {
	case words == 1:
		return 1
	case words*16 < forms || words <= crowdWords:
		return 2
	}
	return 5
}

// groupByNextWord moves the cursors over their next words, and gives those that
// stay together the same key. It also returns the number of different words.
func (b *builder) groupByNextWord(p position, list []cursor) (wildcard, int) {
	words := b.wordsOf(list)
	wild := b.findWildcard(p, words)
	for i := range words {
		for j := range words[i].list {
			words[i].list[j].key = words[i].mark(i)
		}
	}
	return wild, len(words)
}

// printed returns a form with * for each mark.
func printed(form string) string { return marks.Replace(form) }

var marks = strings.NewReplacer(string(rune(binaryMark)), "*", string(rune(valueMark)), "*", string(rune(restMark)), "*")

// byDelimiter returns the rows for forms whose cursors are at the end of a word.
func (b *builder) byDelimiter(p position, list []cursor) (rows []*Row) {
	p.root = false
	for i := range list {
		list[i].key = uint64(list[i].next)
	}
	for group := range b.runs(list) {
		delimiter := byte(group[0].key)
		if delimiter == 0 {
			rows = append(rows, b.patternRow(p, group))
			continue
		}
		next := p
		next.prefix += string(delimiter)
		stepOver(group)
		rows = append(rows, b.below(next, group)...)
	}
	return rows
}

// patternRow returns the row for forms whose cursors are at their ends.
func (b *builder) patternRow(p position, list []cursor) *Row {
	r := b.row(p.prefix, Pattern, list, p.unsure)
	r.valueAt = p.valueAt
	if r.sums.shareOf(&b.all) >= significant {
		r.Rows = b.parts(p, r)
	}
	return r
}

// row returns a row with the totals of whole forms.
func (b *builder) row(form string, role Role, list []cursor, unsure bool) *Row {
	b.rows++
	r := &Row{Name: printed(form), Role: role, form: form, forms: list, patterns: 1}
	r.unsure = unsure
	for i := range list {
		r.addForm(b.formAt(list, i), allSure)
	}
	return r
}

// The limits for taking many rows for one pattern.
const (
	maxVariants = 3  // one pattern may have this many rows
	manyRows    = 24 // more rows than this, made of few words, are combinations
)

// isOnePattern reports whether the rows of a prefix are only variants of one pattern:
// their keys are alike, and their names differ in depth, in optional parameters,
// or in the order of a few words.
func (b *builder) isOnePattern(p position, own *Row, rows []*Row, words int) bool {
	if own.patterns <= maxVariants {
		return false
	}
	var patterns []*Row
	vocabulary := map[string]bool{}
	separates := func(c rune) bool { return c == '*' || (c < 256 && keytoken.IsDelimiter(byte(c))) }
	var walk func(rows []*Row)
	walk = func(rows []*Row) {
		for _, r := range rows {
			if r.Role == Prefix && len(r.Rows) > 0 {
				walk(r.Rows)
				continue
			}
			patterns = append(patterns, r)
			for _, w := range strings.FieldsFunc(r.Name[len(p.prefix):], separates) {
				vocabulary[w] = true
			}
		}
	}
	walk(rows)
	unlike := uint64(0)
	for _, r := range patterns {
		if !alikeKeys(&r.Totals, &own.Totals) {
			unlike += r.Keys
		}
	}
	parameters := uint64(0)
	for _, r := range patterns {
		rest := r.Name[len(p.prefix):]
		if n := keytoken.WordBytes([]byte(rest)); n < len(rest) && rest[n] == '=' {
			parameters += r.Keys
		}
	}
	switch {
	case len(vocabulary) == 0:
		return unlike <= own.Keys/2
	case unlike > own.Keys/10:
		return false
	}
	combinesFewWords := own.patterns > manyRows && own.patterns > 4*len(vocabulary)
	return words > 1 && (parameters > own.Keys/2 || combinesFewWords)
}
