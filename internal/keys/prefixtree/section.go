package prefixtree

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/keys/partfile"
	"slotbench/internal/redis/rdb"
)

// maxStoredPatterns is the number of patterns up to which a summary file lists each. If there
// are more, it has only the totals of the lightest prefixes.
const maxStoredPatterns = 4096

// Section is the form of a Tree in a summary file. It holds the patterns, and not the
// forms, since those may be the names of users.
type Section struct {
	Patterns partfile.List[storedPattern] `json:"rows"`
	Quantum  [loads]float64               `json:"quantum,omitzero"`
	// Databases is empty if the databases are unknown. A single one does not repeat the patterns.
	Databases partfile.List[storedDatabase] `json:"databases,omitempty"`
}

// storedPattern holds those keys of a pattern that have the same traits.
type storedPattern struct {
	Form     partfile.Text    `json:"form"`
	Type     string           `json:"type,omitempty"`
	Life     life             `json:"life,omitempty"`
	ID       idClass          `json:"id_class,omitempty"`
	Amounts  partfile.Numbers `json:"amounts"`
	Largest  uint64           `json:"largest,omitempty"`
	Longest  uint64           `json:"longest_ttl,omitempty"`
	Squares  float64          `json:"squares,omitempty"`
	Variance float64          `json:"variance,omitempty"`
	Thinned  bool             `json:"thinned,omitempty"`
}

// Section returns the tree as it is stored in a summary file.
func (tree *Tree) Section() *Section { return tree.section(maxStoredPatterns) }

func (tree *Tree) section(maxPatterns int) *Section {
	leaves := tree.leaves(nil, tree.Rows, 0)
	for least := 1e-6; len(leaves) > maxPatterns && least < 1; least *= 2 {
		leaves = tree.leaves(nil, tree.Rows, least)
	}
	s := &Section{Quantum: tree.table.quantum}
	for _, r := range leaves {
		byTraits := map[uint32]*form{}
		for _, c := range r.forms {
			f := &tree.table.forms[c.form]
			if byTraits[f.number()] == nil {
				byTraits[f.number()] = &form{traits: f.traits}
			}
			byTraits[f.number()].add(&f.sums)
		}
		for _, number := range slices.Sorted(maps.Keys(byTraits)) {
			f := byTraits[number]
			row := storedPattern{
				Form: partfile.Text(r.form), Life: f.life, ID: f.id, Amounts: f.amount[:],
				Largest: f.largest, Longest: f.longest, Squares: f.squares, Variance: f.variance, Thinned: r.unsure,
			}
			if f.kind != rdb.None {
				row.Type = f.kind.String()
			}
			s.Patterns = append(s.Patterns, row)
		}
	}
	return s
}

// leaves appends the patterns at and below some rows. A prefix with less than the
// given share is not divided. A pattern is divided only to name single keys, since
// another part may not tell the same values apart.
func (tree *Tree) leaves(all, rows []*Row, least float64) []*Row {
	for _, r := range rows {
		single := !slices.ContainsFunc(r.Rows, func(part *Row) bool { return part.Role == Part && !part.isSingle() })
		if len(r.Rows) > 0 && r.sums.shareOf(&tree.sums) >= least && (r.Role == Prefix || single) {
			all = tree.leaves(all, r.Rows, least)
		} else {
			all = append(all, r)
		}
	}
	return all
}

// isSingle reports whether a row's name has no wildcard.
func (r *Row) isSingle() bool { return !strings.ContainsAny(r.Name, "*<") }

// AddSection adds the patterns of a summary file.
func (c *Collector) AddSection(s *Section) error {
	if err := c.addStoredDatabases(s); err != nil {
		return err
	}
	return c.addPatterns(s)
}

func (c *Collector) addPatterns(s *Section) error {
	for i := range s.Patterns {
		k := &s.Patterns[i]
		if len(k.Amounts) != amounts || k.Life > endless || k.ID >= idClasses || len(k.Form) > 2*maxFormBytes ||
			strings.IndexByte(string(k.Form), 0) >= 0 || k.Squares < 0 || k.Variance < 0 {
			return partfile.Damaged(errors.New("a key pattern has impossible fields"))
		}
		own := sums{amount: [amounts]uint64(k.Amounts), largest: k.Largest, longest: k.Longest, squares: k.Squares, variance: k.Variance}
		c.addForm([]byte(k.Form), traits{rdb.ParseKind(k.Type), k.Life, k.ID}, &own, k.Thinned)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for m, quantum := range s.Quantum {
		c.table.quantum[m] = max(c.table.quantum[m], quantum)
	}
	return nil
}

// addForm adds sums to a form, if it has the prefix of the Collector. It returns
// the form's hash.
func (c *Collector) addForm(text []byte, t traits, s *sums, thinned bool) uint64 {
	length := 0
	if c.prefix != "" {
		if length = prefixLength(text, c.prefix); length < 0 {
			return 0
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.table.hasPatterns = true
	c.table.hasRest = c.table.hasRest || bytes.IndexByte(text, restMark) >= 0
	hash := hashOf(text[length:], t)
	if f := c.table.add(text[length:], t, hash, s); thinned {
		f.sure = 0
	}
	return hash
}
