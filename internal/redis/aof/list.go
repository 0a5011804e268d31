package aof

import "slices"

// list holds the hashes of a list's elements. The sequence is l.front reversed,
// followed by l.back, so that both ends can grow.
type list struct{ front, back []uint64 }

func (l *list) len() int { return len(l.front) + len(l.back) }

func (l *list) clone() *list { return &list{slices.Clone(l.front), slices.Clone(l.back)} }

func (l *list) push(hash uint64, left bool) {
	if left {
		l.front = append(l.front, hash)
	} else {
		l.back = append(l.back, hash)
	}
}

// end returns the first or last element. The list must not be empty.
func (l *list) end(left bool) uint64 {
	switch {
	case left && len(l.front) > 0:
		return l.front[len(l.front)-1]
	case left:
		return l.back[0]
	case len(l.back) > 0:
		return l.back[len(l.back)-1]
	}
	return l.front[0]
}

// pop removes up to n elements from one end.
func (l *list) pop(n int, left bool) {
	near, far := &l.back, &l.front
	if left {
		near, far = far, near
	}
	first := min(n, len(*near))
	*near = (*near)[:len(*near)-first]
	*far = (*far)[min(n-first, len(*far)):]
}

// whole moves all elements into l.back and returns that slice, which the caller
// may modify.
func (l *list) whole() []uint64 {
	if len(l.front) > 0 {
		slices.Reverse(l.front)
		l.front, l.back = nil, append(l.front, l.back...)
	}
	return l.back
}

// remove removes elements that equal hash, as LREM does: the first n from the
// left, the first -n from the right if n is negative, or all if n is 0. It
// returns how many it removed.
func (l *list) remove(hash uint64, n int) (removed int) {
	all := l.whole()
	fromRight := n < 0
	if fromRight {
		n = -n
		slices.Reverse(all)
	}
	l.back = slices.DeleteFunc(all, func(h uint64) bool {
		if h != hash || n > 0 && removed == n {
			return false
		}
		removed++
		return true
	})
	if fromRight {
		slices.Reverse(l.back)
	}
	return removed
}

// insert inserts an element before or after the first one that equals pivot. It
// reports whether pivot was found.
func (l *list) insert(pivot, hash uint64, after bool) bool {
	all := l.whole()
	at := slices.Index(all, pivot)
	if at < 0 {
		return false
	}
	if after {
		at++
	}
	l.back = slices.Insert(all, at, hash)
	return true
}
