// Package schemes holds the ways of spreading keys over nodes, and compares hash
// slots with the others. The others are rings, jump hashing, rendezvous hashing
// and modulo.
package schemes

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"slotbench/internal/base/hash"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// Scheme assigns keys to nodes, which are numbered from 0. Hash slots are one
// way to do that; the others are here for comparison.
type Scheme struct {
	name  string
	Place func(key []byte) int
	bytes int // the amount of memory that a client needs to place keys
}

// newScheme returns a scheme for a number of nodes, at least 1. Calling it with
// two different numbers models a cluster before and after scaling.
type newScheme func(nodes int) Scheme

// Modulo places a key on the node whose number is the key's hash modulo the
// number of nodes.
func Modulo(nodes int) Scheme {
	return Scheme{"modulo", func(key []byte) int { return int(hash.Text(key) % uint64(nodes)) }, 8}
}

// ring returns consistent hashing (Karger et al., STOC 1997) with the given
// number of points for each node. A point takes 12 bytes.
func ring(points int) newScheme {
	return func(nodes int) Scheme {
		return Scheme{"ring, V=" + strconv.Itoa(points), NewRing(nodes, points, 0).place, 12 * nodes * points}
	}
}

// Ring is a ring of points, each of which belongs to a node.
type Ring struct {
	at    []uint64
	owner []int32
	nodes int
}

// NewRing returns a ring with the given number of points for each node. The
// seed decides where the points are.
func NewRing(nodes, points int, seed uint64) *Ring {
	type point struct {
		at    uint64
		owner int32
	}
	all := make([]point, 0, nodes*points)
	for node := range nodes {
		for v := range points {
			all = append(all,
				point{hash.Murmur(hash.Murmur(seed+0x9e3779b97f4a7c15) + uint64(node)<<32 + uint64(v)), int32(node)})
		}
	}
	slices.SortFunc(all, func(a, b point) int { return cmp.Compare(a.at, b.at) })
	r := &Ring{nodes: nodes}
	for _, p := range all {
		r.at = append(r.at, p.at)
		r.owner = append(r.owner, p.owner)
	}
	return r
}

// place returns the owner of the first point at or after the key's hash.
func (r *Ring) place(key []byte) int {
	i, _ := slices.BinarySearch(r.at, hash.Text(key))
	if i == len(r.at) {
		i = 0
	}
	return int(r.owner[i])
}

// MaxOverMean returns the largest node's share of the hash range divided by the
// mean share. With many equally heavy keys, the nodes' max/mean load approaches
// this ratio.
func (r *Ring) MaxOverMean() float64 {
	shares := make([]float64, r.nodes)
	last := r.at[len(r.at)-1]
	for i, at := range r.at {
		shares[r.owner[i]] += float64(at - last) // the first difference wraps around
		last = at
	}
	return slices.Max(shares) / math.Pow(2, 64) * float64(r.nodes)
}

// rendezvous returns highest random weight hashing (Thaler and Ravishankar,
// 1998). The scheme hashes the key together with each node. The key belongs to
// the node with the largest hash.
func rendezvous(nodes int) Scheme {
	seeds := make([]uint64, nodes)
	for i := range seeds {
		seeds[i] = hash.Murmur(uint64(i) + 1)
	}
	place := func(key []byte) int {
		h := hash.Text(key)
		best, most := 0, uint64(0)
		for i, seed := range seeds {
			if weight := hash.Murmur(h ^ seed); weight > most {
				best = i
				most = weight
			}
		}
		return best
	}
	return Scheme{"rendezvous", place, 8 * nodes}
}

// jump returns jump consistent hashing (Lamping and Veach, 2014). With this
// scheme, only the last node can be removed.
func jump(nodes int) Scheme {
	place := func(key []byte) int {
		h := hash.Text(key)
		node, next := int64(-1), int64(0)
		for next < int64(nodes) {
			node = next
			h = h*2862933555777941757 + 1
			next = int64(float64(node+1) * (float64(int64(1)<<31) / float64(h>>33+1)))
		}
		return int(node)
	}
	return Scheme{"jump", place, 8}
}

// hashSlots returns Redis Cluster's scheme: CRC16 mod 16384, and a table of the
// slots' owners. The cluster starts with initialNodes nodes, which own equal
// ranges of slots. For any other number of nodes, it is scaled as valkey-cli
// --cluster rebalance would do it, moving the fewest slots that equalize the
// slot counts.
func hashSlots(initialNodes int) newScheme {
	return func(nodes int) Scheme {
		table := slot.Even(slot.DefaultCount, make([]slot.Node, initialNodes))
		if nodes != initialNodes {
			table.Nodes = make([]slot.Node, max(nodes, initialNodes))
			weights := make([]float64, len(table.Nodes))
			for i := range nodes {
				weights[i] = 1
			}
			scaled, err := rebalance.ByCount(table, weights, 0)
			if err != nil {
				panic(err) // cannot happen, because some weight is 1
			}
			table = scaled
		}
		return Scheme{"hash slots", func(key []byte) int { return table.Owner(slot.Of(key)) }, 2 * int(slot.DefaultCount)}
	}
}
