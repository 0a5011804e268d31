package main

import (
	"errors"
	"time"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// partTop is the number of heaviest keys that a part lists for each
// measure. A part is a file with the results of reading some inputs. Other
// commands can read and combine several parts.
const partTop = 256

// collection gathers what a part holds besides its sums: the key
// templates, and the heaviest keys by each measure.
type collection struct {
	names      bool
	miners     *miners
	rankers    []*rankers // one for each of topMeasures
	incomplete bool       // a part was read that holds neither templates nor ranked keys
}

func newCollection(names bool) *collection {
	c := &collection{names: names, miners: &miners{configure: func(m *template.Miner) { m.Spread = true }}}
	for i := range topMeasures {
		c.rankers = append(c.rankers, &rankers{by: &topMeasures[i], top: partTop})
	}
	return c
}

// visit returns a visitor for one goroutine.
func (c *collection) visit() func(*keyset.Key) {
	visitors := []func(*keyset.Key){c.miners.visit()}
	for _, r := range c.rankers {
		visitors = append(visitors, r.visit())
	}
	return func(k *keyset.Key) {
		for _, visit := range visitors {
			visit(k)
		}
	}
}

// visitPart adds the collection of a part.
func (c *collection) visitPart(f *partfile.File) error {
	c.incomplete = c.incomplete || f.Templates == nil || f.Top == nil
	if c.incomplete || !c.names {
		return nil
	}
	err := c.miners.visitPart(f)
	for _, r := range c.rankers {
		if err == nil {
			err = r.visitPart(f)
		}
	}
	return err
}

// part returns the finished part.
func (c *collection) part(s *keyset.Summary) (*partfile.File, error) {
	f, err := s.NewPart(c.names)
	if err != nil || !c.names || c.incomplete || s.SlotsOnly {
		return f, err
	}
	if f.Templates, err = c.miners.joined().Section(); err != nil {
		return nil, err
	}
	top := topSection{By: map[string]partfile.List[topRow]{}}
	for _, r := range c.rankers {
		all := r.joined(&keyset.Logged{}) // no logged keys, since the sums already contain them
		top.Estimated = all.estimated
		for _, k := range all.sorted() {
			top.By[r.by.name] = append(top.By[r.by.name], newTopRow(&k))
		}
	}
	f.Top, err = partfile.Encode(top)
	return f, err
}

// topSection holds the heaviest keys by each measure, in the format of a part
// (docs/part-format.md).
type topSection struct {
	Estimated uint64                           `json:"estimated_keys,omitempty"` // keys of running servers that were not measured
	By        map[string]partfile.List[topRow] `json:"by"`
}

// topRow is a key of a topSection. Fields that the input lacks are omitted.
type topRow struct {
	Key      partfile.Text `json:"key"`
	Cut      bool          `json:"key_cut,omitempty"`
	Slot     slot.Slot     `json:"slot"`
	DB       *int          `json:"db,omitempty"`
	Bytes    *uint64       `json:"bytes,omitempty"`
	Ops      *uint64       `json:"ops,omitempty"`
	Type     string        `json:"type,omitempty"`
	Encoding string        `json:"encoding,omitempty"`
	Elements uint64        `json:"elements,omitempty"`
	TTL      *int64        `json:"ttl_ms,omitempty"` // -1 if the key never expires
}

func newTopRow(k *rankedKey) topRow {
	row := topRow{Key: partfile.Text(k.text), Cut: k.cut, Slot: k.slot, Elements: k.Elements}
	row.DB, row.Bytes, row.Ops = optional(&k.DB, k.HasDB), optional(&k.Bytes, k.HasBytes), optional(&k.Ops, k.HasOps)
	if k.HasKind {
		row.Type, row.Encoding = k.Kind.String(), k.Encoding.String()
	}
	if k.HasTTL {
		left := int64(-1)
		if k.TTL != keyset.NoTTL {
			left = k.LeftMillis
		}
		row.TTL = &left
	}
	return row
}

// ranked returns the key of a row, without its weight.
func (row *topRow) ranked() rankedKey {
	k := keyset.Key{Count: 1, Elements: row.Elements}
	if row.DB != nil {
		k.HasDB, k.DB = true, *row.DB
	}
	if row.Bytes != nil {
		k.HasBytes, k.Bytes = true, *row.Bytes
	}
	if row.Ops != nil {
		k.HasOps, k.Ops = true, *row.Ops
	}
	if row.Type != "" {
		k.HasKind, k.Kind, k.Encoding = true, rdb.ParseKind(row.Type), rdb.ParseEncoding(row.Encoding)
	}
	k.HasTTL = row.TTL != nil
	if k.HasTTL && *row.TTL >= 0 {
		k.LeftMillis = *row.TTL
		k.TTL = keyset.ClassOf(time.Duration(k.LeftMillis) * time.Millisecond)
	}
	return rankedKey{rankedName{k.DB, string(row.Key)}, 0, row.Slot, row.Cut, k}
}

// noNamesError returns an error that explains why a part contains no names of
// keys and templates.
func noNamesError(f *partfile.File) error {
	if f.NamesLeftOut {
		return errors.New("the part was made with --no-names, so it contains no names: create it again without that flag")
	}
	return errors.New("the part was made from slot statistics, which contain no key names")
}

var errTopTooLarge = errors.New("a part ranks only the first 256 keys: use --top 256 or less, or read the input that it was made from")

// visitPart adds the ranked keys of a part.
func (r *rankers) visitPart(f *partfile.File) error {
	if f.Top == nil {
		return noNamesError(f)
	}
	var section topSection
	if err := partfile.Decode(f.Top, &section); err != nil {
		return err
	}
	rows := section.By[r.by.name]
	if len(rows) >= partTop && r.top > partTop {
		return errTopTooLarge
	}
	own := newRanking(r.top)
	own.estimated = section.Estimated
	for i := range rows {
		k := rows[i].ranked()
		if int(k.slot) >= int(slot.DefaultCount) || !r.by.has(&k.Key) {
			return partfile.Damaged(errors.New("a ranked key lacks the value that it is ranked by"))
		}
		k.weight = r.by.weight(&k.Key)
		own.insert(k)
	}
	r.list = append(r.list, own)
	return nil
}
