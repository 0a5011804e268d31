package wire

// timetable is a heap of streams. The first is the one that is due first, and of several such
// streams the one with the lowest index.
type timetable []scheduled

type scheduled struct {
	due    int64
	stream int32
}

func (a scheduled) before(b scheduled) bool {
	return a.due < b.due || (a.due == b.due && a.stream < b.stream)
}

func (t *timetable) push(s scheduled) {
	*t = append(*t, s)
	h := *t
	for i := len(h) - 1; i > 0; {
		parent := (i - 1) / 2
		if !h[i].before(h[parent]) {
			return
		}
		h[i], h[parent] = h[parent], h[i]
		i = parent
	}
}

// pop removes the first stream.
func (t *timetable) pop() {
	last := len(*t) - 1
	(*t)[0] = (*t)[last]
	*t = (*t)[:last]
	t.sink()
}

// sink moves the first stream down until the heap is in order.
func (t *timetable) sink() {
	h := *t
	for i := 0; ; {
		child := 2*i + 1
		if child >= len(h) {
			return
		}
		if child+1 < len(h) && h[child+1].before(h[child]) {
			child++
		}
		if !h[child].before(h[i]) {
			return
		}
		h[i], h[child] = h[child], h[i]
		i = child
	}
}
