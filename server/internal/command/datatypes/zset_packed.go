package datatypes

import (
	"bytes"
	"strconv"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/value"
)

// maxPackedBytes is the maximum size of a sorted set's listpack. It applies
// even if the settings permit more.
const maxPackedBytes = 256 << 20

// scoreTextBytes exceeds the length of any formatted score.
const scoreTextBytes = 32

// packedScore reads the score at a position of a listpack. It also returns the
// position after the score.
func packedScore(lp []byte, at int) (float64, int) {
	if n, next, ok := listpack.Int(lp, at); ok {
		return float64(n), next
	}
	text, next := listpack.Text(lp, at, nil)
	return textScore(text), next
}

// textScore parses a score that this server or Redis has formatted.
func textScore(text []byte) float64 {
	f, err := strconv.ParseFloat(string(text), 64)
	if err != nil { // a restored listpack may contain words such as "-nan"
		f, _, _ = parseDouble(text)
	}
	return f
}

// compareElement compares the text of the element at a position with a byte
// string, as bytes.Compare does.
func compareElement(lp []byte, at int, with []byte) int {
	var scratch [handler.MaxIntBytes]byte
	text, _ := listpack.Text(lp, at, scratch[:])
	return bytes.Compare(text, with)
}

// packedPlace returns the position in a listpack at which a new member must be
// inserted.
func packedPlace(lp []byte, score float64, member []byte) int {
	end := listpack.End(lp)
	if end == listpack.First {
		return end
	}
	if last, _ := packedScore(lp, listpack.Prev(lp, end)); last < score {
		return end // fast path for scores that only grow, such as timestamps
	}
	for at := listpack.First; at < end; {
		other, next := packedScore(lp, listpack.Next(lp, at))
		if other > score || (other == score && compareElement(lp, at, member) > 0) {
			return at
		}
		at = next
	}
	return end
}

// staysBetween reports whether a member keeps its rank when it gets a new
// score. Its old score is at scoreAt.
func staysBetween(lp []byte, scoreAt int, score float64) bool {
	memberAt := listpack.Prev(lp, scoreAt)
	if memberAt > listpack.First {
		if before, _ := packedScore(lp, listpack.Prev(lp, memberAt)); before >= score {
			return false
		}
	}
	next := listpack.Next(lp, scoreAt)
	if next == listpack.End(lp) {
		return true
	}
	after, _ := packedScore(lp, listpack.Next(lp, next))
	return score < after
}

// packSortedSet converts a value.SortedSet to a listpack. If a member is too
// long, or the listpack would be too large, it returns nil.
func packSortedSet(s *value.SortedSet, maxMemberBytes int) []byte {
	lp := listpack.AppendNew(nil)
	var scratch [scoreTextBytes]byte
	s.Each(func(member []byte, score float64) bool {
		if len(member) > maxMemberBytes || len(lp)+len(member) > maxPackedBytes {
			lp = nil
			return false
		}
		lp = listpack.Append(listpack.Append(lp, member), value.AppendPackedScore(scratch[:0], score))
		return true
	})
	return lp
}

// rankSpan is a range of members in a sorted set. It covers n members, starting
// at rank `first`.
type rankSpan struct{ first, n int }

// packedScoreSpan returns the members of a listpack whose scores are in a
// range.
func packedScoreSpan(lp []byte, r *scoreRange) (s rankSpan) {
	for at := listpack.First; at < listpack.End(lp); {
		var score float64
		score, at = packedScore(lp, listpack.Next(lp, at))
		if r.above(score) {
			break
		}
		if r.below(score) {
			s.first++
		} else {
			s.n++
		}
	}
	return s
}

// packedLexSpan returns the members of a listpack that are in a lexicographic
// range. The range makes sense only if all scores are equal. Otherwise, the
// result depends on where the search begins, so this function begins at the
// same end as Redis.
func packedLexSpan(lp []byte, r *lexRange, reverse bool) (s rankSpan) {
	last := listpack.Prev(lp, listpack.Prev(lp, listpack.End(lp)))
	if r.placeOf(lp, last) < 0 || r.placeOf(lp, listpack.First) > 0 {
		return rankSpan{}
	}
	if reverse {
		s.first = listpack.Len(lp) / 2
		at := last
		for ; at >= 0 && r.placeOf(lp, at) > 0; at = pairBefore(lp, at) {
			s.first--
		}
		for ; at >= 0 && r.placeOf(lp, at) >= 0; at = pairBefore(lp, at) {
			s.first--
			s.n++
		}
		return s
	}
	at := listpack.First
	for ; at < listpack.End(lp) && r.placeOf(lp, at) < 0; at = pairAfter(lp, at) {
		s.first++
	}
	for ; at < listpack.End(lp) && r.placeOf(lp, at) <= 0; at = pairAfter(lp, at) {
		s.n++
	}
	return s
}

// placeOf returns -1 if a member is before the range, 0 if it is inside, and 1
// if it is after the range. The member is at the position `at` of the listpack.
func (r *lexRange) placeOf(lp []byte, at int) int {
	v, _ := listpack.Read(lp, at)
	var scratch [handler.MaxIntBytes]byte
	switch member := v.Bytes(scratch[:]); {
	case r.below(member):
		return -1
	case r.above(member):
		return 1
	}
	return 0
}

// pairAfter returns the position of the next member in a listpack. pairBefore
// returns the position of the previous one, or -1 if there is none.
func pairAfter(lp []byte, at int) int { return listpack.Next(lp, listpack.Next(lp, at)) }

func pairBefore(lp []byte, at int) int {
	if at = listpack.Prev(lp, at); at < 0 {
		return at
	}
	return listpack.Prev(lp, at)
}
