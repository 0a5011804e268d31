package wire

import "math"

// merge puts the requests of a worker's streams in the order of their due
// times.
type merge struct {
	heap    timetable
	streams []stream
	nanos   int64 // length of the phase; requests that are due later are not sent; 0: no limit
	slip    int64 // is added to all due times; only a capped load has one
}

func (m *merge) begin(streams []stream, nanos int64) {
	m.heap, m.streams, m.nanos = m.heap[:0], streams, nanos
	m.slip = 0
	for i := range streams {
		if streams[i].left > 0 {
			m.heap.push(scheduled{streams[i].Schedule.Next(), int32(i)})
		}
	}
	m.cut()
}

// cut empties the heap if its first request is due after the end of the phase.
// All others are then due even later.
func (m *merge) cut() {
	if m.nanos > 0 && len(m.heap) > 0 && m.due() >= m.nanos {
		m.heap = m.heap[:0]
	}
}

func (m *merge) empty() bool { return len(m.heap) == 0 }

// due returns the due time of the next request. It returns math.MaxInt64 if
// there is none.
func (m *merge) due() int64 {
	if len(m.heap) == 0 {
		return math.MaxInt64
	}
	return m.heap[0].due + m.slip
}

// delay moves all due times, so that none is before a timestamp. It reports whether
// one was.
func (m *merge) delay(until int64) bool {
	if m.due() >= until {
		return false
	}
	m.slip += until - m.due()
	m.cut()
	return true
}

// next returns the stream with the next request, if that request is due. The
// caller must then call advance, again or drop.
func (m *merge) next(now int64) (s *stream, due int64, ok bool) {
	if m.due() > now {
		return nil, 0, false
	}
	return &m.streams[m.heap[0].stream], m.due(), true
}

// advance replaces the first stream's request with the stream's next one.
func (m *merge) advance() {
	s := &m.streams[m.heap[0].stream]
	s.left--
	if s.left <= 0 { // the last iteration may exceed the limit
		m.drop()
		return
	}
	m.heap[0].due = s.Schedule.Next()
	m.heap.sink()
	m.cut()
}

// again sets a new due time for the first stream, because the stream had no
// request ready.
func (m *merge) again() {
	m.heap[0].due = m.streams[m.heap[0].stream].Schedule.Next()
	m.heap.sink()
	m.cut()
}

// drop removes the first stream, which has ended.
func (m *merge) drop() {
	m.heap.pop()
	m.cut()
}
