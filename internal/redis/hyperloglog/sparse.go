package hyperloglog

import "fmt"

// A sparse sketch consists of runs of registers with equal ranks:
//
//	00xxxxxx           x+1 registers of rank 0
//	01xxxxxx yyyyyyyy  xy+1 registers of rank 0
//	1vvvvvxx           x+1 registers of rank v+1
const (
	longZeros      = 0x40
	ranked         = 0x80
	maxSparseRank  = 32
	maxShortZeros  = 64
	maxRankedRun   = 4
	runsToMerge    = 5 // after a change, Redis examines this many runs and merges equal ones
	maxInsertBytes = 5 // the longest replacement of a run
)

// run describes a run of registers in a sparse sketch.
type run struct {
	at     int // position in the sketch
	first  int // first register
	length int
	bytes  int
	rank   uint8
	before int // position of the previous run, or 0
	second int // position of the run before that, or 0
}

// lengths maps the first byte of a run to the number of its registers. The
// number is 0 if it depends on a second byte.
var lengths = func() (n [256]uint8) {
	for b := range n {
		switch {
		case b&ranked != 0:
			n[b] = uint8(b&3 + 1)
		case b&longZeros == 0:
			n[b] = uint8(b + 1)
		}
	}
	return n
}()

// longRun returns the number of registers in a two-byte run. If the sketch
// ends after the first byte, the second byte counts as 0, as in Redis.
func longRun(s []byte, at int) int {
	n := int(s[at]&^longZeros) << 8
	if at+1 < len(s) {
		n |= int(s[at+1])
	}
	return n + 1
}

// lengthOf returns the number of registers in the run that begins at a
// position.
func lengthOf(s []byte, at int) int {
	if n := int(lengths[s[at]]); n > 0 {
		return n
	}
	return longRun(s, at)
}

// rankOf returns the rank of the registers in a run. b is the run's first byte.
func rankOf(b byte) uint8 {
	if b&ranked == 0 {
		return 0
	}
	return b>>2&31 + 1
}

// findRun returns the run that contains a register. The search begins at r,
// which must not come after that run. ok is false if the sketch ends before the
// register.
func findRun(s []byte, r run, register int) (_ run, ok bool) {
	at, first, before, second := r.at, r.first, 0, 0
	for at < len(s) {
		start, length := at, int(lengths[s[at]])
		if length == 0 {
			length = longRun(s, at)
			if register < first+length {
				return run{at, first, length, 2, 0, before, second}, true
			}
			at++
		} else if register < first+length {
			return run{at, first, length, 1, rankOf(s[at]), before, second}, true
		}
		first += length
		at++
		before, second = start, before
	}
	return run{}, false
}

func appendZeros(dst []byte, n int) []byte {
	switch {
	case n <= 0:
		return dst
	case n > maxShortZeros:
		return append(dst, byte((n-1)>>8)|longZeros, byte(n-1))
	}
	return append(dst, byte(n-1))
}

func appendRanked(dst []byte, rank uint8, n int) []byte {
	if n <= 0 {
		return dst
	}
	return append(dst, ranked|(rank-1)<<2|byte(n-1))
}

// putSparse raises the rank of a register. r is the run that contains the
// register. If a sparse sketch cannot hold the result, putSparse returns false
// and the unchanged sketch.
func putSparse(s []byte, r run, m Mark, maxBytes int) (_ []byte, fits bool) {
	if m.rank > maxSparseRank {
		return s, false
	}
	var room [maxInsertBytes]byte
	parts := room[:0]
	ahead, behind := m.register-r.first, r.first+r.length-1-m.register
	if r.rank == 0 {
		parts = appendZeros(appendRanked(appendZeros(parts, ahead), m.rank, 1), behind)
	} else {
		parts = appendRanked(appendRanked(appendRanked(parts, r.rank, ahead), m.rank, 1), r.rank, behind)
	}
	grow := len(parts) - r.bytes
	if grow > 0 && len(s)+grow > maxBytes {
		return s, false
	}
	n, next := len(s)+grow, r.at+r.bytes
	if grow > 0 {
		s = append(s, room[:grow]...)
	}
	if next < n-grow {
		copy(s[next+grow:], s[next:n-grow])
	}
	copy(s[r.at:n], parts)
	from := r.at
	if r.before > 0 {
		from = r.before
	}
	return mergeRuns(s[:n], from), true
}

// mergeRuns merges adjacent runs of equal rank, beginning at position at. Like
// Redis, it stops after runsToMerge steps.
func mergeRuns(s []byte, at int) []byte {
	for steps := 0; at < len(s) && steps < runsToMerge; steps++ {
		switch {
		case s[at]&(ranked|longZeros) == longZeros:
			at += 2
			continue
		case s[at]&ranked != 0 && at+1 < len(s) && s[at]&^3 == s[at+1]&^3:
			if n := s[at]&3 + s[at+1]&3 + 2; n <= maxRankedRun {
				s[at+1] = s[at]&^3 | (n - 1)
				copy(s[at:], s[at+1:])
				s = s[:len(s)-1]
				continue
			}
		}
		at++
	}
	return s
}

// mergeSparse does the work of Merge for a sparse sketch.
func (r *Registers) mergeSparse(s []byte) error {
	register := 0
	for at := headerBytes; at < len(s); at++ {
		n := int(lengths[s[at]])
		if n == 0 {
			n = longRun(s, at)
			at++
		} else if rank := rankOf(s[at]); rank > 0 {
			if register+n > registers {
				return ErrCorrupt
			}
			for i := register; i < register+n; i++ {
				r[i] = max(r[i], rank)
			}
		}
		register += n
	}
	if register != registers {
		return ErrCorrupt
	}
	return nil
}

// absorbSparse raises the registers of a sparse sketch to the ranks in all. It
// updates one register at a time, because the order of the updates determines
// which runs are merged. It returns false if a sparse sketch cannot hold the
// result.
func absorbSparse(s []byte, all *Registers, maxBytes int) (_ []byte, fits bool) {
	from := run{at: headerBytes}
	for register, rank := range all {
		if rank == 0 {
			continue
		}
		if rank > maxSparseRank {
			return s, false
		}
		r, ok := findRun(s, from, register)
		if !ok {
			return s, false
		}
		// The run before r may have changed when runs were merged. So the next
		// search begins one run earlier.
		if r.second > 0 {
			from = run{at: r.second, first: r.first - lengthOf(s, r.before) - lengthOf(s, r.second)}
		}
		if r.rank < rank {
			if s, fits = putSparse(s, r, Mark{register, rank}, maxBytes); !fits {
				return s, false
			}
		}
	}
	return s, true
}

// Runs describes the runs of a sparse sketch as PFDEBUG DECODE does: z for short
// runs of zeros, Z for long ones, and v for a rank.
func Runs(s []byte) string {
	var text []byte
	for at := headerBytes; at < len(s); at++ {
		if at > headerBytes {
			text = append(text, ' ')
		}
		switch n := int(lengths[s[at]]); {
		case n == 0:
			text = fmt.Appendf(text, "Z:%d", longRun(s, at))
			at++
		case s[at]&ranked == 0:
			text = fmt.Appendf(text, "z:%d", n)
		default:
			text = fmt.Appendf(text, "v:%d,%d", rankOf(s[at]), n)
		}
	}
	return string(text)
}
