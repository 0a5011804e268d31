package aof

import (
	"math"

	"slotbench/internal/redis/rdb"
)

// combination is an operation on several sets.
type combination int

const (
	union combination = iota
	intersection
	difference // the members of the first set that no other set has
)

// combine stores a combination of sets or sorted sets in the command's first
// key. It multiplies the scores of each source by its weight; if weights is nil,
// all weights are 1. The aggregate argument selects how a member's scores are
// combined: MIN, MAX, or otherwise SUM.
func (s *Keyspace) combine(c *Command, kind rdb.Kind, how combination, sources [][]byte, weights []float64, aggregate string) {
	parts := make([]*collection, len(sources))
	exact := true
	for i, name := range sources {
		parts[i] = &collection{}
		if k, there := s.find(name); there && k.value != nil {
			parts[i] = k.value
			exact = exact && k.value.members != nil && !k.unsure
		}
	}
	if !exact {
		s.store(c.Args[1], kind, bounds(how, parts))
		return
	}
	result := newCollection(kind)
	for member, score := range combined(how, parts, weights, aggregate) {
		if kind == rdb.Set {
			score = 0
		}
		s.addMember(result, []byte(member), score)
	}
	s.store(c.Args[1], kind, result)
}

// bounds returns the result of a combination whose members are unknown: a
// collection with the smallest and the largest possible number of elements.
func bounds(how combination, parts []*collection) *collection {
	r := *parts[0]
	r.members, r.order, r.memoryBytes, r.dumped = nil, nil, 0, nil
	for _, p := range parts[1:] {
		switch how {
		case union:
			r.minLen, r.maxLen, r.textBytes = max(r.minLen, p.minLen), r.maxLen+p.maxLen, r.textBytes+p.textBytes
		case intersection:
			r.minLen, r.maxLen = 0, min(r.maxLen, p.maxLen)
		case difference:
			r.minLen -= min(r.minLen, p.maxLen)
		}
		r.large, r.texts = r.large || p.large, r.texts || p.texts
	}
	return &r
}

// combined returns the members of a combination with their scores.
func combined(how combination, parts []*collection, weights []float64, aggregate string) map[string]float64 {
	weigh := func(i int, score float64) float64 {
		if i < len(weights) {
			score *= weights[i]
		}
		if math.IsNaN(score) {
			return 0
		}
		return score
	}
	all := make(map[string]float64, len(parts[0].members))
	for member, score := range parts[0].members {
		all[member] = weigh(0, score)
	}
	for i, p := range parts[1:] {
		switch how {
		case difference:
			for member := range p.members {
				delete(all, member)
			}
		case intersection:
			for member, score := range all {
				other, both := p.members[member]
				if !both {
					delete(all, member)
					continue
				}
				all[member] = aggregated(aggregate, score, weigh(i+1, other))
			}
		case union:
			for member, score := range p.members {
				score = weigh(i+1, score)
				if other, both := all[member]; both {
					score = aggregated(aggregate, other, score)
				}
				all[member] = score
			}
		}
	}
	return all
}

// aggregated returns the score that ZUNIONSTORE computes from two scores.
func aggregated(how string, a, b float64) float64 {
	switch how {
	case "MIN":
		return min(a, b)
	case "MAX":
		return max(a, b)
	}
	if sum := a + b; !math.IsNaN(sum) {
		return sum
	}
	return 0 // Redis treats +Inf plus -Inf as 0
}
