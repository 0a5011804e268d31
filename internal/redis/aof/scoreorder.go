package aof

import (
	"cmp"
	"slices"
	"strings"

	"github.com/tidwall/btree/v2"
)

// scored is a member of a sorted set with its score.
type scored struct {
	score  float64
	member string
}

// compareScored orders members as a sorted set does.
func compareScored(a, b scored) int {
	if order := cmp.Compare(a.score, b.score); order != 0 {
		return order
	}
	return strings.Compare(a.member, b.member)
}

// scoreOrder holds members by score, and finds them by rank. A node of the B-tree takes
// 1.5 kB however few members it has, and a keyspace may have millions of small sorted sets.
// So the members stay in a slice until there are more than maxInSlice.
type scoreOrder struct {
	slice []scored
	tree  scoreTree // nil while the slice is in use
}

const maxInSlice = 128

// scoreTree hides the B-tree, which every package that can reach its type would compile again.
type scoreTree interface {
	Set(scored) (replaced scored, existed bool)
	Delete(scored) (deleted scored, existed bool)
	GetAt(rank int) scored
	Len() int
}

// add adds a member that is not there yet.
func (o *scoreOrder) add(m scored) {
	if len(o.slice) == maxInSlice {
		o.tree = btree.NewTableOptions(btree.TableOptions[scored]{Compare: compareScored})
		for _, earlier := range o.slice {
			o.tree.Set(earlier)
		}
		o.slice = nil
	}
	if o.tree != nil {
		o.tree.Set(m)
		return
	}
	rank, _ := slices.BinarySearchFunc(o.slice, m, compareScored)
	o.slice = slices.Insert(o.slice, rank, m)
}

func (o *scoreOrder) remove(m scored) {
	if o.tree != nil {
		o.tree.Delete(m)
		return
	}
	if rank, found := slices.BinarySearchFunc(o.slice, m, compareScored); found {
		o.slice = slices.Delete(o.slice, rank, rank+1)
	}
}

// at returns the member of a rank, which must be below len.
func (o *scoreOrder) at(rank int) scored {
	if o.tree != nil {
		return o.tree.GetAt(rank)
	}
	return o.slice[rank]
}

func (o *scoreOrder) len() int {
	if o.tree != nil {
		return o.tree.Len()
	}
	return len(o.slice)
}
