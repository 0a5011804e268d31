package sketch

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"slotbench/internal/keys/partfile"
)

// Listing is the form in which package partfile stores a Named. Its columns
// have a row for each item, in ascending order of ids.
type Listing struct {
	Error uint64                     `json:"error"` // largest amount by which a count can be too low
	IDs   partfile.Numbers           `json:"ids"`   // differences between ascending ids
	Sums  [Measures]partfile.Numbers `json:"sums"`  // empty if all are 0
	// Named holds the row indexes of the heaviest items, and Names holds their
	// texts.
	Named partfile.Numbers             `json:"named"`
	Names partfile.List[partfile.Text] `json:"names"`
}

// List returns at most maxItems of the heaviest items, and the names of at most
// maxNames of them. Error covers the weight of the items that are left out. If
// pseudonyms is not nil, it replaces the ids, and no names are listed.
func (n *Named) List(maxItems, maxNames int, pseudonyms *Pseudonyms) Listing {
	all := n.Top(n.Len())
	l := Listing{Error: n.Error()}
	if len(all) > maxItems {
		l.Error += all[maxItems].Sums[0]
		all = all[:maxItems]
	}
	named := map[ID]string{}
	for i := range all {
		if all[i].Known && len(named) < maxNames && pseudonyms == nil {
			named[all[i].ID] = all[i].Text
		}
		all[i].ID = pseudonyms.Of(all[i].ID)
	}
	slices.SortFunc(all, func(a, b NamedItem) int { return cmp.Compare(a.ID, b.ID) })
	ids := make([]uint64, len(all))
	for m := range l.Sums {
		l.Sums[m] = make(partfile.Numbers, len(all))
	}
	for i, it := range all {
		ids[i] = uint64(it.ID)
		for m := range l.Sums {
			l.Sums[m][i] = it.Sums[m]
		}
		if text, known := named[it.ID]; known {
			l.Named = append(l.Named, uint64(i))
			l.Names = append(l.Names, partfile.Text(text))
		}
	}
	for m, sums := range l.Sums {
		if !slices.ContainsFunc(sums, func(sum uint64) bool { return sum > 0 }) {
			l.Sums[m] = nil
		}
	}
	l.IDs = partfile.Deltas(ids)
	return l
}

// AddTo adds the items to a sketch.
func (l *Listing) AddTo(n *Named, partIDs *PartIDs) error {
	ids, err := l.IDs.Ascending()
	if err != nil {
		return err
	}
	sums := l.Sums
	for m := range sums {
		if len(sums[m]) == 0 {
			sums[m] = make(partfile.Numbers, len(ids))
		}
		if len(sums[m]) != len(ids) {
			return errors.New("columns of unequal length")
		}
	}
	if len(l.Named) != len(l.Names) || slices.ContainsFunc(l.Named, func(row uint64) bool { return row >= uint64(len(ids)) }) {
		return errors.New("the names do not match the listed items")
	}
	for i, id := range ids {
		n.Add(partIDs.Of(ID(id)), [Measures]uint64{sums[0][i], sums[1][i], sums[2][i]})
	}
	for i, row := range l.Named {
		n.Name(partIDs.Of(ID(ids[row])), string(l.Names[i]))
	}
	n.Lose(l.Error)
	return nil
}

// Pseudonyms replaces ids with serial numbers, because a text could be guessed
// from its id. Each number retains only the id's CRC16. A nil Pseudonyms leaves
// the ids unchanged.
type Pseudonyms struct{ numbers map[ID]ID }

// NewPseudonyms returns an empty Pseudonyms.
func NewPseudonyms() *Pseudonyms { return &Pseudonyms{map[ID]ID{}} }

// Of returns the number that replaces id. The same id always gets the same
// number.
func (p *Pseudonyms) Of(id ID) ID {
	if p == nil {
		return id
	}
	number, known := p.numbers[id]
	if !known {
		number = idOf(id.CRC(), uint64(len(p.numbers)+1))
		p.numbers[id] = number
	}
	return number
}

// PartIDs converts the pseudonym numbers in a part file into ids. Equal numbers
// in different files stand for different texts, so they get different ids.
// Digest is the digest of the file. A nil PartIDs leaves the numbers unchanged.
type PartIDs struct{ Digest string }

// Of returns the id for a number.
func (p *PartIDs) Of(number ID) ID {
	if p == nil {
		return number
	}
	return NewID(number.CRC(), binary.BigEndian.AppendUint64([]byte(p.Digest), uint64(number)))
}
